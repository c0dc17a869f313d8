from __future__ import annotations

import re
import shelve
from collections.abc import Iterator, Mapping
from contextlib import suppress
from typing import Any

from celery import beat
from celery.utils.log import get_logger
from jobboard._core.calls import TRANSIENT
from jobboard._core.requests import is_proxy_limit
from jobboard.celery import _entries
from jobboard.celery._settings import Settings, fitted
from jobboard.errors import Forbidden, InvalidArgument, NotFound, TooLarge
from kombu.utils.functional import retry_over_time

_NOT_OF_SCHEDULE = re.compile(r"[^A-Za-z0-9._-]")
log = get_logger("celery.beat")


class Scheduler(beat.PersistentScheduler):  # type: ignore[misc]
    """Stores `beat_schedule` in the cluster, which posts each run once, however many beats there are.

    Entries are stored as `celery:APP:ENTRY`. Intervals run at their multiples since 1970, and changes of the clock follow
    cron's rules. Routes are applied once, and publishing signals are not sent.

    Beat deletes the app's other stored entries from the queues that are in `task_queues`, or that its tasks or entries are routed
    to. It only reports those on other queues, since another project may have the same name.

    Entries that the cluster can't run are left to this beat, with a warning, so they need exactly one beat:

    - solar, relative and custom schedules, and intervals under 1 s;
    - crontabs with both a day of the month and a day of the week, or with a `beat_cron_starting_deadline` over 60 s;
    - entries with `BeatLazyFunc`, a serializer other than JSON, a broadcast queue, or options such as `countdown` and `link`;
    - tasks that override `apply_async`.
    """

    def setup_schedule(self) -> None:
        ordinary = beat.Scheduler(self.app, lazy=True)
        ordinary.merge_inplace(self.app.conf.beat_schedule)
        ordinary.install_default_entries(ordinary.schedule)
        entries: dict[str, Any] = ordinary.schedule
        if self.connection.transport.driver_type == "jobboard":
            retries = self.app.conf.broker_connection_max_retries
            left = retry_over_time(self._store_all, TRANSIENT, (entries,), errback=_report, max_retries=retries or None)
        else:
            left = dict.fromkeys(entries, "the broker is not jobboard")
        for name, reason in left.items():
            log.warning("beat: %r is not stored in the cluster, so it needs exactly one running beat: %s", name, reason)
        log.info("beat: the cluster runs %d of %d entries", len(entries) - len(left), len(entries))
        self._stored, self._needs_file = entries.keys() - left.keys(), bool(left)
        super().setup_schedule()
        for name in self._stored:
            self.schedule.pop(name, None)

    def _open_schedule(self) -> Any:
        # Two beats in one folder can't share the file.
        return super()._open_schedule() if self._needs_file else shelve.Shelf({}, writeback=True)

    def _store_all(self, entries: Mapping[str, Any]) -> dict[str, str]:
        """Returns the entries that are left, with the reasons."""
        self.connection.ensure_connection(max_retries=0, reraise_as_library_errors=False)
        channel = self.connection.default_channel
        settings: Settings = channel.connection.settings
        owner = f"celery:{fitted(settings.prefix + (self.app.main or '__main__'), _NOT_OF_SCHEDULE, 48)}:"
        left, stored = {}, set()
        for name, entry in entries.items():
            schedule = owner + fitted(str(name), _NOT_OF_SCHEDULE, 128 - len(owner))
            try:
                timing, (board, job) = _entries.timing(entry), _entries.post(entry, channel)
                settings.client.using(board=board).set_schedule(schedule, job, **timing)
                stored.add((board, schedule))
            except (InvalidArgument, TooLarge) as error:
                if is_proxy_limit(error):
                    raise
                left[name] = str(error)
        used = self._used_boards(entries, channel)
        for board, schedule in set(self._schedules(settings, used | {board for board, _ in stored})) - stored:
            if schedule.startswith(owner) and board in used:
                log.warning("beat: deleting the schedule %s from the board %s", schedule, board)
                with suppress(NotFound):
                    settings.client.using(board=board).delete_schedule(schedule)
            elif schedule.startswith(owner):
                command = f"jobboard schedule delete {schedule} --board={board}"
                log.warning("beat: a schedule stays on a queue that this app doesn't use; if it is this app's, run: %s", command)
        return left

    def _used_boards(self, entries: Mapping[str, Any], channel: Any) -> set[str]:
        """Where the app's tasks go. Another project may have the same name, and use the default queue if this one doesn't."""
        app, settings = self.app, channel.connection.settings
        calls = [beat.ScheduleEntry(task=name, schedule=1, app=app) for name in list(app.tasks)]
        # Celery's own tasks are in every app.
        calls = [call for call in (*calls, *entries.values()) if not call.task.startswith("celery.")]
        boards = {settings.queue_board(getattr(queue, "name", queue)) for queue in app.conf.task_queues or ()}
        if not calls:
            boards.add(settings.queue_board(app.conf.task_default_queue))
        for call in calls:
            with suppress(InvalidArgument, Forbidden):
                boards.add(_entries.board(call, channel))
        return boards

    def _schedules(self, settings: Settings, boards: set[str]) -> Iterator[tuple[str, str]]:
        try:
            boards = {each.board for each in settings.client.boards() if each.schedules}
        except Forbidden:
            log.warning("beat: this token can't list all boards, so entries on queues that the app no longer names are kept")
            boards = boards | {settings.queue_board(queue) for queue in self.app.amqp.queues}
        for board in boards:
            with suppress(Forbidden):
                yield from ((board, each.schedule) for each in settings.client.using(board=board).schedules())


def _report(error: Exception, intervals: Iterator[float], _: int) -> float:
    seconds = next(intervals)
    log.error("beat: can't store the schedule: %s; trying again in %g s", error, seconds)
    return seconds
