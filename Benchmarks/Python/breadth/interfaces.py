"""The ways in which users call the cluster. Each has a board of its own, and takes the requests of load_python.py."""

from __future__ import annotations

import itertools
import json
import os
import queue
import subprocess
import sys
import threading
from collections.abc import Callable, Iterable, Sequence
from functools import cached_property
from pathlib import Path
from typing import Any
from uuid import uuid4

from breadth.raw import JSON, TASKS, Board
from breadth.rig import Rig, commands_seconds, processor_seconds
from Comparison import processes, tools
from nodes import Failure, inherited_environment

_HOUR_MS = 3_600_000


def python(*arguments: str) -> list[str]:
    return [sys.executable, "-m", *arguments]


def total(result: Any) -> int:
    """The sum of the numbers in a result, and of the lengths of its texts."""
    if isinstance(result, list):
        return sum(map(total, result))
    return len(result) if isinstance(result, str) else result or 0


class Interface:
    """Plain HTTP. Its client is ours and not the product, so it costs nothing."""

    #: Jobs in one post.
    batch = 500

    def __init__(self, rig: Rig, workers: Sequence[list[str]] = ()) -> None:
        self.rig, self.workers, name = rig, workers, f"b{uuid4().hex[:12]}"
        self.stage = processes.Stage(rig.stage.folder / name)
        #: For preparing and checking, past the relay.
        self.board, self._relayed = Board(rig.port, name), Board(rig.relay.port, name)
        self.board("set", {"first_backoff_ms": 0})
        self.environment = {key: value for key, value in inherited_environment().items() if not key.startswith("CELERY_")} | {
            "JOBBOARD_BOARD": name,
            "JOBBOARD_URL": f"127.0.0.1:{rig.relay.port}",
            "JOBBOARD_NODES": rig.addresses,
            "PATH": os.pathsep.join([str(self.stage.folder), os.environ["PATH"]]),
            "PYTHONPATH": os.pathsep.join([str(rig.libraries / "Clients/python"), os.environ["PYTHONPATH"]]),
            "DJANGO_SETTINGS_MODULE": "breadth.django_settings",
        }
        (self.stage.folder / "jobboard").symlink_to(rig.program)

    def close(self) -> None:
        self.stage.kill()
        self.board.connection.close()
        self._relayed.connection.close()

    def work(self) -> None:
        for command in self.workers:
            self.stage.spawn("log", command, env=self.environment)

    def seconds(self) -> float:
        """The processor time of its clients and workers so far."""
        return 0

    def post(self, jobs: Iterable[JSON]) -> list[str]:
        rest, uuids = iter(jobs), list[str]()
        while some := list(itertools.islice(rest, self.batch)):
            uuids += (job["uuid"] for job in self.ask("post", jobs=some))
        return uuids

    def workflow(self, name: str, value: int, count: int) -> JSON:
        return {"name": name, "details": {"value": value, "count": count}}

    def agrees(self, result: Any, expected: int) -> bool:
        return total(result) == expected

    def ask(self, op: str, **keys: Any) -> Any:
        board, job = self._relayed, f"jobs/{keys.get('uuid')}"
        match op:
            case "post":
                return board("jobs", keys["jobs"])["jobs"]
            case "result":
                while (found := board(job, wait_ms=30_000))["state"] not in ("COMPLETE", "TRASHED"):
                    pass
                return found.get("result")
            case "signal":
                return board(f"{job}/signal", {"name": keys["name"], "value": keys["value"]})
            case "ask":
                board(f"{job}/signal", {"name": keys["name"], "value": keys["value"], "request": (request := uuid4().hex)})
                return board("answer", request=request, wait_ms=30_000)["value"]
            case "schedule":
                return board(f"schedules/{keys.pop('name')}/set", keys)
            case "list":
                return [found["uuid"] for found in board.jobs("jobs", **keys)]
            case "history":
                return len(board(f"{job}/history")["events"])
            case "bulk":
                return board.change_all(keys["action"], keys["filter"])
            case "watch":
                return list(itertools.islice(itertools.chain.from_iterable(board.events(keys["from"])), keys["count"]))
            case "follow":
                entries, after = list[JSON](), 0
                while not entries or entries[-1]["kind"] != "end":
                    page = board(f"{job}/output", topic="values", after=after, wait_ms=30_000)
                    entries, after = entries + page["entries"], page["cursor"]
                return [entry.get("value") for entry in entries]
        return board(keys["path"])


class CommandLine(Interface):
    batch = 1_000_000

    def __init__(self, rig: Rig, workers: Sequence[list[str]] = ()) -> None:
        super().__init__(rig, workers)
        self._start, self._starts = rig.command_start, 0

    def seconds(self) -> float:
        # A command's start has a row of its own, and would hide the growth of the rest. Those in scripts do count.
        return commands_seconds() - self._starts * self._start + processor_seconds(self.stage.all_pids())

    def text(self, *arguments: object, lines: Iterable[object] = (), **variables: str) -> str:
        self._starts += 1
        text, words = "".join(json.dumps(line, separators=(",", ":")) + "\n" for line in lines), list(map(str, arguments))
        return tools.run([self.rig.program, *words], f"jobboard {words[0]}", input=text, env=self.environment | variables)

    def command(self, *arguments: object, lines: Iterable[object] = ()) -> list[Any]:
        return list(map(json.loads, self.text(*arguments, lines=lines).splitlines()))

    def ask(self, op: str, **keys: Any) -> Any:
        uuid = keys.get("uuid")
        match op:
            case "post":
                return self.command("post", "--from", "-", "-o", "jsonl", lines=keys["jobs"])
            case "result":
                return self.command("wait", uuid)[0].get("result")
            case "signal" | "ask":
                return self.command(op, uuid, keys["name"], "--value", json.dumps(keys["value"]))[0]
            case "schedule":
                return self.command("schedule", "set", keys["name"], "--every", f"{keys['every_ms']}ms")
            case "list":
                return [job["uuid"] for job in self.command("list", keys["filter"])]
            case "history":
                return len(self.command("history", uuid))
            case "bulk":
                return self.command("bulk", keys["action"], keys["filter"], "--yes", "--wait")[-1]["changed"]
            case "follow":
                return self.command("follow", uuid, "values")
        self._starts += 1
        command = [self.rig.program, "watch", "--from", keys["from"]]
        with subprocess.Popen(command, stdout=subprocess.PIPE, env=self.environment) as watch:
            try:
                return list(map(json.loads, itertools.islice(watch.stdout or (), keys["count"])))
            finally:
                watch.kill()


class Library(Interface):
    """A load that answers requests. Unless it has workers of their own, it is the worker too."""

    def __init__(self, rig: Rig, command: list[str], workers: Sequence[list[str]] = ()) -> None:
        super().__init__(rig, workers)
        self.command, self._answers = command, queue.SimpleQueue[JSON]()

    @cached_property
    def _requests(self) -> Any:
        with open(self.stage.folder / "log.log", "ab") as log:
            pipe = subprocess.PIPE
            process = subprocess.Popen(self.command, stdin=pipe, stdout=pipe, stderr=log, env=self.environment)
        self.stage.servers.append(("log", process))

        def read() -> None:
            for line in process.stdout or ():
                if line.endswith(b"\n") and "event" not in (message := json.loads(line)):
                    self._answers.put(message)
            self._answers.put({"error": f"the load has ended: {self.stage.last_words('log')}"})

        threading.Thread(target=read, daemon=True).start()
        return process.stdin

    def work(self) -> None:
        if not self.workers:
            self.ask("work", concurrency=16, quiet=True)
        super().work()

    def seconds(self) -> float:
        return processor_seconds(self.stage.all_pids())

    def ask(self, op: str, **keys: Any) -> Any:
        self._requests.write(json.dumps({"op": op, **keys}).encode() + b"\n")
        self._requests.flush()
        if "error" in (answer := self._answers.get()):
            raise Failure(f"{op}: {answer['error']}")
        return answer["ok"]


class Swift(Library):
    """The conformance suite's driver, whose workflows are programs in the details. HTTP asks and follows for it."""

    def __init__(self, rig: Rig) -> None:
        super().__init__(rig, [rig.lab, "driver"])
        self.command.append(self.board.name)
        self._relayed = self.board

    def ask(self, op: str, **keys: Any) -> Any:
        if op in ("ask", "follow"):
            return Interface.ask(self, op, **keys)
        return super().ask(op, timeout_ms=_HOUR_MS, **keys)

    def agrees(self, result: Any, expected: int) -> bool:
        """The task `program` returns only its label."""
        return result == "program" or super().agrees(result, expected)

    def workflow(self, name: str, value: int, count: int) -> JSON:
        def do(what: str, turn: int, **keys: object) -> JSON:
            return {"do": what, "name": f"{what} {turn}", **keys}

        def child(turn: int) -> JSON:
            return {"name": "echo", "details": {"value": value + turn}}

        def each(instruction: Callable[[int], Any]) -> list[Any]:
            return list(map(instruction, range(count)))

        flows: dict[str, Callable[[], list[JSON]]] = {
            "steps": lambda: each(lambda turn: do("step", turn, value=value + turn)),
            "sleeps": lambda: each(lambda turn: do("sleep", turn, ms=1)),
            "signals": lambda: each(lambda turn: do("wait", turn, signal="say")),
            "children": lambda: each(lambda turn: do("call", turn, job=child(turn))),
            "call_all": lambda: [do("call_all", 0, jobs=each(child))],
        }
        programs: dict[str, Callable[[], list[JSON]]] = {
            "gather": lambda: [do("parallel", 0, branches=each(lambda n: [do("call", n, task="gate", job=n), do("step", n)]))],
            "ask": lambda: each(lambda _: {"do": "wait", "name": "say", "request": "answer"}),
            "output": lambda: [do("step", 0, body=each(lambda turn: {"do": "emit", "topic": "values", "at": str(value + turn)}))],
        }
        if name in flows:
            return {"name": "flow", "details": {"program": flows[name]()}}
        return {"name": "program", "details": {"at": "program", "body": programs[name]()}}


def _scripts(rig: Rig) -> Interface:
    work, script = [rig.program, "work", "-n", "4"], ["--", "sh", str(Path(tools.LOADS, "breadth.sh"))]
    batches = ["--who", "batches", "--name", "bulk", "--batch", "20", "--batch-wait", "300ms"]
    return CommandLine(rig, [[*work, "--who", "one", *(f"--name={name}" for name in TASKS), *script], [*work, *batches, *script]])


PYTHON_WORKER = python("jobboard", "breadth.load_python", "--concurrency", "16")
INTERFACES: dict[str, Callable[[Rig], Interface]] = {
    "cli": CommandLine,
    "script": _scripts,
    "http": lambda rig: Interface(rig, [python("breadth.raw")]),
    "console": Interface,
    "python": lambda rig: Library(rig, python("breadth.load_python"), [PYTHON_WORKER]),
    "typescript": lambda rig: Library(rig, rig.load("typescript")),
    "go": lambda rig: Library(rig, rig.load("go")),
    "swift": Swift,
    "celery": lambda rig: Library(
        rig, python("breadth.load_celery"), [python("celery", "-A", "breadth.load_celery", "worker", "--concurrency", "2")]
    ),
    "django": lambda rig: Library(
        rig,
        [sys.executable, "-c", "from breadth.load_django import main; main()"],
        [python("django", "jobboard_worker", "--concurrency", "16")],
    ),
}
