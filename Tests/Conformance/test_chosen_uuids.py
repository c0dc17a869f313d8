"""Each library tells the node which uuids its user chose."""

from typing import Any

from Conformance.board import new_uuid


def test_a_chosen_uuid_finds_its_job_in_the_archive(client: Any) -> None:
    board = client.board
    jobs = [{"name": "idle", "uuid": new_uuid(), "details": number} for number in range(3)]
    board.ask("set", {"keep_complete": 1})
    try:
        for job in jobs:
            board.act(client.post(job), "consume")
        assert jobs[0]["uuid"] not in [job["uuid"] for job in board.ask("jobs?state=COMPLETE")["jobs"]]
        assert client.ask("post", jobs=jobs[:1]) == [{"uuid": jobs[0]["uuid"], "duplicate": True}]
    finally:
        board.ask("set", {"keep_complete": 1000})
