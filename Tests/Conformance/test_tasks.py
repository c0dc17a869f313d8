"""How a worker runs and ends jobs."""

import pytest
from Conformance.board import HOUR_MS, do, flow, job, ms_between, new_uuid, wait_for
from Conformance.differences import differs
from Conformance.samples import HOOK, PLAIN, TRACE, agrees
from Conformance.together import together


def test_a_job_is_claimed_and_consumed(worker):
    uuid = worker.post(job("echo", value=7))
    assert worker.board.result(uuid) == 7
    posted, claimed, consumed = worker.board.history(uuid)
    assert [each["event"] for each in (posted, claimed, consumed)] == ["POSTED", "CLAIMED", "CONSUMED"]
    assert claimed["owner"] == worker.language
    assert [each["fence"] for each in worker.await_printed("started", uuid)] == [claimed["fence"]]


@pytest.mark.parametrize("how", ["error", "panic"])
def test_failures_are_counted_and_retried(worker, how):
    board = worker.board
    recovers, ends = (worker.post(job("fail", {"max_failures": limit}, how=how, times=2)) for limit in (3, 2))
    assert board.result(recovers) == "done"
    failures = [each["failure"] for each in board.history(recovers) if each["event"] == "FAILED"]
    assert len(failures) == 2 and all("boom" in each for each in failures)
    trashed = board.trashed(ends)
    assert trashed["failures"] == 2 and "boom" in trashed["last_failure"]


def test_a_rejected_job_is_trashed_at_once(worker):
    trashed = worker.board.trashed(worker.post(job("fail", how="reject", times=5)))
    assert trashed["claims"] == 1 and "boom" in trashed["last_failure"]


def test_a_retry_waits_and_is_no_failure(worker):
    uuid = worker.post(job("fail", {"max_failures": 1}, how="retry", times=1, delay_ms=200))
    assert agrees({"result": "done", "claims": 2, "failures": 0}, worker.board.complete(uuid))
    _, _, abandoned, claimed, _ = worker.board.history(uuid)
    assert abandoned["event"] == "ABANDONED" and ms_between(abandoned["at"], claimed["at"]) >= 200


@pytest.mark.parametrize("value", [{"row": 7}, {"$steps": {"a": 1}}], ids=["plain", "like_steps"])
def test_a_checkpoint_reaches_the_next_run(worker, value):
    assert agrees({"result": value, "failures": 1}, worker.board.complete(worker.post(job("checkpoint", value=value))))


def test_parents_by_id_and_by_group(worker):
    group, uuids = new_uuid(), [new_uuid() for _ in range(3)]
    parts = [job("echo", {"uuid": uuid, "group": group}, value=n) for n, uuid in enumerate(uuids)]
    sums = job("parents", {"after": uuids[:2]}), job("parents", {"after_group": group})
    *_, by_id, by_group = worker.ask("post", jobs=[*parts, *sums])
    assert sorted(worker.board.result(by_id["uuid"])) == [0, 1]
    assert sorted(worker.board.result(by_group["uuid"])) == [0, 1, 2]


def test_follow_ups_are_posted_with_the_result(worker):
    board, first = worker.board, new_uuid()
    uuid = worker.post(job("follow", jobs=[job("echo", {"uuid": first, **PLAIN}, value=1), job("parents", {"after": [first]})]))
    follow_ups = board.complete(uuid)["follow_ups"]
    assert follow_ups[0] == first and agrees({"posted_by": uuid, "result": 1, **PLAIN}, board.complete(first))
    assert board.result(follow_ups[1]) == [1]


def test_an_invalid_follow_up_trashes_its_job_and_posts_nothing(worker):
    uuid = worker.post(job("follow", jobs=[job("echo", {"uuid": (valid := new_uuid())}), job("echo", {"tags": ["no spaces"]})]))
    assert worker.board.trashed(uuid)["claims"] == 1
    assert valid not in worker.board.posts()


def test_a_follow_up_that_is_refused_for_now_is_posted_later(worker):
    board, key = worker.board, new_uuid()
    obstacle = board.post(job("echo", {"key": key, "delay_ms": HOUR_MS}))
    uuid = worker.post(job("follow", jobs=[job("echo", {"key": key, "on_conflict": "refuse"}, value=1)]))
    board.until(uuid, lambda found: found["failures"], "a failure")
    worker.ask("cancel", uuid=obstacle)
    assert [board.result(each) for each in board.complete(uuid)["follow_ups"]] == [1]


def test_the_trace_reaches_the_handler_its_follow_ups_and_its_children(worker):
    board, traced = worker.board, {"traceparent": TRACE}
    assert board.result(worker.post(job("trace", traced))) == TRACE
    assert not board.result(worker.post(job("trace")))
    inherited = None if differs(worker.language, "passes no trace on") else TRACE
    assert board.result(worker.post(flow(do("call", "child", job=job("trace")), **traced))) == [inherited]
    (follow_up,) = board.complete(worker.post(job("follow", traced, jobs=[job("trace")])))["follow_ups"]
    assert board.result(follow_up) == inherited


def test_on_trash_runs_with_the_trashed_job_as_its_parent(worker):
    trashed = worker.board.trashed(worker.post(job("fail", {"on_trash": HOOK}, how="reject", times=1)))
    assert agrees({"result": "undo", "posted_by": trashed["uuid"], **PLAIN}, worker.board.complete(trashed["on_trash_job"]))
    trashed = worker.board.trashed(worker.post(job("fail", {"on_trash": job("parents")}, how="reject", times=1)))
    assert worker.board.result(trashed["on_trash_job"]) == [None]


@pytest.mark.long
def test_a_result_that_is_too_large_trashes_the_job(worker):
    halves = [worker.post(job("echo", value="x" * 600_000)) for _ in range(2)]
    assert worker.board.trashed(worker.post(job("parents", {"after": halves})))["claims"] == 1


@pytest.mark.long
@together
def test_a_schedule_posts_jobs(start, node):
    worker = start(node).work()
    worker.ask("schedule", name="tick", every_ms=1000, job=job("echo", value="tock"))
    first = wait_for(worker.board.posts, "a run")[0]
    worker.ask("unschedule", name="tick")
    assert agrees({"result": "tock", "schedule": "tick"}, worker.board.complete(first))


@pytest.mark.long
@together
def test_the_time_limit_stops_a_handler_and_fails_its_job(start, node):
    worker = start(node).work()
    uuid = worker.post(job("limited", {"max_failures": 1}))
    assert worker.board.trashed(uuid)["failures"] == 1
    worker.await_printed("stopped", uuid)
    _, claimed, *_, ended = worker.board.history(uuid)
    assert ms_between(claimed["at"], ended["at"]) >= 900


@together
def test_progress_is_recorded_and_a_cancel_stops_the_handler(start, node):
    # A heartbeat tells the worker of the cancel.
    worker = start(node).work(ttl_ms=3000)
    board, uuid = worker.board, worker.post(job("hang", {"max_lost_claims": 0}, progress={"done": 3}))
    board.until(uuid, lambda found: found["progress"] == {"done": 3}, "the progress")
    worker.ask("cancel", uuid=uuid)
    worker.await_printed("stopped", uuid)
    assert board.result(worker.post(job("echo", {"max_lost_claims": 0}, value=1))) == 1
    assert agrees({"state": "TRASHED", "last_failure": "cancelled", "failures": 0}, board.get(uuid))


@pytest.mark.long
@together
def test_a_worker_runs_as_many_jobs_as_its_concurrency(start, node):
    worker = start(node)
    uuids = [each["uuid"] for each in worker.ask("post", jobs=[job("hang", progress=1)] * 5)]
    worker.work(concurrency=3)
    wait_for(lambda: sum(worker.board.get(uuid)["progress"] or 0 for uuid in uuids) >= 3, "three runs")
    assert sum(map(worker.runs, uuids)) == 3


@together
def test_sigterm_lets_running_jobs_finish(start, node):
    worker = start(node).work(concurrency=1)
    board, uuid = worker.board, worker.post(job("pause", ms=1000))
    worker.await_printed("started", uuid)
    worker.stop()
    assert board.get(uuid)["result"] == 1000 and board.kinds(uuid) == ["POSTED", "CLAIMED", "CONSUMED"]


@together
def test_sigterm_returns_what_outlasts_the_grace_period_without_a_failure(start, node):
    worker = start(node).work(grace_ms=300)
    uuid = worker.post(job("hang", {"max_failures": 1}))
    worker.await_printed("started", uuid)
    worker.stop()
    assert agrees({"state": "UNCLAIMED", "failures": 0, "lost_claims": 0}, worker.board.get(uuid))
    assert worker.board.kinds(uuid) == ["POSTED", "CLAIMED", "ABANDONED"]


@together
def test_nothing_keeps_a_process_alive_at_the_end_of_its_input(start, node):
    poster, worker = start(node), start(node).work(who=(who := new_uuid()))
    poster.post(job("echo"))
    worker.board.complete(worker.post(job("echo")))
    for driver in (poster, worker):
        driver.process.stdin.close()
    assert (poster.status(), worker.status()) == (0, 0)
    assert who not in [each["who"] for each in worker.board.ask("/v1/sessions?limit=1000")["sessions"]]
