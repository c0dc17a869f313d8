"""A task's constant key never gives a post the job of other arguments."""

from uuid import uuid4

import jobboard
import pytest
from jobboard import NewJob
from jobboard._core import constant_keys
from jobboard.errors import Duplicate, InvalidArgument
from jobboard.testing import LocalCluster


@pytest.fixture
def report(app):
    return app.task(name="report", key="report")(lambda user=None, pages=1: user)


def test_other_arguments_are_refused_and_equal_ones_get_the_job(report, direct):
    first = report.post(7, 2)
    assert report.using(priority="high").post(pages=2, user=7).uuid == first.uuid
    for arguments in (8, 2), ():
        with pytest.raises(Duplicate, match=f"held by job {first.uuid}, which has other .* function .*same") as raised:
            report.post(*arguments)
    assert (raised.value.outcome, direct.count()) == ("not_applied", 1)


def test_same_and_the_keys_of_posts_and_functions_merge(app, report):
    intended = app.task(name="intended", key="b", on_conflict="same")(lambda user: None)
    computed = app.task(name="computed", key=lambda user: "c")(lambda user: None)
    for task in intended, computed, report.using(key="d"), report.using(on_conflict="same"):
        assert task.post(1).uuid == task.post(2).uuid
    assert "on_conflict" not in report.job(1).fields and intended.job(1).fields["on_conflict"] == "same"


def test_a_complete_holder_is_compared_too(app, job_board, report):
    first = report.using(key_for="1h").post(7)
    job_board.run_until_idle(app)
    assert report.post(7).result(0) == 7 and report.post(7).uuid == first.uuid
    with pytest.raises(Duplicate):
        report.post(8)


def test_a_workflow_that_has_continued_is_still_the_job_of_its_post(app, job_board):
    @app.task(key="account")
    def account(balance):
        jobboard.current().continue_with(1) if balance == 0 else jobboard.current().wait_for("deposit")

    first = account.post(0)
    job_board.run_until_idle(app)
    assert account.post(0).uuid == first.uuid


def test_several_jobs_are_refused_before_any_is_posted(report, client, direct):
    with pytest.raises(Duplicate, match="earlier job"):
        client.post_many([NewJob("other"), report.job(7), report.job(8)])
    assert direct.count() == 0
    key = str(uuid4())
    posts = [client.post_many([NewJob("other"), report.job(7), report.job(7)], idempotency_key=key) for _ in range(2)]
    assert len({job.uuid for jobs in posts for job in jobs}) == 2
    with pytest.raises(Duplicate, match="held by job"):
        client.post_many([NewJob("other"), report.job(8)])
    assert direct.count() == 2
    assert client.post_many([NewJob("other"), report.job(7)])[1].uuid == posts[0][1].uuid


@pytest.mark.parametrize("rival", [7, 8])
def test_a_key_that_is_taken_after_the_look_up(report, direct, monkeypatch, rival):
    look_up = constant_keys._holder

    def overtaken(*arguments):
        holder = yield from look_up(*arguments)
        report.post(rival)
        return holder

    monkeypatch.setattr(constant_keys, "_holder", overtaken)
    jobs = [NewJob("other"), report.job(7), report.job(7)]
    if rival == 7:
        assert [job.duplicate for job in direct.post_many(jobs)] == [False, True, True]
    else:
        with pytest.raises(Duplicate, match="held by job"):
            direct.post_many(jobs)
    assert direct.count() == 1 + (rival == 7)


@pytest.mark.long
def test_a_poster_without_the_role_read():
    with LocalCluster(secure=True) as node:
        app = jobboard.App("shop", urls=node.urls, tls_ca=node.tls_ca, token_file=node.add_token("web", "post"))
        report = app.task(name="report", key="report")(lambda user: None)
        with app.client as client:
            first = client.post_many([NewJob("other"), report.job(7)])[1]
            assert report.post(7).uuid == client.post_many([NewJob("other"), report.job(7)])[1].uuid == first.uuid
            for jobs in [report.job(8)], [NewJob("other"), report.job(8)]:
                with pytest.raises(Duplicate, match="constant key"):
                    client.post_many(jobs)


def test_a_child_or_follow_up_with_arguments_is_refused(app, job_board, report):
    @app.task
    def parent():
        run = jobboard.current()
        with pytest.raises(InvalidArgument, match=r"as a child, report .*same"):
            run.call("child", report.job(7))
        with pytest.raises(InvalidArgument, match="as a follow-up"):
            run.post(report, 7)
        run.post(report)
        return run.call("intended", report.using(on_conflict="same").job(7))

    handle = parent.post()
    job_board.run_until_idle(app)
    assert handle.result(0) == 7


@pytest.mark.parametrize("kind", ["call", "call_all", "first"])
def test_a_recorded_child_is_replayed_and_a_new_one_holds_the_job(job_board, direct, kind):
    def deploy(**rule):
        app = jobboard.App()
        report = app.task(name="report", key="report", **rule)(lambda user: user)

        def call(name, user):
            job = report.job(user)
            return getattr(jobboard.current(), kind)(name, {"call": job, "call_all": [job], "first": jobboard.Call(job)}[kind])

        @app.task(name="parent")
        def parent():
            call("old", 7)
            jobboard.current().wait_for("go")
            passed.append(rule)
            call("new", 8)

        job_board.run_until_idle(app)
        return direct.get(job)

    passed, job = [], direct.post("parent")
    direct.configure(first_backoff="1h", longest_backoff="1h")
    deploy(on_conflict="same")
    direct.signal(job, "go")
    held = deploy()
    assert (passed, held.failures) == ([{}], 0) and "as a child, report" in held.held.reason
    direct.change(job, not_before="2020-01-01T00:00:00Z")
    assert deploy(on_conflict="same").state == "COMPLETE"


@pytest.mark.parametrize("again", [[], [0], [1]])
def test_a_job_s_own_key_passes_to_its_follow_up(app, job_board, direct, again):
    @app.task(key="poll")
    def poll(cursor):
        cursors.append(cursor)
        for more in [0, *again] if cursor < 2 else ():
            jobboard.current().post(poll, cursor + 1 + more)

    cursors, first = [], poll.post(0)
    job_board.run_until_idle(app)
    assert (cursors, direct.get(first).state) == (([0], "TRASHED") if again == [1] else ([0, 1, 2], "COMPLETE"))


def test_a_successor_is_not_merged_into_a_holder_that_has_come_meanwhile(app, direct):
    poll = app.task(name="poll", key="poll", key_until="claimed")(lambda cursor: None)
    job = direct.claim(poll.post(0).uuid)
    poll.post(7)
    with pytest.raises(Duplicate):
        direct.consume(job, post=[poll.job(1)])


def test_another_follow_up_holds_a_job_that_has_steps(app, job_board, direct, report):
    @app.task
    def parent():
        jobboard.current().step("charge", lambda: None)
        jobboard.current().post(report, 7)

    direct.configure(first_backoff="1h", longest_backoff="1h")
    handle = parent.post()
    job_board.run_until_idle(app)
    assert "as a follow-up, report" in direct.get(handle).held.reason
