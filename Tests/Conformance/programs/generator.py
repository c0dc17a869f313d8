"""Makes a program and its surroundings from a seed. README.md defines the instructions."""

import random
from collections.abc import Container
from typing import Any

Json = dict[str, Any]
Block = list[Json]
#: A sleep or timeout that never ends.
DAY_MS = 86_400_000
#: The steps after a stop's gate. A worker may take a moment to notice its signal, but not as long as all these.
CHAIN = 10


def step(**keys: Any) -> Json:
    return {"do": "step", **keys}


def sleep(ms: int, **keys: Any) -> Json:
    return {"do": "sleep", "ms": ms, **keys}


def wait(send: str | None, **keys: Any) -> Json:
    return {"do": "wait", **({"send": send} if send else {}), **keys}


def post(**keys: Any) -> Json:
    return {"do": "post", **keys}


def reject(**keys: Any) -> Json:
    return {"do": "reject", **keys}


def call(*body: Json, **keys: Any) -> Json:
    return {"do": "call", "job": {"body": list(body)}, **keys}


def call_all(bodies: list[Block], **keys: Any) -> Json:
    return {"do": "call_all", "jobs": [{"body": body} for body in bodies], **keys}


def parallel(*branches: Block, **keys: Any) -> Json:
    return {"do": "parallel", "branches": list(branches), **keys}


def first(*waits: Json, **keys: Any) -> Json:
    return {"do": "first", "waits": list(waits), "sides": [[step()] for _ in waits], **keys}


def version(old: Block, new: Block, **keys: Any) -> Json:
    return {"do": "version", "sides": [old, new], **keys}


def loop(times: int, *body: Json) -> Json:
    return {"do": "loop", "times": times, "body": list(body)}


def generate(seed: int, features: frozenset[str]) -> Json:
    """`features`: what the batch's runtimes can do; see `Setting.features`."""
    return {"seed": seed} | Generator(seed, features).program()


def crowded(seed: int) -> Json:
    """Three levels of children. Some dozens of these need more than a board's quota."""
    return {"seed": seed, "body": [call_all([[call_all([[call()]] * 7)]] * 7)]}


class Generator:
    def __init__(self, seed: int, features: frozenset[str]) -> None:
        self.random, self.features = random.Random(seed), features

    def chance(self, probability: float) -> bool:
        return self.random.random() < probability

    def program(self) -> Json:
        fates = {self.plain: 7, self.cancelled: 4, self.failing: 2, self.orphaned: 0.5, self.shared: 0.5}
        fates |= {self.looping: "continue" in self.features, self.renewed: "continue" in self.features}
        deployments = {self.changed: 6, self.replaced: 3, self.versioned: 4, self.dropped: 1.5, self.harmless: 2}
        fates |= deployments if self.features >= {"rollback", "version", "first"} else {}
        fates |= {self.stopped: 2 * ("stop" in self.features), self.refunded: 2, self.gathered: 2, self.interrupted: 1}
        fates |= {self.posting: 1, self.restored_before_version: "version" in self.features}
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
        failure = self.random.choice([*failures, wait("restored", timeout_ms=10, once=True)])
        handled = [call(*once, catch=[step()])] * self.chance(0.4)
        program = {"body": [*self.block(1, least=0), *handled, failure, step()], "hook": self.chance(0.5)}
        return program | self.aftermath(self.random.choice(["restore", "bulk restore"]), "restore later", "restore child", None)

    def aftermath(self, *choices: str | None) -> Json:
        return {"after": after} if (after := self.random.choice(choices)) else {}

    def orphaned(self) -> Json:
        child = call(step(), sleep(DAY_MS, cancel=True), fixed=True)
        return {"body": [*self.block(1, least=0), call(child) if self.chance(0.5) else child], "hook": self.chance(0.3)}

    def shared(self) -> Json:
        return {"body": [*self.block(0, least=0), call(step(hold=True, cancel=True), key="shared", fixed=True)]}

    def restored_before_version(self) -> Json:
        """The error was caught inside a step, which no later run enters."""
        body = [step(body=[step(keep=True, catch=[])]), reject(once=True), version([step()], [step()])]
        return {"body": body} | self.aftermath("restore", "bulk restore")

    def looping(self) -> Json:
        body: Block = []
        for _ in range(self.random.randint(2, 4)):
            onward = [{"do": "continue", "job": {"body": body}}] if body else []
            deposit = wait(self.random.choice(["early", "early", "asked"]), name="deposit", signal="deposit")
            body = [deposit, *self.block(self.random.randrange(2), most=2), *onward]
        return {"body": [call(*body)] if self.chance(0.3) else body}

    def renewed(self) -> Json:
        onward = {"do": "continue", "job": {"body": [step()]}}
        return {"body": [*self.block(0, least=0), call(step()), onward], "setback": True}

    def stopped(self) -> Json:
        chain = [step(hold=True, stop=True), *(step(ms=20) for _ in range(CHAIN))]
        return {"body": self.random.choice([chain, chain, [call(*chain)], [parallel(chain, [step()])]]), "fixed": True}

    def refunded(self) -> Json:
        shipping = [self.step_error(catch=[step()], rethrow=True), call(reject(once=True), step(), catch=[step(), reject()])]
        order = [self.random.choice(shipping), step()]
        body = [*self.block(0, least=0), *([call(*order, lasting=True)] if self.chance(0.2) else order)]
        return {"body": body} | self.aftermath("restore", "bulk restore")

    def gathered(self) -> Json:
        members = [call(reject(once=True, together=True), step())] * 2 + [step(broken=True, attempts=1, together=True)]
        branches = [[self.random.choice(members)]] * self.random.randint(2, 4)
        branches += [[step(hold=True, together=True, slow=True)]] * self.chance(0.6)
        body = [*self.block(0, least=0), parallel(*branches, group=self.chance(0.3), fixed=True), step()]
        return {"body": body} | self.aftermath("restore", "bulk restore")

    def interrupted(self) -> Json:
        """Cancelled while a child is in its last step."""
        child = call(*self.block(0, least=0, most=1), step(hold=True, cancel=True))
        return {"body": [*self.block(0, least=0), child], "hook": True} | self.aftermath("restore later", None)

    def posting(self) -> Json:
        """A plain task, or one that turns out too late not to be."""
        late = self.random.choice([[], [step(after_post=True)], [step(after_post=True)], [sleep(10, after_post=True)]])
        return {"body": [*[post(plain=True)] * self.random.randint(1, 2), *late], "fixed": True}

    # Deployments

    def pause(self, send: str, probability: float) -> Block:
        return [wait(send)] * self.chance(probability)

    def deployed(self, *change: Json, ending: str = "rolled back") -> Json:
        # The sooner a job gets there, the more often it does so under the old code.
        before = self.block(1) if self.chance(0.4) else []
        after = [*self.block(0, least=0), *self.pause("changed", 0.85), *self.pause(ending, 0.3), step()]
        body = [*before, *self.pause("changed", 0.15), *change, *after]
        return {"body": [call(*body)] if self.chance(0.2) else body, "hook": True}

    def changed(self) -> Json:
        # Old code takes a renamed wait that the job has passed for an added one, and waits for a second signal.
        renamings = [] if "rolling" in self.features else [self.other_name] * 2
        kinds = [self.other_kind, self.other_signal, self.other_race, self.other_race, self.other_children, *renamings]
        change = self.random.choice(kinds)()
        if "renamed" in change:
            return self.deployed(*[step(added=True)] * self.chance(0.5), change, ending="changed")
        return self.deployed(parallel([change], self.block(0)) if "was" in change and self.chance(0.2) else change)

    def replaced(self) -> Json:
        """A child gets another task or argument."""
        task, other = self.random.sample(self.random.choice([[{}, {}], [{}, {"task": "echo"}]]), 2)
        old, new = call(self.random.choice([step(), wait("changed")]), **task), call(step(), **other)
        lists = call_all([[step()], []], was=call_all([[], []], **task), **other)
        member = call_all([[], [step()], []], old=[0, 1], new=self.random.choice([[2, 1], [1, 2], [0, 2]]))
        winner = first(old, sleep(DAY_MS), new, old=[0, 1], new=[2, 1])
        loser = first(call(sleep(DAY_MS)), old, call(sleep(DAY_MS)), old=[0, 1], new=self.random.choice([[2, 1], [1, 2]]))
        return self.deployed(self.random.choice([new | {"was": old}, lists, member, winner, loser]))

    def dropped(self) -> Json:
        """The job would go on without a child or a signal."""
        if self.chance(0.5):
            return self.deployed(call_all([[step()]], was=call_all([])), step())
        if self.chance(0.5):
            return {"body": [wait("changed", removed=True), *self.block(0, least=0, most=1), step()], "hook": True}
        return self.deployed(wait(self.random.choice(["asked", "changed"]), removed=True), ending="changed")

    def harmless(self) -> Json:
        child = call(self.random.choice([step(), wait("changed")]))
        race = first(child, call(sleep(DAY_MS)), old=[0, 1], new=self.random.choice([[0, 1], [1, 0]]))
        extras = [child, call_all([[], [step()], child["job"]["body"]], shuffle=self.chance(0.7)), race]
        changes = [step(added=True), step(removed=True), *(each | {"extra": True} for each in extras)]
        return self.deployed(self.random.choice(changes) | {"fits": True})

    def versioned(self) -> Json:
        if self.chance(0.45):
            # A job that has passed the version records these after the old path's steps.
            added = [self.random.choice([sleep(0, added=True), call(added=True)])] * self.chance(0.25)
            change = version(*self.paths("rolled back"), added=True)
            return self.deployed(*self.pause("changed", 0.5), *added, change)
        if self.chance(0.5):
            # To the code that still has the version, a job that has never asked for it looks like an old one.
            change = version(*self.paths("rolled back", leading=[1]), removed=True)
            return self.deployed(*self.pause("changed", 0.7), change, *self.pause("rolled back", 0.6))
        # Not all paths let that code tell the two apart, so this job mustn't meet it.
        if "rolling" not in self.features and self.chance(0.4):
            return self.deployed(version(*self.paths("changed"), removed=True), ending="changed")
        change = version(*self.paths("changed"), removed=True, answer=self.chance(0.6))
        return {"body": [change, *self.pause("changed", 0.8), *self.pause("rolled back", 0.5), step()], "hook": True}

    def paths(self, send: str, leading: Container[int] = (0, 1)) -> list[Block]:
        """Both may share a step and a wait, which those in `leading` may begin with."""
        shared = self.random.choice([[], [], [step(shared="load")], [step(shared="load"), wait(send, shared="pause")]])
        paths = []
        for side in range(2):
            own = [self.random.choice([step(), step(), step(body=[step()]), self.instruction(1, is_branch=False)])]
            own += [*self.pause(send, 0.3), *self.block(0, least=0, most=1)]
            paths.append(shared + own if side in leading and self.chance(0.7) else own + shared)
        return paths

    # Changes of code

    def other_kind(self) -> Json:
        kinds = [step(), sleep(10), wait(self.random.choice(["asked", "changed"])), call(step())]
        kinds += [call_all([[], [step()]]), call_all([[], [], []])]
        kinds.append(first(sleep(10), wait(None), sides=[[], []]))
        new, old = self.random.sample(kinds, 2)
        return new | {"was": old}

    def other_signal(self) -> Json:
        return wait("asked", was=wait(self.random.choice(["asked", "changed"])))

    def other_name(self) -> Json:
        return wait("changed", renamed=True, copies=self.random.randint(1, 2))

    def other_race(self) -> Json:
        winner = self.random.choice([wait("asked"), wait("asked"), wait("changed"), wait("changed"), sleep(10), call(step())])
        waits = [winner, wait(None) if winner["do"] == "sleep" else sleep(DAY_MS), wait(None)]
        old, new = self.random.choice([([0, 1], [0, 1, 2]), ([0, 1], [2, 0, 1]), ([1, 0, 2], [1, 0]), ([0, 1], [1, 0])])
        return first(*waits, sides=[self.side() for _ in waits], old=old, new=new)

    def other_children(self) -> Json:
        waits = [call(self.random.choice([step(), step(), wait("changed")])), call(sleep(DAY_MS)), call(sleep(DAY_MS))]
        change = self.random.choice([{"new": [1, 0], "fits": True}, {"new": [2, 0, 1]}])
        return first(*waits, old=[0, 1], **change)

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

    def step_error(self, **keys: object) -> Json:
        return step(broken=True, attempts=self.random.randint(1, 3), **keys)

    def side(self) -> Block:
        return [step(), *self.block(0, least=0, most=1)]

    def step(self, _: int) -> Json:
        passing = step(flaky=self.random.choice([1, 1, 2]))
        exhausted = step(flaky=50, attempts=self.random.randint(1, 3), catch=[step()])
        others = [passing, passing | {"catch": [step()], "rethrow": True}, exhausted, step(keep=True, catch=[step()])]
        # Only after a step is a job known to be a workflow.
        others.append(loop(1, step(), post()) | {"fixed": True})
        return self.random.choice([step(), step(), step(), step(), step(ms=10), *others])

    def sleep(self, _: int) -> Json:
        return sleep(self.random.choice([-5, 0, 1, 10, 10, 30, 30, 60]))

    def wait(self, _: int) -> Json:
        if self.chance(0.3):
            timeout = self.random.choice([-5, 0, 10, 10, 30, 60])
            return wait(self.random.choice([None, "asked", "late"]), timeout_ms=timeout, catch=[step()])
        keys = ({"timeout_ms": DAY_MS} if self.chance(0.3) else {}) | ({"copies": 2} if self.chance(0.15) else {})
        return wait(self.random.choice(["early", "asked", "asked", "changed"]), **keys)

    def call(self, depth: int) -> Json:
        if self.chance(0.3):
            return self.retries()
        if self.chance(0.25):
            return call(step(), reject(once=self.chance(0.5)), catch=self.side())
        return call(*self.block(depth), detach=self.chance(0.2))

    def retries(self) -> Json:
        """Tries a child again after each failure."""
        attempt = call(step(), hook=True)
        for _ in range(self.random.randint(1, 2)):
            between: Block = [step()] * self.chance(0.3)
            attempt = call(step(), reject(), hook=True, slow_hook=self.chance(0.6), catch=[*between, attempt])
        return attempt

    def call_all(self, _: int) -> Json:
        bodies = [self.block(0, least=0, most=1) for _ in range(self.random.randint(2, 3))]
        if self.chance(0.2):
            return call_all([*bodies, [reject()]], catch=self.side())
        return call_all(bodies, shuffle=self.chance(0.6))

    def loop(self, _: int) -> Json:
        return loop(self.random.randint(2, 3), *self.block(0))

    def parallel(self, depth: int) -> Json:
        branches = [self.block(depth, is_branch=True) for _ in range(self.random.randint(2, 3))]
        return parallel(*branches, group=self.chance(0.5))

    def twins(self, _: int) -> Json:
        """Branches that share their code, and come to their waits in another order in each run."""
        return parallel(*([step(ms=ms), wait("asked"), step()] for ms in (20, 1)))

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
        return first(*waits, sides=[self.side() for _ in waits], **keys)
