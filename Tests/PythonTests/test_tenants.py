"""Shared limits, paused groups, many policies, inheritance and superseding."""

import jobboard
import pytest
from jobboard._worker.limits import Limits
from support import HOUR


def test_a_shared_limit_stands_beside_the_policy_of_its_pattern(connect, direct):
    client = connect(direct.urls, direct.board)
    client.set_group("tenant:*", weight=2)
    policies = client.set_group("tenant:*", running=1, together=True)
    assert {(each.together, each.running, each.weight) for each in policies} == {(False, None, 2), (True, 1, None)}
    client.post_many(jobboard.NewJob("a", group=f"tenant:{number}") for number in range(2))
    assert len(client.claim_next(2)) == 1 and "shared_limit" in [group.limited_by for group in client.groups()]
    assert [each.together for each in client.delete_group("tenant:*", together=True)] == [False]


def test_a_group_is_paused_and_resumed(connect, direct):
    client = connect(direct.urls, direct.board)
    client.pause_group("dead", reason="it answers 410", duration=HOUR)
    job = client.post("a", group="dead", tags=["eu"])
    (group,) = client.groups()
    assert (group.limited_by, group.pause_reason) == ("group_paused", "it answers 410") and group.limited_until
    assert not client.claim_next() and "group_paused" in [each.reason for each in client.explain(job).reasons]
    assert client.resume_group("dead").pause_reason is None
    client.post("a", group="dead", delay=HOUR)
    client.consume(*client.claim_next())
    assert [group.complete for group in client.groups()] == [1]
    events = client.events(0, filter="tag=eu").events
    assert {(event.uuid, event.group, event.tags) for event in events} == {(job.uuid, "dead", ("eu",))}


def test_all_of_many_policies_are_read_and_workers_heed_a_shared_rate(direct):
    for number in range(65):
        direct.set_group(f"tenant:{number}", weight=2)
    direct.set_group("tenant:*", rates=jobboard.Rate(5, per=1), together=True)
    assert len(direct.group_policies()) == 66
    jobs = [direct.post("a", group=group) for group in ("tenant:7", "other")]
    assert list(map(Limits(direct, only_rates=True).apply_to, jobs)) == [True, False]


def test_a_test_s_further_boards_get_policies_that_overlap(job_board):
    client = job_board.client_for("first")
    client.set_group("a:*", order="fifo")
    client.set_group("a:free:*", order="ready")
    client.set_group("a:free:7", running=1)
    client.set_group("a:*", running=9, together=True)
    assert set(job_board.client_for("second").group_policies()) == set(client.group_policies())


def test_a_child_inherits_what_it_does_not_choose(app, job_board):
    @app.task
    def child():
        job = jobboard.current().job
        return [job.priority, job.group, job.group_inherited, *job.tags]

    @app.task(priority="high", group="tenant:7", tags=["eu"])
    def caller():
        options = [{}, {"priority": "normal", "group": "own"}, {"inherit": False}]
        return jobboard.current().call_all("child", [child.using(**each).job() for each in options])

    handle = caller.post()
    job_board.run_until_idle(app)
    assert handle.result() == [["HIGH", "tenant:7", True, "eu"], ["NORMAL", "own", False, "eu"], ["NORMAL", None, False]]


def test_only_a_false_inherit_is_sent():
    assert [b"inherit" in jobboard.NewJob("a", inherit=each).encode() for each in (None, True, False)] == [False, False, True]
    with pytest.raises(jobboard.errors.InvalidArgument, match="True or False"):
        jobboard.NewJob("a", inherit="no")


def test_a_superseded_job_looks_cancelled(app, job_board):
    @app.task(key="k", on_conflict="supersede", delay=HOUR)
    def publish(version):
        pass

    @app.task
    def caller():
        try:
            jobboard.current().call("publish", publish.job(2))
        except jobboard.JobCancelled as error:
            return str(error)

    first, calling = publish.post(1), caller.post()
    job_board.run_until_idle(app)
    publish.post(3)
    job_board.run_until_idle(app)
    with pytest.raises(jobboard.JobCancelled, match="was superseded"):
        first.result()
    assert first.job.superseded and calling.result().endswith("was superseded")
