"""Makes programs for strict apps: those of generator.py that need no guess, and some for each rule in README.md."""

from Conformance.programs.generator import DAY_MS, Block, Generator, Json, call, call_all, parallel, reject, sleep, step, wait

#: The steps after a stop's gate. A worker may take a moment to notice its signal, but not as long as all these.
CHAIN = 10


def generate_strict(seed: int, features: frozenset[str]) -> Json:
    return {"seed": seed} | _StrictGenerator(seed, features).program()


class _StrictGenerator(Generator):
    def program(self) -> Json:
        fates = {self.plain: 7, self.cancelled: 4, self.failing: 2, self.orphaned: 0.5, self.shared: 0.5}
        fates |= {self.looping: "continue" in self.features, self.renewed: "continue" in self.features}
        fates |= {self.deployed: "version" in self.features, self.changed: 6 * ("rollback" in self.features)}
        fates |= {self.stopped: 2 * ("stop" in self.features), self.refunded: 2, self.gathered: 2, self.interrupted: 1}
        return self.random.choices(list(fates), list(fates.values()))[0]()

    # Whole programs

    def failing(self) -> Json:
        program = super().failing()
        return program | {"after": "bulk restore"} if program.get("after") == "restore" and self.chance(0.5) else program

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

    def changed(self) -> Json:
        kinds = [self.other_kind, self.other_signal, self.other_name, self.other_race]
        change = self.random.choice([*kinds, self.other_name, self.other_race, self.other_children])()
        added = [step(added=True)] * ("renamed" in change and "added" in self.features and self.chance(0.5))
        if "was" in change and self.chance(0.2):
            change = parallel([change], self.block(0))
        # The sooner a job gets there, the more often it does so under the old code.
        before = self.block(1) if self.chance(0.4) else []
        body = [*before, *added, change, *self.block(0, least=0), *[wait("changed")] * self.chance(0.85), step()]
        return {"body": [call(*body)] if self.chance(0.2) else body, "hook": True}

    # Changes of code

    def other_kind(self) -> Json:
        kinds = [step(), sleep(10), wait(self.random.choice(["asked", "changed"])), call(step())]
        kinds += [call_all([[], [step()]]), call_all([[], [], []])]
        if "first" in self.features:
            kinds.append({"do": "first", "waits": [sleep(10), wait(None)], "sides": [[], []]})
        new, old = self.random.sample(kinds, 2)
        return new | {"was": old}

    def other_signal(self) -> Json:
        return wait("asked", was=wait(self.random.choice(["asked", "changed"])))

    def other_name(self) -> Json:
        return wait("changed", renamed=True, copies=self.random.randint(1, 2))

    def other_race(self) -> Json:
        if "first" not in self.features:
            return self.other_kind()
        winner = self.random.choice([wait("asked"), wait("asked"), wait("changed"), wait("changed"), sleep(10), call(step())])
        waits = [winner, wait(None) if winner["do"] == "sleep" else sleep(DAY_MS), wait(None)]
        old, new = self.random.choice([([0, 1], [0, 1, 2]), ([0, 1], [2, 0, 1]), ([1, 0, 2], [1, 0]), ([0, 1], [1, 0])])
        return {"do": "first", "waits": waits, "sides": [self.side() for _ in waits], "old": old, "new": new}

    def other_children(self) -> Json:
        if "first" not in self.features:
            return self.other_kind()
        waits = [call(self.random.choice([step(), step(), wait("changed")])), call(sleep(DAY_MS)), call(sleep(DAY_MS))]
        change = self.random.choice([{"new": [1, 0], "fits": True}, {"new": [2, 0, 1]}])
        return {"do": "first", "waits": waits, "sides": [[step()] for _ in waits], "old": [0, 1], **change}

    # Parts

    def step_error(self, **keys: object) -> Json:
        return step(broken=True, attempts=self.random.randint(1, 3), **keys)

    def step(self, _: int) -> Json:
        passing = step(flaky=self.random.choice([1, 1, 2]))
        exhausted = step(flaky=50, attempts=self.random.randint(1, 3), catch=[step()])
        others = [passing, passing | {"catch": [step()], "rethrow": True}, exhausted, {"do": "post"}]
        return self.random.choice([step(), step(), step(), step(), step(ms=10), *others])

    def twins(self, _: int) -> Json:
        """A strict app gives each branch's waits their own names."""
        return parallel(*([step(ms=ms), wait("asked"), step()] for ms in (20, 1)))

    def call(self, depth: int) -> Json:
        return self.retries() if self.chance(0.3) else super().call(depth)

    def retries(self) -> Json:
        """Tries a child again after each failure."""
        attempt = call(step(), hook=True)
        for _ in range(self.random.randint(1, 2)):
            between: Block = [step()] * self.chance(0.3)
            attempt = call(step(), reject(), hook=True, slow_hook=self.chance(0.6), catch=[*between, attempt])
        return attempt
