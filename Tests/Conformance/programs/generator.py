"""Makes a program and its surroundings from a seed. README.md defines the instructions."""

import random
from typing import Any

Json = dict[str, Any]
Block = list[Json]
#: A sleep or timeout that never ends.
DAY_MS = 86_400_000


def step(**keys: Any) -> Json:
    return {"do": "step", **keys}


def sleep(ms: int, **keys: Any) -> Json:
    return {"do": "sleep", "ms": ms, **keys}


def wait(send: str | None, **keys: Any) -> Json:
    return {"do": "wait", **({"send": send} if send else {}), **keys}


def reject(**keys: Any) -> Json:
    return {"do": "reject", **keys}


def call(*body: Json, **keys: Any) -> Json:
    return {"do": "call", "job": {"body": list(body)}, **keys}


def call_all(bodies: list[Block], **keys: Any) -> Json:
    return {"do": "call_all", "jobs": [{"body": body} for body in bodies], **keys}


def parallel(*branches: Block, **keys: Any) -> Json:
    return {"do": "parallel", "branches": list(branches), **keys}


def loop(times: int, *body: Json) -> Json:
    return {"do": "loop", "times": times, "body": list(body)}


def generate(seed: int, features: frozenset[str]) -> Json:
    """`features`: what the batch's runtimes and cluster can do; see `Setting.features`."""
    return {"seed": seed} | Generator(seed, features).program()


def crowded(seed: int) -> Json:
    """Three levels of children. Some dozens of these need more than a board's quota."""
    return {"seed": seed, "body": [call_all([[call_all([[call()]] * 7)]] * 7)]}


class Generator:
    def __init__(self, seed: int, features: frozenset[str]) -> None:
        self.random, self.features = random.Random(seed), features
        self.is_format_5 = "format 5" in features

    def chance(self, probability: float) -> bool:
        return self.random.random() < probability

    def program(self) -> Json:
        fates = {self.plain: 10, self.cancelled: 5, self.failing: 3, self.orphaned: 1, self.looping: "continue" in self.features}
        fates |= {self.shared: self.is_format_5, self.persevering: 0.3 * self.is_format_5}
        fates |= {self.deployed: 3 * ("version" in self.features), self.sleeping_apart: "branches" in self.features}
        fates |= {self.remedied: 2 * ("remedy" in self.features)}
        return self.random.choices(list(fates), list(fates.values()))[0]()

    # Whole programs

    def plain(self) -> Json:
        return {"body": self.block(2, most=4), "hook": self.chance(0.1)}

    def cancelled(self) -> Json:
        held = step(hold=True, cancel=True)
        points = [held, held, step(cancel=True), call(step(), held), call(call(held)), parallel([held], [call(step(ms=20))])]
        points += [wait("restored", cancel=True), call(held, detach=True), call(wait("restored", cancel=True))]
        body = [*self.block(1, least=0), self.random.choice(points), *self.block(1, least=0)]
        return {"body": body, "hook": self.chance(0.7)} | self.aftermath("restore", "restore", "restore later", "purge", None)

    def failing(self) -> Json:
        # A run that waits for a gate outside a step is suspended if the loser of a race is still pending.
        self.features -= {"race"}
        once = [reject(once=True), step()]
        failures = [reject(once=True), call(*once), call(call(*once)), call_all([once, [step()], once]), self.step_error()]
        failure = self.random.choice(failures + [wait("restored", timeout_ms=10, once=True)] * self.is_format_5)
        handled = [call(*once, catch=[step()])] * (self.is_format_5 and self.chance(0.4))
        program = {"body": [*self.block(1, least=0), *handled, failure, step()], "hook": self.chance(0.5)}
        if "keep" in failure:
            return program | self.aftermath("purge", None)
        return program | self.aftermath("restore", "restore later", "restore child" if self.is_format_5 else None, None)

    def aftermath(self, *choices: str | None) -> Json:
        return {"after": after} if (after := self.random.choice(choices)) else {}

    def orphaned(self) -> Json:
        child = call(step(), sleep(DAY_MS, cancel=True), fixed=True)
        return {"body": [*self.block(1, least=0), call(child) if self.chance(0.5) else child], "hook": self.chance(0.3)}

    def shared(self) -> Json:
        return {"body": [*self.block(0, least=0), call(step(hold=True, cancel=True), key="shared", fixed=True)]}

    def persevering(self) -> Json:
        # A child has its library's default limit of failures.
        return {"body": [call(loop(22, step(fails=True)))]}

    def sleeping_apart(self) -> Json:
        soon = [step(ms=20), sleep(10, name="delay"), step(cancel=True)]
        never = [step(), sleep(DAY_MS, name="delay"), step(cancel=True)]
        return {"body": [parallel(soon, never, fixed=True)]}

    def deployed(self) -> Json:
        change = {"do": "version", "sides": [[step(), *self.block(0, least=0)], [step(), *self.block(0, least=0)]]}
        pauses = [[wait("changed")] * self.chance(0.5) for _ in range(2)]
        body = [*self.block(1, least=0), *pauses[0], change, *self.block(1, least=0), *pauses[1], step()]
        if "added" in self.features and self.chance(0.5):
            # A job that has passed the version records these after the old path's steps.
            body.insert(body.index(change), self.random.choice([sleep(0, added=True), call(added=True)]))
        return {"body": body}

    def remedied(self) -> Json:
        """Once its step has succeeded, runs skip the first wait, and come to another of the same name."""
        first, second = (wait(self.random.choice(["early", "asked"]), name="customer") for _ in range(2))
        between = self.random.choice([[step(fails=True)], [step(fails=True)], [wait("changed")], [sleep(60)], []])
        return {"body": [*self.block(0, least=0), step(remedy=[first]), *between, second, *self.block(0)]}

    def looping(self) -> Json:
        body: Block = []
        for _ in range(self.random.randint(2, 4)):
            onward = [{"do": "continue", "job": {"body": body}}] if body else []
            deposit = wait(self.random.choice(["early", "early", "asked"]), name="deposit", signal="deposit")
            body = [deposit, *self.block(self.random.randrange(2), most=2), *onward]
        return {"body": [call(*body)] if self.chance(0.3) else body}

    def step_error(self) -> Json:
        return step(keep=True)

    # Parts that end without an error

    def block(self, depth: int, *, least: int = 1, most: int = 2, is_branch: bool = False) -> Block:
        return [self.instruction(depth, is_branch) for _ in range(self.random.randint(least, most))]

    def instruction(self, depth: int, is_branch: bool) -> Json:
        makers = {self.step: 5, self.sleep: 2, self.wait: 3}
        if depth:
            makers |= {self.call: 2, self.call_all: 1, self.loop: 1, self.first: 2 * ("first" in self.features)}
        if depth and not is_branch:
            makers |= {self.parallel: 1.5, self.twins: 1, self.beside: 0.5, self.race: 2 * ("race" in self.features)}
        return self.random.choices(list(makers), list(makers.values()))[0](max(depth - 1, 0))

    def side(self) -> Block:
        return [step(), *self.block(0, least=0, most=1)]

    def step(self, _: int) -> Json:
        return self.random.choice([step(), step(), step(), step(ms=10), step(fails=True), step(keep=True, catch=[step()])])

    def sleep(self, _: int) -> Json:
        return sleep(self.random.choice([-5, 0, 1, 10, 10, 30, 30, 60]))

    def wait(self, _: int) -> Json:
        if self.chance(0.3):
            timeout = self.random.choice([-5, 0, 10, 10, 30, 60])
            return wait(self.random.choice([None, "asked", "late"]), timeout_ms=timeout, catch=[step()])
        keys = ({"timeout_ms": DAY_MS} if self.chance(0.3) else {}) | ({"copies": 2} if self.chance(0.15) else {})
        return wait(self.random.choice(["early", "asked", "asked", "changed"]), **keys)

    def call(self, depth: int) -> Json:
        if self.chance(0.25):
            return call(step(), reject(once=self.is_format_5 and self.chance(0.5)), catch=self.side())
        return call(*self.block(depth), detach=self.chance(0.2))

    def call_all(self, _: int) -> Json:
        bodies = [self.block(0, least=0, most=1) for _ in range(self.random.randint(2, 3))]
        if self.chance(0.2):
            return call_all([*bodies, [reject()]], catch=self.side())
        return call_all(bodies, shuffle=self.is_format_5 and self.chance(0.6))

    def loop(self, _: int) -> Json:
        return loop(self.random.randint(2, 3), *self.block(0))

    def parallel(self, depth: int) -> Json:
        branches = [self.block(depth, is_branch=True) for _ in range(self.random.randint(2, 3))]
        return parallel(*branches, group=self.chance(0.5))

    def twins(self, _: int) -> Json:
        """Branches that share their code, and with it the name of a wait."""
        name = f"twin{self.random.randrange(10**6)}"
        keys = {"signal": name, "identical": True} if "identical waits" in self.features and self.chance(0.4) else {}
        return parallel(*([step(ms=ms), wait("asked", name=name, **keys), step()] for ms in (20, 1)))

    def beside(self, _: int) -> Json:
        return {"do": "beside", "wait": self.random.choice([sleep(20), wait("asked"), wait("early"), call(step())])}

    def contenders(self, *losers: Json) -> Block:
        ending = [wait("early"), wait("asked"), sleep(self.random.choice([0, 10, 40])), call(step())]
        others = [*ending, wait("late"), wait("late"), wait(None), sleep(DAY_MS), *losers]
        waits = [self.random.choice(ending), *self.random.sample(others, self.random.randint(1, 2))]
        return self.random.sample(waits, len(waits))

    def race(self, _: int) -> Json:
        if self.chance(0.25):
            waits = [call(step(ms=30), reject()), call(reject())]
            return {"do": "race", "errors": True, "waits": waits, "sides": [[step(), sleep(60)] for _ in waits]}
        waits = self.contenders()
        return {"do": "race", "waits": waits, "sides": [self.side() for _ in waits]}

    def first(self, _: int) -> Json:
        waits = self.contenders(call(sleep(DAY_MS)), call(step(ms=20), detach=True))
        keys = {"catch": self.side()} if self.chance(0.2) else {}
        waits += [call(reject())] * len(keys)
        return {"do": "first", "waits": waits, "sides": [self.side() for _ in waits], **keys}
