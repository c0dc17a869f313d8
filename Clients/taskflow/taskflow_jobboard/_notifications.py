"""Turns the board's events into TaskFlow's notifications."""

from __future__ import annotations

import logging
import threading
from collections.abc import Callable
from typing import Any

import jobboard
from jobboard import errors
from jobboard._core.calls import DENIED
from taskflow.jobs import base
from taskflow.types import notifier

LOG = logging.getLogger(__name__)

ARRIVALS = ("POSTED", "RESTORED")
_REMOVALS = ("CONSUMED", "TRASHED")


class Notifier(notifier.Notifier):
    """Tells its board about new listeners, so that a board without any reads no events."""

    def __init__(self, on_register: Callable[[], None] = lambda: None) -> None:
        super().__init__()  # type: ignore[no-untyped-call]
        self._on_register = on_register

    def register(self, *args: Any, **kwargs: Any) -> None:
        super().register(*args, **kwargs)  # type: ignore[no-untyped-call]
        self._on_register()


def list_jobs(client: jobboard.Client, only_unclaimed: bool = False) -> tuple[list[jobboard.Job], int]:
    """The board's jobs, and the position at which the list began."""
    state = ["UNCLAIMED"] if only_unclaimed else []
    page = first = client.page(state=state)
    jobs = list(page.jobs)
    while page.cursor is not None:
        page = client.page(state=state, cursor=page.cursor)
        jobs += page.jobs
    return jobs, first.position


class Watcher:
    """Notifies of everything after its creation, from its own thread."""

    def __init__(self, client: jobboard.Client, notify: Callable[[str, jobboard.Job], None]) -> None:
        self._client, self._notify = client, notify
        self._stopped = threading.Event()
        #: A complete job has no details, so REMOVAL takes them from here.
        self._known, position = self._list()
        #: Removals that a comparison has reported, and whose events may still follow.
        self._reported: set[str] = set()
        self._start: int | str = position + 1
        threading.Thread(target=self._run, name="jobboard-notifications", daemon=True).start()

    def stop(self) -> None:
        self._stopped.set()

    def _list(self) -> tuple[dict[str, jobboard.Job], int]:
        jobs, position = list_jobs(self._client)
        # Later pages can have newer jobs; their events follow.
        return {job.uuid: job for job in jobs if job.position <= position}, position

    def _run(self) -> None:
        while not self._stopped.is_set():
            try:
                try:
                    self._follow()
                except errors.Compacted:
                    self._compare()
            except DENIED as error:
                LOG.error("Notifications of board %s have ended: %s", self._client.board, error)
                return
            except Exception as error:
                LOG.warning("Can't read the events of board %s, retrying: %s", self._client.board, error)
                self._stopped.wait(1)

    def _follow(self) -> None:
        page = self._client.events(self._start, wait=5, kinds=ARRIVALS + _REMOVALS)
        for event in page.events:
            uuid = event.uuid or ""
            if event.event in ARRIVALS:
                self._known[uuid] = self._read(event)
                self._reported.discard(uuid)
                self._emit(base.POSTED, self._known[uuid])
            elif uuid not in self._reported:
                self._emit(base.REMOVAL, self._known.pop(uuid) if uuid in self._known else self._read(event))
            self._start = event.cursor
        self._start = page.cursor

    def _read(self, event: jobboard.Event) -> jobboard.Job:
        try:
            return self._client.get(event.uuid or "")
        except errors.NotFound:
            return jobboard.Job.from_json({"uuid": event.uuid, "board": event.board, "name": event.name, "gone": True})

    def _compare(self) -> None:
        """The events in between are no longer kept, so the difference between two lists stands in for them."""
        before, (self._known, position) = self._known, self._list()
        self._start, self._reported = position + 1, before.keys() - self._known.keys()
        for uuid, job in before.items():
            if uuid in self._reported:
                self._emit(base.REMOVAL, job)
        for uuid, job in self._known.items():
            if uuid not in before:
                self._emit(base.POSTED, job)

    def _emit(self, kind: str, job: jobboard.Job) -> None:
        if not self._stopped.is_set():
            self._notify(kind, job)
