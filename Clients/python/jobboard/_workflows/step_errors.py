"""A step's error as it is stored, and as every run gets it."""

from __future__ import annotations

from contextlib import suppress
from typing import Any

from jobboard._core import values
from jobboard._replay.final_errors import of_steps
from jobboard._replay.history import value_of
from jobboard.errors import StepFailed
from jobboard.models import Step


def described(error: BaseException, limit: int) -> dict[str, Any]:
    """`limit`: the bytes for the message, and for the details."""
    message = ""
    with suppress(Exception):
        message = values.failure_text(str(error)) or ""
    stored: dict[str, Any] = {"type": type(error).__name__, "message": message.encode()[:limit].decode(errors="ignore")}
    with suppress(Exception):
        if (details := getattr(error, "details", None)) not in (None, {}):
            stored["details"] = values.decode(values.encode(details, limit=limit))
    return stored


def failure(step: Step) -> Exception:
    # Another program may have stored any value.
    stored = {"type": "an error", "message": step.value} | (value_of(step) if isinstance(step.value, dict) else {})
    # Workers up to 0.6.0 may have stored the error's attributes instead of its details.
    if "attributes" in stored:
        stored.setdefault("details", stored.pop("attributes"))
    text = f"the step {step.name!r} has raised {stored['type']}: {stored['message']}"
    return of_steps(StepFailed(text, details=stored), [step.name])
