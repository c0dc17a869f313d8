"""When a worker claims and starts batches, in virtual time."""

import itertools
import math
import random

import pytest
from jobboard._core.endings import Consume
from jobboard._rules import Rules
from jobboard._worker.actions import Activity, Work
from jobboard._worker.batching_core import BatchingCore
from jobboard._worker.gathering import kind_of
from jobboard._worker.settings import MAX_CLAIMS, WorkerSettings
from jobboard._worker.turns import Turn
from jobboard.models import Job

FENCES = itertools.count(1)
RUNNING = Activity(0, False, False, False, False)


def job(name="a", **fields):
    fence = next(FENCES)
    usual = {"uuid": str(fence), "board": "b", "owner": "w", "fence": fence, "failures": 0, "lost_claims": 0}
    return Job.from_json({"name": name, **usual, **fields})


def work(name="a", size=10, wait=60, **fields):
    return Work(job(name, **fields), None, math.inf, False, False, kind=None if name == "plain" else (name, size, wait))


def tick(core, now, turn=Turn.SHARED):
    return core.tick(dict.fromkeys(core.running.values(), RUNNING), 0, turn, now)


def begun(slots=2, **settings):
    tick(core := BatchingCore(WorkerSettings(slots, 30, 30, None, **settings), True, 0), 0)
    return core


def started(actions):
    return [len(action[1].jobs) for action in actions if action[0] == "start"]


def handed_back(core):
    return sum(ending._is_unstarted for ending in core.outbox.waiting + core.outbox.sent)


@pytest.mark.parametrize(
    ("fields", "kind"),
    [
        ({}, ("a", 500, 1)),
        ({"failures": 1}, ("a", 62, 0)),
        ({"failures": 1, "lost_claims": 1}, ("a", 7, 0)),
        ({"failures": 3}, None),
        ({"failures": 1, "max_failures": 2}, None),
        ({"lost_claims": 1, "max_lost_claims": 2}, None),
        ({"lost_claims": 1, "max_lost_claims": 0}, ("a", 62, 0)),
        ({"checkpoint": {"$steps": {}, "$crashes": 1}}, None),
    ],
)
def test_trouble_shrinks_the_batches_of_a_job(fields, kind):
    assert kind_of(job(**fields), Rules(batch=500, batch_wait=1)) == kind


def test_a_batch_without_a_wait_is_still_filled_from_a_backlog():
    core = begun()
    actions = core.claimed([work(wait=0), work(wait=0)], 0)
    assert ("fill", "a", 8) in actions and not started(actions)
    assert started(core.filled([work(wait=0)], 0.01)) == [3]


def test_a_due_batch_gets_the_next_slot_before_a_claim_does():
    core = begun(1)
    core.claimed([work(wait=1)], 0)
    core.filled([], 0)
    core.claimed([plain := work("plain")], 0)
    assert not started(tick(core, 2))
    actions = core.finished(plain, Consume(plain.job), 0, 2)
    assert started(actions) == [1] and core.gathered(2)[0][2] == 0


def test_max_run_shortens_the_wait_and_returns_a_job_that_gets_no_slot():
    core = begun()
    core.claimed([work(max_run_ms=10_000)], 0)
    assert not started(tick(core, 0.9)) and started(tick(core, 1)) == [1]
    core.claimed([work(max_run_ms=10_000), work("plain")], 1)
    tick(core, 2.9)
    assert not handed_back(core)
    tick(core, 3)
    assert handed_back(core) == 1


def test_a_process_at_its_quota_runs_what_it_has_gathered():
    core = begun(is_supervised=True, quota=5)
    assert ("fill", "a", 3) in core.claimed([work(), work()], 0)
    assert started(core.filled([work(), work(), work()], 0)) == [5]


def test_a_quarantine_gets_the_gathered_jobs_back():
    core = begun()
    core.claimed([work()], 0)
    tick(core, 0.1, Turn.WAIT)
    assert handed_back(core) == 1


@pytest.mark.parametrize("seed", range(12))
def test_all_jobs_run_once_within_the_limits_in_any_order_of_answers(seed):
    pick = random.Random(seed)
    slots, sizes = pick.choice([1, 8, 600, 1000]), {"a": pick.choice([500, 1000]), "b": pick.choice([2, 700])}
    core = BatchingCore(WorkerSettings(slots, 30, 30, 0), True, 0)
    ready = dict.fromkeys(work(name, sizes.get(name)) for name in pick.choices(["a", "b", "plain"], [20, 5, 1], k=2000))
    pending, owned, done, now = [], set(), set(), 0

    def claim(count, names=("a", "b", "plain")):
        taken = list(itertools.islice((each for each in ready if each.job.name in names), count))
        owned.update(each.job.uuid for each in taken)
        for each in taken:
            del ready[each]
        assert len(owned) <= MAX_CLAIMS
        return taken

    def report(endings, count):
        owned.difference_update(each.claim.uuid for each in endings)
        assert not any(each._is_unstarted or each.claim.uuid in done for each in endings)
        done.update(each.claim.uuid for each in endings)
        return core.reported({}, [], claim(count), now)

    def answer(action):
        match action:
            case "claim", count, _, _:
                return core.claimed(claim(count, ["plain"]) if core.omits_batch_tasks else claim(count), now)
            case "fill", name, count:
                return core.filled(claim(count, [name]), now)
            case "report", endings, count:
                return report(endings, count)
            case "gather", _:
                return core.gathered(now)
            case "start", run:
                assert len(run.jobs) <= sizes.get(run.job.name, 1) and len(core.running) <= slots
                return core.finished(run, Consume(run.job), now, now)
        return []

    pending += tick(core, now)
    while not core.is_over:
        pending += answer(pending.pop(pick.randrange(len(pending))))
    assert len(done) == 2000
