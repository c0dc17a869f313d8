"""One trace through the workers of several languages."""

from contextlib import ExitStack

import pytest
from Conformance.board import Board, job
from Conformance.driver import Driver
from Conformance.samples import TRACE


# Only that tier has OpenTelemetry.
@pytest.mark.long
def test_mixed_trace_has_a_span_for_each_attempt(node):
    with ExitStack() as stack:
        drivers = [stack.enter_context(Driver(each, Board(node), DRIVER_TRACING=1)) for each in ("python", "typescript", "go")]
        first, *others = (driver.work().board for driver in drivers)
        # Each library calls one job and is called by another.
        first.complete(first.post(job("relay", {"traceparent": TRACE}, boards=[board.name for board in (*others, first)])))
        for driver in drivers:
            driver.stop()
    _, trace, root, _ = TRACE.split("-")
    assert {span["trace"] for driver in drivers for span in driver.printed("span")} == {trace}
    callers = {root}
    for driver in (*drivers, drivers[0]):
        spans = driver.printed("span")
        runs = {span["span"] for span in spans if span["parent"] in callers and not span.get("step")}
        attempts = [(span["step"], span["attempt"], span.get("error")) for span in spans if span["parent"] in runs]
        assert attempts == [("charge", 1, "boom"), ("charge", 2, None)], driver.language
        callers = runs
