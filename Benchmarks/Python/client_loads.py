"""The load programs of the Swift, TypeScript and Go clients. Their jobs are counted by the board, not by themselves."""

from __future__ import annotations

import json
import os
import shutil
import signal
import time
import urllib.request
from dataclasses import dataclass
from pathlib import Path

import servers
from Comparison import builds, processes, tools
from Comparison.measuring import figures
from Comparison.systems.jobboard import DETAILS
from nodes import Failure, wait_for

IN_FLIGHT = 256
BOARD = "default"
_WORDS = [
    "width ", "height ", "resize ", "customer ", "invoice ", "4711 ", "1920 ", "bucket/", "upload-", "retry ", "eu-west ",
    "png ", "thumbnail ", "urgent ", "0815 ", "batch ",
]


def texts() -> list[str]:
    """The texts in the details that `jobboard bench` posts."""
    number, length, found = 2_463_534_242, DETAILS - len('{"text":""}'), []
    for _ in range(4096):
        text = ""
        while len(text) < length:
            number ^= (number << 13) & 0xFFFF_FFFF
            number ^= number >> 17
            number ^= (number << 5) & 0xFFFF_FFFF
            text += _WORDS[number % len(_WORDS)]
        found.append(text[:length])
    return found


def provide(toolchain: str) -> None:
    folder = builds.output(builds.ROOT / "Scripts/toolchain", toolchain)
    os.environ["PATH"] = os.pathsep.join([folder, os.environ["PATH"]])


def build_typescript(folder: Path, root: Path = builds.ROOT) -> tuple[list[str], str]:
    """Returns the load's command, and the version of its runtime."""
    provide("typescript")
    library, sources = root / "Clients/typescript", root / "Benchmarks/Loads/typescript"
    tools.run(["tsc", "-p", library], "can't compile the TypeScript library")
    tools.run(["tsc", "-p", sources, "--outDir", folder], "can't compile the TypeScript load")
    shutil.copy(sources / "package.json", folder)
    (folder / "node_modules").mkdir()
    (folder / "node_modules/jobboard").symlink_to(library)
    return ["node", str(folder / "load.js")], "Node " + builds.output("node", "--version").removeprefix("v")


def build_go(folder: Path, package: str = ".", root: Path = builds.ROOT) -> tuple[list[str], str]:
    """Returns the load's command, and the version of its compiler."""
    provide("go")
    program, sources = str(folder / "load"), root / "Benchmarks/Loads/go"
    tools.run(["go", "build", "-buildvcs=false", "-o", program, package], "can't compile the Go load", cwd=sources)
    return [program], "Go " + builds.output("go", "env", "GOVERSION").removeprefix("go")


def counts() -> dict[str, int]:
    """The cluster's jobs by state. `complete` includes those that the nodes have forgotten."""
    url = os.environ["JOBBOARD_URL"].split(",")[0]
    with urllib.request.urlopen(f"{url}/v1/boards", timeout=60) as answer:
        boards = json.load(answer)["boards"]
    return {state: sum(board[state] for board in boards) for state in ("unclaimed", "claimed", "trashed", "complete")}


def require_complete(title: str, jobs: int | None) -> None:
    """Fails unless all jobs on the board are complete and, if their number is known, there are that many."""
    found = counts()
    if sum(found.values()) != found["complete"] or jobs not in (None, found["complete"]):
        raise Failure(f"{title}: {'all' if jobs is None else jobs} jobs should be complete, but the board has {found}")


@dataclass
class Load:
    """One process that posts jobs and completes them."""

    title: str
    command: list[str]

    def run(self, stage: processes.Stage, warm_up: float, seconds: float) -> servers.Figures:
        server_pids = stage.all_pids()
        process = stage.spawn("load", self._prepare(stage, warm_up + seconds))

        def complete() -> int:
            stage.check()
            return counts()["complete"]

        wait_for(complete, f"{self.title} completes no job", 60)
        time.sleep(warm_up)
        found = servers.measure(complete, lambda: time.sleep(seconds), [process.pid], server_pids)
        self._stop(process.pid)
        wait_for(lambda: process.poll() is not None, f"{self.title} does not end", 60)
        if process.returncode:
            raise Failure(f"{self.title} exited with {process.returncode}: {stage.last_words('load')}")
        require_complete(self.title, self._jobs(stage))
        return found

    def _prepare(self, stage: processes.Stage, seconds: float) -> list[str]:
        (stage.folder / "texts.json").write_text(json.dumps(texts()))
        return [*self.command, str(IN_FLIGHT), "texts.json"]

    def _stop(self, pid: int) -> None:
        os.kill(pid, signal.SIGTERM)

    def _jobs(self, stage: processes.Stage) -> int | None:
        reported = figures(stage.last_words("load"))
        if "posted" not in reported or reported["posted"] != reported.get("handled"):
            raise Failure(f"{self.title} did not run each job once: {stage.last_words('load')}")
        return int(reported["posted"])


class SwiftLoad(Load):
    """`jobboard bench`, which ends after a set time and reports no total."""

    def _prepare(self, stage: processes.Stage, seconds: float) -> list[str]:
        # It must outlast the measurement, which starts a little later.
        timing = ["--warm-up", "0", "--seconds", str(seconds + 1)]
        sizes = ["--concurrency", str(IN_FLIGHT), "--details-bytes", str(DETAILS)]
        return [*self.command, "--config", "cluster.json", "--board", BOARD, *timing, *sizes]

    def _stop(self, pid: int) -> None:
        pass

    def _jobs(self, stage: processes.Stage) -> None:
        return None
