"""Prints the spans that the library gives to OpenTelemetry, and has the task `relay`."""

import jobboard
from opentelemetry import trace
from opentelemetry.sdk.trace import SpanProcessor, TracerProvider


def define(app, say):
    class Printer(SpanProcessor):
        def on_end(self, span):
            ids = {"trace": f"{span.context.trace_id:032x}", "span": f"{span.context.span_id:016x}"}
            errors = [event.attributes["exception.message"] for event in span.events]
            keys = {"step": span.attributes.get("jobboard.step"), "attempt": span.attributes.get("jobboard.attempt")}
            say(event="span", parent=f"{span.parent.span_id:016x}", error=errors[0] if errors else None, **ids, **keys)

    provider, failed = TracerProvider(), set()
    provider.add_span_processor(Printer())
    trace.set_tracer_provider(provider)

    @app.task
    def relay(boards):
        run = jobboard.current()

        def charge():
            if run.job.uuid not in failed:
                failed.add(run.job.uuid)
                raise RuntimeError("boom")

        run.step("charge", charge)
        if boards:
            run.call("next", relay.using(board=boards[0]).job(boards=boards[1:]))
