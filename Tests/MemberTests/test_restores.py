"""A restore that is rehearsed or given up leaves the cluster running."""

import os
import pty

import pytest
from Harness.machines import Machines
from jobboard._nodes import TIMEOUT, wait_for
from MemberTests.restores import abandon_restore, list_rehearsal


@pytest.fixture
def three():
    with Machines(3) as cluster:
        cluster.start().succeed("backup", "jobs.backup")
        yield cluster


@pytest.mark.long
@pytest.mark.parametrize(
    ("ids", "listed", "restart", "is_shared"),
    [
        ([4, 5, 6], [4], False, False),
        ([1, 2, 3], [3], True, False),
        pytest.param([1, 2, 3], [3], False, False, marks=pytest.mark.proof),
        pytest.param([1, 2, 3, 4, 5], [4, 5], True, True, marks=pytest.mark.proof),
    ],
)
def test_machines_of_a_rehearsal_in_the_cluster_file_stop_nothing(three, ids, listed, restart, is_shared):
    list_rehearsal(three, "jobs.backup", ids, listed, restart, is_shared)


@pytest.mark.long
def test_a_new_disk_does_not_join_a_rehearsal_in_its_cluster_file(three):
    job = three.post_through(1)
    with Machines([4]) as rehearsal:
        generation = rehearsal.restore(three.folder / "jobs.backup")
        rehearsal.start()
        # The rehearsal is the first to answer.
        three.kill()
        three.move_away(2)
        three.use_entries(three.nodes | rehearsal.nodes)
        three.launch(2)
        wait_for(lambda: str(generation) in three.log(2), "the rehearsal's answer")
        three.start()
        assert job in three.jobs_through(2)


@pytest.mark.long
def test_the_machines_of_a_retired_restore_stop_when_they_return(three):
    job = three.post_through(1)
    abandon_restore(three, "jobs.backup", 1, [4, 5], has_met=True, loses_disk=True)
    assert three.jobs_through(1).keys() == {job}


@pytest.mark.long
def test_a_running_node_retires_a_generation_at_sighup():
    with Machines(1) as kept, Machines([2]) as restored:
        kept.start().succeed("backup", "jobs.backup")
        generation = restored.restore(kept.folder / "jobs.backup")
        restored.refuse(2, "only retire a later one", "retire-generation", generation, "n2", "--yes")
        kept.refuse(2, "not the data folder", "retire-generation", generation, ".", "--yes")
        kept.succeed("retire-generation", generation, "n1", "--dry-run")
        assert not any(kept.folder.glob("n1/retired-*"))
        kept.succeed("retire-generation", generation, "n1", "--yes")
        kept.use_entries(kept.nodes | restored.start().nodes, 1)
        assert "was retired" in restored.await_stop(2)
        assert "empty data folder" not in restored.log(2)
        restored.refuse(2, "retired for good", "resume-node", "n2", "--yes")
        kept.refuse(2, "16 digits", "retire-generation", 123, "n1", "--yes")


def test_resuming_asks_on_a_terminal_and_warns_otherwise():
    with Machines(1) as cluster:
        marker = cluster.folder / "stopped-restored-7-9"
        for options, answer, status in [([], b"n\n", 1), ([], b"y\n", 0), (["--yes"], b"", 0)]:
            marker.touch()
            keyboard, terminal = pty.openpty()
            os.write(keyboard, answer)
            command = ["--ctty", "--wait", cluster.program, "resume-node", ".", *options]
            assert cluster.spawn(command, "setsid", stdin=terminal, stderr=terminal).wait(TIMEOUT) == status
            assert marker.exists() == bool(status)
            os.close(keyboard)
            os.close(terminal)
        marker.touch()
        assert "warning: if the other side still runs" in cluster.succeed("resume-node", ".").stderr
        assert not marker.exists()
