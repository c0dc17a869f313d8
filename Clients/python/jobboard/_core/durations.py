"""Reads durations as Docs/Values.md spells them, and chooses those between retries.

Tests/durations.json keeps the reading in step with the server and the console.
"""

from __future__ import annotations

import math
import random
import re

from jobboard.errors import InvalidArgument

#: Each unit's names, and its length in milliseconds.
_UNITS = {
    "w|wk|weeks?": 604_800_000,
    "d|days?": 86_400_000,
    "h|hrs?|hours?": 3_600_000,
    "m|mins?|minutes?": 60_000,
    "s|secs?|seconds?": 1000,
    "ms|msec|milliseconds?": 1,
}
_AMOUNT = r"([0-9]+(?:\.[0-9]+)?|\.[0-9]+)"
#: In each form, the nth group is the amount of the nth unit. They are compiled on first use, to keep the import fast.
_FORMS = (
    "".join(rf"(?:{_AMOUNT}\s*(?:{names})\s*)?" for names in _UNITS),
    f"()()()(){_AMOUNT}",
    r"()()([0-9]+):([0-5]?[0-9]):([0-5]?[0-9](?:\.[0-9]+)?)",
    "p(?:#w)?(?:#d)?(?:t(?=.)(?:#h)?(?:#m)?(?:#s)?)?".replace("#", _AMOUNT),
)
_HUNDRED_YEARS = 3_155_760_000_000


def parse(text: str) -> float:
    """The seconds in a text like "90", "5 min", "1h30m", "PT5M" or "1:30:00", rounded to milliseconds."""
    lowered = text.strip().lower()
    amounts = next((match.groups() for form in _FORMS if (match := re.fullmatch(form, lowered))), ())
    parts = [float(amount) * unit for amount, unit in zip(amounts, _UNITS.values(), strict=False) if amount]
    if not parts:
        raise _refusal(text, "write it like 500ms, 5m, 1h30m, 1:30:00 or 7d; months, years and 1:30 are ambiguous")
    if re.match(r"\s*[0-9.]+\s*M(?![a-zA-Z])", text):
        raise _refusal(text, "M could mean months, so write m for minutes")
    if sum(parts) > _HUNDRED_YEARS:
        raise _refusal(text, "the limit is 100 years")
    # Like the server, round each part, and halves upwards.
    milliseconds = sum(math.floor(part + 0.5) for part in parts)
    if milliseconds == 0 and any(parts):
        raise _refusal(text, "it would be rounded to 0 ms")
    return milliseconds / 1000


def _refusal(text: str, reason: str) -> InvalidArgument:
    return InvalidArgument(f"{text!r} is not a duration: {reason}")


def backoff(failures: int, longest: float = 1.0) -> float:
    return min(longest, 0.02 * (1 << min(failures, 20))) * random.uniform(0.5, 1)
