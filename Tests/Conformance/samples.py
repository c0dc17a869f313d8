"""Options that several tests post, and how answers are compared with them."""

import re
from datetime import datetime

LATER = "2100-01-02T03:04:05.678Z"
TRACE = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
#: The options that any kind of job can have, and that are stored as they are given.
PLAIN = {
    "priority": "HIGH",
    "book": {"uuid": "0192f0c1-2f7a-4c3e-9d7b-5a1e0b6c4d21", "name": "ledger"},
    "max_failures": 7,
    "max_lost_claims": 3,
    "tags": ["a:1", "b"],
    "lease_ms": 123_456,
    "group": "customer:7",
    "max_run_ms": 7_200_001,
}
HOOK = {"name": "echo", "details": {"value": "undo"}, **PLAIN}
_TIME = re.compile(r"\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-]\d\d:\d\d)")


def instant(text):
    """Python 3.10's `fromisoformat` reads neither a Z nor a fraction of one or two digits."""
    return datetime.strptime(text, "%Y-%m-%dT%H:%M:%S.%f%z" if "." in text else "%Y-%m-%dT%H:%M:%S%z")


def is_unset(value):
    return value is None or value is False or value in ([], {})


def agrees(expected, found):
    """An object may have more keys, and a time may be spelled another way."""
    if is_unset(expected):
        return is_unset(found)
    if isinstance(expected, dict):
        return isinstance(found, dict) and all(agrees(value, found.get(key)) for key, value in expected.items())
    if isinstance(expected, list):
        return isinstance(found, list) and len(expected) == len(found) and all(map(agrees, expected, found))
    if all(isinstance(each, str) and _TIME.fullmatch(each) for each in (expected, found)):
        return instant(expected) == instant(found)
    # Zero is a library's usual way to leave a count out.
    return expected == found or (expected == 0 and found is None)
