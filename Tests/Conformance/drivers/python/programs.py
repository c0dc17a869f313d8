"""Interprets generated programs, in threads or with asyncio. Tests/Conformance/programs/README.md defines the instructions."""

import asyncio
import contextvars
import functools
import os
import time
from collections import Counter
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import suppress

import jobboard
from jobboard.errors import InvalidArgument, StepFailed

_gates = {}
_tries = Counter()


class Declined(Exception):
    pass


class Flaky(Exception):
    pass


#: What a program can catch.
FINAL = (StepFailed, TimeoutError, jobboard.JobFailed)


def open_gate(name, is_restored):
    _gates.pop(name).set_result(is_restored)


def seconds(ms):
    return None if ms is None else ms / 1000


def rotated(items, turn):
    return items[turn:] + items[:turn]


class Run:
    """What both interpreters share."""

    #: Which of `first`, `continue`, `version` and `added` it knows.
    calls = ("first", "continue", "version", "added")

    def __init__(self, task, say):
        self.task, self.say, self.run = task, say, jobboard.current()

    def note(self, event, given, value=""):
        self.say(event=event, at=given["at"], uuid=self.run.job.uuid, fence=self.run.fence, value=value)

    def token(self, given):
        return f"{given['at']}@{self.run.fence}"

    def gate(self, given):
        gate = _gates[self.token(given)] = Future()
        self.note("held", given)
        return gate

    def child(self, details, given):
        options = {"key": given["key"]} if "key" in given else {}
        if "hook" in given:
            hook = {"at": given["hook"]} | ({"hold": True} if given.get("slow_hook") else {})
            options["on_trash"] = self.task.app.tasks["compensate"].job(**hook)
        return self.task.using(**options).job(**details)

    def post(self, given):
        self.task.post(**given["job"])
        self.note("effect", given)
        return self.token(given)

    def current(self, instructions):
        is_old = os.environ.get("DRIVER_OLD_CODE") == "1"
        return [given.get("was", given) if is_old else given for given in instructions]

    def step_options(self, given):
        return {"keep_on": Declined, "attempts": given.get("attempts")}

    def children(self, given):
        """In this run's order, and by how much that is rotated."""
        turn = self.run.fence % len(given["jobs"]) if given.get("shuffle") else 0
        return rotated([self.child(details, given) for details in given["jobs"]], turn), turn

    def member(self, given):
        if given["do"] == "call":
            return jobboard.Call(self.child(given["job"], given), detach=given.get("detach", False))
        return jobboard.Sleep(seconds(given["ms"])) if given["do"] == "sleep" else jobboard.WaitFor(given["signal"])

    def after_first(self, given, index, value):
        winner = given["waits"][index]
        self.note("saw", winner, "slept" if winner["do"] == "sleep" else value)
        return str(index)

    def is_old(self, given):
        """Whether it plays the code from before this instruction was added."""
        is_old = (given["do"] == "version" or "added" in given) and os.environ.get("DRIVER_OLD_CODE") == "1"
        if is_old and "sides" in given:
            self.note("passed", given)
        return is_old

    def begin_step(self, given):
        if _tries[given["at"]] < given.get("flaky", 0):
            self.fail(given, "flaky")

    def fail(self, given, word):
        _tries[given["at"]] += 1
        self.note("tried", given, self.token(given))
        raise Flaky(f"{word} {self.token(given)}")

    def end_step(self, given):
        self.note("effect", given)
        if given.get("keep"):
            raise Declined(self.token(given))
        return self.token(given)

    def reject(self, given):
        self.note("rejected", given)
        raise jobboard.Reject("as planned")

    def after_outcome(self, given, outcome):
        """Returns the block that follows."""
        self.note("saw", given, outcome)
        return given["sides"][int(outcome)] if "sides" in given else []

    def after_error(self, given, error):
        if isinstance(error, StepFailed):
            self.note("saw", given, f"kept:{error.details['message']}")
        else:
            self.note("saw", given, "timed_out" if isinstance(error, TimeoutError) else "failed")
        if "catch" not in given:
            raise error
        return given["catch"]


class Threads(Run):
    def block(self, instructions):
        for given in self.current(instructions):
            if given["do"] == "parallel":
                self.parallel(given["branches"])
            elif given["do"] == "post" and not self.is_old(given):
                try:
                    self.post(given)
                except InvalidArgument:
                    self.run.step(given["name"], functools.partial(self.post, given))
            elif given["do"] == "continue":
                self.run.continue_with(**given["job"])
            elif self.is_old(given):
                self.block(given.get("sides", [[]])[0])
            elif given["do"] != "reject":
                self.observe(given)
            elif not (given.get("once") and self.gate(given).result()):
                self.reject(given)

    def parallel(self, branches):
        with ThreadPoolExecutor(len(branches)) as pool:
            for future in [pool.submit(contextvars.copy_context().run, self.block, branch) for branch in branches]:
                future.result()

    def observe(self, given):
        passed_on = None
        try:
            following = self.after_outcome(given, self.perform(given))
        except FINAL as error:
            following, passed_on = self.after_error(given, error), error if given.get("rethrow") else None
        self.block(following)
        if passed_on is not None:
            raise passed_on

    def perform(self, given):
        run, name = self.run, given["name"]
        if given["do"] == "step":
            return run.step(name, lambda: self.work(given), **self.step_options(given))
        if given["do"] == "version":
            return str(int(run.version(name)))
        self.note("asked", given)
        match given["do"]:
            case "sleep":
                run.sleep(name, seconds(given["ms"]))
                return "slept"
            case "wait":
                timeout = None if given.get("once") and self.gate(given).result() else given.get("timeout_ms")
                return run.wait_for(name, seconds(timeout), signal=given["signal"])
            case "call":
                return run.call(name, self.child(given["job"], given), detach=given.get("detach", False))
            case "call_all":
                jobs, turn = self.children(given)
                return ",".join(rotated(run.call_all(name, jobs), -turn))
            case "first":
                return self.after_first(given, *run.first(name, *map(self.member, given["waits"])))
        raise jobboard.Reject(f"unknown instruction {given['do']}")

    def work(self, given):
        if given.get("broken") and not self.gate(given).result():
            self.fail(given, "broken")
        self.begin_step(given)
        if "ms" in given:
            time.sleep(seconds(given["ms"]))
        if given.get("hold"):
            self.gate(given).result()
        return self.end_step(given)


class Coroutines(Run):
    async def hold(self, given):
        """Like a request that has been sent, it ignores a cancel."""
        gate = asyncio.wrap_future(self.gate(given))
        while not gate.done():
            with suppress(asyncio.CancelledError):
                await asyncio.shield(gate)
        return gate.result()

    async def block(self, instructions):
        for given in self.current(instructions):
            if given["do"] == "parallel":
                await self.parallel(given)
            elif given["do"] == "post" and not self.is_old(given):
                try:
                    self.post(given)
                except InvalidArgument:
                    await self.run.astep(given["name"], functools.partial(self.post, given))
            elif given["do"] == "continue":
                self.run.continue_with(**given["job"])
            elif self.is_old(given):
                await self.block(given.get("sides", [[]])[0])
            elif given["do"] != "reject":
                await self.observe(given)
            elif not (given.get("once") and await self.hold(given)):
                self.reject(given)

    async def parallel(self, given):
        if given.get("group") and hasattr(asyncio, "TaskGroup"):
            async with asyncio.TaskGroup() as group:
                for branch in given["branches"]:
                    group.create_task(self.block(branch))
        else:
            await asyncio.gather(*map(self.block, given["branches"]))

    async def observe(self, given):
        passed_on = None
        try:
            following = self.after_outcome(given, await self.perform(given))
        except FINAL as error:
            following, passed_on = self.after_error(given, error), error if given.get("rethrow") else None
        await self.block(following)
        if passed_on is not None:
            raise passed_on

    async def perform(self, given):
        run, name = self.run, given["name"]
        if given["do"] == "step":
            return await run.astep(name, lambda: self.work(given), **self.step_options(given))
        if given["do"] == "version":
            return str(int(await run.aversion(name)))
        self.note("asked", given)
        match given["do"]:
            case "sleep":
                await run.asleep(name, seconds(given["ms"]))
                return "slept"
            case "wait":
                timeout = None if given.get("once") and await self.hold(given) else given.get("timeout_ms")
                return await run.await_for(name, seconds(timeout), signal=given["signal"])
            case "call":
                return await run.acall(name, self.child(given["job"], given), detach=given.get("detach", False))
            case "call_all":
                jobs, turn = self.children(given)
                return ",".join(rotated(await run.acall_all(name, jobs), -turn))
            case "first":
                return self.after_first(given, *await run.afirst(name, *map(self.member, given["waits"])))
            case "race":
                return str(await self.race(given))
        raise jobboard.Reject(f"unknown instruction {given['do']}")

    async def race(self, given):
        tasks = [asyncio.ensure_future(self.observe(wait)) for wait in given["waits"]]
        try:
            if given.get("errors"):
                try:
                    await asyncio.gather(*tasks)
                except jobboard.JobFailed as error:
                    return [task.done() and task.exception() for task in tasks].index(error)
            done, _ = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
            winner = min(map(tasks.index, done))
            tasks[winner].result()
            return winner
        finally:
            for task in tasks:
                task.cancel()

    async def work(self, given):
        if given.get("broken") and not await self.hold(given):
            self.fail(given, "broken")
        self.begin_step(given)
        if "ms" in given:
            await asyncio.sleep(seconds(given["ms"]))
        if given.get("hold"):
            await self.hold(given)
        return self.end_step(given)


Interpreter = Coroutines if os.environ.get("DRIVER_STYLE") == "asyncio" else Threads


def define(app, say):
    def begin(at):
        run = Interpreter(task, say)
        run.note("began", {"at": at})
        return run

    def in_threads(at, body):
        begin(at).block(body)
        return at

    async def in_coroutines(at, body):
        await begin(at).block(body)
        return at

    timeout = int(os.environ["DRIVER_TIMEOUT_MS"]) / 1000 if "DRIVER_TIMEOUT_MS" in os.environ else None
    task = app.task(name="program", timeout=timeout)(in_threads if Interpreter is Threads else in_coroutines)

    @app.task(name="compensate")
    def compensate(at, hold=False):
        run, given = Run(task, say), {"at": at}
        if hold:
            run.gate(given).result()
        steps = [step for parent in run.run.parents() for step in parent.steps or () if not step.attempt_of]
        run.note("undoes", given, ",".join(f"{step.name}={step.state}" for step in steps))
        run.note("compensated", given, ",".join(step.name for step in steps))
