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
from typing import TYPE_CHECKING, Any, cast

from jobboard import _integrations
from jobboard._app import App
from jobboard._client import Client, Session
from jobboard._core.endings import Abandon, Ending
from jobboard._tasks.deadlines import Deadline
from jobboard._tasks.run_state import RunState
from jobboard._worker import once, processes, stacks
from jobboard._worker.actions import WorkerSettings
from jobboard._worker.channel import Channel
from jobboard._worker.crashes import Crashed
from jobboard._worker.logs import log
from jobboard._worker.processes import Command, Process, Role
from jobboard._worker.run import Run
from jobboard._worker.signals import handling_stops
from jobboard._workflows.context import Context
from jobboard._workflows.running_step import current_step
from jobboard.errors import JobFailed
from jobboard.models import Job

if TYPE_CHECKING:
    from jobboard._worker.loop import Loop

ROLE = "alone"
#: Seconds from SIGTERM to SIGKILL.
_CLEANUP = 5
_HAS_ENDED_JOB, _HAS_PROGRESSED = "ended", "progressed"
#: Processes for suspects. A crash among hundreds of coroutines must not start as many.
_MAX_FOR_SUSPECTS = 8
#: Seconds that a job with `max_run` may wait for a process, and that a process is kept without a job.
_LONGEST_WAIT, _LONGEST_IDLE = 5, 60
#: Seconds after which a job with `max_run` leaves a starting process to the next job, and after which the start has failed.
_SLOW_START, _LONGEST_START = 10, 300


class _Cell:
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
        self._idle: list[_Cell] = []
        self._busy = self._starting = 0

    def call(self, run: Run) -> Ending | None:
        """Returns None for a suspect if no process starts, since an app may allow only one instance."""
        try:
            cell = self._acquire(run)
        except OSError as error:
            cause = f"no process could be started for the task: {error}"
            if not run.rules.isolated:
                log.warning("%s %s was in a crash, but runs beside others: %s", run.job.name, run.job.uuid, cause)
                return None
            run.log_failure(cause)
            return Abandon(run.job, failure=cause, delay=run.delay(error))
        if cell is None:
            return Abandon(run.job, delay=1, unstarted=True)
        memory = None
        try:
            if run.rules.at_most_once and (refusal := once.refusal(run.state)) is not None:
                memory = 0
                return refusal
            ending, memory = self._converse(cell, run)
            return ending
        finally:
            cell.jobs, cell.idle_since = cell.jobs + 1, time.monotonic()
            is_reusable = memory is not None and memory <= self._settings.memory and cell.jobs < self._settings.quota
            if memory is None:
                self._interrupt(cell, run)
            elif not is_reusable:
                cell.retire()
            with self._changed:
                self._busy -= 1
                self._idle += [cell] if is_reusable else []
                self._changed.notify()

    def _acquire(self, run: Run) -> _Cell | None:
        """Returns None if the job should go back to the board."""
        with self._changed:
            while True:
                if run.state.is_lost or (run.job.max_run and time.monotonic() - run.state.claimed > _LONGEST_WAIT):
                    return None
                if (cell := self._take_idle()) is not None:
                    break
                # Starts take the processor, and a short job may free a process meanwhile.
                if self._starting < (os.cpu_count() or 1) and (run.rules.isolated or self._busy < _MAX_FOR_SUSPECTS):
                    break
                self._changed.wait(0.1)
            self._starting += 1
        started = None
        try:
            started = self._start(cell or _Cell(self._command), run)
            return started
        finally:
            with self._changed:
                self._starting -= 1
                self._busy += started is not None
                self._changed.notify()

    def _take_idle(self) -> _Cell | None:
        while self._idle:
            if (cell := self._idle.pop()).process.status is None:
                return cell
            cell.close()
        return None

    def _start(self, cell: _Cell, run: Run) -> _Cell | None:
        """Waits until the process has imported the app."""
        try:
            while not cell.is_ready and cell.receive() is None:
                if (now := time.monotonic()) - cell.started > _LONGEST_START:
                    raise TimeoutError(f"the app was not imported within {_LONGEST_START} s")
                if run.state.is_lost or (run.job.max_run and now - run.state.claimed > _SLOW_START):
                    # If it were killed, an app that is slow to import could never run such a job.
                    cell.idle_since = now
                    with self._changed:
                        self._idle.insert(0, cell)
                    return None
        except OSError as error:
            cause = str(error) if isinstance(error, TimeoutError) else cell.process.cause()
            # A service manager sends it to all processes, and a starting one has no handler yet.
            is_stopped = cell.process.status == -signal.SIGTERM
            cell.close()
            if is_stopped:
                return None
            raise OSError(cause) from None
        cell.is_ready = True
        return cell

    def _converse(self, cell: _Cell, run: Run) -> tuple[Ending, int | None]:
        """Returns the ending, and the process's memory unless it must be killed."""
        job, told = run.job, (False, 0.0)
        run.began = time.monotonic()
        try:
            cell.channel.send(job)
            while type(message := cell.receive()) is not tuple:
                if isinstance(message, Deadline):
                    run.state.note_deadline(message)
                elif message == _HAS_ENDED_JOB:
                    run.state.has_ended_job = True
                    run.state.tell_of_ending(run.context.fence)
                elif message == _HAS_PROGRESSED:
                    run.state.note_progress()
                elif message is not None:
                    run.state.count_waits(message)
                if self._is_closed or (run.state.is_lost and not run.state.has_ended_job):
                    return Abandon(job), None
                if time.monotonic() > run.began + run.time_limit:
                    return run.timed_out(cell.process.stacks()), None
                if told != (told := _reasons_to_stop(run)) and any(told):
                    cell.process.send(signal.SIGTERM)
            ending, memory = message
            ending.claim = job
            return ending, memory
        except OSError:
            run.log_failure(cause := cell.process.cause())
            return Crashed(job, cause, is_guilty=True, delay=run.delay(JobFailed(cause))), None

    def _interrupt(self, cell: _Cell, run: Run) -> None:
        """Tells the task to end, and waits until it has: the work ends before its claim does."""
        with suppress(OSError):
            cell.channel.send(None)
        cell.channel.socket.close()
        # A suspect that would otherwise run in a thread gets a thread's time to notice `lost`.
        if not (run.rules.isolated or run.is_async):
            end = min(time.monotonic() + self._settings.grace, run.began + (run.rules.timeout or math.inf))
            while cell.process.status is None and not self._is_closed and time.monotonic() < end:
                cell.process.wait(0.1)
        cell.process.kill(_CLEANUP)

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
        for cell in idle:
            cell.channel.socket.close()
        for cell in idle:
            cell.close(5 if cell.is_ready else 0)


def _reasons_to_stop(run: Run) -> tuple[bool, float]:
    """Whether the worker is stopping, and the deadline of a step that is late, or 0."""
    deadline = run.state.deadline or Deadline(math.inf)
    is_late = run.rules.isolated and deadline.step is not None and deadline.time <= time.monotonic()
    return run.state.is_stopping(), deadline.time if is_late else 0


class _IsolatedState(RunState):
    """Passes on to the worker what that would otherwise see for itself."""

    def __init__(self, job: Job, client: Client, channel: Channel) -> None:
        super().__init__(job, client, cast(Session, None))
        self._channel = channel
        self.tell_of_ending = lambda _: self._send(_HAS_ENDED_JOB)

    @property
    def is_lost(self) -> bool:
        """The worker sends nothing else during a run."""
        return self._channel.has_more()

    def note_progress(self) -> None:
        if not self.has_progressed:
            self._send(_HAS_PROGRESSED)
        super().note_progress()

    def note_deadline(self, deadline: Deadline) -> None:
        super().note_deadline(deadline)
        self._send(deadline)

    def count_waits(self, change: int) -> None:
        self._send(change)

    def _send(self, message: object) -> None:
        # The worker hangs up before the cleanup.
        with suppress(OSError):
            self._channel.send(message)


class _IsolatedContext(Context):
    def __init__(self, job: Job, client: Client, channel: Channel) -> None:
        super().__init__(job, client, cast(Session, None))
        self._state = _IsolatedState(job, client, channel)

    @property
    def lost(self) -> bool:
        return self._state.is_lost or self._is_step_late()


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
            elif (step := current_step(run.state)) is not None:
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
            run = Run(app, _IsolatedContext(job, app._connection(), channel))
            ending = run.call(loop)
            if run.interrupt is not None:
                ending = Abandon(job, failure="KeyboardInterrupt", delay=run.delay(run.interrupt))
            # The task may have put anything into the job's details, and the worker has its own copy.
            del ending.claim
            answer, run = (ending, processes.memory()), None
