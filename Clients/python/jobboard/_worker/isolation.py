"""Runs that have a process to themselves. The worker keeps their claims, and reuses the processes."""

from __future__ import annotations

import faulthandler
import functools
import math
import os
import signal
import socket
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from types import FrameType
from typing import TYPE_CHECKING, Any

from jobboard import _integrations
from jobboard._app import App
from jobboard._core.endings import Abandon, Ending
from jobboard._tasks.deadlines import Deadline
from jobboard._worker import once, processes, stacks, workflows
from jobboard._worker.batch_run import new_run
from jobboard._worker.channel import Channel
from jobboard._worker.crashes import Crashed
from jobboard._worker.isolated_context import HAS_ENDED_JOB, HAS_PROGRESSED, IsolatedContext, StepBorder
from jobboard._worker.logs import log
from jobboard._worker.processes import Command, Process, Role
from jobboard._worker.run import Run
from jobboard._worker.settings import WorkerSettings
from jobboard._worker.signals import handling_stops
from jobboard._workflows.running_step import running_step
from jobboard.errors import JobFailed

if TYPE_CHECKING:
    from jobboard._worker.loop import Loop

ROLE = "alone"
#: Seconds from SIGTERM to SIGKILL.
_CLEANUP = 5
#: Processes for suspects. A crash among hundreds of coroutines must not start as many.
_MAX_FOR_SUSPECTS = 8
#: Seconds that a job with `max_run` may wait for a process, and that a process is kept without a job.
_LONGEST_WAIT, _LONGEST_IDLE = 5, 60
#: Seconds after which a job with `max_run` leaves a starting process to the next job, and after which the start has failed.
_SLOW_START, _LONGEST_START = 10, 300


class _IsolatedProcess:
    """A process for one run at a time."""

    def __init__(self, command: Command) -> None:
        ours, theirs = socket.socketpair()
        with theirs:
            self.process = Process(command, ROLE, theirs.fileno())
        self.channel, self.jobs, self.idle_since = Channel(ours), 0, 0.0
        self.is_ready, self.started = False, time.monotonic()

    def receive(self) -> Any:
        # A program that the task has forked may keep the socket open.
        was_alive = self.process.status is None
        if (message := self.channel.receive()) is None and not was_alive:
            raise ConnectionResetError
        return message

    def close(self, timeout: float = 0) -> None:
        self.channel.socket.close()
        self.process.wait(timeout)
        self.process.kill(spare_detached=timeout > 0)

    def retire(self) -> None:
        threading.Thread(target=self.close, args=(5,), name="jobboard-isolation", daemon=True).start()


class Isolation:
    def __init__(self, command: Command, settings: WorkerSettings) -> None:
        self._command, self._settings, self._is_closed = command, settings, False
        self._changed = threading.Condition()
        self._idle: list[_IsolatedProcess] = []
        self._busy = self._starting = 0

    def call(self, run: Run) -> Ending | None:
        """Returns None for a suspect if no process starts, since an app may allow only one instance."""
        try:
            isolated = self._acquire(run)
        except OSError as error:
            cause = f"no process could be started for the task: {error}"
            if not run.rules.isolated:
                log.warning("%s %s was in a crash, but runs beside others: %s", run.job.name, run.job.uuid, cause)
                return None
            run.log_failure(cause)
            return Abandon(run.job, failure=cause, delay=run.delay(error))
        if isolated is None:
            return Abandon(run.job, delay=1, unstarted=True)
        memory = None
        try:
            if run.rules.at_most_once and (refusal := once.refusal(run.state)) is not None:
                memory = 0
                return refusal
            ending, memory = self._converse(isolated, run)
            return ending
        finally:
            isolated.jobs, isolated.idle_since = isolated.jobs + 1, time.monotonic()
            is_reusable = memory is not None and memory <= self._settings.memory and isolated.jobs < self._settings.quota
            if memory is None:
                self._interrupt(isolated, run)
            elif not is_reusable:
                isolated.retire()
            with self._changed:
                self._busy -= 1
                self._idle += [isolated] if is_reusable else []
                self._changed.notify()

    def _acquire(self, run: Run) -> _IsolatedProcess | None:
        """Returns None if the job should go back to the board."""
        with self._changed:
            while True:
                if run.state.is_lost or (run.job.max_run and time.monotonic() - run.state.claimed > _LONGEST_WAIT):
                    return None
                if (isolated := self._take_idle()) is not None:
                    break
                # Starts take the processor, and a short job may free a process meanwhile.
                if self._starting < (os.cpu_count() or 1) and (run.rules.isolated or self._busy < _MAX_FOR_SUSPECTS):
                    break
                self._changed.wait(0.1)
            self._starting += 1
        started = None
        try:
            started = self._start(isolated or _IsolatedProcess(self._command), run)
            return started
        finally:
            with self._changed:
                self._starting -= 1
                self._busy += started is not None
                self._changed.notify()

    def _take_idle(self) -> _IsolatedProcess | None:
        while self._idle:
            if (isolated := self._idle.pop()).process.status is None:
                return isolated
            isolated.close()
        return None

    def _start(self, isolated: _IsolatedProcess, run: Run) -> _IsolatedProcess | None:
        """Waits until the process has imported the app."""
        try:
            while not isolated.is_ready and isolated.receive() is None:
                if (now := time.monotonic()) - isolated.started > _LONGEST_START:
                    raise TimeoutError(f"the app was not imported within {_LONGEST_START} s")
                if run.state.is_lost or (run.job.max_run and now - run.state.claimed > _SLOW_START):
                    # If it were killed, an app that is slow to import could never run such a job.
                    isolated.idle_since = now
                    with self._changed:
                        self._idle.insert(0, isolated)
                    return None
        except OSError as error:
            cause = str(error) if isinstance(error, TimeoutError) else isolated.process.cause()
            # A service manager sends it to all processes, and a starting one has no handler yet.
            is_stopped = isolated.process.status == -signal.SIGTERM
            isolated.close()
            if is_stopped:
                return None
            raise OSError(cause) from None
        isolated.is_ready = True
        return isolated

    def _converse(self, isolated: _IsolatedProcess, run: Run) -> tuple[Ending, int | None]:
        """Returns the ending, and the process's memory unless it must be killed."""
        job, told = run.job, (False, 0.0)
        run.began = time.monotonic()
        try:
            isolated.channel.send(job)
            while type(message := isolated.receive()) is not tuple:
                if isinstance(message, Deadline):
                    run.state.note_deadline(message)
                elif isinstance(message, StepBorder):
                    run.state.note_attempt(*message)
                elif message == HAS_ENDED_JOB:
                    run.state.has_ended_job = True
                    run.state.tell_of_ending(run.context.fence)
                elif message == HAS_PROGRESSED:
                    run.state.note_progress()
                elif message is not None:
                    run.state.count_waits(message)
                if self._is_closed or (run.state.is_lost and not run.state.has_ended_job):
                    return Abandon(job), None
                if time.monotonic() > run.began + run.time_limit:
                    return run.timed_out(isolated.process.stacks()), None
                if told != (told := _reasons_to_stop(run)) and any(told):
                    isolated.process.send(signal.SIGTERM)
            ending, memory = message
            ending.claim = job
            return ending, memory
        except OSError:
            return _crashed(run, isolated.process.cause()), None

    def _interrupt(self, isolated: _IsolatedProcess, run: Run) -> None:
        """Tells the task to end, and waits until it has: the work ends before its claim does."""
        with suppress(OSError):
            isolated.channel.send(None)
        isolated.channel.socket.close()
        # A suspect that would otherwise run in a thread gets a thread's time to notice `lost`.
        if not (run.rules.isolated or run.is_async):
            end = min(time.monotonic() + self._settings.grace, run.began + (run.rules.timeout or math.inf))
            while isolated.process.status is None and not self._is_closed and time.monotonic() < end:
                isolated.process.wait(0.1)
        isolated.process.kill(_CLEANUP)

    def trim(self) -> None:
        """Ends a process that has been idle for long."""
        with self._changed:
            if self._idle and time.monotonic() - self._idle[0].idle_since > _LONGEST_IDLE:
                self._idle.pop(0).retire()

    def close(self, pulse: Callable[[], None]) -> None:
        """Ends all runs, and waits for their cleanup."""
        with self._changed:
            self._is_closed = True
            while self._busy:
                pulse()
                self._changed.wait(0.1)
            idle, self._idle = self._idle, []
        for isolated in idle:
            isolated.channel.socket.close()
        for isolated in idle:
            isolated.close(5 if isolated.is_ready else 0)


def _crashed(run: Run, cause: str) -> Ending:
    """A crash counts against the steps that were running, or else against the job."""
    if not run.state.attempts or run.rules.at_most_once:
        run.log_failure(cause)
        return Crashed(run.job, cause, is_guilty=True, delay=run.delay(JobFailed(cause)))
    names = ", ".join(map(repr, run.state.attempts))
    run.report(cause, f" has crashed in the step {names}, so its outcome is unknown:\n{cause}", run.state.attempts.values())
    stack, _, reason = cause.rpartition("\n")
    return workflows.unknown_outcome(run.state, run.state.attempts.values(), "Crashed", reason, stack)


def _reasons_to_stop(run: Run) -> tuple[bool, float]:
    """Whether the worker is stopping, and the deadline of a step that is late, or 0."""
    deadline = run.state.deadline or Deadline(math.inf)
    is_late = run.rules.isolated and deadline.step is not None and deadline.time <= time.monotonic()
    return run.state.is_stopping(), deadline.time if is_late else 0


def serve(app: App, role: Role) -> None:
    """The other side: runs jobs in the main thread until the worker hangs up."""
    channel = Channel(socket.socket(fileno=role.channel))
    channel.socket.settimeout(None)
    run: Run | None = None

    @functools.cache
    def loop() -> Loop:
        from jobboard._worker.loop import Loop

        return Loop()

    def dump(_: int, frame: FrameType | None) -> None:
        """faulthandler knows neither coroutines nor greenlets, but also works while a task holds the GIL."""
        stack = run.stack(loop()) if run is not None and run.task is not None else stacks.of_interrupted(frame)
        os.write(role.dump, f"\n\n{stack}".encode(errors="replace"))

    def stop(number: int, _: object) -> None:
        """The worker decides when to stop, though a service manager may signal all processes."""
        if run is not None and run.state.is_lost and run.verdict is None:
            run.end(Abandon(run.job))
            _integrations.disown(run.job)
            if run.task is None and not run.is_async:
                raise SystemExit(128 + number)
        elif run is not None and number == signal.SIGTERM:
            if (deadline := run.state.deadline) is None or deadline.time > time.monotonic():
                run.state.is_stopping = lambda: True
            elif (step := running_step.get()) is not None:
                step.interrupt()

    faulthandler.unregister(signal.SIGURG)
    signal.signal(signal.SIGURG, dump)
    faulthandler.register(signal.SIGURG, role.dump, chain=True)
    # Python runs a handler only once the system call has returned.
    signal.siginterrupt(signal.SIGURG, True)
    _integrations.start()
    answer: object = "ready"
    with handling_stops(stop):
        while True:
            try:
                channel.send(answer)
                if (job := channel.receive()) is None:
                    return
            except OSError:
                return
            run = new_run(app, IsolatedContext(job, app._connection(), channel))
            ending = run.call(loop)
            if run.interrupt is not None:
                ending = Abandon(job, failure="KeyboardInterrupt", delay=run.delay(run.interrupt))
            # The task may have put anything into the job's details, and the worker has its own copy.
            del ending.claim
            answer, run = (ending, processes.memory()), None
