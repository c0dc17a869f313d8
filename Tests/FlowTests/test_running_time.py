"""How long claimed jobs have run, on a real node."""

import json
import re
import urllib.request
from typing import Any

from Harness.backups import Board
from jobboard._nodes import TIMEOUT, wait_for
from test_result_commands import claim, post, show, table


def send(cluster: Board, path: str, body: object) -> Any:
    headers = {"Content-Type": "application/json", "Jobboard-Steps": "1"}
    request = urllib.request.Request(f"{cluster.url(1)}/v1/{path}", json.dumps(body).encode(), headers)
    with urllib.request.urlopen(request, timeout=TIMEOUT) as response:
        return json.load(response)


def running(cluster: Board, least: str) -> list[str]:
    return [job["uuid"] for job in cluster.ask("list", f"running>={least}")]


def longest(cluster: Board) -> float:
    found = re.search(r'^jobboard_board_longest_running_seconds{.*board="default".*} (\S+)', cluster.get(1, "/metrics")[1], re.M)
    return float(found[1]) if found else -1


def test_a_claim_keeps_its_start_over_extends_steps_and_a_restart() -> None:
    with Board(snapshot_bytes=1 << 16).start() as cluster:
        leased, owned, untouched, waiting = (post(cluster, name) for name in "abcd")
        session = send(cluster, "sessions", {"who": "w", "ttl_ms": 600_000})["token"]
        starts = {job: claim(cluster, job)["claimed_on"] for job in (leased, untouched)}
        starts[owned] = send(cluster, f"boards/default/jobs/{owned}/claim", {"who": "w", "session": session})["claimed_on"]
        wait_for(lambda: running(cluster, "1s") == [leased, owned, untouched], "the claims have lasted a second")
        cluster.succeed("extend", leased, "--who", "w", "--lease", "1h")
        step = {"action": "record", "board": "default", "uuid": owned, "steps": [{"name": "one", "value": 1}]}
        send(cluster, "exchange", {"who": "w", "operations": [step]})
        assert all(show(cluster, job)["last_modified"] > starts[job] for job in (leased, owned))

        applied = cluster.statuses()[1]["applied"]

        def has_snapshot() -> bool:
            cluster.post(300)
            return bool((cluster.statuses()[1]["snapshot_index"] or 0) >= applied)

        wait_for(has_snapshot, "a snapshot")
        cluster.stop(1)
        cluster.start()
        assert {job: show(cluster, job)["claimed_on"] for job in starts} == starts
        assert "claimed_on" not in show(cluster, waiting)
        assert running(cluster, "1s") == [leased, owned, untouched] and running(cluster, "1h") == []
        assert re.search(r"ran \S.*, session \d", table(cluster, "list", "running>=1s"))
        wait_for(lambda: longest(cluster) >= 1, "the gauge shows the oldest claim")
        cluster.refuse(2, "applies only to lists", "watch", "running>=1s")

        cluster.succeed("bulk", "cancel-jobs", "running>=1s", "--yes", "--wait")
        ended = [show(cluster, job) for job in starts]
        assert [(job["state"], job.get("claimed_on")) for job in ended] == [("TRASHED", None)] * 3
        wait_for(lambda: longest(cluster) == 0, "the gauge shows no claim")
