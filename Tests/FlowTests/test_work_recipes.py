"""The recipes for `jobboard work`, when something goes wrong."""

import pytest
from Harness.backups import Board
from jobboard._nodes import wait_for
from test_result_commands import post, show
from test_step_commands import working


@pytest.mark.long
@pytest.mark.parametrize(("end", "limit", "overlaps"), [("cancel", 1, False), ("cancel", 2, True), ("consume", 1, True)])
def test_a_command_counts_for_its_group_until_it_has_stopped(node: Board, end: str, limit: int, overlaps: bool) -> None:
    busy = node.folder / f"busy-{end}-{limit}"
    script = f"""
        if [ "$JOBBOARD_NAME" = next ]; then rm {busy}; exit; fi
        trap '{"" if overlaps else f"rm {busy}"}' TERM
        touch {busy}
        while [ -e {busy} ]; do sleep 0.05; done
        touch {busy}.ended
    """
    node.succeed("group", "set", "g", "--running", limit)
    first = post(node, "first", "--group", "g")
    second = post(node, "next", "--group", "g", "--max-failures", 1, "--after", first, "--after-failed", "run")
    with working(node, script):
        wait_for(busy.exists)
        node.succeed(end, first, *(["--who", "script"] if end == "consume" else []))
        wait_for(lambda: show(node, second)["state"] in ("COMPLETE", "TRASHED"))
        wait_for(busy.with_suffix(".ended").exists)
    assert (show(node, second)["state"] == "COMPLETE") == overlaps


@pytest.mark.long
def test_a_job_with_a_time_limit_waits_for_a_stopping_command_on_the_board(node: Board) -> None:
    busy = node.folder / "busy"
    script = f'[ "$JOBBOARD_NAME" = next ] || {{ trap "" TERM; touch {busy}; while :; do sleep 0.05; done; }}'
    node.succeed("group", "set", "g", "--running", 1)
    first = post(node, "first", "--group", "g")
    second = post(node, "next", "--group", "g", "--max-run", "1h", "--max-failures", 1)
    with working(node, script):
        wait_for(busy.exists)
        node.succeed("cancel", first)
        wait_for(lambda: show(node, second)["state"] == "COMPLETE")
    assert show(node, second)["claims"] > 1


@pytest.mark.long
def test_work_whose_result_is_too_large_is_not_repeated(node: Board) -> None:
    for name, size in {"large": 2 << 20, "huge": 17 << 20}.items():
        (node.folder / name).write_text(f'"{"x" * size}"')
    script = """
        store() { jobboard consume "$JOBBOARD_JOB" --fence "$JOBBOARD_FENCE" --result "$@"; }
        case $JOBBOARD_NAME in
            fallback) store @large || store 1 ;;
            broken) false | store - ;;
            *) store - <"$JOBBOARD_NAME" || exit 1 ;;
        esac
    """
    jobs = [post(node, name, "--max-failures", 2) for name in ("broken", "fallback", "large", "huge")]
    with working(node, script):
        wait_for(lambda: not node.ask("list"))
    ended = [show(node, job) for job in jobs]
    assert [(job["state"], job["claims"]) for job in ended] == [("TRASHED", 2), ("COMPLETE", 1), ("TRASHED", 1), ("TRASHED", 1)]
    assert all("has run, but its result" in job["last_failure"] for job in ended[2:])
