"""Groups, schedules and dependencies."""

from datetime import timedelta, timezone
from uuid import uuid4

import jobboard
import pytest
from jobboard import NewJob, Rate, errors
from jobboard._nodes import TIMEOUT, wait_for
from jobboard.testing import TestBoard

# So far away that no run comes by itself during a test.
RARELY = "0 0 29 2 *"


@pytest.fixture
def app(job_board):
    return jobboard.App(board="production")


def test_a_policy_limits_each_group_also_when_answers_are_lost(client, proxy, direct):
    proxy.drop_every_first_answer()
    client.set_group("c:*", running=1, rates=Rate(1000, timedelta(seconds=1), burst=50))
    (policy,) = client.set_group("c:*", weight=2, order="fifo", max_jobs=5)
    assert (policy.running, policy.rates, policy.weight, policy.order, policy.max_jobs) == (1, (Rate(1000, 1, 50),), 2, "fifo", 5)
    first, second, other = client.post_many(NewJob("x", group=group) for group in ("c:1", "c:1", "c:2"))
    assert set(direct.claim_next(10)) == {direct.get(first), direct.get(other)}
    (group,) = client.groups("c:1")
    assert (group.group, group.claimed, group.ready, group.limited_by, group.policy) == ("c:1", 1, 1, "group_limit", policy)
    assert (first.uuid,) in [reason.waits_for for reason in client.explain(second).reasons]
    assert (client.status().groups, client.status().limited) == (2, 1)
    assert [(job.uuid, job.group) for job in client.jobs("group=c:2")] == [(other.uuid, "c:2")]
    (policy,) = client.set_group("c:*", rates=[Rate(1, 60)], order="ready", reset=True)
    assert (policy.running, policy.rates[0].per, client.group_policies()) == (None, 60, [policy])
    assert client.delete_group("c:*") == []


def test_a_quota_refuses_at_once_and_leaves_the_claim(client, proxy):
    settings = client.configure(max_jobs=1, retry_order="last").settings
    assert (settings.max_jobs, settings.retry_order) == (1, "last")
    client.post("x")
    proxy.requests.clear()
    with pytest.raises(errors.QuotaExceeded) as raised:
        client.post("x")
    assert (raised.value.outcome, len(proxy.requests)) == ("not_applied", 1)
    with client.session() as session:
        (job,) = session.claim_next()
        with pytest.raises(errors.QuotaExceeded):
            client.consume(job, post=[NewJob("y"), NewJob("y")])
        with pytest.raises(errors.NotFound):
            client.consume(job, post=[NewJob("y", after=uuid4())])
        assert session.holds(job)
        assert client.consume(job, post=[NewJob("y")]).state == "COMPLETE"


def test_a_limit_in_bytes_refuses_posts_but_no_result(client):
    assert client.configure(max_jobs=100).bytes is None
    board = client.configure(max_bytes=3000)
    assert (board.settings.max_bytes, board.bytes) == (3000, 0)
    client.post("x", "a" * 2000)
    assert 2000 < client.status().bytes <= 3000
    with pytest.raises(errors.QuotaExceeded, match="max_bytes of 3000"):
        client.post("x", "b" * 2000)
    (job,) = client.claim_next()
    client.consume(job, result="c" * 10_000)
    assert client.status().bytes == 0
    assert client.configure(reset=True).bytes is None


def test_dependants_wait_fail_and_are_restored(client):
    first = client.post("first", group="g")
    second = client.post("second", after=first)
    third = client.post("third", after=[first.uuid, second], after_group="g", after_failed="wait")
    assert (set(third.after), third.after_group, third.after_failed) == ({first.uuid, second.uuid}, "g", "wait")
    assert (first.after, client.status().dependent) == ((), 2)
    assert client.explain(second).reasons[0].waits_for == (first.uuid,)
    client.trash(first)
    assert client.wait(second, TIMEOUT).state == "TRASHED"
    client.restore(first, with_dependants=True)
    wait_for(lambda: client.get(second).state == "UNCLAIMED")


def test_the_life_of_a_schedule_when_answers_are_lost(client, proxy):
    proxy.drop_every_first_answer()
    made = client.set_schedule("a:b", NewJob("x", "secret"), cron=RARELY, overlap="queue_one", catch_up="all", jitter=2)
    assert (made.schedule, made.cron, made.tz, made.every) == ("a:b", RARELY, "UTC", None)
    assert (made.overlap, made.catch_up, made.jitter, made.job["details"]) == ("queue_one", "all", 2, "secret")
    assert "secret" not in repr(made)
    assert list(client.schedules()) == [made]
    assert client.schedule_times(2, cron=RARELY).times[0] == made.next
    assert (made.next.month, made.next.day, made.next.tzinfo) == (2, 29, timezone.utc)
    job = client.run_schedule("a:b")
    assert (job.schedule, list(client.jobs("schedule=a:b"))) == ("a:b", [job])
    assert (client.schedule("a:b").runs, client.status().schedules) == (1, 1)
    assert client.pause_schedule("a:b").paused
    assert not client.resume_schedule("a:b").paused
    client.delete_schedule("a:b")
    with pytest.raises(errors.NotFound):
        client.schedule("a:b")


@pytest.mark.parametrize(
    ("call", "message"),
    [
        (lambda client: client.post("x", after=5), "is not a UUID"),
        (lambda client: client.set_group("g", rates="30/1m"), "jobboard.Rate"),
        (lambda client: client.set_schedule("s", "x", every=60), "takes a NewJob"),
        (lambda client: client.set_schedule("s", NewJob("x")), "cron"),
        (lambda client: client.set_schedule("s", NewJob("x"), every=60, overlay="skip"), "overlay"),
        (lambda client: client.schedule_times(cron="61 * * * *"), "minute"),
        (lambda client: client.pause_schedule(".."), "can't start with a dot"),
    ],
)
def test_mistakes(direct, call, message):
    with pytest.raises(errors.InvalidArgument, match=message):
        call(direct)


def test_a_schedule_posts_by_itself_and_reports_skipped_runs(direct):
    assert direct.set_schedule("tick", NewJob("x"), every=1, overlap="skip").every == 1
    event = next(event for event in direct.watch(0, kinds="missed") if "has not ended" in event.failure)
    assert (event.event, event.uuid, event.name) == ("MISSED", None, "x")
    (job,) = direct.jobs()
    assert (job.schedule, job.scheduled_for.microsecond) == ("tick", 0)


def test_tasks_run_after_their_dependencies(app, job_board):
    ran = []

    @app.task(group="parts")
    def part(number):
        ran.append(number)
        if number == 1:
            jobboard.current().post(part, 3)

    @app.task(priority="very-high")
    def step(name):
        ran.append(name)

    parts = [part.post(1), part.post(2)]
    after_parts = step.using(after=iter(parts))
    assert len(after_parts.post("both").job.after) == len(after_parts.post("again").job.after) == 2
    step.using(after_group="parts").post("all")
    job_board.run_until_idle(app)
    assert len(ran) == 6
    assert ran.index("both") > max(ran.index(1), ran.index(2))
    assert ran.index("all") > ran.index(3)


def test_a_task_on_a_schedule(app, job_board):
    @app.task(group="g")
    def backup(name, cron):
        return [name, cron, jobboard.current().job.schedule]

    made = backup.schedule(cron=RARELY).set(name="shop", cron=1)
    assert (made.schedule, made.job["group"], made.job["max_failures"]) == ("backup", "g", 20)
    assert backup.schedule(cron=RARELY).set("shop", 1) == made
    backup.schedule("other", cron=RARELY).set("mail", 2)
    assert job_board.run_schedule(app, "backup").result(timeout=0) == ["shop", 1, "backup"]
    assert job_board.run_schedule(app, "other").result(timeout=0) == ["mail", 2, "other"]


def test_schedules_end_with_their_test(jobboard_node):
    with TestBoard(jobboard_node) as board:
        board.client.set_schedule("s", NewJob("x"), cron=RARELY)
    with board.client as client:
        assert list(client.schedules()) == []


def test_follow_ups_over_a_quota_are_offered_again_without_repeating_the_work(app, job_board, direct):
    runs = []

    @app.task(max_run=120)
    def child(number):
        return [number, jobboard.current().job.max_run]

    @app.task
    def parent():
        runs.append(1)
        jobboard.current().post(child, 1)
        jobboard.current().post(child.using(group="full"), 2)
        return "done"

    direct.configure(first_backoff=3600, longest_backoff=3600)
    direct.set_group("full", max_jobs=0)
    handle = parent.post()
    job_board.run_until_idle(app)
    (job,) = direct.jobs()
    assert (job.name, job.state, job.failures, job.lost_claims) == ("parent", "UNCLAIMED", 1, 0)
    assert "max_jobs" in job.last_failure
    direct.delete_group("full")
    direct.change(job, not_before=job.created_on)
    job_board.run_until_idle(app)
    assert (handle.result(0), runs) == ("done", [1])
    assert [direct.get(uuid).result for uuid in handle.job.follow_ups] == [[1, 120], [2, 120]]
