"""Jobs whose earlier runs didn't record their errors finish or are held. None is trashed, or takes another path."""

import pytest
from Conformance import driver
from Conformance.board import Board
from Conformance.driver import LANGUAGES, Driver
from Harness.cluster import Cluster, program
from releases import RELEASES, ROOT, load
from stored_unrecorded import BOARD, CASES, SIGNAL, start_worker

pytestmark = pytest.mark.long

RECORD = RELEASES / "0.6.0/programs"
#: For each case that must be held, words of the reason.
HELD = {
    "caught": ["card", "--from-step"], "caught first": ["card", "--from-step"], "later": ["card"], "post": ["step"],
    "odd name": [],
}


@pytest.fixture(params=[False, True], ids=["before finalizing", "after finalizing"])
def cluster(request):
    with Cluster.stored(program(), RECORD / "unrecorded.tar.xz") as cluster:
        cluster.start()
        if request.param:
            cluster.succeed("upgrade", "finalize", "--yes")
        yield cluster


def wake(board):
    """Sends each job of the board the signals that it waits for. Returns their uuids by name."""
    stored = load(RECORD / "unrecorded.expected.json.xz")
    jobs = {name: each["uuid"] for name, each in stored.items() if each["board"] == board.name}
    for uuid in jobs.values():
        for step in board.steps(uuid).values():
            if step["state"] == "pending":
                board.signal(uuid, signal := step.get("signal", SIGNAL), signal)
    return jobs


def end_of(board, name, uuid):
    """A held job is offered again, and its next run must not get further."""
    case = name.partition(": ")[2]
    job = board.until(
        uuid, lambda job: job["state"] == "COMPLETE" or job.get("held", {}).get("count", 0) >= 2, f"the end of {name}"
    )
    assert job["failures"] == 0, (name, job)
    # Nothing tells these two waits apart.
    if case != "equal twins":
        assert ("held" in job) == (case in HELD), (name, job)
    assert all(word in job["held"]["reason"] for word in HELD.get(case, [])), (name, job["held"])
    return case, job


@pytest.mark.parametrize("language", LANGUAGES)
def test_a_worker_finishes_or_holds_the_jobs_of_each_library(cluster, language):
    board = Board(cluster, BOARD)
    jobs, posts = wake(board), board.posts()
    assert {name.partition(":")[0] for name in jobs} == set(LANGUAGES)
    with Driver(language, board) as worker:
        worker.work()
        for name, uuid in jobs.items():
            case, job = end_of(board, name, uuid)
            worker.catch_up()
            effects = [each["at"] for event in ("tried", "effect") for each in worker.printed(event, uuid)]
            assert effects == (["card"] if case == "later" else [] if "held" in job else ["ship"]), name
            seen = {each["at"]: each["value"] for each in worker.printed("saw", uuid)}
            if case == "twins":
                assert (seen[f"0 {SIGNAL}"], seen["1 veto"]) == (SIGNAL, "veto"), name
            if case == "kept":
                assert seen["card"].startswith("kept:card@") and "invoice" in seen, name
    assert board.posts() == posts


@pytest.mark.parametrize("name", CASES)
def test_a_program_finishes_or_holds_its_own_jobs(cluster, name):
    if name == "django":
        pytest.importorskip("django")
    if name == "node":
        driver.command("typescript")
    board, calls = Board(cluster, name), cluster.folder / "calls"
    jobs, posts, before = wake(board), Board(cluster, "receipts" if name == "script" else name).posts(), calls.read_text()
    start_worker(name, cluster, ROOT)
    ends = dict(end_of(board, *each) for each in jobs.items())
    assert list(ends) == CASES[name]
    expected = {f"{name}: kept ship", *[f"{name}: later card"] * ("later" in ends)}
    assert sorted(calls.read_text().removeprefix(before).splitlines()) == sorted(expected)
    assert Board(cluster, "receipts" if name == "script" else name).posts() == posts
    if name == "node":
        assert ends["kept"]["result"]["details"] == {"code": "expired", "status": 402}
    if name == "django":
        # The attributes of the error's class were never stored.
        assert ends["kept"]["result"]["return_value"]["details"] == {"status": 402}
