"""Wrong clocks can be seen, and recovered from."""

import re
import shutil
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta

import pytest
from Harness import flows
from Harness.backups import Board
from Harness.members import Changing
from Harness.surroundings import HOUR, YEAR, clock_ahead
from jobboard._nodes import wait_for

pytestmark = pytest.mark.long


def restore_all(board, file, *options):
    """Follows the advice of the first run, and returns that run."""
    board.kill()
    for node in board.nodes:
        shutil.rmtree(board.folder / f"n{node}", ignore_errors=True)
    first, *others = board.nodes
    done = board.succeed(*board.restoring(file, first, *options))
    advice = re.search(r"other node with (.*), then", done.stderr)[1].split()
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda node: board.succeed(*board.restoring(file, node, *advice)), others))
    board.start()
    return done


@pytest.mark.proof
def test_restores_after_one_with_a_clock_that_was_ahead():
    with Board(3) as board:
        board.start().post(1)
        board.succeed("backup", "first.backup")
        board.kill()
        board.set_aside()
        with clock_ahead(board, 9 * HOUR):
            board.restore("first.backup")
        board.start().succeed("backup", "later.backup")
        given = max(board.counters())
        assert "warning: earlier fences" in restore_all(board, "later.backup").stderr
        assert min(board.counters()) > given
        given = max(board.counters())
        restore_all(board, "first.backup", "--above", given)
        assert min(board.counters()) > given


def test_a_folder_that_was_moved_away_keeps_the_next_generation_above_its_own():
    with Board() as board:
        board.start().succeed("backup", "jobs.backup")
        board.kill()
        shutil.rmtree(board.folder / "n1")
        with clock_ahead(board, 9 * HOUR):
            ahead = board.restore("jobs.backup")
        board.set_aside()
        assert board.restore("jobs.backup") > ahead


@pytest.mark.proof
def test_a_restore_brings_log_time_back():
    with Board() as old, Board(3) as new:
        flows.fill(old.start())
        tomorrow = (datetime.now(UTC) + timedelta(days=1)).strftime("%FT%T.000Z")
        old.succeed("post", "timed", "--not-before", tomorrow)
        old.succeed("schedule", "set", "hourly", "--every", "1h", "--board", "timers")
        old.stop(1)
        with clock_ahead(old, YEAR):
            old.start().stop(1)
        assert "log time is 365 days ahead" in old.start().succeed("status", "-o", "table").stdout
        assert float(re.search(r"^jobboard_log_time_ahead_seconds\S* (\S+)", old.get(1, "/metrics")[1], re.M)[1]) > YEAR / 2
        file = old.folder / "jobs.backup"
        old.succeed("backup", file)
        assert "--log-time now" in new.succeed(*new.restoring(file, 1)).stderr
        generation = restore_all(new, file, "--log-time", "now").stdout.split()[1]

        assert "log time is" not in new.succeed("status", "-o", "table").stdout
        assert new.run(["claim", "--next", "--who", "w"]).returncode == 7
        assert new.ask("list")[0]["not_before"] == tomorrow
        assert new.ask("schedule", "show", "hourly", "--board", "timers")[0]["next"] < tomorrow
        assert len({status["snapshot_digest"] for status in new.statuses().values()}) == 1
        flows.check(new)
        new.kill()
        new.set_aside(2)
        new.refuse(2, "must be the time", *new.restoring(file, 2, "--generation", generation, "--log-time", "now"))
        assert "another restore" in new.run(new.restoring(file, 2, "--generation", generation)).stderr


def test_a_wrong_clock_is_shown_and_cannot_become_the_only_one():
    with Changing(3) as cluster:
        with clock_ahead(cluster, YEAR):
            cluster.launch(1)
        cluster.start().succeed("post", "job", "--expires-after", "30d")
        wait_for(lambda: "the clock of node 1 is 365 days ahead" in cluster.run(["status", "-o", "table"]).stdout, "the offset")
        metrics = cluster.succeed("status", "--metrics").stdout
        assert float(re.search(r'^jobboard_peer_clock_offset_seconds\S*peer="1"} (\S+)', metrics, re.M)[1]) > YEAR / 2
        cluster.refuse(4, "the clock of node 1 is 365 days ahead", "members", "remove", 2, 3, "--yes")
        assert cluster.change("remove", 1, 3) == [2]
        assert [job["state"] for job in cluster.jobs()] == ["UNCLAIMED"]
