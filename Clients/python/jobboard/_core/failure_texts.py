"""A failure's text begins with a line like "Type: message", which is all that tables and callers show. The stack follows."""

from __future__ import annotations

import re
import traceback
from contextlib import suppress
from types import TracebackType

#: The texts with which the cluster trashes a job that is no longer wanted.
CANCELS = ("cancelled", "superseded")
_TRACEBACK = "Traceback (most recent call last)"
_HEADLINE = re.compile(r"\S+: ")
_ERROR_AFTER_FRAME = re.compile(r"^  .*\n\S", re.MULTILINE)


def of_error(error: BaseException, frames: TracebackType | None) -> str:
    return f"{_headline(error)}\n{''.join(traceback.format_exception(type(error), error, frames))}"


def stack_of(error: BaseException, frames: TracebackType | None, limit: int) -> str:
    """The traceback in at most `limit` bytes. A long message must not displace the frames."""
    parts = traceback.format_exception(type(error), error, frames)
    return innermost("".join(part if len(part) <= limit // 8 else f"{part[: limit // 8]}[...]\n" for part in parts), limit)


def innermost(stack: str, limit: int) -> str:
    """Its last lines, in at most `limit` bytes."""
    data = stack.rstrip().encode(errors="backslashreplace")
    return (data if len(data) <= limit else data[-limit:].split(b"\n", 1)[-1]).decode(errors="ignore")


def is_of_step(text: str | None) -> bool:
    """Whether the cluster has written it for a step's failed attempt, which doesn't end the claim."""
    return text is not None and text.startswith("step '")


def _headline(error: BaseException) -> str:
    kind, message = type(error), ""
    # The exception is the user's, and its `__str__` may be broken.
    with suppress(Exception):
        message = str(error).strip().partition("\n")[0].rstrip()
    name = f"{kind.__module__}.{kind.__qualname__}".removeprefix("builtins.")
    line = f"{name}: {message}" if message else name
    # A group's own message says nothing about the cause.
    members = getattr(error, "exceptions", ()) if any(each.__name__ == "BaseExceptionGroup" for each in kind.__mro__) else ()
    return f"{line}: {_headline(members[0])}" if members else line


def of_stack(text: str) -> str:
    """For a stack that ends with a line about a timeout or a crash."""
    stack, _, last = text.rpartition("\n")
    return f"{last}\n{text}" if stack else text


def _is_cut_traceback(text: str) -> bool:
    """In format 6, a child's step has only the last 1 KiB, from the start of a character."""
    is_cut = 1021 <= len(text.encode(errors="replace")) <= 1024 and not _HEADLINE.match(text)
    return is_cut and _ERROR_AFTER_FRAME.search(text) is not None


def cause(text: str) -> str:
    """The line that says what has failed. Python workers up to 0.6.0 have stored only the traceback."""
    lines = text.strip().split("\n")
    if text.startswith(_TRACEBACK) or _is_cut_traceback(text):
        return next(line for line in reversed(lines) if line[:1].strip()).rstrip()
    return lines[0].rstrip()
