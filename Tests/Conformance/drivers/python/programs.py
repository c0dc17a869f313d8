"""Interprets generated programs, in threads or with asyncio. Tests/Conformance/programs/README.md defines the instructions."""

import asyncio
import contextvars
import functools
import os
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import jobboard
from jobboard.errors import InvalidArgument
from program_run import FINAL, Run, rotated, seconds


class Threads(Run):
    def block(self, instructions):
        for given in self.current(instructions):
            if given["do"] == "parallel":
                self.parallel(given["branches"])
            elif given["do"] == "emit":
                if self.emit(given):
                    self.run.progress(self.token(given))
            elif given["do"] == "post":
                try:
                    self.post(given)
                except InvalidArgument:
                    self.run.step(given["name"], functools.partial(self.post, given))
            elif given["do"] == "continue":
                self.run.continue_with(**given["job"])
            elif given["do"] == "block":
                self.note("passed", given)
                self.block(given["body"])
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
            with self.unwinding(given):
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
            case "wait" if "request" in given:
                reply = self.reply(given, request := run.next_request(name, seconds(given.get("timeout_ms"))))
                if given["request"] != "ignore":
                    getattr(request, given["request"])(reply)
                return request.value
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
        self.block(given.get("opening", []))
        if given.get("broken") and not self.gate(given).result():
            self.fail(given, "broken")
        self.begin_step(given)
        self.block(given.get("body", []))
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
            elif given["do"] == "emit":
                if self.emit(given):
                    await self.run.aprogress(self.token(given))
            elif given["do"] == "post":
                try:
                    self.post(given)
                except InvalidArgument:
                    await self.run.astep(given["name"], functools.partial(self.post, given))
            elif given["do"] == "continue":
                self.run.continue_with(**given["job"])
            elif given["do"] == "block":
                self.note("passed", given)
                await self.block(given["body"])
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
            with self.unwinding(given):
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
            case "wait" if "request" in given:
                reply = self.reply(given, request := await run.anext_request(name, seconds(given.get("timeout_ms"))))
                if given["request"] != "ignore":
                    await getattr(request, f"a{given['request']}")(reply)
                return request.value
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
        await self.block(given.get("opening", []))
        if given.get("broken") and not await self.hold(given):
            self.fail(given, "broken")
        self.begin_step(given)
        await self.block(given.get("body", []))
        if "ms" in given:
            await asyncio.sleep(seconds(given["ms"]))
        if given.get("hold"):
            await self.hold(given)
        return self.end_step(given)


Interpreter = Coroutines if os.environ.get("DRIVER_STYLE") == "asyncio" else Threads


def define(app, say):
    def begin(at):
        run = Interpreter(task, say)
        run.note("began", {"at": at}, run.run.job.last_progress or "")
        return run

    def in_threads(at, body, extra=False):
        begin(at).block(body)
        return at

    async def in_coroutines(at, body, extra=False):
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
