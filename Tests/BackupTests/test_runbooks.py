"""Rehearses the runbooks in Docs/Backups.md."""

import os
import re
import shutil
import subprocess
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from Harness import flows
from Harness.backups import Board
from Harness.cluster import gives_up
from jobboard._nodes import TIMEOUT, wait_for

PAGE = (Path(__file__).resolve().parents[2] / "Docs/Backups.md").read_text()


def last_backup(board, node):
    return float(re.search(r"^jobboard_last_backup_timestamp_seconds\S* (\S+)$", board.get(node, "/metrics")[1], re.M)[1])


class Runbooks(unittest.TestCase):
    @pytest.mark.long
    def test_nightly_backups(self):
        with Board(3) as board:
            board.start().fill()
            self.assertEqual(last_backup(board, 1), 0)
            folder = board.folder / "backups"
            folder.mkdir()
            (folder / "ancient.backup").touch()
            os.utime(folder / "ancient.backup", (0, 0))
            script = re.search(r"```sh\n(#!/bin/sh.*?)```", PAGE, re.S)[1].replace("/var/backups/jobboard", str(folder))
            script = script.replace("/etc/jobboard", str(board.folder))
            path = f"{Path(board.program).parent}:{os.environ['PATH']}"
            start = int(time.time())

            def back_up():
                subprocess.run(["sh", "-c", script], env={"PATH": path}, check=True, capture_output=True)
                (file,) = folder.iterdir()
                self.assertEqual(file.stat().st_mode & 0o777, 0o600)
                (contents,) = board.ask("backup", "verify", file)
                file.unlink()
                (status, *_) = board.ask("status", "--digest")
                # Even an idle leader logs entries, such as plans for the archive.
                return contents["last_entry"] == status["state_digest_index"] and (contents, status)

            contents, status = wait_for(back_up, "a backup of the last entry")
            self.assertNotEqual(contents["node"], board.leader())
            self.assertEqual(contents["state_digest"], status["state_digest"])
            board.stop(1)
            board.start(1)
            for node in board.nodes:
                wait_for(lambda node=node: last_backup(board, node) >= start, "the metric")

    @pytest.mark.long
    @pytest.mark.proof
    def test_a_restore_to_any_size(self):
        with Board(3) as old, Board(1, cluster="a") as one, Board(3, cluster="b") as three, Board(5, cluster="c") as five:
            old.start().fill()
            flows.fill(old)
            flow = flows.state(old)
            jobs, file = old.jobs(), old.folder / "jobs.backup"
            old.succeed("backup", file)
            given = old.counters()
            old.kill()
            with ThreadPoolExecutor(3) as pool:
                generations = list(pool.map(lambda new: new.restore(file), [one, three, five]))
            for new, generation in zip([one, three, five], generations, strict=True):
                self.assertEqual(new.start().jobs(), jobs)
                self.assertEqual(flows.state(new), flow)
                self.assertGreater(min(new.counters()), max(*given, generation))
                statuses = new.statuses().values()
                self.assertEqual([status["generation"] for status in statuses], [generation] * len(new.nodes))
                self.assertEqual(len({status["snapshot_digest"] for status in statuses}), 1)
                new.kill()

    @pytest.mark.long
    @pytest.mark.proof
    def test_a_second_restore_of_one_file_and_a_backup_of_a_restored_cluster(self):
        with Board() as board:
            board.start().fill()
            board.succeed("backup", "first.backup")
            jobs = board.jobs()
            (event,) = board.ask("history", jobs[0]["uuid"], "--board", jobs[0]["board"])[-1:]
            for file in ["first.backup", "first.backup", "latest.backup"]:
                given = board.counters()
                expected = jobs if file == "first.backup" else board.jobs()
                board.succeed("backup", "latest.backup")
                board.kill()
                shutil.rmtree(board.folder / "n1")
                board.restore(file)
                self.assertEqual(board.start().jobs(), expected)
                self.assertGreater(min(board.counters()), max(given))
                self.assertEqual(board.ask("history", jobs[0]["uuid"], "--board", jobs[0]["board"])[-1], event)
                # The old cluster may have reached this position after either backup.
                board.refuse(3, "compacted", "watch", "--from", given[0] + 5)

    def test_undoing_a_mistaken_bulk_purge(self):
        with Board() as board:
            board.start().fill()
            board.succeed("bulk", "trash", "state=unclaimed", "--yes", "--wait")
            before = board.jobs()
            board.succeed("bulk", "purge", "name=job", "--yes", "--wait")
            board.post(2, "afterwards")
            self.assertLess(len(board.jobs()), 10)
            board.succeed("backup", "now.backup", "--full-log")
            operation = board.ask("bulk", "list")[0]
            with Board() as spare:
                spare.restore(board.folder / "now.backup", "--until", operation["id"] - 1)
                self.assertEqual(spare.start().jobs(), before)
                board.succeed("board", "copy", "name=job state=trashed", "--from-nodes", spare.addresses, "--yes")
            after = {job["uuid"]: job for job in board.jobs()}
            self.assertEqual(len(after), len(before) + 2)
            for job in before:
                self.assertEqual([after[job["uuid"]][key] for key in ("state", "details")], [job["state"], job["details"]])

    @pytest.mark.long
    def test_a_lost_quorum(self):
        with Board(5) as board:
            board.start().fill()
            leader = board.leader()
            behind = next(node for node in board.nodes if node != leader)
            board.kill(behind)
            board.post(5, "last")
            jobs = board.jobs()
            board.kill()
            board.set_aside()
            gives_up("--data", lambda *options: board.unavailable("backup", "live.backup", *options))
            ends = {}
            for node in (leader, behind):
                (header,) = board.ask("backup", f"{node}.backup", "--data", f"old{node}")
                ends[header["last_term"], header["last_entry"]] = f"{node}.backup"
            board.restore(ends[max(ends)])
            self.assertEqual(board.start().jobs(), jobs)

    @pytest.mark.long
    @pytest.mark.proof
    def test_two_of_three_disks_are_emptied(self):
        with Board(3) as board:
            flows.fill(board.start())
            flow = flows.state(board)
            wait_for(lambda: len({status["last_index"] for status in board.statuses().values()}) == 1, "equal logs")
            board.kill(2, 3)
            board.set_aside(2, 3)
            for node in (2, 3):
                board.launch(node)
            advice = "save the data of node 1 with 'jobboard backup --data FOLDER FILE'"
            wait_for(lambda: advice in board.run(["status"]).stderr, "the advice of status")
            wait_for(lambda: "backup --data" in board.log(2), "the advice of the log")
            board.kill()
            board.succeed("backup", "--data", "n1", "saved")
            for node in board.nodes:
                shutil.rmtree(board.folder / f"n{node}")
            board.restore("saved")
            self.assertEqual(flows.state(board.start()), flow)
            flows.check(board)

    @pytest.mark.long
    def test_an_old_node_stops_and_an_empty_one_joins(self):
        with Board(3) as board:
            board.start().fill()
            board.succeed("backup", "jobs.backup")
            jobs = board.jobs()
            board.post(5, "after the backup")
            board.kill()
            board.set_aside(1, 2)
            generation = board.restore("jobs.backup", nodes=[1, 2])
            self.assertEqual(board.start(1, 2).jobs(), jobs)
            board.launch(3)
            self.assertEqual(board.running.pop(3).wait(TIMEOUT), 2)
            self.assertIn("its cluster was replaced by a restore", board.log(3))
            self.assertEqual(board.run([*board.serve_arguments(3), "--check"]).returncode, 2)
            board.set_aside(3)
            board.succeed(*board.serve_arguments(3), "--check")
            board.refuse(2, "already serves", *board.restoring("jobs.backup", 3, "--generation", generation))
            board.start(3).kill(1)
            self.assertEqual(board.jobs(), jobs)
            self.assertEqual(board.statuses()[3]["generation"], generation)
            board.kill()
            (board.folder / "n1").rename(board.folder / "served")
            board.refuse(2, "has already served", *board.restoring("jobs.backup", 1, "--generation", generation))
