from __future__ import annotations

import dataclasses
import math
import time
from collections.abc import Mapping
from typing import TYPE_CHECKING

from jobboard import _integrations
from jobboard._app import App
from jobboard._core import values
from jobboard._core.claims import Boards
from jobboard._core.sessions import checked_ttl
from jobboard._core.values import Duration
from jobboard._worker import logs
from jobboard._worker.core import MOST_CLAIMS, Settings
from jobboard._worker.prefetch import UNSET, Unset
from jobboard._worker.worker_loop import WorkerLoop
from jobboard.errors import InvalidArgument

if TYPE_CHECKING:
    from jobboard._worker.child import Supervision

MOST_BOARDS = 16


class Worker:
    """Runs an app's tasks under one session, in the caller's process. Unlike `jobboard-worker`, it can't end a thread.

    A cancelled thread keeps its slot until it returns, and a thread can outlast `grace`.

    `app`: the app whose tasks it runs.
    `boards`: names, or names with weights. Default: the boards of the app and its tasks.
    `concurrency`: handlers at a time, threads and coroutines together.
    `prefetch`: jobs that are claimed beyond the free slots. Default: some while tasks are very short.
    `who`: the owner of its claims. Default: the token's prefix, host name and process id.
    `ttl`: how long a dead worker keeps its jobs.
    `grace`: how long running handlers get after `stop`.
    `until_idle`: stop when there has been no job for this long.
    """

    def __init__(
        self,
        app: App,
        boards: Boards | None = None,
        *,
        concurrency: int = 8,
        prefetch: int = UNSET,
        who: str | None = None,
        ttl: Duration = 30,
        grace: Duration = 30,
        until_idle: Duration | None = None,
    ) -> None:
        if concurrency < 1 or prefetch < 0 or concurrency + prefetch > MOST_CLAIMS:
            raise InvalidArgument(f"concurrency must be at least 1, prefetch at least 0, and their sum at most {MOST_CLAIMS}")
        boards = app.boards if boards is None else boards
        self._boards = dict(boards) if isinstance(boards, Mapping) else dict.fromkeys(values.strings(boards), 1)
        if not 1 <= len(self._boards) <= MOST_BOARDS:
            raise InvalidArgument(f"a worker serves 1 to {MOST_BOARDS} boards, not {len(self._boards)}")
        self._app, self._who = app, who or None
        ahead = None if isinstance(prefetch, Unset) else int(prefetch)
        idle = None if until_idle is None else values.seconds(until_idle, "until_idle")
        self._settings = Settings(concurrency, ahead, checked_ttl(ttl), values.seconds(grace, "grace"), idle)
        #: By the monotonic clock: when running handlers are given up.
        self._deadline = math.inf
        self._has_run = False
        self._supervision: Supervision | None = None

    def stop(self, *, now: bool = False) -> None:
        """Makes `run` return once the running handlers have finished, or at once. Safe in a signal handler."""
        deadline = time.monotonic() + (0 if now else self._settings.grace)
        self._deadline = min(deadline, self._deadline)

    def run(self) -> None:
        """Works until it is stopped or idle. An unreachable cluster is retried forever, except with `until_idle`."""
        if self._has_run:
            raise RuntimeError("a Worker can only run once")
        self._has_run = True
        logs.name_jobs()
        _integrations.start()
        settings, supervision = self._settings, self._supervision
        if supervision is not None:
            quota, is_replacement = supervision.settings.jobs, supervision.is_replacement
            settings = dataclasses.replace(settings, is_supervised=True, quota=quota, is_replacement=is_replacement)
        WorkerLoop(self._app, self._boards, self._who, settings, supervision, lambda: self._deadline).run()
