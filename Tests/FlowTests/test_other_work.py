"""Through a real node: a key that other work holds, a fan-in on a removed board, and what `explain` says of other boards."""

import json
from collections.abc import Iterator

import pytest
from flow import Flowing
from jobboard._nodes import wait_for
from test_bulk_notices import Scene


@pytest.fixture(scope="module")
def node() -> Iterator[Flowing]:
    with Flowing() as cluster:
        yield cluster.start()


def call(scene: Scene, caller: str, child: dict[str, str], board: str) -> str:
    scene.record(caller, {"name": "call", "kind": "child", "job": child}, suspend={"all": ["call"]}, child_board=board)
    return str(scene.read(caller)["steps"][0]["child"]["uuid"])


def test_a_key_returns_a_job_with_another_name_only_if_the_post_says_same(node: Flowing) -> None:
    scene = Scene(node, "keys")
    export = scene.post({"name": "export", "key": "user:7"})
    erase = {"name": "erase", "key": "user:7"}
    status, answer = node.request(1, "/v1/boards/keys/jobs", erase)
    assert status == 409 and "another name, 'export'" in json.dumps(answer)
    assert scene.post(erase | {"on_conflict": "same"}) == export
    (node.folder / "rows.jsonl").write_text(json.dumps(erase))
    for way in (["erase", "--key", "user:7"], ["--from", node.folder / "rows.jsonl"]):
        assert "another name" in scene.command("post", *way).stderr
        scene.errors("post", *way, "--on-conflict", "same")
    assert scene.command("list", "-o", "id").stdout.split() == [export]


@pytest.mark.long
def test_a_fan_in_reads_parts_that_finished_before_their_board_was_removed(node: Flowing) -> None:
    scene = Scene(node, "sums")
    for number in (100, 200):
        scene.finish(scene.post({"name": "part", "group": "batch"}), number)
    # With these settings, the board forgets its jobs soon. Without them, nothing keeps it.
    scene.errors("board", "set", "--keep-complete", 1, "--yes")
    scene.errors("purge", scene.finish(scene.post({"name": "other"})), "--yes")
    scene.errors("board", "set", "--reset", "--yes")
    wait_for(lambda: "sums" not in node.succeed("board", "list", "-o", "json").stdout, "the board to be removed")
    total = scene.post({"name": "sum", "after_group": "batch"})
    assert [job["result"] for job in scene.node.call(f"jobs/{total}/parents", board="sums")["jobs"]] == [100, 200]


def test_explain_names_the_board_on_which_a_grandchild_has_no_worker(node: Flowing) -> None:
    scene = Scene(node, "orders")
    root = scene.post({"name": "order"})
    label = call(scene, scene.call(root, {"name": "ship"}), {"name": "label"}, "printers")
    text = scene.command("explain", root, "-o", "table").stdout
    assert f"label {label} on board printers is ready, but no worker is waiting for it" in text
