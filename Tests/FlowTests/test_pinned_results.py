"""A job that waits for more results than a real node's memory holds."""

import shlex

import pytest
from flow import Flowing
from jobboard._nodes import wait_for

RESULT = "x" * 500_000


def consume(cluster: Flowing, board: str, job: dict[str, object]) -> tuple[int, dict[str, dict[str, str]]]:
    body = {"who": "w", "fence": job["fence"], "result": RESULT}
    status, answer = cluster.request(1, f"/v1/boards/{board}/jobs/{job['uuid']}/consume", body)
    return status, answer


@pytest.mark.long
def test_other_boards_go_on_and_the_commands_that_explain_names_free_the_memory() -> None:
    with Flowing(memory_bytes=128 << 20) as cluster:
        cluster.start().post_all([{"name": "part", "group": "parts"}] * 300, "heavy")
        total = cluster.call("jobs", {"name": "sum", "after_group": "parts"}, "heavy")["uuid"]
        parts = cluster.call("claim", {"who": "w", "count": 300, "lease_ms": 3_600_000}, "heavy")["jobs"]
        while (answer := consume(cluster, "heavy", parts[-1]))[0] == 200:
            parts.pop()
        assert answer[0] == 507 and "pinned results" in answer[1]["error"]["message"] and len(parts) < 50

        cluster.post_all([{"name": "other"}] * 60, "light")
        for job in cluster.call("claim", {"who": "w", "count": 60, "lease_ms": 3_600_000}, "light")["jobs"]:
            assert consume(cluster, "light", job)[0] == 200
        cluster.call("jobs", {"name": "other"}, "light")

        for uuid in (parts[-1]["uuid"], total):
            lines = cluster.succeed("explain", uuid, "--board", "heavy", "-o", "table").stdout.splitlines()
            reason = next((line for line in lines if "pinned_results: " in line), "")
            assert f"purge {total}" in reason, lines
        cancel, purge = (shlex.split(command)[1:] for command in reason.rpartition(": ")[2].split(" && "))
        cluster.succeed(*cancel)
        cluster.succeed(*purge, "--yes")
        wait_for(lambda: consume(cluster, "heavy", parts[-1])[0] == 200, "the release of the pins")
        cluster.call("jobs", {"name": "next"}, "heavy")
