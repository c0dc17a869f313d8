"""The routes that use exchanges work before format 4 too, and the new ones say what is missing."""

import json
from http.client import HTTPConnection
from typing import Any

import pytest
from Harness.cluster import Cluster, program
from jobboard._nodes import TIMEOUT
from releases import RELEASES

pytestmark = pytest.mark.long


def test_finish_works_in_format_3_and_exchanges_once_it_is_finalized() -> None:
    with Cluster.stored(program(), RELEASES / "0.3.0/compacted.tar.xz") as cluster:
        cluster.start()

        def ask(path: str, body: object = None) -> tuple[int, Any]:
            connection = HTTPConnection("127.0.0.1", cluster.http_port, timeout=TIMEOUT)
            text = None if body is None else json.dumps(body)
            connection.request("POST", f"/v1/{path}", text, {"Content-Type": "application/json"})
            with connection.getresponse() as response:
                return response.status, json.load(response)

        def finish(jobs: list[Any], *actions: dict[str, Any], **more: object) -> Any:
            keys = ("board", "uuid", "fence")
            items = [{key: job[key] for key in keys} | action for job, action in zip(jobs, actions, strict=True)]
            return ask("finish", {"who": "w", "jobs": items, **more})[1]

        exchange = {"operations": [{"action": "claim_next", "who": "w", "board": "fresh"}]}
        assert ask("exchange", exchange)[0] == ask("exchange/sessions")[0] == 501
        assert ask("boards/fresh/jobs", [{"name": "a"}] * 4)[0] == 201
        jobs = ask("boards/fresh/claim", {"who": "w", "count": 3, "lease_ms": 600_000})[1]["jobs"]
        unstarted = {"action": "abandon", "unstarted": True}
        answer = finish(jobs, {"action": "consume"}, unstarted, {"action": "trash"}, claim={"boards": [{"board": "fresh"}]})
        assert [outcome["state"] for outcome in answer["outcomes"]] == ["COMPLETE", "UNCLAIMED", "TRASHED"]
        assert len(answer["jobs"]) == 1 and answer["jobs"][0]["uuid"] != jobs[1]["uuid"]

        assert cluster.run(["upgrade", "finalize", "--yes"]).returncode == 0
        # The first claim still counts, and the second does not.
        for _ in range(2):
            again = ask("exchange", exchange)[1]["outcomes"][0]["jobs"]
            assert [(job["uuid"], job["claims"]) for job in again] == [(jobs[1]["uuid"], 2)]
            finish(again, unstarted)


def test_names_and_automatic_keys_stay_out_of_a_log_of_format_4() -> None:
    with Cluster.stored(program(), RELEASES / "0.4.0/compacted.tar.xz") as cluster:
        cluster.start()

        def exchange(key: str) -> Any:
            operations = [{"action": "post", "job": {"name": "a"}}, {"action": "claim_next", "names": ["a", "b"]}]
            connection = HTTPConnection("127.0.0.1", cluster.http_port, timeout=TIMEOUT)
            body = json.dumps({"who": "w", "board": "fresh", "operations": operations})
            connection.request("POST", "/v1/exchange", body, {"Content-Type": "application/json", "Idempotency-Key": key})
            with connection.getresponse() as response:
                return json.load(response)["outcomes"]

        posted, refused = exchange("auto-1")
        assert refused["error"]["code"] == "unsupported" and "format 5" in refused["error"]["message"]
        assert cluster.run(["upgrade", "finalize", "--yes"]).returncode == 0
        assert exchange("auto-1")[0]["posted"][0]["uuid"] == posted["posted"][0]["uuid"]
        assert exchange("auto-2")[1]["jobs"][0]["uuid"] == posted["posted"][0]["uuid"]
