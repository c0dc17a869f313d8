"""The threads that handlers run in. They are daemons, so that a stuck handler can't block the exit."""

from __future__ import annotations

import functools
import math
import threading
import time
from collections import deque
from collections.abc import Callable
from typing import TYPE_CHECKING

from jobboard._core.endings import Abandon, Ending
from jobboard._rules import warn_once
from jobboard._worker import stacks, workflows
from jobboard._worker.actions import Activity, Work
from jobboard._worker.logs import log
from jobboard._worker.run import Run

if TYPE_CHECKING:
    from jobboard._worker.child import Supervision
    from jobboard._worker.loop import Loop

#: Seconds that a process for one run gets to start, before a supervisor counts the timeout against it.
_START = 10
#: Seconds from which a blocked event loop is logged.
_LONG_BLOCK = 10


class Runners:
    """The caller holds the lock, except for `close`. `done` is called with the lock held."""

    def __init__(self, lock: threading.Lock, done: Callable[[Work, Ending], None], supervision: Supervision | None) -> None:
        self._lock, self._done, self._supervision = lock, done, supervision
        self._for_threads: deque[Work] = deque()
        self._has_work = threading.Condition(lock)
        #: Threads that run no handler, and those among them that wait for one.
        self._spare = self._asleep = 0
        #: A thread is about to look for work, since it was woken or has finished some.
        self._is_waking = self._is_finishing = False
        self.loop: Loop | None = None
        self._loop_lock, self._suspect_lock = threading.Lock(), threading.Lock()
        self._is_closed, self._has_stuck_run, self._warned = False, False, -math.inf

    def start(self, work: Work) -> None:
        run: Run = work.run
        if self._supervision is not None:
            deadline = time.monotonic() + work.timeout + (_START if run.is_alone else 0)
            for job in work.jobs:
                self._supervision.status.enter(id(job), job.fence or 0, deadline, not run.is_alone)
        elif run.is_alone:
            run.is_alone = False
            if run.rules.isolated:
                warn_once(
                    f"{run.job.name} runs in a thread: isolated=True needs the worker's command, not a Worker in your process"
                )
        if run.is_async and not run.is_alone:
            self._event_loop().start(functools.partial(self._handle, work))
            return
        self._for_threads.append(work)
        if len(self._for_threads) > self._spare:
            self._spare += 1
            threading.Thread(target=self._work, name="jobboard-task", daemon=True).start()
        elif not self._is_finishing:
            self._wake()

    def _wake(self) -> None:
        """One thread at a time, which wakes the next. Short tasks are all done before many have woken."""
        if self._for_threads and self._asleep and not self._is_waking:
            self._is_waking = True
            self._has_work.notify()

    def _work(self) -> None:
        with self._lock:
            while self._for_threads or not self._is_closed:
                if self._for_threads:
                    self._call(self._for_threads.popleft())
                else:
                    self._asleep += 1
                    self._has_work.wait()
                    self._asleep, self._is_waking = self._asleep - 1, False

    def _call(self, work: Work) -> None:
        self._spare -= 1
        self._wake()
        self._lock.release()
        try:
            ending = self._call_alone(work.run) if work.run.is_alone else work.run.call(self._event_loop)
        finally:
            # Threads that queue for the lock would hand it round from then on, with a thread switch for each job.
            tries = 0
            while not self._lock.acquire(tries == 8):
                tries += 1
                time.sleep(0)
        self._spare, self._is_finishing = self._spare + 1, True
        self._finish(work, ending)
        self._is_finishing = False

    def _call_alone(self, run: Run) -> Ending:
        assert self._supervision is not None
        if (ending := self._supervision.isolation.call(run)) is not None:
            return ending
        # One suspect at a time, or the same jobs would crash together until all are trashed.
        while not self._suspect_lock.acquire(timeout=0.1):
            if run.state.is_lost or self._has_stuck_run or run.job.max_run:
                return Abandon(run.job, delay=1, unstarted=True)
        try:
            with self._lock:
                run.is_alone = False
                self._supervision.status.enter(
                    id(run.job), run.job.fence or 0, time.monotonic() + (run.rules.timeout or math.inf), True
                )
            return run.call(self._event_loop)
        finally:
            self._suspect_lock.release()

    async def _handle(self, work: Work) -> None:
        ending = await work.run.acall()
        with self._lock:
            self._finish(work, ending)

    def _finish(self, work: Work, ending: Ending) -> None:
        if self._supervision is not None:
            for job in work.jobs:
                self._supervision.status.remove(id(job))
        if work.told_to_end != math.inf and self.loop is not None:
            self.loop.warn_of_programs(work.run.job)
        self._done(work, ending)

    def forget(self, work: Work) -> None:
        if self._supervision is not None:
            for job in work.jobs:
                self._supervision.status.remove(id(job))
            self._has_stuck_run = True

    def activity(self, work: Work) -> Activity:
        run: Run = work.run
        if run.state.deadline is not None and work.told_to_end == math.inf:
            self._follow_deadline(work)
        occupies_loop = self.loop is not None and self.loop.is_running(run.task)
        delays_hook = workflows.delays_hook(run.context)
        return Activity(run.began, run.is_alone, run.task is not None, occupies_loop, run.state.waits > 0, delays_hook)

    def _follow_deadline(self, work: Work) -> None:
        run: Run = work.run
        work.timeout = run.time_limit
        if self._supervision is not None:
            self._supervision.status.enter(id(run.job), run.job.fence or 0, run.began + work.timeout, not run.is_alone)

    def blocked_for(self) -> float:
        if self.loop is None:
            return 0
        if (blocked := self.loop.blocked_for()) > _LONG_BLOCK and time.monotonic() - self._warned > 60:
            self._warned, stack = time.monotonic(), stacks.of_thread(self.loop.thread.ident)
            log.warning("a coroutine has blocked the event loop for %d s, and all others wait:\n%s", blocked, stack.rstrip())
        return blocked

    def _event_loop(self) -> Loop:
        if self.loop is None:
            from jobboard._worker.loop import Loop

            with self._loop_lock:
                self.loop = self.loop or Loop()
        return self.loop

    def close(self) -> None:
        with self._lock:
            self._is_closed = True
            self._has_work.notify_all()
        if self.loop is not None:
            self.loop.close()
