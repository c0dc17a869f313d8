"""Clusters on real small disks, which others fill and empty. Mounting them needs root."""

import errno
import os
import shutil
import subprocess
import threading
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any, Self

import pytest
from burst_proof import Jobs, transfer
from flow import Flowing
from jobboard._nodes import ending, wait_for
from results_proof import job_id

MIB = 1 << 20
CHECKS = ("lag", "disk", "memory", "details", "archive")
needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="mounting needs root")


class SmallDisks(Flowing):
    """The nodes in `small`, or all, have a tmpfs of their own. A failure prints what the nodes and their disks show."""

    def __init__(self, size: int, mebibytes: int = 200, small: Iterable[int] | None = None, **settings: Any) -> None:
        super().__init__(size, **settings)
        self.small = list(self.nodes if small is None else small)
        for node in self.small:
            self.mount(node, "-t", "tmpfs", "-o", f"size={mebibytes}m", "none")

    def __exit__(self, kind: object, *_: object) -> None:
        try:
            if kind:
                print(self.description())
        finally:
            self.close()

    def data(self, node: int) -> Path:
        return self.folder / f"n{node}"

    def mount(self, node: int, *arguments: str | Path) -> None:
        self.data(node).mkdir()
        subprocess.run(["mount", *arguments, self.data(node)], check=True)
        self._cleanup.callback(subprocess.run, ["umount", "--lazy", self.data(node)], check=True)

    def start_led_by(self, leader: int) -> Self:
        """Returns once the small disks have their reserve."""
        transfer(self.start(), leader)
        self.position()
        wait_for(lambda: all(len(self.files(node, "spare-*")) == 2 for node in self.small), "spare segments")
        return self

    def files(self, node: int, pattern: str = "*") -> dict[str, int]:
        """Their names, and the space that they take."""
        sizes = {}
        for path in sorted(self.data(node).glob(pattern)):
            with suppress(FileNotFoundError):
                sizes[path.name] = path.stat().st_blocks * 512
        return sizes

    def taken(self, node: int, *patterns: str) -> int:
        return sum(size for pattern in patterns for size in self.files(node, pattern).values())

    def free(self, node: int) -> int:
        return shutil.disk_usage(self.data(node)).free

    def fill_disk(self, node: int, leaving: int = 0) -> None:
        """Grows or shrinks another program's file until exactly so much is free."""
        with (self.data(node) / "ballast").open("ab") as ballast:
            while excess := self.free(node) - leaving:
                size = os.fstat(ballast.fileno()).st_size
                if excess < 0:
                    assert size, f"node {node} leaves less than {leaving} bytes free"
                    ballast.truncate(max(0, size + excess))
                    continue
                try:
                    os.posix_fallocate(ballast.fileno(), size, excess)
                except OSError as error:
                    # The node has taken some of it meanwhile.
                    assert error.errno == errno.ENOSPC, error

    def empty_disk(self, node: int) -> None:
        (self.data(node) / "ballast").unlink()

    @contextmanager
    def kept_full(self, node: int) -> Iterator[None]:
        """Another program also takes whatever the node frees, and keeps it after the block."""
        stop = threading.Event()

        def keep() -> None:
            while not stop.wait(0.02):
                self.fill_disk(node)

        self.fill_disk(node)
        (thread := threading.Thread(target=keep)).start()
        try:
            yield
        finally:
            stop.set()
            thread.join()

    def table(self) -> str:
        return self.run(["status", "-o", "table"]).stdout

    def are_checks_ok(self) -> bool:
        self.check()
        return all(self.run(["check", name]).returncode == 0 for name in CHECKS)

    def description(self) -> str:
        parts = [self.table(), "".join(self.run(["check", name]).stdout for name in CHECKS)]
        for job in self.run(["list", "--limit", "3", "-o", "id"]).stdout.split():
            parts += [self.run([command, job, "-o", "table"]).stdout for command in ("explain", "history")]
        for node in self.nodes:
            files = ", ".join(f"{name} {size >> 10}" for name, size in self.files(node).items())
            parts.append(f"node {node} has {self.free(node) >> 10} KiB free, and these files in KiB: {files}")
            parts.append(ending(self.log(node)) if node in self.running else f"node {node} is down")
        return "\n".join(parts)


def try_post(cluster: Flowing, jobs: Jobs, number: int) -> tuple[int, Any]:
    job = {"uuid": job_id(number), "name": jobs.name, "details": jobs.details(number)}
    return cluster.request(1, f"/v1/boards/{jobs.board}/jobs", job)


def refusal(cluster: Flowing, jobs: Jobs, number: int) -> str | None:
    """Posts a job, or returns why the cluster has no room for it."""
    status, answer = wait_for(lambda: (reply := try_post(cluster, jobs, number))[0] not in (429, 503) and reply, "a post")
    assert status in (200, 201, 507), f"job {number}: {status} {answer}"
    return answer["error"]["message"] if status == 507 else None


def post_until_refused(cluster: Flowing, jobs: Jobs, numbers: range) -> int:
    """Returns the number of the first job that is refused."""
    refused = next((number for number in numbers if refusal(cluster, jobs, number)), None)
    assert refused is not None, "no post is refused"
    return refused


def claim_filler(cluster: Flowing) -> dict[str, Any]:
    cluster.call("jobs", {"name": "filler"}, "filler")
    return cluster.call("claim", {"who": "w", "lease_ms": 3_600_000}, "filler")["jobs"][0]


def grow_log(cluster: Flowing, filler: dict[str, Any], mebibytes: int) -> None:
    """With checkpoints, which a full cluster takes too. It refuses them for a moment if they outrun its snapshots."""

    def extend() -> bool:
        body = {"who": "w", "fence": filler["fence"], "lease_ms": 3_600_000, "checkpoint": os.urandom(26_500).hex()}
        status, answer = cluster.request(1, f"/v1/boards/filler/jobs/{filler['uuid']}/extend", body)
        assert status in (200, 429, 503, 504, 507), answer
        return status == 200

    for _ in range(20 * mebibytes):
        wait_for(extend, "a checkpoint")


def let_timers_run(cluster: Flowing, seconds: int) -> None:
    """Gives the nodes the chance to do what a test forbids. It goes by the leader's clock, which a claim waits on."""
    assert cluster.call("claim", {"who": "w", "wait_ms": 1000 * seconds}, "empty")["jobs"] == []
