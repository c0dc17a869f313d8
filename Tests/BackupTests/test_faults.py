"""Backups, restores and conversions while processes die, disks fill up and operators make mistakes."""

import itertools
import json
import os
import shutil
import signal
import subprocess
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from Harness.backups import Board
from Harness.cluster import Cluster, contents, gives_up, in_time, program
from jobboard._nodes import TIMEOUT, wait_for
from ReleasedTests.releases import UNNUMBERED

pytestmark = pytest.mark.long


def noise(_):
    return os.urandom(5000).hex()


def serving(board):
    statuses = {node: json.loads(board.get(node, "/v1/cluster")[1]) for node in board.nodes}
    return next((node for node, status in statuses.items() if status["budgets"]["open_backups"]["used"]), None)


def stopped_midway(board, slowness):
    """Returns a backup that SIGSTOP holds, and its source; or nothing if the backup was too quick for that."""
    backup = board.begin("backup", "jobs.backup", "--rate", f"{100_000 // slowness}B")
    wait_for(lambda: serving(board) or backup.poll() is not None, "a source")
    backup.send_signal(signal.SIGSTOP)
    if backup.poll() is None and (source := serving(board)):
        return backup, source
    backup.send_signal(signal.SIGCONT)
    assert backup.wait(TIMEOUT) == 0, backup.stderr.read()
    return None


class DyingNodes(unittest.TestCase):
    def test_a_backup_outlives_the_leader_and_its_source(self):
        with Board(3) as board:
            board.start().post(30, details=noise)
            leader = board.leader()
            backup, source = in_time(lambda slowness: stopped_midway(board, slowness), "a backup in progress")
            board.kill(leader, source)
            backup.send_signal(signal.SIGCONT)
            _, errors = backup.communicate(timeout=TIMEOUT)
            self.assertEqual(backup.returncode, 0, errors)
            (contents,) = board.ask("backup", "verify", "jobs.backup")
            self.assertEqual((contents["unclaimed"], {leader, source, contents["node"]}), (30, {1, 2, 3}))

    def test_a_node_that_lacks_acknowledged_writes_is_no_source(self):
        with Board(5) as board:
            board.start().post(1)
            # Node 2 would refuse any request unless its log says that the cluster's format is committed.
            wait_for(lambda: board.run(["check", "lag"]).returncode == 0, "all nodes to catch up")
            board.post(1)
            board.kill(1, 2)
            board.post(1)
            board.set_aside(1)
            # With another secret, node 1 stays in repair and node 2 stays behind.
            board.settings["secret"] = "another" * 8
            board.write_file()
            for node in (1, 2):
                board.launch(node)
            self.assertEqual(len(board.statuses()), 5)
            gives_up("on its disk yet", lambda *options: board.unavailable("backup", "jobs.backup", "--from", 2, *options))

    def test_a_stream_fails_with_its_source_or_its_reader(self):
        with Board() as board:
            board.start().post(30, details=noise)
            ends = {"Broken pipe": lambda backup: backup.stdout.close(), "from node 1 failed": lambda _: board.kill()}
            for cause, end in ends.items():
                backup = board.begin("backup", "-", "--rate", "10KB")
                self.assertEqual(backup.stdout.read(4), "jbak")
                end(backup)
                self.assertGreater(backup.wait(TIMEOUT), 0)
                self.assertIn(cause, backup.stderr.read())

    @pytest.mark.proof
    def test_a_slow_backup_holds_the_log_while_it_is_compacted(self):
        with Board(snapshot_bytes=1 << 20) as board:
            board.start().post(800, details=noise)
            wait_for(lambda: board.statuses()[1]["snapshot_index"], "a snapshot")
            board.post(500, details=noise)
            backup = board.begin("backup", "-", "--full-log", "--rate", "500KB")
            data, is_loading = bytearray(backup.stdout.buffer.read(4096)), threading.Event()
            # How much of the log was compacted before the backup began depends on when the snapshots were taken.
            oldest = min((board.folder / "n1").glob("segment-*"))

            def trickle():
                """Takes a piece every 2 s, so that the node does not take it for gone, and nine minutes for all."""
                while not is_loading.wait(1):
                    data.extend(backup.stdout.buffer.read(24_000))

            reader = threading.Thread(target=trickle)
            reader.start()
            snapshots = set()
            while len(snapshots) < 3:
                for action in ("trash", "purge"):
                    board.succeed("bulk", action, "--all", "--yes", "--wait")
                board.post(400, details=noise)
                snapshots.add(board.statuses()[1]["snapshot_index"])
            is_loading.set()
            reader.join()
            self.assertTrue(oldest.exists())
            (board.folder / "slow.backup").write_bytes(data + backup.stdout.buffer.read())
            self.assertEqual(backup.wait(TIMEOUT), 0)
            self.assertEqual(board.ask("backup", "verify", "slow.backup")[0]["unclaimed"], 1300)
            wait_for(lambda: not oldest.exists(), "the log to be released")


class EachStep(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.board = Board()
        cls.addClassCleanup(cls.board.close)
        cls.board.start().fill()
        cls.board.succeed("backup", "old.backup")
        cls.board.post(250, details=noise)
        cls.board.succeed("backup", "new.backup")
        cls.library = cls.board.folder / "faults.so"
        subprocess.run(["clang", "-shared", "-fPIC", "-o", cls.library, Path(__file__).with_name("faults.c")], check=True)

    def each_step(self, attempt, kinds=("kill", "full")):
        """Calls `attempt` with a folder and the variables for a fault, for each kind at each step, until the steps run out."""

        def run(kind, step):
            folder = self.board.folder / f"{attempt.__name__}-{kind}-{step}"
            folder.mkdir()
            fault = {"LD_PRELOAD": self.library, "FAULT_FOLDER": folder, "FAULT_KIND": kind, "FAULT_STEP": step}
            done = attempt(folder, {name: str(value) for name, value in fault.items()})
            if done.returncode and kind == "full":
                self.assertEqual((done.returncode, len(done.stderr.splitlines())), (1, 1), done)
                self.assertIn("No space left", done.stderr)
            return done.returncode == 0

        for kind in kinds:
            with ThreadPoolExecutor(8) as pool:
                for first in itertools.count(1, 8):
                    results = list(pool.map(run, [kind] * 8, range(first, first + 8)))
                    self.assertFalse(first == 1 and results[0], "no fault was injected")
                    if results[-1]:
                        break

    def test_a_backup_leaves_the_earlier_one_or_a_complete_one(self):
        old = (self.board.folder / "old.backup").read_bytes()

        def back_up(folder, fault):
            file = folder / "jobs.backup"
            file.write_bytes(old)
            done = self.board.run(["backup", file, "--data", "n1"], variables=fault)
            if done.returncode == 0 or file.read_bytes() != old:
                self.assertEqual(self.board.ask("backup", "verify", file)[0]["unclaimed"], 288)
            if done.returncode >= 0:
                self.assertEqual(list(folder.iterdir()), [file])
            return done

        self.each_step(back_up)

    @pytest.mark.proof
    def test_a_restore_is_complete_or_refused_by_the_node_and_can_be_repeated(self):
        with Board() as unused:

            def restore(folder, fault):
                node = ["--config", unused.folder / "cluster.json", "--node", 1, "--data", folder]
                done = self.board.run(["restore-backup", "old.backup", *node], variables=fault)
                if (folder / "restoring").exists():
                    self.assertNotEqual(done.returncode, 0)
                    self.assertIn("did not finish", self.board.run(["serve", *node, "--check"]).stdout)
                    self.board.succeed("restore-backup", "old.backup", *node)
                self.board.succeed("backup", f"{folder}.backup", "--data", folder)
                self.assertEqual(self.board.ask("backup", "verify", f"{folder}.backup")[0]["unclaimed"], 38)
                return done

            self.each_step(restore)
            (unused.folder / "n1").mkdir()
            (unused.folder / "n1/restoring").touch()
            done = unused.run(unused.serve_arguments(1))
            self.assertEqual((done.returncode, "did not finish" in done.stderr), (2, True), done)

    @pytest.mark.proof
    def test_a_conversion_of_old_folders_can_be_repeated(self):
        with Cluster.stored(program(), UNNUMBERED / "one-node.tar.xz") as old:
            before = contents(old.folder / "n1")

            def convert(folder, fault):
                shutil.copytree(old.folder / "n1", folder / "n1")
                command = ["upgrade", "data", "--config", "cluster.json", folder / "n1"]
                done = old.run(command, variables=fault)
                self.assertEqual(old.run(command).returncode, 0)
                self.assertEqual(sorted(path.name for path in folder.iterdir()), ["n1", "n1.8e58e42"])
                self.assertEqual(contents(folder / "n1.8e58e42"), before)
                self.board.succeed("log", "verify", folder / "n1")
                return done

            # A full disk meets the same code as in a restore.
            self.each_step(convert, kinds=["kill"])

    @unittest.skipUnless(os.geteuid() == 0, "needs root")
    def test_root_restores_for_the_owner_of_the_parent_folder(self):
        parent = self.board.folder / "service"
        parent.mkdir()
        os.chown(parent, 4711, 4712)
        with Board() as new:
            new.restore(self.board.folder / "old.backup", "--data", parent / "data/node-1")
        self.assertEqual({(path.stat().st_uid, path.stat().st_gid) for path in parent.rglob("*")}, {(4711, 4712)})

    def test_mistakes_are_refused_and_change_nothing(self):
        board, good = self.board, (self.board.folder / "old.backup").read_bytes()
        flipped = good[:600] + b"\xff" + good[601:]
        files = {"empty": b"", "not a jobboard backup": b"{}", "truncated": good[:-1], "digest": flipped}
        with Board(3) as new:
            for cause, content in files.items():
                (new.folder / "bad").write_bytes(content)
                new.refuse(1, cause, "backup", "verify", "bad")
                new.refuse(1, cause, *new.restoring("bad", 1))
            board.refuse(2, "is not a backup", "backup", "cluster.json")
            board.refuse(2, "node 4 is not", "backup", "a.backup", "--from", 4)
            board.refuse(1, "No space left", "backup", "/dev/full")
            board.refuse(2, "is not empty", *board.restoring("old.backup", 1))
            old, other = board.folder / "old.backup", board.folder / "new.backup"
            generation = new.restore(old, nodes=[1])
            new.refuse(2, f"already holds generation {generation}", *new.restoring(old, 1))
            for cause, file, options in [
                ("another restore", other, ["--generation", generation]),
                ("another restore", old, ["--generation", generation, "--until", 40]),
                ("an hour old", old, ["--generation", generation - (3700 << 20)]),
                ("in the future", old, ["--generation", generation + (3700 << 20)]),
                ("ends earlier", old, ["--until", 1000]),
                ("taken earlier", old, ["--until", "2200-01-01T00:00:00Z"]),
            ]:
                new.refuse(2, cause, *new.restoring(file, 2, *options))
            self.assertFalse((new.folder / "n2").exists())
