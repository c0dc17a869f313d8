"""Converts Python values to what the HTTP interface takes."""

from __future__ import annotations

import json
import math
import re
from collections.abc import Iterable, Mapping
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from typing import Any
from urllib.parse import quote
from uuid import UUID

from jobboard.errors import InvalidArgument, TooLarge

Duration = float | timedelta

JSON_BYTES = 256 << 10
CHECKPOINT_BYTES = 64 << 10
FAILURE_BYTES = 16 << 10
_BOARD = re.compile(r"[A-Za-z0-9._-]{1,128}")
_encoder = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":"))


def encode(value: Any, what: str = "the request", limit: int | None = None) -> bytes:
    try:
        text = _encoder.encode(value).encode()
    except (TypeError, ValueError, RecursionError) as error:
        raise InvalidArgument(f"{what} can't be encoded as JSON: {error}") from None
    if limit is not None and len(text) > limit:
        raise TooLarge(f"{what} must be at most {limit} bytes as JSON, not {len(text)}", details={"limit": limit})
    return text


def encode_object(fields: Mapping[str, Any], encoded: Mapping[str, bytes | None] | None = None) -> bytes:
    """A JSON object without the members that are None. The values of `encoded` are JSON already."""
    text = encode({key: value for key, value in fields.items() if value is not None})
    if not encoded:
        return text
    members = [text[1:-1], *(b'"%s":%s' % (key.encode(), value) for key, value in encoded.items() if value is not None)]
    return b"{%s}" % b",".join(filter(None, members))


def encode_array(items: Iterable[bytes]) -> bytes:
    return b"[%s]" % b",".join(items)


def decode(text: bytes) -> Any:
    try:
        return json.loads(text)
    except ValueError:
        # Python refuses integers of over 4,300 digits. One job that has one must not hide the others in an answer.
        return json.loads(text, parse_int=lambda digits: int(digits) if len(digits) < 600 else Decimal(digits))


def seconds(duration: Duration, what: str) -> float:
    value = duration.total_seconds() if isinstance(duration, timedelta) else duration
    if isinstance(value, bool) or not isinstance(value, int | float) or not value >= 0:
        raise InvalidArgument(f"{what} must be a number of seconds or a timedelta, and not negative; got {duration!r}")
    return value


def milliseconds(duration: Duration | None, what: str) -> int | None:
    if duration is None:
        return None
    if math.isinf(value := seconds(duration, what)):
        raise InvalidArgument(f"{what} must be finite")
    return round(value * 1000)


def timestamp(time: datetime | None, what: str) -> str | None:
    if time is None:
        return None
    if not isinstance(time, datetime) or time.utcoffset() is None:
        raise InvalidArgument(f"{what} must be a datetime with a time zone; got {time!r}")
    return time.astimezone(timezone.utc).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def uuid_text(value: str | UUID) -> str:
    try:
        return str(value if isinstance(value, UUID) else UUID(value))
    except (ValueError, AttributeError, TypeError):
        raise InvalidArgument(f"{value!r} is not a UUID") from None


def word(value: str) -> str:
    """Accepts "very-high" for VERY_HIGH, like the command line."""
    return str(value).upper().replace("-", "_")


def one_or_many(value: Any) -> list[Any]:
    """A single string is one item, not its characters."""
    return list(value) if isinstance(value, Iterable) and not isinstance(value, str) else [value]


def strings(value: str | Iterable[str]) -> list[str]:
    items = one_or_many(value)
    if not all(isinstance(item, str) for item in items):
        raise InvalidArgument(f"expected a string or a list of strings; got {value!r}")
    return items


def words(value: str | Iterable[str] | None) -> list[str] | None:
    return None if value is None else [word(each) for each in strings(value)] or None


def board_name(text: str) -> str:
    if not isinstance(text, str) or not _BOARD.fullmatch(text):
        rule = "have 1 to 128 ASCII letters, digits, '.', '_' and '-'"
        raise InvalidArgument(f"a board's name must {rule}; got {text!r}")
    return text


def segment(text: str, what: str) -> str:
    """One part of a URL's path."""
    if not isinstance(text, str) or not text:
        raise InvalidArgument(f"{what} must be a non-empty string; got {text!r}")
    return quote(text, safe="", errors="surrogatepass")


def failure_text(text: str | None) -> str | None:
    """Makes any text acceptable as a failure. A long one loses its middle, since a traceback ends with the error."""
    if text is None:
        return None
    data = str(text).encode(errors="backslashreplace")
    if len(data) > FAILURE_BYTES:
        half = FAILURE_BYTES // 2 - 8
        data = data[:half] + b"\n[...]\n" + data[-half:]
    return data.decode(errors="ignore")
