"""Services with different tasks share a board."""

import json
import math
import threading

import jobboard
import pytest
from jobboard import errors
from jobboard._nodes import TIMEOUT, wait_for
from jobboard._worker.actions import Work
from jobboard._worker.core import WorkerCore
from jobboard._worker.settings import WorkerSettings
from jobboard._worker.turns import Turn
from jobboard.models import Job
from support import operations, working


def work(name, fence=1):
    job = Job.from_json({"uuid": name, "board": "b", "name": name, "owner": "w", "fence": fence, "lost_claims": 0})
    return Work(job, None, math.inf, False, False, is_unknown=name == "other")


def kinds(actions):
    return [action[0] for action in actions]


def after_unknown(**settings):
    """A core that got an unknown job at the time 0, and whose next claim is in flight."""
    core = WorkerCore(WorkerSettings(1, 30, 30, **{"until_idle": None} | settings), 0)
    assert kinds(core.tick({}, 0, Turn.SHARED, 0)) == ["claim"] and not core.names.in_claim
    ((_, (ending,), count),) = core.claimed([work("other")], 0)
    assert ending._is_unstarted and not ending._fields["delay_ms"] and count == 1 and core.names.in_report
    assert kinds(core.reported({}, [], [], 0)) == ["claim"] and core.names.in_claim
    return core


def test_an_unknown_job_does_not_use_up_a_process():
    assert kinds(after_unknown(quota=1, is_supervised=True).claimed([work("own")], 1)) == ["start", "retire"]


def test_refused_names_do_not_end_a_worker_that_runs_until_it_is_idle():
    core = after_unknown(until_idle=0)
    assert kinds(core.claim_failed(errors.InvalidArgument("names"), True, 1)) == ["claim"] and not core.names.in_claim


def service(name):
    app = jobboard.App()
    app.task(name=name)(lambda: name)
    return app


@pytest.fixture
def through_proxy(job_board, proxy, monkeypatch):
    with jobboard.Client(proxy.url, job_board.name, timeout=TIMEOUT) as client, monkeypatch.context() as patch:
        patch.setattr(jobboard.App, "_redirect", client)
        yield


def was_delayed(job):
    return job.not_before is not None and job.state == "UNCLAIMED"


@pytest.mark.parametrize("concurrency", [1, 8])
def test_no_job_waits_for_a_worker_that_lacks_its_task(direct, concurrency):
    with working(service("mail"), concurrency=concurrency), working(service("bill"), concurrency=concurrency):
        jobs = [direct.post(name) for name in ("mail", "bill") * 20]
        done = [direct.wait(job, TIMEOUT) for job in jobs]
    assert {(job.result == job.name, job.claims, job.failures, job.not_before) for job in done} == {(True, 1, 0, None)}


def test_a_backlog_of_another_service_is_left_as_it_is(direct, caplog):
    others, own = [direct.post("bill") for _ in range(30)], direct.post("mail")
    jobboard.Worker(service("mail"), until_idle=0).run()
    assert direct.get(own).state == "COMPLETE" and caplog.text.count("no task is named 'bill'") == 1
    assert {(job.state, job.claims, job.not_before) for job in map(direct.get, others)} == {("UNCLAIMED", 0, None)}


def test_a_worker_with_a_board_to_itself_sends_no_names(direct, proxy, through_proxy):
    with working(service("mail")):
        direct.wait(direct.post("mail"), TIMEOUT)
    assert operations(proxy) and not any(b"names" in body for *_, body in proxy.requests)


@pytest.mark.parametrize("has_exchanges", [True, False])
def test_a_node_that_refuses_names_costs_no_outcome(direct, proxy, through_proxy, has_exchanges):
    refusal = json.dumps({"error": {"code": "invalid_argument", "message": "names", "outcome": "not_applied"}}).encode()
    if not has_exchanges:
        proxy.lack_exchanges()
    earlier, last = proxy.answers, threading.local()

    class Requests(list):
        def append(self, request):
            last.body = request[3]

    proxy.requests = Requests()
    proxy.answers = lambda *request: earlier(*request) or ((400, refusal) if b'"names"' in last.body else None)
    other, *own = direct.post_many([jobboard.NewJob(name) for name in ("bill", *["mail"] * 20)])
    with working(service("mail")):
        assert {(job.result, job.claims) for job in (direct.wait(each, TIMEOUT) for each in own)} == {("mail", 1)}
        wait_for(lambda: was_delayed(direct.get(other)))
    assert direct.get(other).failures == 0


def test_an_app_with_its_own_handler_keeps_getting_all_names(direct):
    class Dynamic(jobboard.App):
        def handler(self, job):
            return (lambda: job.name) if job.name.startswith("mail.") else super().handler(job)

    (app := Dynamic()).task(name="listed")(lambda: None)
    other, own = direct.post("bill"), direct.post("mail.welcome")
    jobboard.Worker(app, concurrency=1, until_idle=0).run()
    assert direct.get(own).state == "COMPLETE" and was_delayed(direct.get(other))


def test_a_worker_whose_names_do_not_fit_a_claim_delays_unknown_jobs(direct):
    app = service("mail")
    for index in range(200):
        app.task(name=f"{index:0100}")(lambda: None)
    other = direct.post("bill")
    with working(app):
        wait_for(lambda: was_delayed(direct.get(other)))
        assert direct.wait(direct.post("mail"), TIMEOUT).result == "mail"
