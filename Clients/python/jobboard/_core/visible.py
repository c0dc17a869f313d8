"""Keeps other people's text, such as an exception's message, from controlling the terminal that shows a log."""

from __future__ import annotations

import logging
import re
from contextlib import suppress

#: Control characters except for tabs and line feeds, and those that reorder or break a line.
_CONTROL = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069]")


def visible(text: str) -> str:
    return _CONTROL.sub(lambda found: found[0].encode("unicode_escape").decode(), text)


def make_visible(record: logging.LogRecord) -> bool:
    """A filter for a logger, so that it also works with the program's own handlers. It leaves harmless records as they are."""
    # A handler reports a record that can't be formatted.
    with suppress(Exception):
        if _CONTROL.search(message := record.getMessage()):
            record.msg, record.args = visible(message), ()
        if record.exc_info and _CONTROL.search(stack := logging.Formatter().formatException(record.exc_info)):
            record.exc_text = visible(stack)
    return True
