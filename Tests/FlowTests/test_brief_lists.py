"""Counts and tables don't download what they don't show."""

import subprocess
from collections.abc import Iterator
from typing import Any

import pytest
from flow import Flowing
from jobboard import Client, NewJob
from jobboard._core import calls

JOBS, BYTES = 8, 500_000


@pytest.fixture(scope="module")
def cluster() -> Iterator[Flowing]:
    with Flowing() as cluster, Client(cluster.start().url()) as client:
        for number in range(2 * JOBS):
            job = client.post_many([NewJob("large", [number, "x" * BYTES])])[0]
            if number >= JOBS:
                client.consume(client.claim(job), "y" * BYTES)
        yield cluster


@pytest.mark.parametrize(
    "words", ["count name=large", "list -o id", "list -o table", "list state=complete -o table", "list --stored -o table"]
)
def test_the_command(cluster: Flowing, words: str) -> None:
    """The shell's count of the bytes that it has read includes those of the command."""
    shell = ["sh", "-c", '"$0" "$@" && grep rchar /proc/$$/io', cluster.program]
    *output, read = subprocess.check_output([*shell, *words.split(), "--nodes", cluster.addresses], text=True).splitlines()
    assert output == [str(JOBS)] or len([line for line in output if not line.startswith("UUID")]) == JOBS
    assert int(read.split()[1]) < BYTES


def test_the_library(cluster: Flowing, monkeypatch: pytest.MonkeyPatch) -> None:
    sizes, send = [], calls.send

    def measured(cluster: Any, request: calls.Request) -> Any:
        answer = yield from send(cluster, request)
        sizes.append(request.answer_bytes)
        return answer

    monkeypatch.setattr(calls, "send", measured)
    with Client(cluster.url()) as client:
        assert (client.count(filter="name=large"), client.count(filter="details~xxx")) == (JOBS, JOBS)
    assert 0 < sum(sizes) < BYTES
