"""A worker also submits the outcomes that other languages have stored, whose numbers may have more digits than a float."""

from __future__ import annotations

import json
from contextlib import suppress
from decimal import Decimal
from typing import Any

from jobboard._core import values

#: Where an outcome is kept: a member of the checkpoint, or a step, which has more room.
MEMBER, STEP = "$outcome", "$refused outcome"
_QUOTED_MEMBER, _QUOTED_STEP = values.encode(MEMBER), values.encode(STEP)


class _Digits(float):
    """A number that Python would write differently."""

    text = ""


def _number(text: str) -> float:
    if repr(number := float(text)) != text:
        number = _Digits(number)
        number.text = text
    return number


def decode(answer: bytes) -> Any:
    """Like `values.decode`, but the numbers of stored outcomes keep their digits for `encode`."""
    data = values.decode(answer)
    if b"$" in answer and (_QUOTED_MEMBER in answer or _QUOTED_STEP in answer):
        # An integer may be too long for Python.
        with suppress(ValueError):
            _copy_outcomes(json.loads(answer, parse_float=_number), data)
    return data


def _copy_outcomes(exact: Any, data: Any) -> None:
    if isinstance(exact, list):
        for pair in zip(exact, data, strict=True):
            _copy_outcomes(*pair)
    elif isinstance(exact, dict):
        for key, member in exact.items():
            if key == MEMBER or (key == "value" and exact.get("name") == STEP):
                data[key] = member
            elif key not in ("details", "result"):
                _copy_outcomes(member, data[key])


def encode(value: Any) -> bytes:
    if isinstance(value, dict):
        return b"{%s}" % b",".join(b"%s:%s" % (values.encode(key), encode(member)) for key, member in value.items())
    if isinstance(value, list):
        return values.encode_array(map(encode, value))
    if isinstance(value, _Digits):
        return value.text.encode()
    return str(value).encode() if isinstance(value, Decimal) else values.encode(value)
