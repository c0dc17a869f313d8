"""Keys that a task computes from its arguments."""

import asyncio
from datetime import date

import jobboard
import pytest
from jobboard.errors import InvalidArgument


@pytest.fixture
def reindex(app):
    @app.task(key=lambda depth, user: user and f"{user}:{depth}", key_for="1h", on_conflict="same")
    def reindex(user, depth=2):
        pass

    return reindex


def test_posts_with_the_same_arguments_are_one_job(reindex):
    first = reindex.post("ada")
    assert first.job.key == "ada:2"
    assert reindex.post(depth=2, user="ada").uuid == asyncio.run(posted(reindex)).uuid == first.uuid
    assert len({first.uuid, reindex.post("bob").uuid, reindex.post("ada", 3).uuid}) == 3


async def posted(task):
    async with task.app.async_client:
        return await task.apost("ada")


def test_an_empty_key_is_none_and_the_posts_own_wins(reindex, direct):
    handles = [reindex.post(user) for user in (None, None, "", "")]
    assert [direct.get(each).key for each in handles] == [None] * 4 and direct.count() == 4
    assert "key" not in reindex.using(key=None).job("ada").fields
    assert reindex.using(key="own").post("ada").job.key == "own"
    assert reindex.using(key=lambda user, **_: user).post("ada").job.key == "ada"


def test_every_way_to_make_a_job_computes_it(reindex, app, job_board, direct):
    @app.task
    def parent():
        run = jobboard.current()
        run.call("child", reindex.job("child"))
        run.post(reindex, "follow-up")

    @app.task(key=lambda user: f"undo:{user}")
    def undo(user):
        pass

    @app.task(on_trash=undo.using(key=None))
    def doomed(user):
        raise jobboard.Reject("no")

    @app.task(key=lambda user: f"nightly:{user}")
    def nightly(user):
        pass

    keys = []

    @app.middleware
    def note(run):
        keys.append(run.job.key)
        yield

    parent.post()
    doomed.post("ada")
    direct.post_many([reindex.job("many")])
    nightly.schedule(cron="@yearly").set("bob")
    job_board.run_schedule(app, "nightly")
    assert set(keys) == {None, "child:2", "follow-up:2", "many:2", "nightly:bob"}


def test_the_function_gets_the_arguments_before_their_conversion_and_a_hook_gets_the_key(app):
    seen = []
    app.on_post(lambda post: seen.append(post.options["key"]))

    @app.task(convert=True, key=lambda day, **more: f"{day.year}{more}")
    def report(day: date, *, unit: str = "kg", **more: int) -> None:
        pass

    report.job(date(2027, 1, 5), page=1)
    assert seen == ["2027{'unit': 'kg', 'page': 1}"]


def test_a_function_that_does_not_fit_is_refused(app):
    async def coroutine(user, full):
        return ""

    def reindex(user, full=False):
        pass

    for key in lambda user: "", lambda: "", lambda user, full, other: "", coroutine:
        with pytest.raises(InvalidArgument, match="of reindex"):
            app.task(key=key)(reindex)
    with pytest.raises(InvalidArgument, match="must return text or None, not int"):
        app.task(key=lambda user, **_: user)(reindex).job(7)


def test_a_key_that_the_cluster_would_refuse_makes_no_job(reindex):
    assert len(reindex.post("é" * 126 + "a").job.key.encode()) == 255
    for user in ("é" * 127, "a\nb", "a\x85"):
        with pytest.raises(InvalidArgument, match="reindex must return at most 255 bytes"):
            reindex.job(user)
