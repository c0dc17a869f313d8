"""The clock of a node for tests, and what keeps it away from real data."""

from collections.abc import Iterator
from datetime import datetime, timedelta
from pathlib import Path

import pytest
from Harness.backups import Board
from test_result_commands import claim, post, show
from test_step_commands import on_path, working

EXAMPLE = Path(__file__).parents[2] / "Examples/Shell/test.sh"


def start(cluster: Board) -> Board:
    cluster.launch(1, "--test-clock")
    return cluster.start()


def moment(text: str) -> datetime:
    return datetime.fromisoformat(text.strip().replace("Z", "+00:00"))


def clock(cluster: Board, *arguments: object) -> datetime:
    return moment(cluster.succeed("clock", *arguments).stdout)


def refusal(cluster: Board, *options: str) -> str:
    done = cluster.run([*cluster.serve_arguments(1), *options])
    assert done.returncode == 2, done
    return done.stderr


@pytest.fixture
def timed() -> Iterator[Board]:
    with Board() as cluster:
        yield start(cluster)


def test_an_ordinary_node_has_no_clock_and_its_folder_gets_none() -> None:
    with Board().start() as cluster:
        assert cluster.get(1, "/v1/clock")[0] == 404
        cluster.refuse(1, "no test clock", "clock", "advance", "1d")
        cluster.stop(1)
        assert "needs a new data folder" in refusal(cluster, "--test-clock")
    with Board(3) as cluster:
        assert "for a single node" in refusal(cluster, "--test-clock")


def test_the_clock_survives_a_restart_and_its_folder_serves_nothing_else(timed: Board) -> None:
    before = clock(timed, "now")
    after = clock(timed, "advance", "400d")
    assert timedelta(days=400) <= after - before < timedelta(days=401) and timed.get(1, "/v1/clock")[0] == 200
    timed.kill()
    assert "belongs to a test node" in refusal(timed)
    assert after <= clock(start(timed), "now") < after + timedelta(days=1)


def test_a_claim_survives_a_jump_but_stops_an_advance_that_waits(timed: Board) -> None:
    job = post(timed, "slow", "--max-run", "2h")
    timed.refuse(7, "no worker takes them", "clock", "advance", "1d", "--idle-timeout", "0s")
    fence = claim(timed, job)["fence"]
    timed.refuse(7, "1 claimed", "clock", "advance", "1d", "--idle-timeout", "0s")
    clock(timed, "advance", "30d", "--no-wait")
    assert timed.ask("consume", job, "--who", "w", "--fence", fence)[0]["failures"] == 0


def test_delays_schedules_and_expiry_fire_in_order(timed: Board) -> None:
    begun = clock(timed, "now")
    post(timed, "week", "--delay", "7d")
    post(timed, "hour", "--delay", "1h")
    timed.succeed("board", "pause", "paused", "--out")
    expiring = post(timed, "expiring", "--board", "paused", "--expires-after", "2d")
    timed.succeed("schedule", "set", "round", "--every", "3d")
    with working(timed, 'echo "$JOBBOARD_NAME $(jobboard clock now)" >>ran'):
        clock(timed, "advance", "8d", "--idle-timeout", "5m")
    ran = [(name, moment(time) - begun) for name, time in map(str.split, (timed.folder / "ran").read_text().splitlines())]
    assert [(name, delay.days) for name, delay in ran if name != "round"] == [("hour", 0), ("week", 7)]
    rounds = [delay for name, delay in ran if name == "round"]
    assert len(rounds) in (2, 3) and round((rounds[1] - rounds[0]) / timedelta(days=1)) == 3
    timed.environment["JOBBOARD_BOARD"] = "paused"
    trashed = show(timed, expiring)
    assert trashed["state"] == "TRASHED" and (moment(trashed["last_modified"]) - begun).days == 2


@pytest.mark.long
def test_the_example_runs_a_year_of_a_subscription() -> None:
    with Board() as cluster:
        assert cluster.succeed("cluster.json", program=str(EXAMPLE), variables=on_path(cluster)).stdout == "passed\n"
