"""Checks the options of one step."""

from __future__ import annotations

import dataclasses

from jobboard._rules import Rules, StepOptions
from jobboard.errors import InvalidArgument


def apply(options: StepOptions, rules: Rules, step: str, *, is_nested: bool) -> tuple[int | None, Rules]:
    """Returns the step's own number of attempts, and `rules` with its options."""
    if unknown := options.keys() - StepOptions.__annotations__.keys():
        raise TypeError(f"unknown option {min(unknown)!r}; those of a step are {', '.join(StepOptions.__annotations__)}")
    given = {name: value for name, value in options.items() if value is not None}
    attempts = options.get("attempts")
    if given.pop("attempts", None) is not None and not (isinstance(attempts, int) and attempts >= 1):
        raise InvalidArgument(f"attempts must be a whole number of at least 1; got {attempts!r}")
    if is_nested and (attempts or "backoff" in given):
        raise InvalidArgument(f"the step {step!r} is inside another, so set attempts and backoff on that one")
    if rules.at_most_once and ((attempts or 1) > 1 or "backoff" in given):
        raise InvalidArgument(f"with at_most_once, the step {step!r} gets one attempt; omit attempts and backoff")
    own = Rules.take(dict(given))
    return attempts, dataclasses.replace(rules, **{name: getattr(own, name) for name in given})
