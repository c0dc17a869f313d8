"""Turns a task's arguments into a job's details, and back."""

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable
from typing import Any

from jobboard import _convert
from jobboard._context import Reject
from jobboard._core.running import running
from jobboard._replay.history import has_steps
from jobboard.errors import InvalidArgument
from jobboard.models import Job


def by_name(
    signature: inspect.Signature, orders: dict[tuple[object, ...], tuple[str, ...]], args: tuple[Any, ...], kwargs: dict[str, Any]
) -> dict[str, Any]:
    """`orders` keeps the names for each shape of a call."""
    if (names := orders.get(shape := (len(args), *kwargs))) is None:
        # This reports a misspelled argument as unexpected, rather than the intended one as missing.
        signature.bind_partial(*args, **kwargs)
        bound = signature.bind(*args, **kwargs)
        names = (*list(signature.parameters)[: len(bound.args)], *bound.kwargs)
        if len(orders) < 64:
            orders[shape] = names
    return {name: args[index] if index < len(args) else kwargs[name] for index, name in enumerate(names)}


def _hold(job: Job, problem: str) -> Any:
    """A workflow that has begun waits for code that fits. A test may call a handler outside a run."""
    if (context := running.get()) is not None and has_steps(job):
        context._state.hold(problem)


def arguments(job: Job, converter: _convert.Converter, args: list[Any], kwargs: dict[str, Any]) -> _convert.Arguments:
    converter.check()
    try:
        return converter.load(args, kwargs)
    except (InvalidArgument, TypeError) as error:
        problem = f"the details don't fit {job.name}: {error}"
        _hold(job, problem)
        # A task's post has checked the values by its own version of the code, and by default sets `max_failures`.
        may_fit = job.max_failures is not None or getattr(error, "details", {}).get(_convert.UNKNOWN)
        if may_fit and (context := running.get()) is not None:
            context._state.leave_to_another(problem)
        raise Reject(problem) from error


def item_of(job: Job, converter: _convert.Converter | None) -> Any:
    """For a task that takes a batch."""
    return job.details if converter is None else arguments(job, converter, [job.details], {})[0][0]


def bind_details(
    job: Job, function: Callable[..., Any], converter: _convert.Converter | None, signature: inspect.Signature
) -> Callable[[], Any]:
    if job.details is not None and not isinstance(job.details, dict):
        raise Reject(f"the details of {job.name} must be a JSON object, not {type(job.details).__name__}")
    details = job.details or {}
    if converter is None:
        # A decorator may supply arguments itself.
        if has_steps(job) and not hasattr(function, "__wrapped__"):
            try:
                signature.bind(**details)
            except TypeError as error:
                problem = f"the details don't fit {job.name}: {error}"
                return lambda: _hold(job, problem) or function(**details)
        return functools.partial(function, **details)

    def call() -> Any:
        # Validators are the user's code too, so the conversion is part of the call.
        return function(**arguments(job, converter, [], details)[1])

    async def acall() -> Any:
        return await call()

    return acall if inspect.iscoroutinefunction(function) else call
