"""Finished jobs on the disks of real nodes that have lost some."""

import os
import unittest
from pathlib import Path

import pytest
from flow import Flowing
from jobboard._nodes import wait_for
from results_proof import drain, job_id, parents, post, read

BOARD = "default"


def finish(cluster: Flowing, numbers: range) -> None:
    post(cluster, BOARD, numbers, group="parts")
    drain(cluster, BOARD)


def await_snapshots(cluster: Flowing) -> None:
    """Afterwards no node gets the jobs so far back by replaying its log."""
    index = max(status["applied"] for status in cluster.statuses().values())

    def are_taken() -> bool:
        cluster.call("jobs", {"name": "filler", "details": {"text": os.urandom(40_000).hex()}}, "fillers")
        return all(status["snapshot_index"] >= index for status in cluster.statuses().values())

    wait_for(are_taken, "snapshots")


def damage(file: Path) -> None:
    """Flips a bit in the first byte of its first block's content. Later bytes may be padding, since a block can be empty."""
    data = bytearray(file.read_bytes())
    data[64 + 48] ^= 1
    file.write_bytes(data)


class FinishedJobs(unittest.TestCase):
    @pytest.mark.long
    def test_another_node_fills_the_gaps_of_deleted_and_damaged_files(self) -> None:
        with Flowing(3, snapshot_bytes=1 << 16) as cluster:
            cluster.start().call("set", {"keep_complete": 2})
            finish(cluster, range(20))
            await_snapshots(cluster)
            for node in (2, 3):
                cluster.stop(node)
                files = list(cluster.folder.glob(f"n{node}/finished-*"))
                self.assertTrue(files)
                for path in files:
                    if node == 2:
                        path.unlink()
                    else:
                        path.write_bytes(bytes(byte ^ (offset % 200 == 199) for offset, byte in enumerate(path.read_bytes())))
                cluster.start(node)
            finish(cluster, range(20, 40))
            cluster.await_agreement()
            for node in cluster.nodes:
                for number in range(40):
                    read(cluster, node, BOARD, number)
                status, answer = cluster.request(node, f"/v1/boards/{BOARD}/jobs/{job_id(99)}")
                self.assertEqual(status, 404)
                self.assertNotIn("ask_others", str(answer))
            total = cluster.call("jobs", {"name": "sum", "after_group": "parts"})["uuid"]
            self.assertEqual([job["result"] for job in parents(cluster, BOARD, total)], [n**2 for n in range(40)])
