"""A client and a worker that speak plain HTTP."""

from __future__ import annotations

import http.client
import json
import os
from collections.abc import Iterator
from contextlib import suppress
from typing import Any
from urllib.parse import urlencode

from nodes import Failure, wait_for

JSON = dict[str, Any]
TURNS = ("steps", "sleeps", "signals", "children", "chat", "ask")
#: Without `bulk` and `gather`, and without `gate`, which only the benchmark claims.
TASKS = ("echo", "parents", "fail", "call_all", "output", *TURNS)


class Board:
    def __init__(self, port: int, name: str) -> None:
        self.name, self.connection = name, http.client.HTTPConnection("127.0.0.1", port)

    def send(self, path: str, body: object = None, **query: object) -> None:
        """A path without a slash in front is below the board."""
        if not path.startswith("/"):
            path = f"/v1/boards/{self.name}{'/' if path[:1].isalpha() else ''}{path}"
        headers = {"Content-Type": "application/json", "Jobboard-Steps": "1"}
        content = None if body is None else json.dumps(body, separators=(",", ":")).encode()
        self.connection.request("POST" if content else "GET", f"{path}?{urlencode(query)}".rstrip("?"), content, headers)

    def receive(self) -> Any:
        answer = self.connection.getresponse()
        content = answer.read()
        if answer.status >= 400:
            raise Failure(f"HTTP {answer.status}: {content.decode()[:300]}")
        return json.loads(content) if content[:1] == b"{" else content.decode()

    def __call__(self, path: str, body: object = None, **query: object) -> Any:
        self.send(path, body, **query)
        return self.receive()

    def jobs(self, path: str, **query: object) -> Iterator[JSON]:
        while True:
            page = self(path, limit=1000, **query)
            yield from page["jobs"]
            if page["cursor"] is None:
                return
            query["cursor"] = page["cursor"]

    def events(self, start: str, **query: object) -> Iterator[list[JSON]]:
        """The pages that aren't empty."""
        while True:
            page = self("events", limit=1000, wait_ms=30_000, **{"from": start}, **query)
            start = page["cursor"]
            if page["events"]:
                yield page["events"]

    def cursor(self) -> str:
        return str(self("events")["cursor"])

    def claim(self, *names: str, count: int = 1) -> list[JSON]:
        return list(self("claim", {"who": "raw", "names": names, "count": count, "wait_ms": 30_000})["jobs"])

    def act(self, job: JSON, action: str, **keys: object) -> Any:
        return self(f"jobs/{job['uuid']}/{action}", {"who": "raw", "fence": job["fence"], **keys})

    def change_all(self, action: str, conditions: str) -> int:
        path = f"/v1/bulk/{self('bulk', {'action': action, 'filter': conditions})['id']}"
        return int(wait_for(lambda: (found := self(path))["state"] != "RUNNING" and found, "a bulk operation")["changed"])


class Suspended(Exception):
    pass


class Handler:
    """One run of the tasks of load_python.py."""

    def __init__(self, board: Board, job: JSON) -> None:
        self.board, self.job = board, job
        self.known = {step["name"]: step for step in job.get("steps", ())}

    def record(self, steps: list[JSON]) -> list[Any]:
        if new := [step for step in steps if step["name"] not in self.known]:
            waits = [step["name"] for step in new if "kind" in step]
            self.board.act(self.job, "record", steps=new, suspend={"all": waits} if waits else None)
            if waits:
                raise Suspended
        return [self.known.get(step["name"], step)["value"] for step in steps]

    @staticmethod
    def call(turn: int, value: int) -> JSON:
        return {"name": f"call {turn}", "kind": "child", "job": {"name": "echo", "details": {"value": value + turn}}}

    def take_turn(self, turn: int, value: int) -> list[Any]:
        step, wait = f"step {turn}", {"name": f"wait {turn}", "kind": "signal", "signal": "say"}
        match self.job["name"]:
            case "steps":
                return self.record([{"name": step, "value": value + turn}])
            case "sleeps":
                return self.record([{"name": step, "kind": "sleep", "delay_ms": 1}])
            case "children":
                return self.record([self.call(turn, value)])
            case "chat":
                text, said = self.record([{"name": step, "value": step in self.known or os.urandom(value // 2).hex()}, wait])
                return [len(text), said]
            case "ask":
                (said,) = self.record([wait])
                self.record([{"name": step, "value": said, "answers": self.known[wait["name"]]["request"]}])
                return []
        return self.record([wait])

    def ending(self) -> JSON:
        value, turns = self.job["details"].get("value"), range(self.job["details"].get("count", 0))
        match self.job["name"]:
            case "fail" if self.job["claims"] == 1:
                return {"action": "abandon", "failure": "boom"}
            case "fail":
                value = "done"
            case "parents":
                value = [parent["result"] for parent in self.board.jobs(f"jobs/{self.job['uuid']}/parents")]
            case "call_all":
                value = self.record([self.call(turn, value) for turn in turns])
            case "output":
                self.board.act(self.job, "emit", first=0, values=[{"topic": "values", "value": value + turn} for turn in turns])
                value = self.record([{"name": "emit", "value": 0}])
            case name if name in TURNS:
                value = [self.take_turn(turn, value) for turn in turns]
        return {"action": "consume", "result": value}


def work(board: Board) -> None:
    while True:
        endings = []
        for job in board.claim(*TASKS, count=100):
            with suppress(Suspended):
                endings.append({"board": board.name, "uuid": job["uuid"], "fence": job["fence"], **Handler(board, job).ending()})
        if endings:
            board("/v1/finish", {"who": "raw", "jobs": endings})


if __name__ == "__main__":
    work(Board(int(os.environ["JOBBOARD_URL"].rpartition(":")[2]), os.environ["JOBBOARD_BOARD"]))
