"""A step's error as it is stored, and as every run gets it."""

from __future__ import annotations

import os
from contextlib import suppress
from typing import Any

from jobboard._context import Reject, Retry
from jobboard._core import failure_texts, values
from jobboard._core.steps import NewStep
from jobboard._replay.final_errors import of_steps
from jobboard._replay.history import value_of
from jobboard.errors import StepFailed
from jobboard.models import Step

_STACK_BYTES = 4 << 10
#: A job whose steps take this much gets no more stacks, so that those never fill it.
_ROOM_FOR_STACKS = 1 << 20
_OURS = os.path.dirname(__file__)


def cause_of(error: BaseException) -> BaseException:
    return error.__cause__ or error.__context__ or error if isinstance(error, Retry) else error


def is_intended(error: BaseException) -> bool:
    """Whether it only tells the worker what to do, and no exception is behind it."""
    if isinstance(error, Retry):
        return not error.failure and cause_of(error) is error
    return isinstance(error, Reject) and error.__cause__ is None


def with_stack(error: dict[str, Any], stack: str, used: int) -> dict[str, Any]:
    """`used`: the bytes that the job's steps take."""
    return error | {"stack": failure_texts.innermost(stack, _STACK_BYTES)} if stack and used < _ROOM_FOR_STACKS else error


def _stack(error: BaseException) -> str:
    frames = error.__traceback__
    while frames is not None and frames.tb_frame.f_code.co_filename.startswith(_OURS):
        frames = frames.tb_next
    # The exception is the user's, and may be broken in any way.
    with suppress(Exception):
        return "" if frames is None and error.__context__ is None else failure_texts.stack_of(error, frames, _STACK_BYTES)
    return ""


def described(error: BaseException, limit: int, used: int) -> dict[str, Any]:
    """`limit`: the bytes for the message, and for the details."""
    message = ""
    with suppress(Exception):
        message = values.failure_text(str(error)) or ""
    stored: dict[str, Any] = {"type": type(error).__name__, "message": message.encode()[:limit].decode(errors="ignore")}
    with suppress(Exception):
        if (details := getattr(error, "details", None)) not in (None, {}):
            stored["details"] = values.decode(values.encode(details, limit=limit))
    return with_stack(stored, _stack(error), used)


def attempt(name: str, step: str, error: dict[str, Any], delay_ms: int | None) -> NewStep:
    """The sleep after a failed attempt of `step`. Without a delay, the board's backoff applies."""
    return NewStep._of(name, "attempt", {"attempt_of": step, "delay_ms": delay_ms}, value=values.encode(error))


def failure(step: Step) -> Exception:
    # Another program may have stored any value.
    stored = {"type": "an error", "message": step.value} | (value_of(step) if isinstance(step.value, dict) else {})
    # Workers up to 0.6.0 may have stored the error's attributes instead of its details.
    if "attributes" in stored:
        stored.setdefault("details", stored.pop("attributes"))
    # Only some errors have one, so the task must not depend on it.
    stored.pop("stack", None)
    text = f"the step {step.name!r} has raised {stored['type']}: {stored['message']}"
    return of_steps(StepFailed(text, details=stored), [step.name])
