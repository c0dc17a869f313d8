"""A run's sleeps, waits for signals, calls and races: the steps for which a job gives up its claim."""

from __future__ import annotations

import math
import threading
import time
from collections.abc import Callable, Iterable
from contextlib import suppress
from datetime import datetime

from jobboard._askers import Askers
from jobboard._core import digests, formats, values
from jobboard._core.posts import NewJob
from jobboard._core.steps import MAX_AT_ONCE, NewStep, batches, checked_name, child_board, wait_ms
from jobboard._core.values import Duration, Time
from jobboard._core.workflows import Suspend, SuspendForRace
from jobboard._matching import AFTER_RENAMING, NEW_THREAD, Asking, Matching, Want, members
from jobboard._members import Call, Member, Sleep, WaitFor
from jobboard._model import _time
from jobboard._wait import Race, Wait, check_kind, used_twice
from jobboard._wait_journal import NewWait, WaitJournal
from jobboard.errors import InvalidArgument, JobboardError

BoardOf = Callable[[NewJob], str | None]


class Suspended(BaseException):
    """Unwinds a task whose job has to wait, or starts again with `continue_with`. Let it pass: catching it changes nothing.

    `except Exception` doesn't catch it, but `finally` blocks, context managers and middleware end at every suspension. No step
    starts while the task unwinds, and what it returns or raises then is ignored. A task's `timeout` limits each run, not the
    waits between them.

    Under `gather`, in a `TaskGroup` or in threads, a wait ends when it is settled, also while other branches work. The job is
    suspended when no branch can go on, and wakes when any can. Keep slow work inside steps: a branch that spends over 2 s
    between them, also behind a lock or a semaphore, is left behind until the job wakes. So is a thread that takes over 0.25 s to
    reach its first step, and a call that finds all threads of its pool waiting. A branch keeps its locks while it waits. If
    steps in threads do nothing but wait for locks, queues or futures for 5 s, the task is unwound and runs again; if one of them
    then fails, so does the run. A step that needs a coroutine's lock, or one in a database, keeps the job claimed until the wait
    ends.

    From format 5 on, coroutines get their steps in the order in which those were settled. So each run has the same winner of
    `asyncio.wait`, and the same error from `gather`. Threads have no such order, and no run has the same timers: use `first`.
    """


def _end(duration: Duration | None, until: Time | None) -> int | datetime | None:
    """Milliseconds, or the time. Any error is left to the new step, since a recorded one doesn't need them."""
    with suppress(ValueError):
        if (text := values.timestamp(until, "until")) is None:
            return wait_ms(duration, "duration")
        if (moment := _time(text)).tzinfo is not None:
            return moment  # type: ignore[no-any-return]
    return None


def _deadline(duration: Duration | None, until: Time | None) -> float:
    end = _end(duration, until)
    return math.inf if end is None else end.timestamp() if isinstance(end, datetime) else time.time() + end / 1000


class Waits:
    """`skipped` has the kinds that a test makes end.

    The methods that make a wait return None if it should first let the other branches take their recorded steps.
    """

    def __init__(self, journal: WaitJournal, askers: Askers, skipped: frozenset[str]) -> None:
        self._journal, self._asked, self._versions, self._skipped = journal, askers.asked, askers.versions, skipped
        self._matching, self._lock = Matching(journal.job), threading.Lock()
        self.names: set[str] = set()
        #: Those that branches are in, oldest first; and what the job is suspended for.
        self.open: dict[Wait, None] = {}
        self.awaited: dict[Wait, None] = {}

    def _take(self, names: list[str], asking: Asking) -> None:
        for name in names:
            if name in self._asked or name in self._versions:
                raise used_twice(name)
            self._asked[name if name in self._journal.steps else checked_name(name)] = asking.asker
            self.names.add(name)
            asking.asker.previous = name

    def _numbered(self, name: str, want: Want, asking: Asking) -> str | None:
        with self._lock:
            return self._matching.name_of_wait(checked_name(name), want, asking)

    def _digest(self, asking: Asking) -> str | None:
        """After a failure, it tells a version that the wait may be a pause between two tries."""
        is_needed = asking.has_company or asking.asker.is_after_failure
        return asking.asker.digest if is_needed and self._journal.is_format_5 else None

    def _single(self, name: str, want: Want, asking: Asking, make: Callable[[str], NewWait]) -> Wait | None:
        if (numbered := self._numbered(name, want, asking)) is None:
            return None
        digest = AFTER_RENAMING if name in self._matching.renamed and self._journal.is_format_5 else self._digest(asking)
        if want.kind == "signal" and self._journal.is_format_5 and not (asking.asker.is_handler or asking.asker.loop):
            digest = digest or NEW_THREAD
        self._take([numbered], asking)
        check_kind(recorded := self._journal.find(numbered), want.kind)
        new = [make(numbered)] if recorded is None else []
        for each in new:
            each.step._with_digest(digest)
        return Wait(self._journal, want.kind, [numbered], new)

    @staticmethod
    def _new_sleep(name: str, duration: Duration | None, until: Time | None, is_skipped: bool) -> NewWait:
        new = NewWait(NewStep.sleep(name, duration, until=until), "sleep", None, _deadline(duration, until))
        return NewWait(NewStep.sleep(name, 0), "sleep", None, time.time()) if is_skipped else new

    def _new_child(self, name: str, job: NewJob, board_of: BoardOf, detach: bool) -> NewWait:
        step = NewStep.child(name, job, board=board_of(job), detach=detach)
        digest = digests.of_child(job) if self._journal.is_format_5 else None
        return NewWait(step._with_digest(digest), "child", step._board or self._journal.job.board)

    def sleep(self, asking: Asking, name: str, duration: Duration | None, until: Time | None) -> Wait | None:
        want, is_skipped = Want("sleep", _end(duration, until)), "sleep" in self._skipped
        return self._single(name, want, asking, lambda name: self._new_sleep(name, duration, until, is_skipped))

    def signal(self, asking: Asking, name: str, signal: str | None, timeout: Duration | None, until: Time | None) -> Wait | None:
        signal = checked_name(name) if signal is None else checked_name(signal, "a signal's name")

        def make(name: str) -> NewWait:
            step, deadline = NewStep.wait(name, signal=signal, timeout=timeout, until=until), _deadline(timeout, until)
            if "signal" in self._skipped and (timeout, until) != (None, None):
                step, deadline = NewStep.wait(name, signal=signal, timeout=0), time.time()
            return NewWait(step, "signal", signal, deadline)

        return self._single(name, Want("signal", signal), asking, make)

    def child(self, asking: Asking, name: str, job: NewJob, board_of: BoardOf, detach: bool) -> Wait:
        if not isinstance(job, NewJob) or not isinstance(name, str):
            raise InvalidArgument('a call takes a name and a job, as in call("label", print_label.job(7))')
        self._take([name], asking)
        check_kind(recorded := self._journal.find(name), "child")
        self._matching.check_child(name, job, recorded)
        return Wait(self._journal, "child", [name], [self._new_child(name, job, board_of, detach)] if recorded is None else [])

    def children(self, asking: Asking, name: str, jobs: list[NewJob], board_of: BoardOf, detach: bool) -> Wait:
        names, new = self._matching.names_of_children(checked_name(name), jobs), []
        self._take(names, asking)
        asking.asker.previous = name
        for each, job in zip(names, jobs, strict=True):
            check_kind(recorded := self._journal.find(each), "child")
            if recorded is None:
                new.append(self._new_child(each, job, board_of, detach))
        return Wait(self._journal, "child", names, new)

    def race(self, asking: Asking, name: str, waits: tuple[Member, ...], board_of: BoardOf) -> Wait | None:
        journal, keys = self._journal, tuple(map(_member_key, waits))
        if not 0 < len(waits) <= MAX_AT_ONCE:
            raise InvalidArgument(f"first takes 1 to {MAX_AT_ONCE} waits")
        if not journal.is_format_5:
            raise formats.unsupported("first needs", 5)
        if (numbered := self._numbered(name, Want("race", keys), asking)) is None:
            return None
        check_kind(journal.find(numbered), "race")
        for step in (recorded := list(members(journal.steps, numbered))):
            check_kind(step, "race")
        names, digest = [f"{numbered}[{index}]" for index in range(len(recorded) or len(waits))], self._digest(asking)
        self._take(names, asking)
        new = [] if recorded else self._new_members(names, waits, board_of, digest)
        for step, wait in zip(recorded, waits, strict=False):
            if isinstance(wait, Call):
                self._matching.check_child(name, wait.job, step)
        return Race(journal, names, new, [(kind, subject if kind == "signal" else None) for kind, subject in keys])

    def _new_members(self, names: list[str], waits: tuple[Member, ...], board_of: BoardOf, digest: str | None) -> list[NewWait]:
        sleeps, new = [each for each in waits if isinstance(each, Sleep)], []
        # Beside other waits, a sleep is a timeout.
        is_skipped = ("sleep" if len(sleeps) == len(waits) else "signal") in self._skipped
        skipped = min(sleeps, key=lambda each: _deadline(each.duration, each.until), default=None) if is_skipped else None
        for name, wait in zip(names, waits, strict=True):
            if isinstance(wait, Call):
                new.append(self._new_child(name, wait.job, board_of, wait.detach))
                continue
            if isinstance(wait, Sleep):
                new.append(self._new_sleep(name, wait.duration, wait.until, wait is skipped))
            else:
                new.append(NewWait(NewStep.wait(name, signal=wait.signal), "signal", wait.signal))
            new[-1].step._with_digest(digest)
        child_board([each.step for each in new], self._journal.job.board)
        return new

    def _requests(self, waits: Iterable[Wait]) -> list[tuple[list[NewWait], bool]]:
        """The missing steps, and whether they are a race, which needs a request of its own."""
        waits = list(waits)
        plain = {each.step: each for wait in waits if wait.kind != "race" for each in wait.missing}
        found = [([plain[step] for step in batch], False) for batch in batches(list(plain), self._journal.job.board) if batch]
        return found + [(missing, True) for wait in waits if wait.kind == "race" and (missing := wait.missing)]

    def start_early(self, waits: list[Wait]) -> None:
        """Lets clocks and children run while the claim goes on. The ending has to deal with any refusal."""
        for wait in waits:
            wait.was_sent = True
        for new, is_race in self._requests(waits):
            with suppress(JobboardError):
                self._journal.record_waits(new, is_race=is_race)

    @property
    def needs_several_requests(self) -> bool:
        return len(self._requests(self.awaited)) > 1

    def ending(self) -> Suspend:
        """Records whatever doesn't fit into it."""
        job, waits = self._journal.job, list(self.awaited)
        *earlier, (last, is_last_race) = self._requests(waits) or [([], False)]
        for new, is_race in earlier:
            try:
                self._journal.record(batch := [each.step for each in new], is_race=is_race, needs_room=False)
            except JobboardError:
                # The worker meets the same refusal, and knows what to do about it.
                names = [step.name for step in batch]
                return SuspendForRace(job, names, batch) if is_race else Suspend(job, names[-1:], batch)
        steps = [each.step for each in last]
        if len(waits) == 1 and waits[0].kind != "race":
            return Suspend(job, (waits[0].pending or waits[0].names)[-MAX_AT_ONCE:], steps)
        # Each can go on alone, but not before its last step is settled. If they are too many, some children are left out.
        waits.sort(key=lambda wait: wait.kind == "child")
        names = [name for wait in waits for name in (wait.names if wait.kind == "race" else (wait.pending or wait.names)[-1:])]
        names = names[:MAX_AT_ONCE]
        return SuspendForRace(job, names, steps) if is_last_race else Suspend(job, names, steps, needs_all=False)


def _member_key(wait: Member) -> tuple[str, str | None]:
    if isinstance(wait, WaitFor):
        return "signal", checked_name(wait.signal, "a signal's name")
    if isinstance(wait, Sleep):
        return "sleep", None
    if isinstance(wait, Call) and isinstance(wait.job, NewJob):
        return "child", digests.of_child(wait.job)
    raise InvalidArgument(f'first takes waits such as WaitFor("approval"), Sleep("3d") and Call(task.job(7)); got {wait!r:.80}')
