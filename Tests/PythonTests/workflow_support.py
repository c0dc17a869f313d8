"""What the tests of workflows' laws share."""

import asyncio
import contextvars
import inspect
from concurrent.futures import ThreadPoolExecutor

import jobboard
import pytest

STYLES = pytest.mark.parametrize("style", ["threads", "asyncio"])


def steps_of(client, job):
    """Without the marks of calls."""
    return [step for step in client.steps(job) if not step.name.startswith(("$retry#parts:#calls:", "$retry#parts:#empty:"))]


def states(client, job):
    return {step.name: step.state for step in steps_of(client, job)}


def warnings(caplog, words):
    return [record.getMessage() for record in caplog.records if record.levelname == "WARNING" and words in record.getMessage()]


def _finished(coroutine):
    """Runs one that never really waits."""
    try:
        coroutine.send(None)
    except StopIteration as end:
        return end.value
    raise AssertionError("it has awaited something")


class Calls:
    """Lets one program run in threads and as coroutines: `await calls.sleep(...)` is `run.sleep` or `run.asleep`."""

    def __init__(self, style):
        self.run, self._has_threads = jobboard.current(), style == "threads"

    def __getattr__(self, name):
        async def call(*args, **kwargs):
            result = getattr(self.run, name if self._has_threads else f"a{name}")(*args, **kwargs)
            return await result if inspect.isawaitable(result) else result

        return call

    async def blocking(self, name, function):
        """A step whose function blocks."""
        return await self.step(name, function if self._has_threads else lambda: asyncio.to_thread(function))

    async def together(self, *coroutines, has_context=False):
        """`has_context`: a thread gets a copy of the run's context, which makes its call a known branch."""
        if not self._has_threads:
            return await asyncio.gather(*coroutines)
        with ThreadPoolExecutor(len(coroutines)) as pool:
            contexts = [contextvars.copy_context() if has_context else contextvars.Context() for _ in coroutines]
            return list(pool.map(lambda context, each: context.run(_finished, each), contexts, coroutines))


def task(app, style, **options):
    """Registers `async def program(calls, **details)`."""

    def register(program):
        async def in_coroutines(**details):
            return await program(Calls(style), **details)

        def in_threads(**details):
            return _finished(program(Calls(style), **details))

        return app.task(name=program.__name__, **options)(in_threads if style == "threads" else in_coroutines)

    return register
