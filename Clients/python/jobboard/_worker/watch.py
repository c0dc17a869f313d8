"""Looks at the runs ten times a second, which spares each job a timer."""

from __future__ import annotations

import math
import time
from collections.abc import Callable
from weakref import WeakSet

from jobboard._core.endings import Abandon
from jobboard._worker import stacks
from jobboard._worker.crashes import Crashed
from jobboard._worker.logs import log
from jobboard._worker.run import Run
from jobboard._worker.runners import Runners

#: Seconds from which a run counts as long, and its claim is checked at an interval to notice a cancel.
_LONG_RUN = 0.25
#: Seconds that a thread and a coroutine get to return once they are told to.
THREAD_PATIENCE, COROUTINE_PATIENCE = 1.0, 5.0
#: Seconds from which the process or its event loop counts as blocked, and slots that all wait for jobs as a deadlock.
_BLOCKED, _DEADLOCK = 1.0, 2.0
#: Seconds from which a blocked event loop is logged.
_LONG_BLOCK = 10


def _is_kept_from_starting(run: Run, now: float) -> bool:
    """Its timeout counts from its start, but the cluster would fail it at its `max_run`, which counts from the claim."""
    return run.is_async and run.began == math.inf and now - run.claimed > (run.rules.timeout or math.inf)


class Watch:
    """`replace` has the process replaced. It is None in a program's own process, where no thread can be ended."""

    def __init__(self, runners: Runners, replace: Callable[[], None] | None) -> None:
        self._runners, self._replace = runners, replace
        self._all_waiting_since = math.inf
        self._warned = -math.inf
        self._looked = time.monotonic()
        #: Runs that have lost much of their time, perhaps to another task.
        self._delayed: WeakSet[Run] = WeakSet()

    def look(self) -> bool:
        """The caller holds the lock. Returns whether there is a long run that still has its claim."""
        runners, now, has_long_run = self._runners, time.monotonic(), False
        runs = list(runners.running.values())
        stalled, self._looked = now - self._looked, now
        blocked = 0 if runners.loop is None else runners.loop.blocked_for()
        is_blocked = blocked > _BLOCKED
        if self._replace is not None and max(stalled, blocked) > _BLOCKED:
            self._delayed.update(run for run in runs if self._is_delayed(run, now, stalled, blocked))
        is_jammed = is_blocked and any(run.is_async or run.task is not None for run in runners.stuck)
        for run in runs:
            if run.is_alone:
                has_long_run |= now - run.claimed > _LONG_RUN and not run.context.lost
            elif run.context._is_over:
                is_waking = run.task is not None and not is_blocked
                if now - run.told_to_end > (COROUTINE_PATIENCE if is_waking else THREAD_PATIENCE):
                    self._give_up(run, is_blocked)
            elif run.began <= now and run.context.lost:
                run.end(None)
            elif now - run.began > (run.rules.timeout or math.inf):
                self._time_out(run, blocked)
            elif is_blocked and self._replace is not None and _is_kept_from_starting(run, now):
                run.end(Abandon(run.job))
            elif is_jammed and self._replace is not None and (run.is_async or run.task is not None):
                if runners.loop is not None and runners.loop.is_running(run.task):
                    self._suspect(run, "the task has blocked the event loop")
                else:
                    run.end(Abandon(run.job))
            else:
                has_long_run |= now - run.began > _LONG_RUN
        self._look_for_deadlock(runs, now)
        if blocked > _LONG_BLOCK and now - self._warned > 60 and runners.loop is not None:
            self._warned, stack = now, stacks.of_thread(runners.loop.thread.ident)
            log.warning("a coroutine has blocked the event loop for %d s, and all others wait:\n%s", blocked, stack.rstrip())
        return has_long_run

    def _is_delayed(self, run: Run, now: float, stalled: float, blocked: float) -> bool:
        lost = max(stalled, blocked if self._waits_for_loop(run) else 0)
        return min(lost, now - run.began) > (run.rules.timeout or math.inf) / 10 and lost > _BLOCKED

    def _waits_for_loop(self, run: Run) -> bool:
        """Whether another coroutine can be what holds it up."""
        runners = self._runners
        if run.task is None or runners.loop is None or runners.loop.is_running(run.task):
            return False
        return any(other.task for other in (*runners.running.values(), *runners.stuck) if other is not run)

    def _time_out(self, run: Run, blocked: float) -> None:
        if run in self._delayed:
            self._suspect(run, "the task exceeded its timeout while its process or the event loop was blocked")
        # A shorter block is over by the next look, or makes the run a delayed one.
        elif self._replace is None or not (0.25 < blocked <= _BLOCKED and self._waits_for_loop(run)):
            run.end(run.timed_out(run.stack(self._runners.loop)))

    def _suspect(self, run: Run, cause: str) -> None:
        log.warning("%s %s will run alone: %s", run.job.name, run.job.uuid, cause)
        run.end(Crashed(run.job, cause, is_guilty=False))

    def _give_up(self, run: Run, is_blocked: bool) -> None:
        job, runners = run.job, self._runners
        if self._replace is not None:
            is_waiting = is_blocked and (run.began == math.inf or self._waits_for_loop(run))
            problem = "waits for the event loop" if is_waiting else "does not return"
            log.warning("%s %s %s; replacing its process", job.name, job.uuid, problem)
            self._replace()
            runners.give_up(run, run.verdict or Abandon(job))
        elif run.verdict is not None and len(runners.stuck) < runners.concurrency:
            log.warning("%s %s keeps running in its thread; only the worker's command can end it", job.name, job.uuid)
            runners.give_up(run, run.verdict)
        else:
            log.warning("%s %s keeps its slot until it returns; only the worker's command can end it", job.name, job.uuid)
            run.told_to_end = math.inf

    def _look_for_deadlock(self, runs: list[Run], now: float) -> None:
        if len(runs) < self._runners.concurrency or not all(run.context._waits for run in runs):
            self._all_waiting_since = math.inf
            return
        self._all_waiting_since = min(self._all_waiting_since, now)
        if now - self._all_waiting_since > _DEADLOCK and now - self._warned > 60:
            self._warned, names = now, ", ".join(sorted({run.job.name for run in runs}))
            advice = "unless another worker runs those, this is a deadlock; post a job with after= instead of waiting"
            log.warning("all %d slots wait for other jobs (in %s); %s", len(runs), names, advice)
