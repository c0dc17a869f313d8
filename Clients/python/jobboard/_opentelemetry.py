"""Posts, runs and steps as spans. Only `_integrations` imports this, once the program has imported OpenTelemetry."""

from __future__ import annotations

import functools
import time
from collections.abc import Sequence
from contextlib import AbstractContextManager

from jobboard.models import Job
from opentelemetry import trace
from opentelemetry.context import Context
from opentelemetry.trace.propagation.tracecontext import TraceContextTextMapPropagator

#: A job's field has this format, whichever propagators the program has chosen.
_W3C = TraceContextTextMapPropagator()


def is_set_up() -> bool:
    return not isinstance(trace.get_tracer_provider(), trace.ProxyTracerProvider | trace.NoOpTracerProvider)


def traceparent(span: trace.Span | None = None) -> str | None:
    headers: dict[str, str] = {}
    _W3C.inject(headers, None if span is None else trace.set_span_in_context(span))
    return headers.get("traceparent")


def _context_of(traceparent: str | None) -> Context:
    return _W3C.extract({"traceparent": traceparent} if traceparent else {})


@functools.lru_cache(maxsize=1)
def _tracer(provider: trace.TracerProvider) -> trace.Tracer:
    return provider.get_tracer("jobboard")


class _Span:
    """After a failure, `error.type` is the exception's class, "TimeoutError" or "Crash", and there is an `exception` event."""

    _span: trace.Span

    def current(self) -> AbstractContextManager[object]:
        return trace.use_span(self._span, record_exception=False, set_status_on_exception=False)

    def raised(self, error: BaseException) -> None:
        if self._span.is_recording():
            kind = type(error)
            self._fail(f"{kind.__module__}.{kind.__qualname__}".removeprefix("builtins."))
            self._span.record_exception(error)

    def aborted(self, kind: str, message: str, stack: str) -> None:
        if self._span.is_recording():
            self._fail(kind)
            details = {"exception.type": kind, "exception.message": message, "exception.stacktrace": stack}
            self._span.add_event("exception", details)

    def _fail(self, kind: str) -> None:
        self._span.set_attribute("error.type", kind)
        self._span.set_status(trace.Status(trace.StatusCode.ERROR, kind))

    def end(self) -> None:
        if self._span.is_recording():
            self._span.end()

    @staticmethod
    def flush(seconds: float) -> None:
        # Only the SDK's provider has it.
        if (force_flush := getattr(trace.get_tracer_provider(), "force_flush", None)) is not None:
            force_flush(int(seconds * 1000))


class RunSpan(_Span):
    def __init__(self, job: Job, elapsed: float, batch: Sequence[Job]) -> None:
        traces = dict.fromkeys(each.traceparent for each in batch if each.traceparent)
        self._span = _tracer(trace.get_tracer_provider()).start_span(
            f"process {job.name}",
            _context_of(None if batch else job.traceparent),
            trace.SpanKind.CONSUMER,
            {
                "messaging.system": "jobboard",
                "messaging.operation.name": "process",
                "messaging.operation.type": "process",
                "messaging.destination.name": job.board,
                **({"messaging.batch.message_count": len(batch)} if batch else {"messaging.message.id": job.uuid}),
                "jobboard.name": job.name,
                "jobboard.failures": job.failures,
            },
            [trace.Link(trace.get_current_span(_context_of(each)).get_span_context()) for each in traces],
            start_time=time.time_ns() - int(elapsed * 1e9),
        )

    def attempt(self, step: str, number: int) -> AttemptSpan:
        return AttemptSpan(self._span, step, number)


class AttemptSpan(_Span):
    def __init__(self, run: trace.Span, step: str, number: int) -> None:
        # A thread of the task may lack the run's context.
        parent = None if trace.get_current_span().get_span_context().is_valid else trace.set_span_in_context(run)
        attributes: dict[str, str | int] = {"jobboard.step": step, "jobboard.attempt": number}
        self._span = _tracer(trace.get_tracer_provider()).start_span(step, parent, attributes=attributes)

    def failed(self, error: BaseException, is_event: bool) -> None:
        self.raised(error)


class SendSpan(_Span):
    """One call that posts jobs, with its retries."""

    def __init__(self, names: list[str], boards: set[str]) -> None:
        attributes: dict[str, str | int] = {
            "messaging.system": "jobboard",
            "messaging.operation.name": "send",
            "messaging.operation.type": "send",
        }
        title = "send"
        if len(set(names)) == 1:
            title, attributes["jobboard.name"] = f"send {names[0]}", names[0]
        if len(boards) == 1:
            attributes["messaging.destination.name"] = min(boards)
        if len(names) > 1:
            attributes["messaging.batch.message_count"] = len(names)
        self._span = _tracer(trace.get_tracer_provider()).start_span(title, None, trace.SpanKind.PRODUCER, attributes)
        self.traceparent = traceparent(self._span)

    def posted(self, jobs: list[Job]) -> None:
        if len(jobs) == 1:
            self._span.set_attribute("messaging.message.id", jobs[0].uuid)
