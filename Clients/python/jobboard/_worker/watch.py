"""Which runs must end, and whose fault that is. It looks at them at each tick, which spares each job a timer."""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping

from jobboard._core import claims
from jobboard._core.endings import Abandon, Ending
from jobboard._worker.actions import Action, Activity, Work
from jobboard._worker.crashes import Crashed
from jobboard._worker.logs import log
from jobboard._worker.settings import WorkerSettings

#: Seconds from which a run counts as long, and the interval at which its claim is then checked to notice a cancel.
LONG_RUN, _CHECK_INTERVAL = 0.25, 0.7
#: Seconds that a thread and a coroutine get at least to return once they are told to.
_THREAD_CLEANUP, _COROUTINE_CLEANUP = 1.0, 5.0
#: Seconds from which the process or its event loop counts as blocked, and slots that all wait for jobs as a deadlock.
_BLOCKED, _DEADLOCK = 1.0, 2.0
#: Seconds for which a step that has timed out may delay its compensation, as one that is cancelled does in the cluster.
_WIND_UP = 60


def end(work: Work, verdict: Ending | None, now: float) -> Action:
    work.verdict, work.told_to_end = verdict, now
    return "end", work


class Watch:
    def __init__(self, settings: WorkerSettings, now: float) -> None:
        self._concurrency, self._grace, self._is_supervised = settings.concurrency, settings.grace, settings.is_supervised
        self._all_waiting_since, self._warned, self._next_check = math.inf, -math.inf, -math.inf
        self._looked = now

    def look(self, runs: list[Work], activities: Mapping[Work, Activity], blocked: float, now: float) -> Iterator[Action]:
        """`activities`: of the runs, and of stuck ones. `blocked`: seconds for which the event loop has been.

        "forget" stands for a run whose handler has had its time to return.
        """
        stalled, self._looked, has_long_run = now - self._looked, now, False
        is_blocked = self._is_supervised and blocked > _BLOCKED
        coroutines = sum(activity.is_in_coroutine for activity in activities.values())
        is_jammed = is_blocked and any(work.is_async or activities[work].is_in_coroutine for work in activities.keys() - runs)
        # Otherwise giving up a run ends its process, and with that its thread.
        stays_alive = not self._is_supervised or any(not activities[work].delays_hook for work in runs)
        for work in runs:
            activity = activities[work]
            # How long another coroutine may have blocked it.
            kept_waiting = blocked if activity.is_in_coroutine and not activity.occupies_loop and coroutines > 1 else 0
            if self._is_supervised and (lost := max(stalled, kept_waiting)) > _BLOCKED:
                work.is_delayed |= min(lost, now - activity.began) > work.timeout / 10
            if activity.is_isolated:
                has_long_run |= now - work.claimed > LONG_RUN and now < work.told_to_end
            elif now >= work.told_to_end:
                if activity.delays_hook and stays_alive and now < _end_of_wind_up(work):
                    continue
                if now > self._end_of_cleanup(work, activity, blocked):
                    yield "forget", work
                elif not work.is_lingering and now > _earliest_end(work, activity, blocked):
                    work.is_lingering, left = True, self._end_of_cleanup(work, activity, blocked) - now
                    text = "%s %s keeps its slot for up to %.0f s more; a timeout, isolated=True or less grace frees it sooner"
                    log.warning(text, work.job.name, work.job.uuid, left)
            elif now - activity.began > work.timeout:
                if work.is_delayed:
                    yield _suspect(work, "the task exceeded its timeout while its process or the event loop was blocked", now)
                # A shorter block is over by the next look, or makes the run a delayed one.
                elif not (self._is_supervised and 0.25 < kept_waiting <= _BLOCKED):
                    yield "time_out", work
            elif is_blocked and work.is_async and activity.began == math.inf and now - work.claimed > work.timeout:
                # The cluster would fail it at its `max_run`, which counts from the claim.
                yield end(work, Abandon(work.job), now)
            elif is_jammed and activity.occupies_loop:
                yield _suspect(work, "the task has blocked the event loop", now)
            elif is_jammed and (work.is_async or activity.is_in_coroutine):
                yield end(work, Abandon(work.job), now)
            else:
                has_long_run |= now - activity.began > LONG_RUN
        if has_long_run:
            yield from self.check_claims(now)
        self._look_for_deadlock(runs, activities, now)

    def check_claims(self, now: float) -> Iterator[Action]:
        if now >= self._next_check:
            self._next_check = now + _CHECK_INTERVAL
            yield ("check_claims",)

    def _end_of_cleanup(self, work: Work, activity: Activity, blocked: float) -> float:
        least = _earliest_end(work, activity, blocked)
        if work.verdict is not None:
            return least
        # Its claim has ended. It may clean up as it could at a stop, but not beyond its time limits.
        limit = min(min(activity.began, work.told_to_end) + work.timeout, work.claimed + (work.job.max_run or math.inf))
        return max(least, min(work.told_to_end + self._grace, limit))

    def _look_for_deadlock(self, runs: list[Work], activities: Mapping[Work, Activity], now: float) -> None:
        if len(runs) < self._concurrency or not all(activities[work].waits_for_jobs for work in runs):
            self._all_waiting_since = math.inf
            return
        self._all_waiting_since = min(self._all_waiting_since, now)
        if now - self._all_waiting_since > _DEADLOCK and now - self._warned > 60:
            self._warned, names = now, ", ".join(sorted({work.job.name for work in runs}))
            advice = "unless another worker runs those, this is a deadlock; post a job with after= instead of waiting"
            log.warning("all %d slots wait for other jobs (in %s); %s", len(runs), names, advice)


def _earliest_end(work: Work, activity: Activity, blocked: float) -> float:
    return work.told_to_end + (_COROUTINE_CLEANUP if activity.is_in_coroutine and blocked <= _BLOCKED else _THREAD_CLEANUP)


def _end_of_wind_up(work: Work) -> float:
    """After `max_run`, the cluster has ended the claim, and delays `on_trash` itself."""
    return min(work.told_to_end + _WIND_UP, work.claimed + (work.job.max_run or math.inf) + 1)


def _suspect(work: Work, cause: str, now: float) -> Action:
    fate = "goes to the trash" if claims.is_last(work.job) else "will run alone"
    log.warning("%s %s %s: %s", work.job.name, work.job.uuid, fate, cause)
    return end(work, Crashed(work.job, cause, is_guilty=False), now)
