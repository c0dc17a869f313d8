"""Every option of a task has its effect on every path by which a job is posted, or the user is told."""

import asyncio
from datetime import datetime, timedelta, timezone
from uuid import uuid4

import jobboard
import pytest
from jobboard import errors
from jobboard._nodes import TIMEOUT
from support import HOUR, working

RARELY = "0 0 29 2 *"
LATER = (datetime.now(timezone.utc) + timedelta(days=1)).replace(microsecond=0)
TRACE = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"


def claimed_parent(client):
    client.post("parent")
    return client.claim_next(name="parent", lease=HOUR)[0]


def follow_up(client, parent):
    return client.get(client.get(parent).follow_ups[0])


def by_consume(task, client):
    return follow_up(client, client.consume(claimed_parent(client), post=[task.job()]))


def by_finish(task, client):
    parent = claimed_parent(client)
    for error in client.finish([jobboard.Consume(parent, post=[task.job()])]).values():
        raise error
    return follow_up(client, parent)


def by_context(task, client):
    # Another app, since its worker must not run the follow-up.
    app = jobboard.App()
    parent = app.task(name="parent", board=client.board)(lambda: jobboard.current().post(task)).post()
    client.pause(name=task.name)
    with working(app, boards=[client.board]):
        parent.result(TIMEOUT)
    client.resume(name=task.name)
    return follow_up(client, parent)


def by_async_post_many(task, client):
    async def post():
        async with jobboard.AsyncClient(client.urls, client.board) as other:
            return (await other.post_many([task.job()]))[0]

    return asyncio.run(post())


def by_schedule(task, _):
    return task.client.run_schedule(task.schedule(cron=RARELY).set().schedule)


def by_set_schedule(task, client):
    client.set_schedule("s", task.job(), cron=RARELY)
    return task.client.run_schedule("s")


PATHS = {
    "post": lambda task, _: task.post().job,
    "apost": lambda task, _: asyncio.run(task.apost()).job,
    "post_many": lambda task, client: client.post_many([task.job()] * 2)[0],
    "keyed post_many": lambda task, client: client.post_many([task.job()], idempotency_key=str(uuid4()))[0],
    "async post_many": by_async_post_many,
    "consume": by_consume,
    "finish": by_finish,
    "context": by_context,
    "schedule": by_schedule,
    "set_schedule": by_set_schedule,
}


def cases(client):
    """Options, whether a job shows their effect, and what a schedule says instead."""

    def has(**fields):
        return lambda job: {name: getattr(job, name) for name in fields} == fields

    def after(job, time):
        time = datetime.fromisoformat(time.replace("Z", "+00:00")) if isinstance(time, str) else time
        return round((time - job.created_on).total_seconds())

    def lease(job):
        claimed = client.claim(job)
        return round((claimed.lease_until - claimed.last_modified).total_seconds())

    uuid, book = str(uuid4()), jobboard.Book(str(uuid4()), "b")
    limited = has(max_failures=3, max_lost_claims=4, max_run=None)
    first = client.post("t", group="parts", key="taken", delay=HOUR)
    return [
        # A schedule ignores these, with a warning.
        ({"uuid": uuid, "traceparent": TRACE}, lambda job: job.schedule or (job.uuid, job.traceparent) == (uuid, TRACE), None),
        ({"delay": "1h"}, lambda job: after(job, job.not_before) == HOUR, "use jitter"),
        ({"not_before": LATER}, lambda job: job.not_before == LATER, "use jitter"),
        ({"key": "a", "key_for": HOUR}, lambda job: after(job, job.key_until) == HOUR, None),
        (
            {"key": "taken", "on_conflict": "extend_delay", "delay": 3 * HOUR, "max_delay": 2 * HOUR},
            lambda job: job.uuid == first.uuid and after(job, job.not_before) == 2 * HOUR,
            "can't have",
        ),
        (
            {"after": first, "after_group": "parts", "after_failed": "run"},
            has(after=(first.uuid,), after_group="parts", after_failed="run"),
            "after",
        ),
        (
            {"priority": "low", "tags": ["t"], "book": book, "group": "g", "key": "b", "key_until": "claimed"},
            has(priority="LOW", tags=("t",), book=book, group="g", key="b", key_until="claimed"),
            None,
        ),
        (
            {"max_failures": 3, "max_lost_claims": 4, "expires_after": HOUR, "lease": 77, "timeout": 100},
            lambda job: limited(job) and (after(job, job.expires_on), lease(job)) == (HOUR, 77),
            None,
        ),
        # Only a descendant shows an effect; see test_tenants.py.
        ({"inherit": False, "tags": ["own"]}, has(tags=("own",)), None),
        ({"timeout": 100, "max_run": 50}, has(max_run=50), None),
        ({"on_trash": jobboard.App().task(name="undo")(lambda: None)}, lambda job: job.on_trash["name"] == "undo", None),
    ]


@pytest.mark.parametrize("path", PATHS)
def test_a_job_option_has_its_effect_or_is_refused(path, direct):
    table = cases(direct)
    assert {option for options, *_ in table for option in options} == {"timeout", *jobboard.JobOptions.__annotations__}
    for options, has_effect, refusal in table:
        task = jobboard.App().task(name="t", **options)(lambda: None)
        if refusal and "schedule" in path:
            with pytest.raises(errors.InvalidArgument, match=refusal):
                PATHS[path](task, direct)
        else:
            assert has_effect(job := PATHS[path](task, direct)), (options, job)


@pytest.mark.parametrize("path", PATHS)
def test_a_task_s_board_and_hooks_hold_on_every_path(path, job_board):
    app = jobboard.App("shop")
    app.on_post(lambda post: post.options.update(tags=[post.board]))
    task, client = app.task(name="t", board="mail")(lambda: None), app.client
    mail = job_board.client_for("mail")
    assert client.board == job_board.name != mail.board
    if path in ("consume", "finish", "context"):
        with pytest.raises((errors.InvalidArgument, jobboard.JobFailed), match="a follow-up job must be on the board"):
            PATHS[path](task, client)
        client = mail
    job = PATHS[path](task, client)
    assert (job.board, job.tags, app.client.count("unclaimed")) == (mail.board, (mail.board,), 0)


def test_mistakes_with_options_are_reported(direct, caplog):
    app = jobboard.App()
    here = app.task(name="here")(lambda: None)
    for option in jobboard.TaskOptions.__annotations__.keys() - jobboard.JobOptions.__annotations__.keys():
        with pytest.raises(TypeError, match=f"{option} holds for all jobs of a task"):
            here.using(**{option: 1})
    for options in {"timeout": 0}, {"backoff": "soon"}, {"retry_on": "OSError"}, {"reject_on": [OSError()]}:
        with pytest.raises(errors.InvalidArgument, match=next(iter(options))):
            app.task(**options)
    for arguments in (600, 300), (None,), (1, float("inf")):
        with pytest.raises(errors.InvalidArgument, match="first"):
            jobboard.Backoff(*arguments)
    app.task(name=f"leased-{uuid4()}", lease=1)(lambda: None)
    assert "lease has no effect on Python workers" in caplog.text
    here.using(uuid=uuid4(), traceparent=TRACE).schedule(cron=RARELY).set()
    assert "uuid has no effect on a schedule" in caplog.text and "traceparent has no effect" in caplog.text
    for give in jobboard.App, app.task:
        give(strict=True)
        with pytest.raises(errors.InvalidArgument, match="can't be false"):
            give(strict=False)
    app.on_post(lambda post: setattr(post, "board", "other"))
    with pytest.raises(errors.InvalidArgument, match="not its name or board"):
        here.post()


def test_nothing_replaces_another_thing_silently(job_board):
    app = jobboard.App()

    def sender(channel, **options):
        @app.task(**options)
        def send(to):
            return channel

        return send

    sender("mail")
    with pytest.raises(errors.InvalidArgument, match="has made two tasks named 'send'; set name= on each"):
        sender("sms")
    mail, sms = sender("mail", name="mail"), sender("sms", name="sms")
    handles = [mail.post("a"), sms.post("a")]
    job_board.run_until_idle(app)
    assert [handle.result(0) for handle in handles] == ["mail", "sms"]


def test_a_task_is_registered_again_only_with_the_same_rules(app):
    def pay():
        pass

    app.task(at_most_once=True)(pay), app.task(board="other", at_most_once=True, priority="high")(pay)
    with pytest.raises(errors.InvalidArgument, match="pay is registered again with other options"):
        app.task(board="third")(pay)
    for board in "a", "b":
        app.task(name="sync", board=board, backoff=lambda number, _: number)(pay)


def test_a_second_schedule_without_a_name_is_refused(app, direct):
    mail = app.task(name="mail")(lambda to: None)
    with pytest.raises(errors.InvalidArgument, match="cron"):
        mail.schedule(cron="never").set("a")
    mail.schedule(every=86_400 * 300).set("a"), mail.schedule(every="300d").set(to="a")
    for timing, to in ({"every": "300d"}, "b"), ({"cron": RARELY}, "a"):
        with pytest.raises(errors.InvalidArgument, match=r"already scheduled mail .* give each a name"):
            mail.schedule(**timing).set(to)
    assert [(each.cron, each.job["details"]) for each in direct.schedules()] == [(None, {"to": "a"})]
    direct.delete_schedule("mail")
    mail.schedule(cron=RARELY).set("b")
    mail.schedule("mail", cron=RARELY).set("c")
    jobboard.App().task(name="mail")(lambda to: None).schedule(cron=RARELY).set("d")
    assert [each.job["details"] for each in direct.schedules()] == [{"to": "d"}]


def test_the_fixture_s_boards_share_settings_and_handles_are_found_on_each(job_board, direct):
    direct.configure(first_backoff=0)
    (policy,) = direct.set_group("g", running=1, rates=jobboard.Rate(100, 1))
    app = jobboard.App("shop")
    send = app.task(name="send", board="mail")(lambda: 1 / (jobboard.current().job.claims - 1))
    order = app.task(name="order")(lambda: send.post().uuid).post()
    job_board.run_until_idle(app)
    sent = app.handle(order.result(0))
    assert (sent.result(0), sent.job.board) == (1, job_board.client_for("mail").board)
    assert job_board.client_for("mail").group_policies() == [policy]
    asyncio.run(app.ahandle(order.uuid)).result(0)
    app.handle((waiting := send.post()).uuid).cancel()
    with pytest.raises(jobboard.JobCancelled):
        waiting.result(0)
    with pytest.raises(errors.NotFound, match="there is no job"):
        app.handle(order.uuid, board="mail")
