"""A search of all boards' stored jobs also covers the boards that were removed with their last job."""

import json
import uuid

import pytest
from flow import Flowing
from jobboard import Client
from jobboard._nodes import wait_for


def run(cluster: Flowing, board: str, name: str, job_id: str | None = None) -> str:
    with Client(cluster.url(), board) as client:
        job = client.post(name, {"to": name}, uuid=job_id)
        client.consume(client.claim(job))
        return job.uuid


def listed(cluster: Flowing, *options: str) -> list[tuple[str, str]]:
    lines = cluster.succeed("list", "--stored", "--all-boards", *options, "-o", "jsonl").stdout.splitlines()
    return [(job["board"], job["name"]) for job in map(json.loads, lines)]


@pytest.mark.parametrize("size", [1, 3])
def test_a_removed_board_is_listed_even_if_another_has_a_newer_job_with_the_same_uuid(size: int) -> None:
    with Flowing(size) as cluster:
        cluster.start().call("set", {"keep_complete": 1}, "gone")
        shared = str(uuid.uuid4())
        run(cluster, "gone", "first")
        run(cluster, "gone", "ann", shared)
        run(cluster, "kept", "bob", shared)
        cluster.succeed("purge", run(cluster, "gone", "purged"), "--board", "gone", "--yes")
        cluster.call("set", {"reset": True}, "gone")
        assert cluster.succeed("board", "list", "-o", "id").stdout.split() == ["kept"]
        expected = [("kept", "bob"), ("gone", "ann"), ("gone", "first")]
        wait_for(lambda: listed(cluster) == expected, "the jobs of both boards")
        assert listed(cluster, "details.to=ann") == [("gone", "ann")]
        table = cluster.succeed("list", "--stored", "--all-boards", "-o", "table").stdout
        assert [line.split()[0] for line in table.splitlines()] == ["BOARD", "kept", "gone", "gone"]
        assert listed(cluster, "board=kept") == [("kept", "bob")]

        names, page = [], {"cursor": ""}
        while page["cursor"] is not None:
            status, page = cluster.request(1, "/v1/jobs?limit=1" + (page["cursor"] and f"&cursor={page['cursor']}"))
            assert status == 200, page
            names += [job["name"] for job in page["jobs"]]
        assert names == ["bob", "ann", "first"]


def test_without_an_archive_each_board_is_listed_from_memory() -> None:
    with Flowing(finished_bytes=0) as cluster:
        run(cluster.start(), "kept", "bob")
        assert listed(cluster) == [("kept", "bob")]
        assert cluster.request(1, "/v1/jobs")[1]["error"]["code"] == "unsupported"
