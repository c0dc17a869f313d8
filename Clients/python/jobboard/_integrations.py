"""OpenTelemetry and Sentry, for programs that have imported them. Their faults never change a job's outcome.

Spans:
- A run's span has the kind `CONSUMER` and a name like `process resize`. Its attributes include the board as
  `messaging.destination.name`, the job's uuid as `messaging.message.id`, `jobboard.name` and `jobboard.failures`.
- Each attempt of a step is a span inside that, named after the step, with `jobboard.step` and `jobboard.attempt`. A step that is
  replayed has none.
- With `JOBBOARD_SEND_SPANS=1`, each call that posts gets a `PRODUCER` span like `send resize`, with its duration and any error.
  Runs are then children of that span. Follow-ups and a workflow's children get none.
- A batch has one span, which starts a trace and links to those of its jobs. It has `messaging.batch.message_count` instead of a
  uuid. A job that fails by itself also gets a span in its own trace. Sentry's scope names the batch's first job, without details.
- To keep a job out of the trace, post it with `traceparent=None`. Scheduled jobs start their own traces.
- Baggage and `tracestate` are not carried.

What is reported:
- Sentry gets an unhandled event, and the span gets the status `ERROR`, when a task raises an exception, times out, or crashes an
  isolated process. The job's details are attached only with Sentry 2's `send_default_pii=True`.
- The same goes for each failed attempt of a step, with its original exception and the step's span.
- Cancels and lost claims are not reported. `Retry` is reported only with `failure=True`, and `Reject` only if you raise it `from`
  another exception.
- Two failures appear only in the log and in the job's `last_failure`: a result or follow-up that the cluster refuses, and the
  timeout of a task that holds the GIL and is not isolated.
- A process that crashes or is killed loses the spans and events that it has not sent yet.
"""

from __future__ import annotations

import logging
import os
import sys
import threading
import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, ExitStack, contextmanager, nullcontext
from typing import TYPE_CHECKING, NamedTuple, TypeVar

if TYPE_CHECKING:
    from jobboard._opentelemetry import AttemptSpan, RunSpan, SendSpan
    from jobboard._sentry import AttemptScope, RunScope
    from jobboard.models import Job

    #: What one library knows about one run.
    _Observer = RunSpan | RunScope
    _AttemptObserver = AttemptSpan | AttemptScope

_T = TypeVar("_T")
_TRACING, _SENTRY = "opentelemetry.trace", "sentry_sdk"
#: Seconds for `flush`. After two without a pulse, the supervisor takes the process for unresponsive.
_FLUSH = 1.5
#: The runs of this process, by the `id` of their job. A run's list is emptied when its failure is reported.
_runs: dict[int, list[_Observer]] = {}
#: The steps whose functions are running, by the `id` of their job and their name.
_attempts: dict[tuple[int, str], list[_AttemptObserver]] = {}
_UNOBSERVED = nullcontext()


class Failure(NamedTuple):
    """Of a step's attempt."""

    error: BaseException
    #: It is an event for Sentry, and not only the span's error.
    is_event: bool


@contextmanager
def _guarded() -> Iterator[None]:
    """The libraries call the program's code, such as samplers and transports."""
    try:
        yield
    except Exception:
        logging.getLogger("jobboard").warning("can't report to OpenTelemetry or Sentry", exc_info=True)


def _each(items: Iterable[_T], call: Callable[[_T], object]) -> None:
    for item in list(items):
        with _guarded():
            call(item)


def _has_sentry() -> bool:
    # Version 1 has no such scopes.
    return hasattr(sys.modules.get(_SENTRY), "isolation_scope")


def _in_use() -> list[type[_Observer]]:
    """Other libraries import these too, so an import alone is not enough."""
    kinds: list[type[_Observer]] = []
    if sys.modules.get(_TRACING):
        with _guarded():
            from jobboard import _opentelemetry

            kinds += [_opentelemetry.RunSpan] if _opentelemetry.is_set_up() else []
    if _has_sentry():
        with _guarded():
            from jobboard import _sentry

            kinds += [_sentry.RunScope] if _sentry.is_set_up() else []
    return kinds


def traceparent() -> str | None:
    """The current span, for a job that is being posted."""
    if not sys.modules.get(_TRACING):
        return None
    from jobboard import _opentelemetry

    return _opentelemetry.traceparent()


def wants_send_spans() -> bool:
    """Only on request, since they come between a run's span and the parent that it has without them."""
    return bool(sys.modules.get(_TRACING)) and os.environ.get("JOBBOARD_SEND_SPANS", "").lower() in ("1", "true")


@contextmanager
def sending(names: list[str], boards: set[str]) -> Iterator[SendSpan | None]:
    """The span is never the current one, since calls are generators that share their caller's context."""
    spans: list[SendSpan] = []
    with _guarded():
        from jobboard import _opentelemetry

        spans += [_opentelemetry.SendSpan(names, boards)] if _opentelemetry.is_set_up() else []
    try:
        yield spans[0] if spans else None
    except Exception as error:
        for span in spans:
            with _guarded():
                span.raised(error)
        raise
    finally:
        _each(spans, lambda each: each.end())


def start() -> None:
    """Call it before the first run, in the context in which the program has set itself up."""
    if _has_sentry():
        with _guarded():
            from jobboard import _sentry

            _sentry.RunScope.inherit()


def observing(job: Job, batch: Sequence[Job] = ()) -> AbstractContextManager[object]:
    """Encloses a run, its middleware, and the log record of its failure. The run has a fresh `contextvars.Context`."""
    return _observing(job, 0, batch) if (_TRACING in sys.modules or _SENTRY in sys.modules) and _in_use() else _UNOBSERVED


@contextmanager
def _observing(job: Job, elapsed: float = 0, batch: Sequence[Job] = ()) -> Iterator[list[_Observer]]:
    observers: list[_Observer] = []
    _each(_in_use(), lambda kind: observers.append(kind(job, elapsed, batch)))
    waiting = _runs[id(job)] = observers.copy()
    try:
        with ExitStack() as stack:
            _each(observers, lambda each: stack.enter_context(each.current()))
            yield waiting
    finally:
        if _runs.pop(id(job), None) is not None:
            _each(observers, lambda each: each.end())


def is_observed(job: Job) -> bool:
    return bool(_runs.get(id(job)))


def _begin_attempt(observers: list[_Observer], step: str, number: int) -> list[_AttemptObserver]:
    attempts: list[_AttemptObserver] = []
    _each(observers, lambda each: attempts.append(each.attempt(step, number)))
    return attempts


@contextmanager
def attempting(job: Job, step: str, number: int, outcome: Callable[[], Failure | None]) -> Iterator[None]:
    """Encloses the call of a step's function. `outcome` is asked after it."""
    observers = _attempts[id(job), step] = _begin_attempt(_runs.get(id(job), []), step, number)
    try:
        with ExitStack() as stack:
            _each(observers, lambda each: stack.enter_context(each.current()))
            yield
            if (failure := outcome()) is not None:
                _each(observers, lambda each: each.failed(*failure))
    finally:
        if _attempts.pop((id(job), step), None) is not None:
            _each(observers, lambda each: each.end())


def disown(job: Job) -> None:
    """The worker has stopped an isolated run, and reports its timeout itself. This process's span would be a second one."""
    _runs.pop(id(job), None)
    # The process has no other run.
    _attempts.clear()


@contextmanager
def _failing(job: Job, elapsed: float = 0) -> Iterator[list[_Observer]]:
    """Yields those that have yet to hear of the run's failure. A run that isn't in this process gets its observers now."""
    with ExitStack() as stack:
        if (waiting := _runs.get(id(job))) is None:
            waiting = stack.enter_context(_observing(job, elapsed))
        observers, waiting[:] = waiting.copy(), []
        yield observers


def record_failure(job: Job, error: BaseException) -> None:
    """Call it before logging the failure."""
    with _failing(job) as observers:
        _each(observers, lambda each: each.raised(error))


@contextmanager
def reporting(job: Job, cause: str, elapsed: float = 0, steps: Mapping[str, int] | None = None) -> Iterator[None]:
    """Encloses the log record of a timeout or a crash, which another thread or process than the task's writes.

    `steps`: the numbers of the attempts that have failed, if it isn't the run that has.
    """
    stack, _, last = cause.rstrip().rpartition("\n")
    message = last.removeprefix("TimeoutError: ")
    with _failing(job, elapsed) as observers, ExitStack() as scopes:
        _each(observers, lambda each: scopes.enter_context(each.current()))
        attempts: list[_AttemptObserver] = []
        for step, number in (steps or {}).items():
            attempts += _attempts.pop((id(job), step), []) or _begin_attempt(observers, step, number)
        failed: Sequence[_Observer | _AttemptObserver] = attempts or observers
        _each(failed, lambda each: each.aborted("Crash" if message == last else "TimeoutError", message, stack))
        yield
        # The handler may never return.
        _each(attempts, lambda each: each.end())
        _each(observers, lambda each: each.end())


def flush() -> None:
    """The process is about to be killed."""
    for attempts in list(_attempts.values()):
        _each(attempts, lambda each: each.end())
    for observers in list(_runs.values()):
        _each(observers, lambda each: each.end())
    # In threads, since exporters may ignore the time limit.
    threads = [
        threading.Thread(target=_guarded()(kind.flush), args=(_FLUSH,), name="jobboard-flush", daemon=True) for kind in _in_use()
    ]
    deadline = time.monotonic() + _FLUSH
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join(max(deadline - time.monotonic(), 0))
