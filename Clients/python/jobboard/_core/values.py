"""Converts Python values to what the HTTP interface takes."""

from __future__ import annotations

import json
import math
import os
import re
import shlex
from collections.abc import Iterable, Mapping
from datetime import datetime, timedelta, timezone, tzinfo
from decimal import Decimal
from enum import Enum
from numbers import Real
from typing import Any
from urllib.parse import quote
from uuid import UUID

from jobboard._core import durations
from jobboard.errors import InvalidArgument, TooLarge

#: Seconds, a timedelta, or text like "1h30m".
Duration = float | timedelta | str
#: An aware datetime, or text like "2027-01-05T09:00:00Z".
Time = datetime | str

#: Of details, results and steps.
JSON_BYTES = 1 << 20
CHECKPOINT_BYTES = 64 << 10
FAILURE_BYTES = 16 << 10
#: The invisible characters that `str.isprintable` accepts: fillers, joiners and variation selectors.
_IGNORABLE = re.compile(r"[\u034f\u115f\u1160\u17b4\u17b5\u180b-\u180f\u3164\ufe00-\ufe0f\uffa0\U000e0100-\U000e01ef]")
_BOARD = re.compile(r"[A-Za-z0-9._-]{1,128}")
_UUID = re.compile(r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}")
#: What the encoder makes of a key that isn't text.
_CONVERTED_KEY = re.compile(rb'"(?:-?[0-9][0-9.e+-]*|true|false|null)":')
_decoder = json.JSONDecoder()
_encoder = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":"))


def encode(value: Any, what: str = "the request", limit: int | None = None) -> bytes:
    try:
        text = _encoder.encode(value).encode()
    except (TypeError, ValueError, RecursionError) as error:
        raise InvalidArgument(f"{what} can't be encoded as JSON: {error}") from None
    if limit is not None and len(text) > limit:
        raise TooLarge(f"{what} must be at most {limit} bytes as JSON, not {len(text)}", details={"limit": limit})
    return text


def may_have_changed_keys(text: bytes) -> bool:
    return _CONVERTED_KEY.search(text) is not None


def refuse_changed_keys(value: Any, text: bytes, what: str, advice: str = "") -> None:
    """JSON turns the key 7 into "7", so the reader's look-up would miss it. `text`: the value as JSON."""
    parts = [value] if may_have_changed_keys(text) else []
    for part in parts:
        if isinstance(part, dict):
            for key in part:
                if not isinstance(key, str):
                    problem = f"a dict in {what} has a key of type {type(key).__name__}, which would arrive as text"
                    raise InvalidArgument(f"{problem}; use text keys{advice}")
            parts += part.values()
        elif isinstance(part, list | tuple):
            parts += part


def encode_object(fields: Mapping[str, Any], encoded: Mapping[str, bytes | None] | None = None) -> bytes:
    """A JSON object without the members that are None. The values of `encoded` are JSON already."""
    text = encode({key: value for key, value in fields.items() if value is not None})
    for key, value in encoded.items() if encoded else ():
        if value is not None:
            text = b'%s%s"%s":%s}' % (text[:-1], b"" if text == b"{}" else b",", key.encode(), value)
    return text


def encode_array(items: Iterable[bytes]) -> bytes:
    return b"[%s]" % b",".join(items)


def decode(text: bytes) -> Any:
    try:
        # `loads` would first have to find out the encoding.
        return _decoder.decode(text.decode())
    except ValueError:
        # Python refuses integers of over 4,300 digits. One job that has one must not hide the others in an answer.
        return json.loads(text, parse_int=lambda digits: int(digits) if len(digits) < 600 else Decimal(digits))


def seconds(duration: Duration, what: str) -> float:
    value = duration if type(duration) is int or type(duration) is float else _as_seconds(duration, what)
    if value is None or not value >= 0:
        forms = "a number of seconds, a timedelta or text like '5m'"
        raise InvalidArgument(f"{what} must be {forms}, and not negative; got {duration!r}")
    return value


def _as_seconds(duration: object, what: str) -> float | None:
    if isinstance(duration, timedelta):
        return duration.total_seconds()
    if isinstance(duration, str):
        try:
            return durations.parse(duration)
        except InvalidArgument as error:
            raise InvalidArgument(f"{what}: {error}") from None
    return float(duration) if isinstance(duration, Real | Decimal) and not isinstance(duration, bool) else None


def milliseconds(duration: Duration | None, what: str) -> int | None:
    if duration is None:
        return None
    if (value := seconds(duration, what) * 1000) == math.inf:
        raise InvalidArgument(f"{what} must be finite")
    return round(value)


def timestamp(time: Time | None, what: str) -> str | None:
    """Text is left for the cluster to read."""
    if time is None or isinstance(time, str):
        return time
    if not isinstance(time, datetime) or time.utcoffset() is None:
        raise InvalidArgument(f"{what} must be a datetime with a time zone, or text like '2027-01-05T09:00:00Z'; got {time!r}")
    return time.astimezone(timezone.utc).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def zone_name(zone: str | tzinfo, what: str) -> str:
    """The cluster looks up a zone's rules by name. A ZoneInfo has that in `key`, and a zone of pytz in `zone`."""
    if isinstance(zone, timezone) and zone == timezone.utc and str(zone) == "UTC":
        return "UTC"
    name = _plain(zone) if isinstance(zone, str | Enum) else getattr(zone, "key", None) or getattr(zone, "zone", None)
    if not isinstance(name, str):
        raise InvalidArgument(f"{what} must be a time zone with a name, like 'Asia/Tokyo' or ZoneInfo('UTC'); got {zone!r}")
    return name


def new_uuid() -> str:
    """A random one, without the cost of a `UUID`."""
    text = os.urandom(16).hex()
    return f"{text[:8]}-{text[8:12]}-4{text[13:16]}-{'89ab'[int(text[16], 16) & 3]}{text[17:20]}-{text[20:]}"


def uuid_text(value: str | UUID) -> str:
    if type(value) is str and _UUID.fullmatch(value):
        return value
    try:
        return str(value if isinstance(value, UUID) else UUID(value.strip().lower()))
    except (ValueError, AttributeError, TypeError):
        raise InvalidArgument(f"{value!r} is not a UUID") from None


def _plain(value: Any) -> Any:
    """The string that an enum's member stands for, if any: str() would give "Priority.HIGH"."""
    return value.value if isinstance(value, Enum) and isinstance(value.value, str) else value


def word(value: str | Enum) -> str:
    """Accepts "very-high" for VERY_HIGH, like the command line. An enum counts by its value, or by name if that isn't text."""
    if isinstance(value, Enum):
        value = value.value if isinstance(value.value, str) else value.name
    return str(value).strip().upper().replace("-", "_").replace(" ", "_")


def choice(value: str | Enum | None) -> str | None:
    """A word that the cluster writes in lower case, such as "extend_delay"."""
    return None if value is None else word(value).lower()


def one_or_many(value: Any) -> list[Any]:
    """A single string is one item, not its characters."""
    return list(value) if isinstance(value, Iterable) and not isinstance(value, str) else [value]


def strings(value: str | Iterable[str]) -> list[str]:
    items = [_plain(item) for item in one_or_many(value)]
    if not all(isinstance(item, str) for item in items):
        raise InvalidArgument(f"expected a string or a list of strings; got {value!r}")
    return items


def words(value: str | Enum | Iterable[str | Enum] | None) -> list[str] | None:
    return None if value is None else [word(each) for each in one_or_many(value)] or None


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
    """Makes any text acceptable as a failure. A long one loses its middle, since both ends tell about the error."""
    if text is None:
        return None
    data = str(text).encode(errors="backslashreplace")
    if len(data) > FAILURE_BYTES:
        half = FAILURE_BYTES // 2 - 8
        data = data[:half] + b"\n[...]\n" + data[-half:]
    return data.decode(errors="ignore")


def shell_option(name: str, value: str) -> str:
    """An option of `jobboard` with its value, as visible text from which any POSIX shell reads the same bytes.

    The value must not end with a line feed, which no name does.
    """
    option = name + ("=" if value.startswith("-") else " ")
    if value.isprintable() and not _IGNORABLE.search(value):
        return option + shlex.quote(value)
    # Not all shells know $'…'.
    text = "".join(chr(byte) if bytes([byte]).isalnum() else f"\\{byte:03o}" for byte in value.encode(errors="surrogatepass"))
    return f"{option}\"$(printf '{text}')\""
