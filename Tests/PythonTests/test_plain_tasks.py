"""A task without steps may post and signal anywhere, and a workflow only in a step."""

import contextlib

import jobboard
import pytest
from jobboard import JobFailed, current
from jobboard._nodes import TIMEOUT
from jobboard.errors import Unsupported
from support import HOUR, operations
from workflow_support import STYLES, states, task


@pytest.fixture
def send(app, direct, request):
    """Posts or signals, and counts what has arrived."""
    direct.configure(first_backoff=HOUR, longest_backoff=HOUR)
    other = direct.post("other", delay=HOUR)

    def send():
        direct.post("mail", delay=HOUR) if request.param == "post" else direct.signal(other, "hello")

    send.count = lambda: len(direct.get(other).signals) + len(list(direct.jobs(name="mail")))
    return send


SENDS = pytest.mark.parametrize("send", ["post", "signal"], indirect=True)


@SENDS
def test_a_plain_task_sends_freely_and_a_workflow_in_a_step(app, job_board, send):
    plain = app.task(name="plain")(lambda: [send(), current().version("v"), send()]).post()
    flow = app.task(name="flow")(lambda: [current().step("send", send), current().sleep("resume", 0)]).post()
    job_board.run_until_idle(app)
    assert (plain.result(0), flow.result(0), send.count()) == ([None, True, None], [None, None], 3)


@SENDS
@STYLES
@pytest.mark.parametrize(("first", "is_caught"), [("step", False), ("step", True), ("wait", False)])
def test_a_first_step_after_a_post_trashes_the_job(app, job_board, direct, send, style, first, is_caught):
    @task(app, style)
    async def order(calls):
        send()
        with contextlib.suppress(Exception if is_caught else ()):
            await (calls.step("charge", pytest.fail) if first == "step" else calls.wait_for("charge"))

    handle = order.post()
    job_board.run_until_idle(app)
    with pytest.raises(JobFailed, match=r"'charge' follows a \w+ outside a step.*run\.step.*run\.post"):
        handle.result(0)
    assert (send.count(), states(direct, handle)) == (1, {})


@SENDS
@pytest.mark.parametrize("mistake", ["after a step", "before a recorded step", "an invalid name"])
def test_a_refusal_holds_a_job_that_has_steps_until_its_code_is_corrected(app, job_board, direct, send, mistake):
    is_corrected = False

    @app.task
    def order():
        run = current()
        mistake == "before a recorded step" and run.job.steps and not is_corrected and send()
        run.sleep("resume", 0)
        mistake == "after a step" and not is_corrected and send()
        run.step("send" if is_corrected else "line\nbreak", send)

    handle = order.post()
    job_board.run_until_idle(app)
    job = direct.get(handle)
    assert ("255 bytes" if "name" in mistake else "outside a step") in job.held.reason
    assert (job.failures, send.count()) == (0, 0)
    assert [each.reason for each in jobboard.Worker(app).check()] == [job.held.reason]
    is_corrected = True
    direct.change(handle, not_before="2020-01-01T00:00:00Z")
    job_board.run_until_idle(app)
    assert (handle.result(0), send.count()) == (None, 1)


def test_an_invalid_name_trashes_a_job_without_steps(app, job_board):
    handle = app.task(name="order")(lambda: current().step("", pytest.fail)).post()
    job_board.run_until_idle(app)
    with pytest.raises(JobFailed, match="1 to 255 bytes"):
        handle.result(0)


def test_a_plain_task_costs_no_request_but_its_own(app, proxy, direct):
    handle = app.task(name="plain")(lambda: app.client.post("mail", delay=HOUR).name).post()
    jobboard.App._redirect = jobboard.Client(proxy.url, direct.board, timeout=TIMEOUT)
    jobboard.Worker(app, until_idle=0).run()
    assert handle.result(0) == "mail"
    assert {each["action"] for each in operations(proxy)} <= {"claim_next", "post", "consume"}
    assert not [path for _, path, *_ in proxy.requests if path.endswith(("/record", "/steps", "/wind-up"))]


def test_a_worker_gives_an_older_cluster_its_jobs_back_unstarted_and_stops(app, proxy, direct):
    job = app.task(name="plain")(lambda: pytest.fail("it has run")).post()
    # Without the header, a job lacks its steps version, as in such a cluster.
    proxy.omitted = "Jobboard-Steps-Version"
    jobboard.App._redirect = jobboard.Client(proxy.url, direct.board, timeout=TIMEOUT)
    with pytest.raises(Unsupported, match="older than format 6"):
        jobboard.Worker(app).run()
    assert ((job := direct.get(job)).state, job.claims) == ("UNCLAIMED", 0)
