"""What keeps several applications on one cluster out of each other's way."""

import json
from concurrent.futures import ThreadPoolExecutor

import pytest
from Harness.cluster import Cluster, program
from jobboard._nodes import wait_for
from test_http import ask


def claims(board, **wanted):
    """The path and body of each route that claims the next jobs."""
    boards = [{"board": "empty"}, {"board": board}]
    return {
        "board": (f"/v1/boards/{board}/claim", {"who": "w", **wanted}),
        "boards": ("/v1/claim", {"who": "w", "boards": boards, **wanted}),
        "finish": ("/v1/finish", {"who": "w", "jobs": [], "claim": {"boards": boards, **wanted}}),
        "exchange": ("/v1/exchange", {"who": "w", "operations": [{"action": "claim_next", "boards": boards, **wanted}]}),
    }


def answer(url, path, body):
    found = json.loads(ask(url, path, body).body)
    return found["outcomes"][0] if path == "/v1/exchange" else found


@pytest.mark.parametrize("route", list(claims("")))
def test_a_claim_with_names_gets_the_best_jobs_of_those(client, route):
    def claim(**wanted):
        return answer(client.urls[0], *claims(client.board, count=9, **wanted)[route])

    for name, priority in [("b", "normal"), ("other", "high"), ("a", "normal"), ("b", "high")]:
        client.post(name, priority=priority)
    jobs = claim(names=["a", "b", "a"])["jobs"]
    assert [(job["name"], job["priority"]) for job in jobs] == [("b", "HIGH"), ("b", "NORMAL"), ("a", "NORMAL")]
    for bad in ({"names": []}, {"names": ["a"], "name": "a"}):
        assert claim(**bad)["error"]["key"].endswith("names")


def test_a_waiting_claim_with_names_is_woken_by_any_of_them(client):
    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(answer, client.urls[0], *claims(client.board, names=["a", "b"], wait_ms=50_000)["board"])
        job = client.post("b", delay=3600)
        client.post("other")
        wait_for(lambda: client.explain(job).waiting_claims)
        ask(client.urls[0], f"/v1/boards/{client.board}/jobs/{job.uuid}/set", {"not_before": "2020-01-01T00:00Z"})
        assert [each["uuid"] for each in waiting.result()["jobs"]] == [job.uuid]


@pytest.mark.long
def test_automatic_keys_are_counted_apart_and_survive_a_restore(tmp_path):
    def post(cluster, key):
        return json.loads(ask(cluster.url(), "/v1/boards/b/jobs", {"name": "a"}, {"Idempotency-Key": key}).body)["uuid"]

    def used(cluster):
        return json.loads(ask(cluster.url(), "/v1/cluster").body)["budgets"]["idempotency_keys"]["used"]

    keys = ["auto-1", "order-1", "auto-2", "auto-3", "order-2"]
    with Cluster(program()) as cluster:
        cluster.start()
        uuids = [post(cluster, key) for key in keys]
        assert used(cluster) == 3
        cluster.succeed("backup", tmp_path / "backup")
    with Cluster(program()) as cluster:
        cluster.succeed("restore-backup", tmp_path / "backup", *cluster.serve_arguments(1)[1:])
        cluster.start()
        assert [post(cluster, key) for key in keys] == uuids and used(cluster) == 3


def test_an_exchange_has_room_for_the_largest_claim_but_not_for_two(client):
    boards = [{"board": f"{client.board}-{n}"} for n in range(16)]
    claim = {"action": "claim_next", "boards": boards, "names": [f"仕事の名前{n}" for n in range(1024)]}
    assert answer(client.urls[0], "/v1/exchange", {"who": "w", "operations": [claim]}) == {"jobs": []}
    assert ask(client.urls[0], "/v1/exchange", {"who": "w", "operations": [claim, claim]}).status == 413
