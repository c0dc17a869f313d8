"""Outcomes that the cluster refuses for now, and that don't fit into the checkpoint."""

from datetime import timedelta
from types import SimpleNamespace
from urllib.request import urlopen
from uuid import uuid4

import jobboard
import pytest
from jobboard import Abandon, Consume, current, errors
from jobboard._core import outbox as outboxes
from jobboard._core import values
from jobboard._core.outbox import Outbox
from jobboard._nodes import TIMEOUT, wait_for
from jobboard._worker import outcomes
from support import HOUR, working


class FanOut:
    """A task whose follow-ups meet a full group."""

    def __init__(self, client, size=100_000, **options):
        self.app, self.runs = jobboard.App(), 0
        client.configure(first_backoff=HOUR, longest_backoff=HOUR)
        client.set_group("g", max_jobs=2)
        self.child = self.app.task(name="child", group="g")(lambda text="": None)
        self.blocker = self.child.using(delay=HOUR).post()

        @self.app.task(**options)
        def parent():
            self.runs += 1
            for _ in range(2):
                current().post(self.child, "x" * (size // 2))
            return "done"

        self.handle = parent.post()


def make_due(client, job):
    client.change(job, not_before="2020-01-01T00:00:00Z")


@pytest.mark.parametrize("size", [100_000, 1_500_000])
def test_a_worker_keeps_the_claim_and_runs_the_jobs_that_fill_the_quota(direct, caplog, size):
    fan = FanOut(direct, size)
    with working(fan.app, concurrency=1):
        wait_for(lambda: "stays claimed" in caplog.text)
        make_due(direct, fan.blocker)
        assert fan.handle.result(TIMEOUT) == "done"
    assert (fan.runs, fan.handle.job.claims, fan.handle.job.failures, len(fan.handle.job.follow_ups)) == (1, 1, 0, 2)
    assert caplog.text.count("stays claimed") == caplog.text.count("refused the outcome") == 1


def test_a_worker_that_holds_many_outcomes_saves_further_ones_and_goes_on(direct, monkeypatch):
    monkeypatch.setattr(outboxes, "_MAX_REFUSED", 3)
    fan = FanOut(direct)
    for _ in range(4):
        direct.post("parent")
    small = fan.app.task(name="small")(lambda: 1).post()
    with working(fan.app, concurrency=1):
        assert small.result(TIMEOUT) == 1
        wait_for(lambda: sorted(job.failures for job in direct.jobs(name="parent")) == [0, 0, 1, 1, 1])
    assert fan.runs == 5


@pytest.mark.parametrize("why", ["stops", "max_run"])
def test_a_worker_that_cannot_wait_leaves_the_outcome_to_the_next(job_board, direct, why):
    fan = FanOut(direct, max_run=25 if why == "max_run" else None)
    for failures in 1, 2:
        if why == "stops":
            job_board.run_until_idle(fan.app)
        else:
            with working(fan.app):
                wait_for(lambda failures=failures: direct.get(fan.handle).failures == failures)
        assert (direct.get(fan.handle).state, direct.get(fan.handle).failures) == ("UNCLAIMED", failures)
        make_due(direct, fan.handle)
    direct.cancel(fan.blocker)
    job_board.run_until_idle(fan.app)
    assert (fan.handle.result(0), fan.runs, direct.count("complete")) == ("done", 1, 3)


def test_the_last_failure_is_not_put_off_and_a_restore_does_not_run_the_task(job_board, direct):
    fan = FanOut(direct, max_failures=1)
    with working(fan.app), pytest.raises(jobboard.JobFailed, match="kept for the next attempt"):
        fan.handle.result(TIMEOUT)
    direct.cancel(fan.blocker)
    direct.restore(fan.handle.uuid)
    job_board.run_until_idle(fan.app)
    assert (direct.get(fan.handle).result, fan.runs) == ("done", 1)


def test_an_outcome_that_fits_nowhere_trashes_the_job_when_the_worker_stops(job_board, direct):
    fan = FanOut(direct, 1_500_000)
    job_board.run_until_idle(fan.app)
    with pytest.raises(jobboard.JobFailed, match="the task has run, but the cluster refused"):
        fan.handle.result(0)
    assert fan.runs == 1


@pytest.mark.parametrize(
    ("reject_on", "state"), [((errors.Duplicate, errors.NotFound), "TRASHED"), (Exception, "UNCLAIMED"), ((), "UNCLAIMED")]
)
def test_a_task_can_reject_a_follow_up_s_refusal(job_board, direct, reject_on, state):
    app = jobboard.App()
    direct.configure(first_backoff=HOUR, longest_backoff=HOUR)
    child = app.task(name="child")(lambda: None)
    child.using(key="k", delay=HOUR).post()
    parent = app.task(name="parent", reject_on=reject_on)(lambda options: current().post(child.using(**options)))
    handles = [parent.post(options) for options in ({"key": "k", "on_conflict": "refuse"}, {"after": str(uuid4())})]
    job_board.run_until_idle(app)
    assert [direct.get(handle).state for handle in handles] == [state] * 2


def refused(refusals):
    ending = Consume(jobboard.Job.from_json({"board": "b", "uuid": str(uuid4()), "owner": "w", "fence": 1, "state": "CLAIMED"}))
    ending._refusals = refusals
    return ending


@pytest.mark.parametrize(("refusals", "pause"), [(1, 1), (2, 2), (4, 8), (5, 10), (359, 10)])
def test_a_refused_outcome_backs_off_without_holding_up_others(refusals, pause):
    outbox, ending = Outbox("report"), refused(refusals)
    outbox.add([ending, other := Abandon(ending.claim)], 100)
    outbox.release(100 + pause - 0.01, is_stopping=False)
    assert outbox.take() == [other]
    outbox.release(100 + pause, is_stopping=False)
    assert outbox.take() == [ending]


@pytest.mark.parametrize(("count", "slots"), [(3, 3), (8, 7), (63, 7), (64, 64)])
def test_refused_outcomes_take_slots_but_only_very_many_take_the_last(count, slots):
    outbox = Outbox("report")
    outbox.add([refused(1) for _ in range(count)], 0)
    assert outbox.slots(8) == slots


@pytest.mark.parametrize("is_in_step", [False, True])
def test_another_language_s_stored_outcome_keeps_its_digits(app, direct, is_in_step, monkeypatch):
    digits, encode = b"[1.000000000000000001,2.50,18446744073709551617]", values.encode
    outcome = {"result": "DIGITS", "post": [{"name": "later", "details": "DIGITS", "delay_ms": 1000 * HOUR}]}
    claim = direct.claim(direct.post("foreign"))
    with monkeypatch.context() as patch:
        patch.setattr(values, "encode", lambda *arguments: encode(*arguments).replace(b'"DIGITS"', digits))
        if is_in_step:
            direct.record(claim, [jobboard.NewStep("$refused outcome", outcome)])
        else:
            direct.extend(claim, checkpoint={"$steps": {}, "$outcome": outcome})
    direct.abandon(claim)
    with working(app):
        job = direct.wait(claim.uuid, TIMEOUT)
    for uuid, key in (job.uuid, b"result"), (job.follow_ups[0], b"details"):
        with urlopen(f"{direct.urls[0]}/v1/boards/{direct.board}/jobs/{uuid}") as answer:
            assert b'"%s":%s' % (key, digits) in answer.read()


def test_a_job_does_not_keep_the_only_slot_of_its_group(direct):
    fan = FanOut(direct, group="g2")
    direct.set_group("g2", running=1)
    behind = fan.child.using(group="g2").post()
    with working(fan.app):
        behind.result(TIMEOUT)
        direct.cancel(fan.blocker)
        make_due(direct, fan.handle)
        assert (fan.handle.result(TIMEOUT), fan.runs, fan.handle.job.failures) == ("done", 1, 0)


def test_a_job_that_frees_its_group_s_slot_fails_only_when_its_stored_outcome_is_old(direct, monkeypatch):
    def refused_at(age):
        clock.age = timedelta(seconds=age)
        claims = direct.get(fan.handle).claims
        make_due(direct, fan.handle)
        with working(fan.app):
            wait_for(lambda: (job := direct.get(fan.handle)).claims > claims and job.state != "CLAIMED")
        return direct.get(fan.handle).failures

    def now(_):
        return next(iter(direct.steps(fan.handle))).started_on + clock.age

    clock = SimpleNamespace(now=now)
    monkeypatch.setattr(outcomes, "datetime", clock)
    fan = FanOut(direct, group="g2", max_failures=3)
    direct.set_group("g2", running=1)
    # In a worker, it would wait for 1 + 2 + 4 + 8 + 4 * 10 s.
    assert [refused_at(age) for age in (0, 1, 3, 54, 55)] == [0, 0, 0, 0, 1]
    assert fan.runs == 1


def test_a_job_stays_claimed_in_a_group_without_a_limit(direct, caplog):
    fan = FanOut(direct, group="g2")
    with working(fan.app):
        wait_for(lambda: "stays claimed" in caplog.text)
