"""Handlers that take a batch. `bulk` gets up to 20 jobs and waits for 300 ms; `bulk_slow` waits for a minute."""

import signal

import pytest
from Conformance.board import HOUR_MS, job, ms_between, new_uuid, wait_for
from Conformance.differences import differs
from Conformance.driver import Driver
from Conformance.samples import agrees
from Conformance.together import together

SIZE = 20
#: Less than the wait of `bulk_slow`, and than the cluster's wait for the end of a cancelled run.
SOON_MS = 45_000
#: Heartbeats tell a worker of a cancel.
SHORT_TTL_MS = 4000
NEVER_LOST = {"max_lost_claims": 0}


def items(name, count, options=None, **details):
    return [job(name, options, value=number, **details) for number in range(count)]


def post(driver, jobs):
    return [each["uuid"] for each in driver.ask("post", jobs=jobs)]


def batches(driver, uuids):
    """Those so far that have any of these jobs."""
    driver.catch_up()
    return [each["uuids"] for each in driver.printed("batch") if not set(uuids).isdisjoint(each["uuids"])]


def await_batch(driver, uuid):
    return wait_for(lambda: batches(driver, [uuid]), f"a batch with {uuid}")[0]


def await_claims(board, uuids):
    for uuid in uuids:
        board.until(uuid, lambda found: found["state"] == "CLAIMED", "the claim")


def lifetime_ms(board, uuid):
    first, *_, last = board.history(uuid)
    return ms_between(first["at"], last["at"])


def test_a_full_batch_starts_at_once_and_in_order(worker):
    board, uuids = worker.board, post(worker, items("bulk_slow", 2 * SIZE))
    assert [board.result(uuid) for uuid in uuids] == list(range(2 * SIZE))
    found = batches(worker, uuids)
    assert [len(each) for each in found] == [SIZE, SIZE] and all(each == sorted(each, key=uuids.index) for each in found)
    assert board.kinds(uuids[0]) == ["POSTED", "CLAIMED", "CONSUMED"] and lifetime_ms(board, uuids[-1]) < SOON_MS


def test_a_smaller_batch_starts_after_the_wait(worker):
    board, uuids = worker.board, post(worker, items("bulk", 3))
    assert [board.result(uuid) for uuid in uuids] == [0, 1, 2] and batches(worker, uuids) == [uuids]
    _, claimed, consumed = board.history(uuids[0])
    assert ms_between(claimed["at"], consumed["at"]) >= 290


def test_each_job_has_its_own_outcome(worker):
    board, bad = worker.board, [job("bulk_slow", {"max_failures": 2}, value=0, how=how) for how in ("error", "reject")]
    failing, rejected, *good = uuids = post(worker, bad + items("bulk_slow", SIZE - 2))
    for number, uuid in enumerate(good):
        assert agrees({"result": number, "claims": 1, "failures": 0}, board.complete(uuid))
    for uuid, claims in ((failing, 2), (rejected, 1)):
        trashed = board.trashed(uuid)
        assert trashed["claims"] == claims and "boom" in trashed["last_failure"]
    assert batches(worker, uuids) == [uuids, [failing]]


@pytest.mark.parametrize(
    ("how", "max_failures", "bounds"),
    [("throw", 4, [SIZE, 2, 1, 1]), ("throw", 2, [SIZE, 1]), ("throw", 1, [1]), ("throw_reject", 9, [SIZE, 2, 1])],
    ids=["throw", "two_failures", "one_failure", "throw_reject"],
)
def test_a_bad_job_takes_no_good_one_to_the_trash(worker, how, max_failures, bounds):
    """`bounds`: the largest batch for a job's first run, its second, and so on."""
    board, jobs = worker.board, items("bulk_slow", SIZE, {"max_failures": max_failures})
    jobs[7]["details"]["how"] = how
    uuids = post(worker, jobs)
    trashed = board.trashed(bad := uuids[7])
    assert "boom" in trashed["last_failure"] and lifetime_ms(board, bad) < SOON_MS
    ended = {uuid: board.complete(uuid) for uuid in uuids if uuid != bad}
    found = batches(worker, uuids)
    for number, uuid in enumerate(uuids):
        own = [each for each in found if uuid in each]
        assert len(own[0]) == bounds[0] and len(own) <= len(bounds)
        assert all(len(each) <= bound for each, bound in zip(own, bounds, strict=False))
        if uuid == bad:
            assert own[-1] == [bad] and (how == "throw_reject" or len(own) == max_failures)
        else:
            assert agrees({"result": number, "failures": sum(bad in each for each in own)}, ended[uuid])


def test_a_batch_keeps_the_running_limit_of_a_group(worker):
    board, group = worker.board, new_uuid()
    board.ask("groups/set", {"pattern": group, "running": 3})
    uuids = post(worker, items("bulk", 5, {"group": group}))
    assert [board.result(uuid) for uuid in uuids] == list(range(5))
    found = batches(worker, uuids)
    assert found[0] == uuids[:3] and sorted(uuid for each in found for uuid in each) == sorted(uuids)
    assert board.kinds(uuids[2]) == ["POSTED", "CLAIMED", "CONSUMED"]


@together
def test_gathered_jobs_take_no_slot_and_a_batch_takes_one(start, node):
    worker = start(node).work(concurrency=1)
    board, uuids = worker.board, post(worker, items("bulk_slow", 3, ms=300))
    await_claims(board, uuids)
    assert board.result(worker.post(job("echo", value=1))) == 1 and batches(worker, uuids) == []
    uuids += post(worker, items("bulk_slow", SIZE - 3))
    assert await_batch(worker, uuids[0]) == uuids
    board.complete(later := worker.post(job("pause", ms=100)))
    board.complete(uuids[0])
    if not differs(start.language, "has slots for each handler"):
        assert board.history(uuids[0])[-1]["position"] < board.history(later)[-1]["position"]
    assert lifetime_ms(board, uuids[0]) < SOON_MS


@together
def test_a_job_that_is_cancelled_while_gathered_is_dropped(start, node):
    worker = start(node).work(ttl_ms=SHORT_TTL_MS)
    board, uuids = worker.board, post(worker, items("bulk_slow", 3))
    await_claims(board, uuids)
    dropped, restored, kept = uuids
    for uuid, action in ((dropped, "cancel"), (restored, "cancel"), (restored, "restore")):
        board.ask(f"jobs/{uuid}/{action}", {})
    # The cluster delays it until the worker has reported the end of its run.
    await_claims(board, [restored])
    assert lifetime_ms(board, restored) < SOON_MS
    others = post(worker, items("bulk_slow", SIZE - 2))
    assert (board.result(restored), board.result(kept)) == (1, 2)
    assert batches(worker, uuids) == [[kept, restored, *others]]
    assert agrees({"state": "TRASHED", "last_failure": "cancelled", "failures": 0}, board.get(dropped))


@together
def test_a_cancel_spares_the_other_jobs_of_a_running_batch(start, node):
    worker = start(node).work(ttl_ms=SHORT_TTL_MS)
    board, uuids = worker.board, post(worker, items("bulk_slow", SIZE, ms=2000))
    first = uuids[0]
    assert await_batch(worker, first) == uuids
    board.ask(f"jobs/{first}/cancel", {})
    for number, uuid in enumerate(uuids[1:], 1):
        assert agrees({"result": number, "claims": 1}, board.complete(uuid))
    assert agrees({"state": "TRASHED", "last_failure": "cancelled", "result": None}, board.get(first))
    assert batches(worker, uuids) == [uuids] and not worker.printed("stopped", first)
    board.ask(f"jobs/{first}/restore", {})
    await_claims(board, [first])
    assert lifetime_ms(board, first) < SOON_MS


@together
def test_a_batch_is_interrupted_when_all_its_jobs_are_cancelled(start, node):
    worker = start(node).work(ttl_ms=SHORT_TTL_MS)
    board, uuids = worker.board, post(worker, items("bulk", 2, ms=HOUR_MS))
    first = uuids[0]
    assert await_batch(worker, first) == uuids
    worker.await_printed("started", witness := worker.post(job("hang")))
    for uuid, action in ((first, "cancel"), (first, "restore"), (witness, "cancel")):
        board.ask(f"jobs/{uuid}/{action}", {})
    worker.await_printed("stopped", witness)
    assert board.result(worker.post(job("echo", value=1))) == 1
    assert not worker.printed("stopped", first) and board.get(first)["state"] == "UNCLAIMED"
    board.ask(f"jobs/{uuids[1]}/cancel", {})
    worker.await_printed("stopped", first)
    await_claims(board, [first])
    assert lifetime_ms(board, first) < SOON_MS and board.get(first)["failures"] == 0


@together
def test_sigterm_hands_back_gathered_jobs_at_once(start, node):
    worker = start(node).work(ttl_ms=SHORT_TTL_MS)
    board, gathered = worker.board, post(worker, items("bulk_slow", 3))
    await_claims(board, gathered)
    await_batch(worker, running := worker.post(job("bulk", value=0, ms=HOUR_MS)))
    worker.process.terminate()
    for uuid in gathered:
        returned = board.until(uuid, lambda found: found["state"] == "UNCLAIMED", "the return")
        assert agrees({"claims": 0, "failures": 0, "lost_claims": 0}, returned)
    assert board.get(running)["state"] == "CLAIMED"
    board.ask(f"jobs/{running}/cancel", {})
    assert worker.status() == 0 and [each["uuids"] for each in worker.printed("batch")] == [[running]]


@together
def test_sigterm_gives_running_batches_the_grace_period(start, node):
    for ms, grace_ms, end in ((300, SOON_MS, "CONSUMED"), (HOUR_MS, 100, "ABANDONED")):
        worker = start(node).work(grace_ms=grace_ms)
        uuids = post(worker, items("bulk_slow", SIZE, ms=ms))
        await_batch(worker, uuids[0])
        worker.stop()
        assert [worker.board.kinds(uuid) for uuid in (uuids[0], uuids[-1])] == [["POSTED", "CLAIMED", end]] * 2


def lose_claims(worker, number):
    """Signals a worker that is running one batch and gathering another, and waits until its session has expired.

    Returns the job that has kept the batch running, which is then cancelled, and the others.
    """
    board, gathered = worker.board, post(worker, items("bulk_slow", 3, NEVER_LOST))
    await_claims(board, gathered)
    endless, *running = post(worker, [job("bulk", NEVER_LOST, value=0, ms=HOUR_MS), *items("bulk", 3, NEVER_LOST)])
    await_batch(worker, endless)
    worker.process.send_signal(number)
    for uuid in (endless, *gathered):
        board.until(uuid, lambda found: found["lost_claims"] and found["state"] == "UNCLAIMED", "the expiry")
    board.ask(f"jobs/{endless}/cancel", {})
    return endless, gathered, running


def check_recovery(worker, gathered, running):
    board = worker.board
    for uuids in (gathered, running):
        for number, uuid in enumerate(uuids):
            assert agrees({"result": number, "failures": 0}, board.complete(uuid))
    found = batches(worker, gathered)
    assert sorted(uuid for each in found for uuid in each) == sorted(gathered) and max(map(len, found)) <= 2
    assert lifetime_ms(board, gathered[0]) < SOON_MS


@pytest.mark.long
@together
def test_jobs_that_have_lost_their_claims_run_again_in_smaller_batches(start, node):
    worker = start(node).work(ttl_ms=2000)
    endless, gathered, running = lose_claims(worker, signal.SIGSTOP)
    worker.process.send_signal(signal.SIGCONT)
    worker.await_printed("stopped", endless)
    check_recovery(worker, gathered, running)


@pytest.mark.long
@together
def test_another_worker_takes_over_the_batches_of_a_killed_one(start, node):
    killed = start(node).work(ttl_ms=2000)
    _, gathered, running = lose_claims(killed, signal.SIGKILL)
    with Driver(start.language, killed.board) as worker:
        check_recovery(worker.work(), gathered, running)
