"""A cluster keeps the format of its release until the upgrade is finalized."""

import json
import unittest

import pytest
from Harness.cluster import Cluster, program
from jobboard._nodes import wait_for
from releases import RELEASES

pytestmark = pytest.mark.long

NEEDS_TWO = ["post", "job", "--board", "_private"]


def progress(cluster):
    return json.loads(cluster.run(["upgrade", "status", "-o", "json"]).stdout)


def superblock_formats(cluster):
    """0.1.0 opens only superblocks of format 2, which stand for data of format 1."""
    files = [(cluster.folder / f"n{node}/superblock").read_bytes() for node in cluster.nodes]
    return {file[copy + 4] for file in files for copy in (0, 4096)}


class FormatGate(unittest.TestCase):
    def refuse(self, cluster, command, *causes):
        done = cluster.run(command)
        self.assertTrue(done.returncode > 0 and len(done.stderr.splitlines()) == 1, done)
        for cause in causes:
            self.assertIn(cause, done.stderr)

    def test_a_cluster_of_0_1_0_has_format_1_until_it_is_finalized(self):
        with Cluster.stored(program(), RELEASES / "0.1.0/three-nodes-snapshot.tar.xz") as cluster:
            cluster.start()
            self.refuse(cluster, NEEDS_TWO, "unsupported", "jobboard upgrade finalize")
            self.assertEqual(cluster.run(["upgrade", "finalize", "--dry-run"]).returncode, 0)
            cluster.stop(3)
            self.refuse(cluster, ["upgrade", "finalize", "--yes"], "all nodes must be serving")
            self.assertIsNone(progress(cluster)["can_go_back"])
            cluster.start(3)
            self.assertEqual([progress(cluster)[key] for key in ("format", "can_go_back", "can_finalize")], [1, True, True])
            self.assertEqual(superblock_formats(cluster), {2})

            done = cluster.run(["upgrade", "finalize", "--yes"])
            self.assertEqual(done.returncode, 0, done)
            self.assertEqual(cluster.run(NEEDS_TWO).returncode, 0)
            wait_for(lambda: superblock_formats(cluster) == {7}, "all folders to be raised")
            for node in cluster.nodes:
                cluster.stop(node)
            cluster.start()
            self.assertEqual(len(cluster.run(["list", "--board", "_private", "-o", "jsonl"]).stdout.splitlines()), 1)
            self.assertEqual([progress(cluster)[key] for key in ("format", "can_go_back", "can_finalize")], [6, False, False])
            self.assertIn("already", cluster.run(["upgrade", "finalize", "--yes", "-o", "table"]).stdout)

    def test_a_new_cluster_starts_at_the_newest_format(self):
        for size in (1, 3):
            with self.subTest(size=size), Cluster(program(), size) as cluster:
                done = cluster.start().run(NEEDS_TWO)
                self.assertEqual(done.returncode, 0, done)
