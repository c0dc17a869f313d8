"""What is Python's own about tasks that take a batch. Tests/Conformance/test_batches.py has the shared rules."""

import asyncio
import logging
import threading
from dataclasses import dataclass
from datetime import date

import jobboard
import pytest
from jobboard import errors
from jobboard._nodes import TIMEOUT, wait_for
from support import HOUR, operations, working


@dataclass
class Document:
    number: int
    day: date


def post(task, items):
    return task.client.post_many(map(task.job, items))


@pytest.mark.parametrize(
    ("options", "problem"),
    [
        *(({"batch": size}, "from 2 to 1000") for size in (1, 1001, 2.0, True)),
        ({"batch_wait": 1}, "needs batch"),
        ({"batch": 2, "batch_wait": -1}, "batch_wait must be"),
        *(({"batch": 2, option: 1}, option) for option in ("isolated", "at_most_once", "max_failures", "max_lost_claims")),
    ],
)
def test_options_that_cannot_work_are_refused(options, problem):
    with pytest.raises(errors.InvalidArgument, match=problem):
        jobboard.App().task(**options)


def test_a_task_takes_one_list_and_a_job_one_item():
    register = jobboard.App().task(batch=2)
    with pytest.raises(TypeError, match="one argument"):
        register(lambda items, other: None)
    task = register(lambda items: len(items))
    for args, kwargs in (((), {}), ((1, 2), {}), ((), {"items": 1})):
        with pytest.raises(TypeError, match="one item"):
            task.job(*args, **kwargs)
    assert task([7, 8]) == 2


@pytest.mark.parametrize("is_async", [False, True], ids=["thread", "coroutine"])
def test_items_and_results_are_converted_and_a_misfit_stays_out(app, job_board, is_async):
    seen, undone = [], []

    def index(documents: list[Document]) -> list[date | Exception] | None:
        seen.append([(each.number, job.key) for each, job in zip(documents, jobboard.current().jobs, strict=True)])
        return [jobboard.Reject("odd") if each.number % 2 else each.day for each in documents]

    async def aindex(documents: list[Document]) -> list[date | Exception] | None:
        return index(documents)

    @app.task(convert=True)
    def undo(document: Document):
        undone.append(document)

    options = {"convert": True, "key": lambda document: f"d{document.number}", "on_trash": undo}
    task, day = app.task(batch=10, batch_wait=HOUR, **options)(aindex if is_async else index), date(2030, 1, 2)
    foreign, newer = (job_board.client.post(task.name, {"number": "x"}, max_failures=limit) for limit in (None, 5))
    good, bad = task.post(Document(2, day)), asyncio.run(apost(task, Document(3, day)))
    job_board.run_until_idle(app)
    assert good.job.details == {"number": 2, "day": "2030-01-02"} and good.result() == day
    assert seen == [[(2, "d2"), (3, "d3")]] and undone == [Document(3, day)]
    with pytest.raises(jobboard.JobFailed, match="odd"):
        bad.result()
    foreign, newer = map(job_board.client.get, (foreign, newer))
    assert foreign.state == "TRASHED" and "the details don't fit" in foreign.last_failure
    assert (newer.state, newer.failures) == ("UNCLAIMED", 0) and newer.not_before


async def apost(task, item):
    async with task.app.async_client:
        return await task.apost(item)


def test_an_outcome_means_what_it_would_for_an_ordinary_task(app, job_board):
    outcomes = [KeyError("final"), jobboard.Retry(HOUR), OSError("again"), object(), None]
    task = app.task(name="mixed", batch=9, reject_on=KeyError, backoff=HOUR)(lambda items: [outcomes[each] for each in items])
    jobs = post(task, range(5))
    job_board.run_until_idle(app)
    final, later, failed, unstored, done = map(job_board.client.get, jobs)
    assert [job.state for job in (final, unstored, done)] == ["TRASHED", "TRASHED", "COMPLETE"]
    assert [(job.state, job.failures) for job in (later, failed)] == [("UNCLAIMED", 0), ("UNCLAIMED", 1)]
    assert "again" in failed.last_failure and "can't be stored" in unstored.last_failure


def throw(error):
    raise error


@pytest.mark.parametrize(
    ("act", "failure"),
    [
        (lambda: [1], "a list of 3, one outcome for each item; got a list of 1"),
        (lambda: "abc", "got str"),
        (lambda: throw(KeyError("final")), "final"),
        (lambda: throw(jobboard.Retry(HOUR)), None),
        (lambda: jobboard.current().step("a", int), "can't use current().step"),
        (lambda: jobboard.current().emit("a", 1), "can't use current().emit"),
    ],
)
def test_an_error_of_the_handler_holds_for_all_jobs_and_trashes_none(app, job_board, act, failure):
    jobs = post(app.task(name="wrong", batch=3, reject_on=KeyError, backoff=HOUR)(lambda items: act()), range(3))
    job_board.run_until_idle(app)
    for job in map(job_board.client.get, jobs):
        assert (job.state, job.claims, job.failures) == ("UNCLAIMED", 1, 1 if failure else 0)
        assert not failure or failure in job.last_failure


def test_the_timeout_is_for_the_whole_batch(app, job_board):
    @app.task(batch=3, timeout=0.05, backoff=HOUR)
    async def slow(items):
        await asyncio.Event().wait()

    jobs = post(slow, range(3))
    job_board.run_until_idle(app)
    assert all("timeout of 0.05 s" in job_board.client.get(job).last_failure for job in jobs)


def test_middleware_encloses_the_batch_and_can_fail_it(app, job_board):
    seen, logger = [], logging.Logger("shop")
    logger.addHandler(jobboard.LogHandler())

    @app.middleware
    def transaction(run):
        seen.append(len(run.jobs))
        yield
        if len(run.jobs) > 1:
            raise OSError("the commit has failed")

    @app.task(batch=3)
    def store(items):
        logger.warning("storing")
        app.client.post("other", delay=HOUR)
        return items

    jobs = post(store, "abc")
    job_board.run_until_idle(app)
    assert [(job.result, job.failures) for job in map(job_board.client.get, jobs)] == [("a", 1), ("b", 1), ("c", 1)]
    assert seen == [3, 1, 1, 1] and not list(job_board.client.logs(jobs[0]))


def test_the_largest_batches_take_few_requests_and_leave_room_for_other_tasks(proxy, direct, caplog, monkeypatch):
    monkeypatch.setattr(jobboard.App, "_redirect", None)
    app, sizes, gate = jobboard.App(direct.board, urls=proxy.url), [], threading.Event()
    echo = app.task(name="echo")(lambda value: value)

    @app.task(batch=1000, batch_wait=HOUR)
    def wide(items):
        sizes.append(len(items))
        gate.wait(TIMEOUT)

    direct.post_many(map(wide.job, range(2 * 997)))
    with app.client, working(app, concurrency=4):
        wait_for(lambda: sizes)
        assert echo.post(7).result(TIMEOUT) == 7
        gate.set()
        wait_for(lambda: not direct.count())
    assert sizes == [997, 997] and not [record for record in caplog.records if record.levelno >= logging.WARNING]
    assert sum(b'"consume"' in body for *_, body in proxy.requests) <= 4
    assert sum(each["action"] == "claim_next" and "name" in each for each in operations(proxy)) <= 6


@pytest.mark.long
def test_a_job_that_crashes_its_batch_is_found_by_running_all_alone(project, direct):
    tasks = """
        import os, jobboard
        app = jobboard.App()

        @app.task(batch=4, batch_wait=3600)
        def fragile(items):
            if "poison" in items:
                os._exit(9)
            return [len(items)] * len(items)
    """
    project.write("tasks.py", tasks)
    direct.configure(first_backoff=0)
    *good, bad = direct.post_many(jobboard.NewJob("fragile", item, max_failures=2) for item in ("a", "b", "c", "poison"))
    worker = project.start("-m", "jobboard", "tasks", "--concurrency", "1")
    assert direct.wait(bad, TIMEOUT).state == "TRASHED", project.output
    assert [(job.result, job.failures) for job in (direct.wait(each, TIMEOUT) for each in good)] == [(1, 0)] * 3
    worker.terminate()
    assert worker.wait(TIMEOUT) == 0
