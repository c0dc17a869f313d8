"""Gives generated programs output and requests, and makes chats. README.md defines the keys.

It has its own random numbers and adds no instruction to a block, so a seed's program keeps its shape.
"""

import random

from Conformance.programs.generator import Block, Json, first, loop, sleep, step, wait

#: Both codes must emit the same outside steps, so a change has no output inside.
_CHANGES = {"was", "renamed", "old", "extra", "added", "removed"}
_REPLIES = ("answer", "answer", "answer", "refuse", "ignore")


def talking(program: Json, features: frozenset[str]) -> Json:
    talker = _Talker(program["seed"], features)
    if talker.chance(0.1):
        program = {"seed": program["seed"], "chat": True, "body": talker.chat()}
    elif talker.chance(0.4):
        return program
    return program | {"body": talker.block([talker.nested(given) for given in program["body"]])}


class _Talker:
    def __init__(self, seed: int, features: frozenset[str]) -> None:
        self.random, self.features = random.Random(f"talking {seed}"), features

    def chance(self, probability: float) -> bool:
        return self.random.random() < probability

    def chat(self) -> Block:
        """Ends although messages still come. Its first wait has no timeout, so each successor takes one."""
        said = {"name": "say", "signal": "say", "request": "answer"}
        idle = wait(self.random.choice([None, "asked", "late"]), timeout_ms=self.random.choice([0, 10, 30]), catch=[], **said)
        busy = step(hold=True, send="asked", signal="say")
        rounds = loop(self.random.randint(1, 3), idle, self.random.choice([step(), busy, busy]))
        body = [wait("early", copies=self.random.randint(1, 2), **said), rounds]
        if "race" in self.features and self.chance(0.7):
            body.append({"do": "race", "waits": [wait(None, signal="say"), sleep(10)], "sides": [[], []]})
        elif "first" in self.features and self.chance(0.5):
            body.append(first(wait("late", signal="say"), sleep(10)))
        return [*body, busy | {"copies": self.random.randint(1, 3)}]

    def nested(self, given: Json) -> Json:
        """A flaky step may move into another, which a held step beside it keeps in one claim."""
        if given.get("flaky", 0) in (1, 2) and self.chance(0.6):
            return {"do": "beside", "wait": step(body=[step(flaky=1, streams=True, inner=True)])}
        return given

    def block(self, block: Block, *, may_emit: bool = True) -> Block:
        return [self.instruction(given, may_emit) for given in block]

    def instruction(self, given: Json, may_emit: bool) -> Json:
        given = given | ({"emits": True} if may_emit and self.chance(0.45) else {})
        if given["do"] == "step" and self.chance(0.8 if given.keys() & {"flaky", "broken", "keep", "hold"} else 0.3):
            given["streams"] = True
        if given.keys() & _CHANGES:
            return given
        if given["do"] == "wait" and "once" not in given and "request" not in given and self.chance(0.6):
            given["request"] = self.random.choice(_REPLIES)
        if given["do"] == "parallel":
            # Swift's tasks, threads and plain goroutines must not share a topic.
            if "shared topics" in self.features and not given.get("group") and self.chance(0.5):
                given["one_topic"] = True
            may_emit = may_emit and "one runtime" in self.features
        for key in given.keys() & {"wait"}:
            given[key] = self.instruction(given[key], may_emit=False)
        for key in sorted(given.keys() & {"body", "catch"}):
            given[key] = self.block(given[key], may_emit=may_emit)
        for key in given.keys() & {"branches", "sides"}:
            given[key] = [self.block(block, may_emit=may_emit) for block in given[key]]
        if "job" in given:
            given["job"] = {"body": self.block(given["job"]["body"])}
        if "jobs" in given:
            given["jobs"] = [{"body": self.block(job["body"])} for job in given["jobs"]]
        return given
