"""This version beside the program of the last release. Scripts/upgrade-test runs these tests."""

import json
import shutil
from collections.abc import Iterator

import pytest
from Harness.cluster import Cluster, program, released_program
from jobboard._nodes import wait_for
from test_formats import OLD, check_refused, folder_formats, names_ways_on, progress, stored

RELEASED = released_program()
pytestmark = [pytest.mark.long, pytest.mark.skipif(not RELEASED, reason="JOBBOARD_RELEASED names no program")]


@pytest.fixture
def old() -> Iterator[Cluster]:
    """The last release serves format 5, and commands are this version's, as after installing its package."""
    with stored(OLD[5]) as cluster:
        cluster.start(program=RELEASED).succeed("post", "kept", "--board", "rollout")
        yield cluster


def check_quorum(cluster: Cluster, node: int) -> tuple[int, str]:
    done = cluster.run(["check", "quorum", "--config", "cluster.json", "--node", node])
    return done.returncode, done.stdout


def roll_out(cluster: Cluster) -> None:
    """As in Docs/Upgrading.md."""
    for node in cluster.nodes:
        wait_for(lambda node=node: check_quorum(cluster, node)[0] != 2, "the quorum to allow a restart")
        cluster.stop(node)
        cluster.start(node)
        wait_for(lambda: cluster.run(["check", "lag"]).returncode == 0, "the node to catch up")


def names(cluster: Cluster) -> list[str]:
    return [json.loads(line)["name"] for line in cluster.succeed("list", "--board", "rollout", "-o", "jsonl").stdout.splitlines()]


def stop_at_first_node(cluster: Cluster) -> None:
    code, line = check_quorum(cluster, 1)
    assert code == 2 and names_ways_on(line, 5), line
    # An operator who restarts the node all the same.
    cluster.stop(1)
    check_refused(cluster, 1, 5)
    cluster.succeed("post", "meanwhile", "--board", "rollout")


def test_a_rollout_stops_at_format_5_and_goes_on_once_the_last_release_has_finalized(old: Cluster) -> None:
    stop_at_first_node(old)
    old.start(1, program=RELEASED)
    wait_for(lambda: old.run(["upgrade", "finalize", "--yes"]).returncode == 0, "finalizing")
    roll_out(old)
    assert progress(old)["format"] == 6
    old.succeed("upgrade", "finalize", "--yes")
    assert progress(old)["format"] == 7 and names(old) == ["kept", "meanwhile"]


def test_a_rollout_stops_at_format_5_and_all_nodes_upgrade_together(old: Cluster) -> None:
    stop_at_first_node(old)
    for node in (3, 4):
        old.stop(node)
    old.options.append("--upgrade")
    assert progress(old.start())["format"] == 7 and names(old) == ["kept", "meanwhile"]


def test_one_node_with_the_flag_is_not_ready_and_can_go_back(old: Cluster) -> None:
    old.stop(1)
    old.succeed("post", "meanwhile", "--board", "rollout")
    old.launch(1, "--upgrade")
    wait_for(lambda: "the leader, to finalize" in old.log(1), "node 1 to wait")
    assert old.run(["check", "readyz", "--config", "cluster.json", "--node", 1]).returncode == 2
    wait_for(lambda: check_quorum(old, 1)[0] == 0, "node 1 to be free to stop")
    old.stop(1)
    old.start(1, program=RELEASED)
    assert folder_formats(old) == {5}


def test_an_empty_node_does_not_join_a_cluster_of_format_5(old: Cluster) -> None:
    old.stop(4)
    shutil.rmtree(old.folder / "n4")
    done = old.run(old.serve_arguments(4))
    assert done.returncode == 2 and names_ways_on(done.stderr.splitlines()[-1], 5), done
    old.start(4, program=RELEASED)
    assert names(old) == ["kept"]


@pytest.mark.parametrize("released", [(1,), (1, 2)])
def test_a_new_cluster_with_nodes_of_the_last_release_has_its_format(released: tuple[int, ...]) -> None:
    with Cluster(program(), 3) as cluster:
        for node in released:
            cluster.launch(node, program=RELEASED)
        cluster.start().succeed("post", "job")
        assert progress(cluster)["format"] == 6


def test_the_commands_of_the_last_release_work_before_and_after_finalizing() -> None:
    with Cluster(RELEASED, 3) as cluster:
        cluster.start().kill()
        cluster.start(program=program())
        for data_format in (6, 7):
            job = cluster.succeed("post", "job", "-o", "id").stdout.strip()
            cluster.succeed("work", "--until-idle", "500ms", "--", "jobboard", "step", "run", "one", "--", "true")
            assert "COMPLETE" in cluster.succeed("show", job, "-o", "json").stdout
            for command in (["status"], ["members", "list"], ["check", "quorum", "--config", "cluster.json", "--node", 1]):
                wait_for(lambda command=command: cluster.run(command).returncode == 0, command[0])
            cluster.succeed("backup", f"{data_format}.backup")
            assert cluster.run(["backup", "verify", f"{data_format}.backup"], program()).returncode == 0
            assert progress(cluster)["format"] == data_format
            cluster.succeed("upgrade", "finalize", "--yes")
