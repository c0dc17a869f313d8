"""A uuid that a user chose makes one job, through every interface, also once that job has left memory."""

import json
import uuid
from collections.abc import Iterator

import pytest
from flow import Flowing
from jobboard import Client, NewJob
from jobboard.errors import Duplicate


@pytest.fixture(scope="module")
def cluster() -> Iterator[Flowing]:
    with Flowing() as cluster:
        cluster.start().call("set", {"keep_complete": 1})
        yield cluster


@pytest.fixture
def client(cluster: Flowing) -> Iterator[Client]:
    with Client(cluster.url()) as client:
        yield client


@pytest.fixture
def paid(client: Client) -> Iterator[str]:
    """The uuid of a job that only the archive has. No test may leave a job to run."""
    jobs = client.post_many([NewJob("pay", 7), NewJob("other"), NewJob("other")])
    for job in jobs:
        client.consume(client.claim(job), "paid")
    assert jobs[0].uuid not in [job.uuid for job in client.jobs(state="complete")]
    yield jobs[0].uuid
    assert client.count() == 0


def test_the_command_and_job_files(cluster: Flowing, paid: str) -> None:
    job = json.loads(cluster.succeed("post", "pay", "--details", "7", "--uuid", paid, "-o", "json").stdout)
    assert (job["state"], job["result"], job["duplicate"]) == ("COMPLETE", "paid", True)
    (cluster.folder / "jobs.jsonl").write_text(json.dumps({"uuid": paid, "name": "pay", "details": 7}))
    cluster.succeed("post", "--from", "jobs.jsonl")


def test_http_and_its_exchanges(cluster: Flowing, paid: str) -> None:
    job = {"uuid": paid, "name": "pay", "details": 7}
    status, answer = cluster.request(1, "/v1/boards/default/jobs", job)
    assert (status, answer["result"]) == (200, "paid")
    assert cluster.call("jobs", [job])["jobs"][0]["duplicate"]
    _, answer = cluster.request(1, "/v1/exchange", {"board": "default", "operations": [{"action": "post", "job": job}]})
    assert answer["outcomes"][0]["posted"][0]["duplicate"]


def test_the_library_and_its_follow_ups(client: Client, paid: str) -> None:
    assert client.post("pay", 7, uuid=paid).duplicate
    with pytest.raises(Duplicate):
        client.post("pay", 8, uuid=paid)
    client.consume(client.claim(client.post("order")), post=[NewJob("pay", 7, uuid=paid)])


def test_a_uuid_that_a_library_made_is_not_looked_up(cluster: Flowing, client: Client, paid: str) -> None:
    library = {"User-Agent": "jobboard-python"}
    job = json.loads(NewJob("pay", 7).encode(paid))
    assert cluster.request(1, "/v1/boards/default/jobs", job, library)[0] == 201
    client.cancel(paid)


def test_large_results_are_found_in_several_searches(cluster: Flowing, client: Client) -> None:
    jobs = [{"name": "large", "uuid": str(uuid.uuid4())} for _ in range(6)]
    for job in cluster.call("jobs", jobs)["jobs"]:
        client.consume(client.claim(job["uuid"]), "x" * 400_000)
    _, answer = cluster.request(1, "/v1/boards/default/jobs", jobs)
    assert [(job["duplicate"], len(job["result"])) for job in answer["jobs"]] == [(True, 400_000)] * 6
