"""Workers with different tasks, or of different languages, on one board."""

import pytest
from Conformance.board import HOUR_MS, Board, job, new_uuid, wait_for
from Conformance.differences import differs
from Conformance.driver import Driver
from Conformance.samples import agrees
from Conformance.together import together


@together
def test_the_jobs_of_another_service_are_left_to_it_without_a_delay(start, node):
    worker = start(node).work()
    board, first = worker.board, worker.post({"name": "other"})
    if not differs(worker.language, "claims only known names"):
        wait_for(lambda: "ABANDONED" in board.kinds(first), "the return")
    second = worker.post({"name": "other", "priority": "HIGH"})
    board.complete(worker.post(job("echo")))
    assert agrees({"state": "UNCLAIMED", "claims": 0, "failures": 0, "not_before": None}, board.get(first))
    assert board.kinds(second) == ["POSTED"]


@together
def test_two_services_share_a_board_and_no_job_is_delayed(start, node):
    worker = start(node).work(concurrency=2)
    board = worker.board
    uuids = [board.post(job(name)) for name in ("bill", "echo") * 5]
    if not differs(worker.language, "claims only known names"):
        wait_for(lambda: "ABANDONED" in board.kinds(uuids[0]), "the return")
    # Swift's driver takes no aliases. This service meets a name of a third one.
    language, third = "python" if worker.language == "swift" else worker.language, board.post(job("mail"))
    with Driver(language, board) as billing, Driver(language, board) as mailing:
        billing.work(who="billing", concurrency=2, aliases=["bill"])
        wait_for(lambda: {"event": "ABANDONED", "owner": "billing"} in map(_kind_and_owner, board.history(third)), "the return")
        mailing.work(who="mailing", concurrency=2, aliases=["mail"])
        uuids += [third, *(board.post(job(name)) for name in ("bill", "mail", "echo") * 5)]
        # A delay sets not_before and counts as a claim, while a job that is returned as unstarted keeps neither.
        for uuid in uuids:
            assert agrees({"claims": 1, "not_before": None}, board.complete(uuid))
    assert {each["event"] for each in board.events() if each["uuid"]} == {"POSTED", "CLAIMED", "ABANDONED", "CONSUMED"}


def _kind_and_owner(event):
    return {key: event[key] for key in ("event", "owner")}


@pytest.mark.parametrize(("count", "size", "fit"), [(1020, 4, False), (80, 250, False), (47, 250, True)])
def test_a_worker_with_more_names_than_a_claim_takes_delays_unknown_jobs(node, language, count, size, fit):
    if differs(language, "claims only known names"):
        pytest.skip("it gets no unknown job")
    with Driver(language, board := Board(node)) as worker:
        other = board.post(job("other"))
        worker.work(aliases=[str(index).zfill(size) for index in range(count)])
        wait_for(lambda: "ABANDONED" in board.kinds(other), "the return")
        # Its claims wait at the node between these.
        for name in ("echo", "0" * size, "echo"):
            assert board.result(board.post(job(name, value=7))) == 7
        assert (board.get(other)["not_before"] is None) == fit
        worker.stop()


@pytest.mark.parametrize(("first", "second"), [("go", "typescript"), ("typescript", "python"), ("python", "go")])
def test_mixed_workers_run_a_task_once_although_no_checkpoint_holds_its_refused_outcome(node, first, second):
    board, key, value = Board(node), new_uuid(), "x" * 100_000
    obstacle = board.post(job("echo", {"key": key, "delay_ms": HOUR_MS}))
    uuid = board.post(job("follow", jobs=[job("echo", {"key": key, "on_conflict": "refuse"}, value=value)]))
    with Driver(first, board) as worker:
        worker.work(concurrency=1).await_printed("started", uuid)
        # The outcome leaves the only slot to other jobs.
        board.complete(board.post(job("echo")))
        worker.stop()
    assert agrees({"state": "UNCLAIMED", "failures": 1}, board.get(uuid)) and list(board.steps(uuid)) == ["$refused outcome"]
    with Driver(second, board) as worker:
        worker.work()
        board.until(uuid, lambda found: found["failures"] > 1, "another refusal")
        worker.ask("cancel", uuid=obstacle)
        assert [board.result(each) for each in board.complete(uuid)["follow_ups"]] == [value]
        assert worker.runs(uuid) == 0


def test_a_stored_outcome_of_another_language_keeps_its_numbers(worker):
    board, numbers = worker.board, [2.0, 2**63 + 1]
    outcome = {"result": numbers, "post": [job("echo", {"delay_ms": HOUR_MS}, value=numbers)]}
    in_checkpoint = {"action": "extend", "checkpoint": {"$steps": {}, "$outcome": outcome}}
    in_step = {"action": "record", "steps": [{"name": "$refused outcome", "value": outcome}]}
    for stored in in_checkpoint, in_step:
        found = board.complete(board.post_after(job("echo"), stored))
        assert repr([found["result"], board.get(found["follow_ups"][0])["details"]["value"]]) == repr([numbers, numbers])
