"""How long a job waits for other code if its details don't fit."""

import asyncio

import jobboard
import pytest
from jobboard import current
from jobboard._tasks import run_state

DUE = "2020-01-01T00:00:00Z"


@pytest.fixture(autouse=True)
def three_delays(monkeypatch):
    monkeypatch.setattr(run_state, "_MAX_DELAYS", 3)


def version(annotation, is_async=False):
    def take(value):
        return [current().checkpoint, current().job.checkpoint]

    async def atake(value):
        return take(await asyncio.sleep(0, value))

    function = atake if is_async else take
    function.__annotations__ = {"value": annotation}
    return jobboard.App(convert=True).task(name="take")(function)


def poll(client, job, times, checkpoint=None):
    for _ in range(times):
        client.extend(claim := client.claim(job), checkpoint=checkpoint)
        client.abandon(claim)


def states(job_board, app, job, runs):
    found = []
    for _ in range(runs):
        job_board.client.change(job, not_before=DUE)
        job_board.run_until_idle(app)
        found.append(job_board.client.get(job).state)
    return found


@pytest.mark.parametrize("is_async", [False, True])
def test_only_delays_in_a_row_count_and_a_restore_starts_over(job_board, direct, is_async):
    job, old = version(str).post("a").job, version(int, is_async).app
    poll(direct, job, 5)
    assert states(job_board, old, job, 2) == ["UNCLAIMED"] * 2
    assert direct.get(job).checkpoint == {"$steps": {}, "$misfit": {"count": 2, "claims": 7}}
    direct.change(job, not_before=DUE)
    poll(direct, job, 1)
    assert states(job_board, old, job, 3) == ["UNCLAIMED", "UNCLAIMED", "TRASHED"]
    direct.restore(job)
    assert states(job_board, old, job, 1) == ["UNCLAIMED"]


@pytest.mark.parametrize("checkpoint", [None, {"page": 3}, 0])
def test_the_count_is_hidden_from_the_task(job_board, direct, checkpoint):
    handle = (new := version(str)).post("a")
    poll(direct, handle.job, 1, checkpoint)
    states(job_board, version(int).app, handle, 1)
    states(job_board, new.app, handle, 1)
    assert handle.result(0) == [checkpoint] * 2


def test_a_save_drops_the_count(job_board, direct):
    def take(value: str):
        current().save_checkpoint("taken")
        raise jobboard.Retry(3600)

    job = (new := jobboard.App(convert=True).task(take)).post("a").job
    states(job_board, version(int).app, job, 1)
    assert direct.get(job).checkpoint == {"$steps": {}, "$misfit": {"count": 1, "claims": 1}}
    states(job_board, new.app, job, 1)
    assert direct.get(job).checkpoint == "taken"


def test_without_room_for_the_count_all_claims_count(job_board, direct):
    job = version(str).post("a").job
    poll(direct, job, 1, "x" * 65_530)
    assert states(job_board, version(int).app, job, 2) == ["UNCLAIMED", "TRASHED"]
    assert direct.get(job).last_failure.startswith("the details don't fit take")


@pytest.mark.parametrize("details", [{"value": "a"}, {"misspelled": 1}])
def test_a_plain_post_with_a_limit_waits_like_a_task_s(job_board, direct, details):
    job = direct.post("take", details, max_failures=2)
    assert states(job_board, version(int).app, job, 3) == ["UNCLAIMED", "UNCLAIMED", "TRASHED"]
    assert direct.get(job).last_failure.startswith("the details don't fit take")


def test_a_plain_post_with_a_new_argument_waits_for_a_newer_worker(job_board, direct):
    job = direct.post("take", {"value": 1, "unit": "kg"}, max_failures=1)
    assert states(job_board, version(int).app, job, 2) == ["UNCLAIMED"] * 2
    newer = jobboard.App(convert=True).task(name="take")(lambda value, unit: unit)
    assert (states(job_board, newer.app, job, 1), direct.get(job).failures) == (["COMPLETE"], 0)
