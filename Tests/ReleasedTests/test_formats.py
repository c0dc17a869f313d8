"""Nodes serve their own format and the one before. Older data is refused untouched, or upgraded on request."""

import json
import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest
from Harness.cluster import Cluster, contents, program
from jobboard._nodes import is_ready, wait_for
from releases import RELEASES

pytestmark = pytest.mark.long

# From format 2 on, these have the nodes 1, 3 and 4.
OLD = {
    1: "0.1.0/three-nodes-snapshot", 2: "0.2.0/compacted", 3: "0.3.0/upgraded", 4: "0.4.0/compacted", 5: "0.5.0/upgraded",
}


def stored(name: str, upgrade: bool = False, version: str | None = None) -> Cluster:
    return Cluster.stored(version or program(), RELEASES / f"{name}.tar.xz", upgrade)


def progress(cluster: Cluster) -> Any:
    return json.loads(cluster.succeed("upgrade", "status", "-o", "json").stdout)


def folder_formats(cluster: Cluster) -> set[int]:
    """A superblock's own format is one higher than that of its data."""
    files = [(cluster.folder / f"n{node}/superblock").read_bytes() for node in cluster.nodes]
    return {file[copy + 4] - 1 for file in files for copy in (0, 4096)}


def names_ways_on(line: str, data_format: int) -> bool:
    return all(part in line for part in (f"has format {data_format}", "0.6.0", "upgrade finalize", "serve --upgrade"))


def check_refused(cluster: Cluster, node: int, data_format: int) -> None:
    before = contents(cluster.folder / f"n{node}")
    for command in (cluster.serve_arguments(node), [*cluster.serve_arguments(node), "--check"]):
        done: subprocess.CompletedProcess[str] = cluster.run(command, program())
        assert done.returncode == 2 and len(done.stderr.splitlines()) == 1 and names_ways_on(done.stderr, data_format), done
    assert contents(cluster.folder / f"n{node}") == before


@pytest.mark.parametrize("data_format", OLD)
def test_older_data_is_refused_unchanged(data_format: int) -> None:
    with stored(OLD[data_format]) as cluster:
        for node in cluster.nodes:
            check_refused(cluster, node, data_format)
        assert cluster.run([*cluster.serve_arguments(node), "--check", "--upgrade"]).returncode == 0


def test_older_data_is_refused_although_its_superblock_is_damaged() -> None:
    with stored(OLD[5]) as cluster:
        (cluster.folder / "n1/superblock").write_bytes(bytes(8192))
        check_refused(cluster, 1, 5)


@pytest.mark.parametrize("is_secure", [False, True])
def test_nodes_that_upgrade_wait_for_each_other_through_a_crash(is_secure: bool) -> None:
    with stored(OLD[5]) as cluster:
        if is_secure:
            cluster.secure()
            token = cluster.add_token("ops", "--roles", "admin")
            cluster.environment |= {"JOBBOARD_TOKEN_FILE": str(token), "JOBBOARD_TLS_CA": "pki/ca.pem"}
        cluster.options.append("--upgrade")
        for node in (1, 3):
            cluster.launch(node)
        wait_for(lambda: all("waiting for node 4 to start" in cluster.log(node) for node in (1, 3)), "the nodes to wait")
        assert not any(is_ready(cluster.nodes[node]["http_port"]) for node in (1, 3))
        for command in (["post", "early"], ["list"], ["list", "--stale"]):
            done = cluster.run([*command, "--timeout", "1s"])
            assert done.returncode == 5, done
        assert folder_formats(cluster) == {5}
        cluster.kill()
        cluster.start().succeed("post", "late")
        assert [progress(cluster)[key] for key in ("format", "can_go_back", "can_finalize")] == [7, False, False]


def test_a_node_that_has_missed_the_upgrade_catches_up_without_the_flag(tmp_path: Path) -> None:
    with stored(OLD[5]) as cluster:
        shutil.copytree(cluster.folder / "n4", tmp_path / "n4")
        cluster.options.append("--upgrade")
        cluster.start().stop(4)
        cluster.options.clear()
        shutil.rmtree(cluster.folder / "n4")
        shutil.copytree(tmp_path / "n4", cluster.folder / "n4")
        cluster.start(4)
        wait_for(lambda: folder_formats(cluster) == {7}, "the folder to be raised")


def test_an_empty_node_catches_up_in_a_cluster_that_began_in_format_1() -> None:
    with stored(OLD[1]) as cluster:
        cluster.options.append("--upgrade")
        cluster.start().stop(3)
        cluster.options.clear()
        shutil.rmtree(cluster.folder / "n3")
        cluster.start(3)

        def digests() -> set[tuple[int, str]]:
            reports = map(json.loads, cluster.succeed("status", "--digest", "-o", "jsonl").stdout.splitlines())
            return {(report["state_digest_index"], report["state_digest"]) for report in reports}

        wait_for(lambda: len(digests()) == 1, "equal states")


def test_format_6_stays_until_it_is_finalized_even_with_the_flag() -> None:
    with stored("0.6.0/upgraded", upgrade=True) as cluster:
        cluster.start().succeed("post", "job")
        cluster.succeed("upgrade", "finalize", "--dry-run")
        cluster.stop(4)
        done = cluster.run(["upgrade", "finalize", "--yes"])
        assert done.returncode and "all nodes must be serving" in done.stderr
        assert progress(cluster)["can_go_back"] is None
        cluster.start(4)
        keys = ("format", "can_go_back", "can_go_back_to", "can_finalize")
        assert [progress(cluster)[key] for key in keys] == [6, True, "0.6.0", True]
        assert folder_formats(cluster) == {6}

        cluster.succeed("upgrade", "finalize", "--yes")
        wait_for(lambda: folder_formats(cluster) == {7}, "all folders to be raised")
        cluster.kill()
        assert [progress(cluster.start())[key] for key in keys] == [7, False, None, False]
        assert "already" in cluster.succeed("upgrade", "finalize", "--yes", "-o", "table").stdout


@pytest.mark.parametrize("size", [1, 3])
def test_a_new_cluster_starts_at_the_newest_format(size: int) -> None:
    with Cluster(program(), size) as cluster:
        assert progress(cluster.start())["format"] == 7


def test_a_new_cluster_starts_at_the_newest_format_with_a_write_before_all_nodes_are_up() -> None:
    with Cluster(program(), 3) as cluster:
        cluster.launch(1, "--bootstrap")
        first = cluster.spawn(["post", "first", "--timeout", "5m"], stdout=subprocess.DEVNULL)
        cluster.launch(2, "--bootstrap")
        assert first.wait() == 0
        assert progress(cluster)["format"] == 7
        cluster.start(3)
        assert folder_formats(cluster) == {7}
