"""The one event loop of a process. Its thread is a daemon, so that a stuck handler can't block the exit."""

from __future__ import annotations

import asyncio
import concurrent.futures
import contextvars
import functools
import threading
import time
import weakref
from collections.abc import Awaitable, Callable, Coroutine, Iterator
from contextlib import AbstractAsyncContextManager, contextmanager, suppress
from typing import Any, TypeVar

from jobboard._core.running import running
from jobboard._worker.logs import log
from jobboard._workflows.running_step import Caller, running_step, this_thread
from jobboard.models import Job

_T = TypeVar("_T")
#: Seconds that a program gets to exit after its task has ended it.
_EXIT = 1


class _Executor(concurrent.futures.ThreadPoolExecutor):
    """Tells runs and steps of their calls, since cancelling a coroutine doesn't end the thread that it waits for."""

    def submit(self, function: Callable[..., _T], /, *args: Any, **kwargs: Any) -> concurrent.futures.Future[_T]:
        caller = Caller()

        def call() -> _T:
            this_thread.caller = caller
            return function(*args, **kwargs)

        def cancel() -> bool:
            # It is called when the coroutine is cancelled, and has no effect on a running thread.
            caller.left = min(caller.left, time.monotonic())
            return (found := reference()) is None or concurrent.futures.Future.cancel(found)

        reference = weakref.ref(future := super().submit(call))
        vars(future).update(caller=caller, cancel=cancel)
        context = running.get()
        for owner in filter(None, (context and context._state, running_step.get())):
            owner.threads.add(future)
            future.add_done_callback(owner.threads.discard)
        return future


def _new_task(loop: asyncio.AbstractEventLoop, coroutine: Any, **options: Any) -> asyncio.Task[Any]:
    """Tells runs of their tasks, since a job is not suspended while one of them can go on."""
    task = asyncio.Task(coroutine, loop=loop, **options)
    if (context := running.get()) is not None:
        context._state.tasks.add(task)
        task.add_done_callback(context._state.tasks.discard)
    return task


async def _captured(awaitable: Awaitable[Any]) -> tuple[Any, BaseException | None]:
    """A future would change some exceptions, and others would stop the loop."""
    try:
        return await awaitable, None
    except BaseException as error:
        return None, error


class Loop:
    def __init__(self) -> None:
        self._loop = asyncio.new_event_loop()
        self._loop.set_default_executor(_Executor(thread_name_prefix="asyncio"))
        self._loop.set_task_factory(_new_task)
        self._tasks: set[asyncio.Task[None]] = set()
        #: The programs that runs have started.
        self._programs: dict[asyncio.SubprocessTransport, Job] = {}
        for name in ("subprocess_exec", "subprocess_shell"):
            # A loop of another library may not allow it.
            with suppress(AttributeError):
                setattr(self._loop, name, functools.partial(self._start_program, getattr(self._loop, name)))
        self._is_closed = False
        #: When the probe was sent that the loop has not reached yet.
        self._probed: float | None = None
        self.thread = threading.Thread(target=self._run, name="jobboard-loop", daemon=True)
        self.thread.start()

    def _run(self) -> None:
        loop = self._loop
        while not self._is_closed:
            try:
                loop.run_forever()
            except (SystemExit, KeyboardInterrupt):
                # From a task that a handler has started. The other handlers must continue.
                continue
        for task in (tasks := asyncio.all_tasks(loop)):
            task.cancel()
        if tasks:
            loop.run_until_complete(asyncio.wait(tasks))
        loop.run_until_complete(loop.shutdown_asyncgens())
        loop.close()

    async def _start_program(self, start: Callable[..., Awaitable[Any]], /, *args: Any, **kwargs: Any) -> Any:
        transport, protocol = await start(*args, **kwargs)
        if (context := running.get()) is not None:
            self._programs = {each: job for each, job in self._programs.items() if each.get_returncode() is None}
            self._programs[transport] = context.job
        return transport, protocol

    def warn_of_programs(self, job: Job) -> None:
        """For a run that was stopped. Cancelling a coroutine doesn't end the program that it waits for."""

        def warn() -> None:
            for program, owner in self._programs.items():
                if owner is job and program.get_returncode() is None:
                    text = "%s %s was stopped, but its program (pid %d) still runs; kill it in a finally, or use isolated=True"
                    log.warning(text, job.name, job.uuid, program.get_pid())

        # The event loop may have ended.
        with suppress(RuntimeError):
            self._loop.call_soon_threadsafe(self._loop.call_later, _EXIT, warn)

    def start(self, make: Callable[[], Coroutine[Any, Any, None]]) -> None:
        """Runs a coroutine in a fresh context."""

        def create() -> None:
            task = self._loop.create_task(make())
            self._tasks.add(task)
            task.add_done_callback(self._tasks.discard)

        self._loop.call_soon_threadsafe(create, context=contextvars.Context())

    def wait(self, awaitable: Awaitable[_T]) -> _T:
        """Awaits something on behalf of another thread, in a copy of its context."""
        result: _T
        result, error = asyncio.run_coroutine_threadsafe(_captured(awaitable), self._loop).result()
        if error is not None:
            raise error
        return result

    @contextmanager
    def entering(self, manager: AbstractAsyncContextManager[Any]) -> Iterator[None]:
        """`async with` on behalf of another thread, which also gets the context variables that the manager sets."""
        entered: concurrent.futures.Future[Any] = concurrent.futures.Future()
        left: concurrent.futures.Future[BaseException | None] = concurrent.futures.Future()

        async def stay_inside() -> None:
            async with manager:
                entered.set_result(contextvars.copy_context())
                if (error := await asyncio.wrap_future(left)) is not None:
                    raise error

        staying = asyncio.run_coroutine_threadsafe(_captured(stay_inside()), self._loop)
        concurrent.futures.wait([entered, staying], return_when=concurrent.futures.FIRST_COMPLETED)
        if entered.done():
            for variable, value in entered.result().items():
                variable.set(value)
            try:
                yield
            except BaseException as raised:
                left.set_result(raised)
            else:
                left.set_result(None)
        if (error := staying.result()[1]) is not None:
            raise error

    def blocked_for(self) -> float:
        """Seconds in which the loop has not got round to anything new. Call it regularly."""
        if (probed := self._probed) is not None:
            return time.monotonic() - probed
        self._probed = time.monotonic()
        self._loop.call_soon_threadsafe(setattr, self, "_probed", None)
        return 0

    def is_running(self, task: object) -> bool:
        return task is not None and asyncio.current_task(self._loop) is task

    def close(self) -> None:
        """Cancels coroutines and gives them a moment to clean up."""
        self._is_closed = True
        with suppress(RuntimeError):
            self._loop.call_soon_threadsafe(self._loop.stop)
        self.thread.join(2)
