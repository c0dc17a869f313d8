"""A worker's waiting claim meets a node that is silent or slow."""

import itertools
import json
from concurrent.futures import Future
from contextlib import contextmanager

import pytest
from Conformance.board import HOUR_MS, TIMEOUT, job, wait_for
from Conformance.differences import differs
from Conformance.relay import Answer, through
from Conformance.together import together


@contextmanager
def with_one_job(start, node, serve, **options):
    """Gives the job once it is complete. It is posted when the first claim arrives, so that no exchange can get it earlier.

    `serve` gets each request from then on, and whether it is that claim. No heartbeat is due while the test lasts.
    """
    numbers, posted = itertools.count(), Future()

    def post_and_serve(request):
        if is_first := request.is_claim and next(numbers) == 0:
            posted.set_result(worker.board.post(job("echo")))
        elif not (request.is_claim or request.is_heartbeat or posted.done()):
            return request.pass_on()
        posted.result(TIMEOUT)
        return serve(request, is_first)

    with through(start, node, post_and_serve, **options) as worker:
        yield worker.work(ttl_ms=HOUR_MS).board.complete(posted.result(TIMEOUT))


def waits(request):
    return json.loads(request.body).get("wait_ms", 0) > 0


@together
def test_a_job_that_a_silent_node_has_claimed_is_abandoned_at_once(start, node):
    asked = []

    def serve(request, is_first):
        if is_first:
            request.ask_node()
            asked.append("lost claim")
            request.stay_silent()
        # The session must have the job before the worker looks for it.
        request.wait_for(lambda: asked)
        if request.is_claim and not waits(request):
            asked.append("claim")
        elif b'"abandon"' in request.body:
            asked.append("abandon")
        request.pass_on()

    then = ["claim", "abandon"] if differs(start.language, "copies a waiting claim") else ["abandon", "claim"]
    with with_one_job(start, node, serve) as done:
        assert (done["failures"], list(dict.fromkeys(asked))) == (0, ["lost claim", *then])


@together
def test_the_jobs_of_a_claim_that_takes_longer_than_its_slice_and_the_limit_of_an_attempt_are_run(start, node):
    claims = []

    def serve(request, _):
        if request.is_claim:
            claims.append(own := object())
            request.wait(1.5)
            # It is served only once the next has begun, so all are overdue.
            request.wait_for(lambda: claims[-1] is not own)
        request.pass_on()

    with with_one_job(start, node, serve, timeout_ms=1500) as done:
        assert done["failures"] == 0


def keeps_the_job_while_its_answer_arrives(start, node):
    """Each step waits for the one before it. False if the worker has hung up on the answer, as it may after a stall."""
    steps = set()

    def serve_first_claim(request):
        try:
            answer = request.ask_node()
            request.wait_for(lambda: "overdue" in steps)
            # A worker that abandons the job gets no end of this answer, and can only hang up.
            request.answer_slowly(answer, lambda: steps & {"next claim", "abandon"} == {"next claim"}, lambda: steps.add("begun"))
        except OSError:
            steps.update(("begun", "hung up"))
            raise

    def serve(request, is_first):
        if is_first:
            return serve_first_claim(request)
        if request.is_claim or request.is_heartbeat:
            steps.add("overdue")
            request.wait_for(lambda: "begun" in steps)
        if b'"abandon"' in request.body:
            steps.add("abandon")
        request.pass_on()
        return steps.add("next claim") if request.is_claim else None

    with with_one_job(start, node, serve):
        if "abandon" in steps:
            wait_for(lambda: "hung up" in steps, "the worker to hang up on the answer whose job it has abandoned")
    return "abandon" not in steps


@together
def test_the_jobs_of_an_overdue_claim_are_kept_while_its_answer_arrives(start, node):
    assert any(keeps_the_job_while_its_answer_arrives(start, node) for _ in range(10))


@together
def test_a_worker_sends_heartbeats_before_its_first_job(start, node):
    heartbeats = []

    def serve(request):
        if request.is_heartbeat:
            heartbeats.append(request.path)
        if request.is_claim:
            # An answer that has begun is not overdue, which would cause a heartbeat too.
            _ = request.body
            return request.answer_slowly(Answer(200, {}, b'{"jobs":[]}'), until=lambda: heartbeats)
        return request.pass_on()

    with through(start, node, serve) as worker:
        worker.work(ttl_ms=2000)
        wait_for(lambda: heartbeats, "a heartbeat")


@pytest.mark.long
@together
def test_an_idle_worker_on_a_link_with_a_long_delay_stops_taking_its_claims_for_lost(start, node):
    claims = []

    def serve(request):
        if request.is_claim:
            claims.append(waits(request))
            request.wait(0.4)
        request.pass_on()

    with through(start, node, serve) as worker:
        worker.work()
        # The claim after an overdue one doesn't wait.
        wait_for(lambda: (True, True) in itertools.pairwise(claims.copy()), "two waiting claims in a row")
