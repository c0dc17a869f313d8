"""Rehearses the runbooks that copy jobs: undoing a purge, and moving jobs."""

import pytest
from Harness import flows
from Harness.backups import Board
from jobboard._nodes import wait_for

pytestmark = pytest.mark.long


def copy(source, target, *options):
    return target.ask("board", "copy", *options, "--from-config", source.folder / "cluster.json", "--yes")[0]


def test_a_copied_board_behaves_like_the_original():
    with Board() as old, Board() as new:
        old.start().fill()
        flows.fill(old)
        old.succeed("post", "brief", "--board", "mail", "--expires-after", "1h")
        new.start().succeed("board", "copy", "--all-boards", "--from-nodes", old.addresses, "--dry-run")
        assert new.jobs() == []
        assert copy(old, new, "--all-boards")["jobs"] == 51
        assert copy(old, new, "--all-boards")["jobs"] == 0
        assert flows.state(new) == flows.state(old)
        assert all(job["expires_on"] for job in new.ask("list", "name=brief", "--board", "mail"))
        flows.check(new)


def test_a_listing_can_be_posted_whatever_its_order():
    with Board() as old, Board() as new:
        flows.fill(old.start())
        listed = old.succeed("list", "--state", "unclaimed,trashed", "-o", "jsonl", *flows.BOARD).stdout
        for _ in range(2):
            new.start().succeed("post", "--from", "-", "--drop-lost-parents", stdin=listed)
        assert flows.jobs(new) == flows.jobs(old)


@pytest.mark.parametrize("purged", ["state=trashed", "name=broken state=trashed"])
@pytest.mark.proof
def test_undoing_a_purge_links_the_dependants_again(purged):
    with Board() as board, Board() as spare:
        flows.fill(board.start())
        board.succeed("board", "set", "--max-jobs", 9, *flows.BOARD)
        before = flows.state(board)
        board.succeed("bulk", "purge", purged, "--yes", "--wait", *flows.BOARD)
        assert flows.jobs(board)["patient"]["state"] == "TRASHED"
        board.succeed("backup", "now.backup", "--full-log")
        spare.restore(board.folder / "now.backup", "--until", board.ask("bulk", "list")[0]["id"] - 1)
        copy(spare.start(), board, purged, *flows.BOARD)
        assert flows.state(board) == before
        flows.check(board)


def test_a_job_that_is_complete_in_the_archive_is_not_copied_again():
    with Board() as board, Board() as spare:
        (job,) = board.start().ask("post", "early")
        board.succeed("backup", "early.backup")
        board.succeed("post", "later", "--from", "-", stdin="{}\n" * 17_000)
        board.succeed("work", "--who", "w", "--just-consume", "-n", 256, "--until-idle", "1s")
        assert board.ask("list", "name=early", "--state", "complete") == []
        spare.restore(board.folder / "early.backup")
        assert copy(spare.start(), board, "state=unclaimed")["jobs"] == 0
        assert board.ask("show", job["uuid"])[0]["state"] == "COMPLETE"


def test_the_compensation_of_a_job_that_is_skipped_is_not_copied():
    with Board() as board, Board() as spare:
        (job,) = board.start().ask("post", "order", "--on-trash", "refund")
        board.succeed("backup", "early.backup")
        board.succeed("work", "--who", "w", "--just-consume", "--until-idle", "100ms")
        spare.restore(board.folder / "early.backup")
        spare.start().succeed("cancel", job["uuid"])
        assert [each["name"] for each in spare.ask("list", "state=unclaimed")] == ["refund"]
        assert copy(spare, board, "state=unclaimed,claimed,trashed")["jobs"] == 0
        assert board.ask("list", "state=unclaimed") == []


def test_a_purged_workflow_comes_back_beside_its_complete_child():
    with Board() as board, Board() as spare:
        (job,) = board.start().ask("post", "order")
        script = """[ "$JOBBOARD_NAME" = label ] || { "$0" step call print label --details 7 && "$0" step wait packed; }"""
        board.succeed("work", "--who", "w", "--until-idle", "1s", "--", "sh", "-c", script, board.program)
        (step, _) = wait_for(lambda: len(steps := board.ask("steps", job["uuid"])) == 2 and steps, "the wait")
        child = board.ask("show", step["child"]["uuid"])
        board.succeed("cancel", job["uuid"])
        board.succeed("backup", "early.backup")
        board.succeed("purge", job["uuid"], "--yes")
        spare.restore(board.folder / "early.backup")
        assert copy(spare.start(), board, "state=trashed")["jobs"] == 1
        assert board.ask("show", job["uuid"])[0]["state"] == "TRASHED"
        assert [each["state"] for each in board.ask("steps", job["uuid"])] == ["done", "pending"]
        assert board.ask("show", step["child"]["uuid"]) == child


def test_the_copy_of_a_job_that_has_got_over_a_failed_child_does_not_call_it_again():
    with Board() as old, Board() as new:
        (job,) = old.start().ask("post", "order")
        script = """[ "$JOBBOARD_NAME" = order ] || exit 1
            "$0" step call print label --max-failures 1; code=$?; [ $code = 10 ] || exit $code
            "$0" step run fallback -- true && "$0" cancel "$JOBBOARD_JOB" """
        old.succeed("work", "--who", "w", "--until-idle", "1s", "--", "sh", "-c", script, old.program)
        assert copy(old, new.start(), "state=trashed")["jobs"] == 2
        for board in (old, new):
            board.refuse(2, "--keep-steps", "restore", job["uuid"])
            board.succeed("restore", job["uuid"], "--keep-steps")
            assert [step["state"] for step in board.ask("steps", job["uuid"])] == ["failed", "done"]


def test_a_taken_key_and_a_mistyped_board_are_reported():
    with Board() as old, Board() as new:
        old.start().succeed("post", "a", "--key", "k")
        new.start().succeed("post", "b", "--key", "k")
        command = ("board", "copy", "--from-nodes", old.addresses, "--yes")
        new.refuse(4, "which has another name", *command)
        assert len(new.jobs()) == 1
        new.refuse(3, "no board", *command, "--board", "typo")


def undo_purge(board, spare, purged):
    board.succeed("bulk", "purge", purged, "--yes", "--wait", *flows.BOARD)
    board.succeed("backup", "now.backup", "--full-log")
    spare.restore(board.folder / "now.backup", "--until", board.ask("bulk", "list")[0]["id"] - 1)
    copy(spare.start(), board, f"{purged} state=trashed", *flows.BOARD)


@pytest.mark.parametrize("keyed", ["root", "patient"])
def test_a_purged_job_returns_although_its_key_is_still_held(keyed):
    with Board() as board, Board() as spare:
        jobs = [{"name": "root"}, {"name": "patient", "after": ["root"], "after_failed": "wait"}]
        key = {"key": "k", "key_for_ms": 3_600_000}
        flows.post(board.start(), *(job | key if job["name"] == keyed else job for job in jobs))
        board.succeed("trash", flows.named("root"), "--yes", *flows.BOARD)
        before = flows.jobs(board)
        undo_purge(board, spare, "name=root")
        assert flows.jobs(board) == before


@pytest.mark.parametrize("rule", ["trash", "wait"])
def test_a_job_still_waits_for_a_group_whose_jobs_are_replaced(rule):
    with Board() as board, Board() as spare:
        flows.post(
            board.start(),
            {"name": "root"},
            {"name": "part", "group": "map", "after": ["root"]},
            {"name": "sum", "after_group": "map", "after_failed": rule},
        )
        board.succeed("trash", flows.named("root"), "--yes", *flows.BOARD)
        before = flows.jobs(board)
        undo_purge(board, spare, "name=root")
        assert flows.jobs(board) == before


def test_the_holder_of_a_taken_key_stands_in_for_its_job():
    with Board() as old, Board() as new:
        flows.post(old.start(), {"name": "keyed", "key": "k"}, {"name": "next", "after": ["keyed"]}, {"name": "other"})
        (holder,) = new.start().ask("post", "keyed", "--key", "k", *flows.BOARD)
        new.refuse(4, "1 job not copied", "board", "copy", "--from-nodes", old.addresses, "--yes", *flows.BOARD)
        jobs = flows.jobs(new)
        assert jobs.keys() == {"keyed", "next", "other"} and jobs["next"]["after"] == [holder["uuid"]]


def test_the_confirmation_names_what_the_copied_limits_delete():
    with Board() as old, Board() as new:
        old.start().succeed("post", "a")
        old.succeed("board", "set", "--keep-trashed-for", "1h")
        new.start().succeed("trash", new.ask("post", "b")[0]["uuid"], "--yes")
        new.refuse(2, "delete the trashed jobs on board default", "board", "copy", "--from-nodes", old.addresses)
