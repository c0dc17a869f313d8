"""Answers a handler's requests from the steps that earlier runs have recorded.

Each run starts at the top of its handler. So `step("charge")` must get the recorded result in a later run, and the second
`sleep("poll")` must get "poll#2". Tests/Conformance/transcripts/replay has an example of each rule.
"""

from __future__ import annotations

from collections.abc import Hashable, Mapping, Sequence
from typing import Any, NamedTuple

from jobboard._core import digests
from jobboard._core.posts import NewJob
from jobboard._core.steps import MAX_AT_ONCE, checked_name
from jobboard._members import Call, Member, Sleep, WaitFor
from jobboard._replay.attempts import Attempts
from jobboard._replay.branch import Asking, Branch
from jobboard._replay.catching_up import CatchingUp
from jobboard._replay.children import Children
from jobboard._replay.decisions import Decisions
from jobboard._replay.history import History, NewWait, step_name
from jobboard._replay.marks import INNER, SKIPPED, Mark, stem
from jobboard._replay.matching import Matching, WaitSpec, members
from jobboard._replay.mismatches import Mismatches, check_kind
from jobboard._replay.notice import Notice
from jobboard._replay.sent_defaults import SentDefaults
from jobboard._replay.unrecorded_errors import LaterSteps
from jobboard._replay.versions import Versions
from jobboard._replay.wait import Gate, Race, Wait, used_twice
from jobboard.errors import InvalidArgument, TooLarge
from jobboard.models import Job, Step


class Suspension(NamedTuple):
    #: The steps whose ends wake the job.
    names: list[str]
    needs_all: bool


class Replay:
    """For one run. Calls that change it must not overlap, but any thread may read it meanwhile.

    A request that is a mistake raises an error. One for a wait returns None if the branch should first let the others take
    their recorded steps. The caller tells `history` what the cluster has recorded and settled, and logs the `notices`.
    """

    #: A check has stopped a branch at a new step, so it can't tell which waits that one would ask for.
    is_cut_short = False

    def __init__(self, job: Job, checkpoint: Mapping[str, Any]) -> None:
        self.history = History(job, checkpoint)
        self.attempts = Attempts(self.history)
        self.notices: list[Notice] = []
        #: The branch that has asked for each step.
        self.asked: dict[str, Branch] = {}
        self.catching_up = CatchingUp(self.history, self.asked)
        #: The names that no step with a function can have. One that fails frees its name.
        self._taken: set[str] = set()
        self.versions = Versions(self.history, self.asked)
        self._decisions = Decisions(self.history, self.asked, self.versions.names)
        self._sent_defaults = SentDefaults(job.steps, self.asked)
        self._matching = Matching(self.history)
        self._children = Children(self.history, self.notices)
        self._mismatches = Mismatches(self.history, self.asked) if job.steps else None
        #: Only for a job with unrecorded errors.
        self.later = LaterSteps(self.history, self.asked) if self.history.has_unrecorded_errors else None
        #: The waits that branches are blocked in, oldest first.
        self.blocking: dict[Wait, None] = {}
        #: The waits that the job is being suspended for.
        self.awaited: dict[Wait, None] = {}

    def step(self, name: str, branch: Branch, is_nested: bool) -> Step | None:
        """Returns the step to replay, or None if its function must run. `end_step` follows both."""
        if name in self._taken or name in self.versions.names:
            raise used_twice(name)
        # A checkpoint may have a result under a name that no step can have.
        if (recorded := self.history.find(name)) is None:
            step_name(name)
        if recorded is None or recorded.kind != "value":
            self._check_kind(name, recorded, "value")
        self._taken.add(name)
        self.asked[name] = branch
        if not is_nested:
            self._advance(branch, name)
        return recorded

    def take_done(self, branch: Branch, name: str, kind: str) -> Step | None:
        """For a branch without company, in a job without unrecorded errors: asks for a step and gives its outcome in one go.

        Unless the step is done and of that kind, it returns None and changes nothing. So do the next two methods.
        """
        step = self.history.steps.get(name)
        if step is None or step.state != "done" or step.kind != kind or step.race or step.referenced:
            return None
        if name in self.asked or name in self.versions.names:
            return None
        self._taken.add(name)
        self.asked[name] = branch
        branch.previous = name
        if kind == "signal":
            self.history.received.add(name)
        self.catching_up.note_given([name], True)
        return step

    def take_done_wait(self, branch: Branch, name: str, spec: tuple[str, Hashable]) -> Step | None:
        series = self._matching.series_of(name)
        if (numbered := self._matching.next_in_turn(series, spec)) is None:
            return None
        if (step := self.take_done(branch, numbered, spec[0])) is not None:
            series.use(series.position)
        return step

    def take_done_child(self, branch: Branch, name: str, job: NewJob) -> Step | None:
        step = self.history.steps.get(name)
        is_equal = step is not None and step.digest is not None and isinstance(job, NewJob) and digests.is_of(job, step.digest)
        return self.take_done(branch, name, "child") if is_equal else None

    def _advance(self, branch: Branch, name: str) -> None:
        branch.previous = name
        if self.later is not None:
            self.later.note_asked(name, branch)

    def gate(self, name: str) -> Wait | None:
        """What a new step must wait for before its first attempt. If the run is suspended for it, the job is held."""
        if not (self.history.job.steps or self.later) or self.attempts.count(name) or self._obstacle(name) is None:
            return None
        return Gate(self.history, self._obstacle, name)

    def _is_new(self, name: str) -> bool:
        """A reopened step isn't, and neither is a further attempt or the sleep before it."""
        return not (name in self.history.offsets or name in self.history.hidden or self.attempts.count(name))

    def _obstacle(self, name: str) -> str | None:
        if self.later is not None and (reason := self.later.reason(name)):
            return reason
        return (self._decisions.other_path(name) or self._decisions.only_looks_old(name)) if self._is_new(name) else None

    def answer(self, version: str) -> bool:
        """Takes the recorded step of a version, just before the task gets its answer."""
        if not (is_new := bool(self.versions.find(version))):
            self._decisions.note_false(version)
        return is_new

    def _missing(self, marks: list[Mark]) -> list[Mark]:
        marks = self.history.marks.missing(marks)
        self.history.hidden.update(mark.name for mark in marks)
        return marks

    def marks_before_step(self, name: str, is_nested: bool) -> list[Mark]:
        """Those to record before its function starts. The caller tells `history.marks` when the cluster has them."""
        marks = self._decisions.due() if self._is_new(name) else []
        if is_nested and (self.versions.names or self._decisions.has_version):
            marks.append(Mark(INNER + stem(name)))
        return marks and self._missing(marks)

    def marks_of_inner(self, name: str) -> list[Mark]:
        """Those to record before a version or an error inside a step."""
        return self._missing([Mark(INNER + stem(name))])

    def marks_before_waits(self, new: list[NewWait]) -> list[Mark]:
        """Those to record before these steps, or with them."""
        marks = self._decisions.due() if any(self._is_new(each.name) for each in new) else []
        return self._missing([*marks, *self._children.due(new)])

    def would_skip(self) -> bool:
        """Whether new work would be marked for leaving a version or a wait behind, which another branch may still ask for."""
        return any(mark.name not in self.history.marks.names for mark in self._decisions.skipped())

    def _check_kind(self, name: str, recorded: Step | None, kind: str) -> None:
        check_kind(recorded, kind)
        if recorded is None and self._mismatches is not None:
            self._mismatches.check_single(name, kind)

    def admit_result(self, name: str) -> None:
        """Raises what would keep a new result from being stored."""
        if self.history.is_unstored(name):
            problem = "an earlier run may have done it, but couldn't store its result"
            raise TooLarge(f"the step {name!r} was not started: {problem}; {self.history.how_to_repeat(name)}")
        self.history.room.reserve(name)

    def end_step(self, name: str) -> bool:
        """Returns whether the step has failed, so that nothing was recorded."""
        if has_failed := self.history.find(name) is None:
            self._taken.discard(name)
            self.history.room.release(name)
        return has_failed

    def free(self, names: list[str]) -> None:
        """For the steps inside an attempt that has failed, which the next one asks for again."""
        self._taken.difference_update(names)

    def sleep(self, asking: Asking, name: str, end: Hashable) -> Wait | None:
        """`end`: the duration in milliseconds, or the time."""
        return self._single(asking, name, WaitSpec("sleep", end), None)

    def signal(self, asking: Asking, name: str, signal: str | None) -> Wait | None:
        signal = step_name(name) if signal is None else checked_name(signal, "a signal's name")
        return self._single(asking, name, WaitSpec("signal", signal), signal)

    def _single(self, asking: Asking, name: str, spec: WaitSpec, signal: str | None) -> Wait | None:
        if (numbered := self._matching.name_of_wait(step_name(name), spec, asking)) is None:
            return None
        history = self.history
        digest = _digest(asking)
        self._take([numbered], asking)
        self._check_kind(numbered, recorded := history.find(numbered), spec.kind)
        return Wait(history, spec.kind, [numbered], [NewWait(numbered, spec.kind, 0, digest, signal)] if recorded is None else [])

    def child(self, asking: Asking, name: str, job: NewJob) -> Wait:
        if not isinstance(job, NewJob) or not isinstance(name, str):
            raise InvalidArgument('a call takes a name and a job, as in call("label", print_label.job(7))')
        (job,) = self._sent_defaults.as_recorded(name, [job])
        self._take([name], asking)
        self._check_kind(name, recorded := self.history.find(name), "child")
        self._children.check_single(name, job)
        new = [_new_child(name, 0, job)] if recorded is None else []
        self._children.add_fingerprints(new, {0: job})
        return Wait(self.history, "child", [name], new)

    def children(self, asking: Asking, name: str, jobs: list[NewJob]) -> Wait:
        jobs = self._sent_defaults.as_recorded(step_name(name), jobs)
        if self._mismatches is not None:
            self._mismatches.check_children(step_name(name), jobs)
        self._decisions.check_list(name, len(jobs))
        names = self._children.names_in_list(name, jobs)
        self._take(names, asking)
        asking.branch.previous = name
        new = []
        for index, each in enumerate(names):
            check_kind(recorded := self.history.find(each), "child")
            if recorded is None:
                new.append(_new_child(each, index, jobs[index]))
        self._children.add_fingerprints(new, dict(enumerate(jobs)))
        return Wait(self.history, "child", names, new)

    def race(self, asking: Asking, name: str, waits: Sequence[Member]) -> Wait | None:
        history = self.history
        waits = self._sent_defaults.race_as_recorded(step_name(name), waits)
        keys = tuple(map(_member_key, waits))
        if not 0 < len(waits) <= MAX_AT_ONCE:
            raise InvalidArgument(f"first takes 1 to {MAX_AT_ONCE} waits")
        if (numbered := self._matching.name_of_wait(step_name(name), WaitSpec("race", keys), asking)) is None:
            return None
        check_kind(history.find(numbered), "race")
        for step in (recorded := list(members(history.steps, numbered))):
            check_kind(step, "race")
        asked = [(kind, subject if kind == "signal" else None) for kind, subject in keys]
        jobs = {index: wait.job for index, wait in enumerate(waits) if isinstance(wait, Call)}
        indexes = {}
        if self._mismatches is not None:
            claimed = recorded or list(members(self._mismatches.steps, numbered))
            self._mismatches.check_race(numbered, claimed, asked)
            indexes = self._children.indexes_in_race(name, jobs, claimed)
        names = [f"{numbered}[{index}]" for index in range(len(recorded) or len(waits))]
        digest = _digest(asking)
        self._take(names, asking)
        new = [
            NewWait(names[index], kind, index, keys[index][1] if kind == "child" else digest, signal)
            for index, (kind, signal) in enumerate(() if recorded else asked)
        ]
        self._children.add_fingerprints(new, jobs)
        # A reopened race is recorded again in the code's order.
        return Race(history, names, new, asked, indexes if recorded else {})

    def _take(self, names: list[str], asking: Asking) -> None:
        for name in names:
            if name in self.asked or name in self.versions.names:
                raise used_twice(name)
            self.asked[name if name in self.history.steps else step_name(name)] = asking.branch
            self._taken.add(name)
            self._advance(asking.branch, name)

    def admit(self, wait: Wait) -> bool:
        """Keeps room for the new steps. Returns whether to record them at once, since a signal has come with the claim."""
        wait.reserve()
        return self.history.has_signal_for(wait.new) and self.unasked_wait() is None and self.doubt(wait) is None

    def block(self, wait: Wait) -> None:
        """A branch goes no further until this wait is over."""
        self.blocking[wait] = None

    def unblock(self, wait: Wait) -> None:
        del self.blocking[wait]

    def start_early(self) -> list[Wait]:
        """The waits whose missing steps should be recorded now, since other branches keep the run going."""
        is_doubtful = self.unasked_wait() is not None
        waits = [wait for wait in self.blocking if not (wait.was_sent or (is_doubtful and _may_replace_wait(wait)))]
        waits = [wait for wait in waits if self.doubt(wait) is None]
        for wait in waits:
            wait.was_sent = True
        return waits

    def suspend(self, *others: Wait) -> bool:
        """For when no branch can go on. Returns whether there is anything to wait for."""
        self.awaited.update(dict.fromkeys([*others, *self.blocking]))
        return bool(self.awaited)

    def unasked_wait(self) -> Step | None:
        """A wait for a signal that the job is in, and that no branch has come to."""
        return None if self._mismatches is None or self.is_cut_short else self._mismatches.unasked_wait()

    def doubt(self, wait: Wait) -> str | None:
        """Why the wait's new steps must not be sent, or its gate be passed, unless other branches ask for their steps."""
        if isinstance(wait, Gate):
            name = wait.names[0]
        elif missing := wait.missing:
            name = missing[0].name
        else:
            return None
        growth = self._mismatches.growth(name) if self._mismatches is not None and wait.kind == "child" else None
        return growth or self._obstacle(name)

    @property
    def is_in_doubt(self) -> bool:
        """Whether the job may be held unless another branch asks for its steps."""
        return self.unasked_wait() is not None or any(map(self.doubt, list(self.blocking)))

    def reason_to_hold(self) -> str | None:
        """Before `suspension`."""
        if reason := next(filter(None, map(self.doubt, self.awaited)), None):
            return reason
        # The old wait would take the signal that the new one waits for, or the job would wait twice.
        new = next(filter(_may_replace_wait, self.awaited), None)
        if new is None or (old := self.unasked_wait()) is None:
            return None
        return f"the job is at the wait {old.name!r} for the signal {old.signal!r}, but the code now waits in {new.names[0]!r}"

    def suspension(self) -> Suspension:
        """The missing steps of `awaited` are recorded with it."""
        waits = list(self.awaited)
        if len(waits) == 1 and waits[0].kind != "race":
            return Suspension((waits[0].pending or waits[0].names)[-MAX_AT_ONCE:], needs_all=True)
        # Each can go on alone, but not before its last step is settled. If they are too many, some children are left out.
        waits.sort(key=lambda wait: wait.kind == "child")
        names = [name for wait in waits for name in (wait.names if wait.kind == "race" else (wait.pending or wait.names)[-1:])]
        return Suspension(names[:MAX_AT_ONCE], needs_all=False)

    def reason_not_to_end(self, *, is_complete: bool) -> str | None:
        """Why the job must be held instead of being completed, or of starting again."""
        return self._decisions.other_path(None) or (self._decisions.lost_signal() if is_complete else None)

    def restart(self) -> list[str]:
        """For `continue_with`. Returns the waits whose signals go back to the inbox."""
        return self.history.unread()

    def unread_at_end(self) -> list[str]:
        """The same for a consume, where they may start a successor. A wait that only earlier code had has done its work."""
        history = self.history

        def was_received(step: Step) -> bool:
            is_skipped = SKIPPED + stem(step.name) in history.marks.names
            return step.name not in self.asked and history.is_passed(step) and not is_skipped

        recorded = ((name, history.steps.get(name)) for name in history.unread())
        return [name for name, step in recorded if (name in history.sent if step is None else not was_received(step))]


def _digest(asking: Asking) -> str | None:
    return asking.branch.digest if asking.has_company else None


def _new_child(name: str, index: int, job: NewJob) -> NewWait:
    return NewWait(name, "child", index, digests.of_child(job))


def _may_replace_wait(wait: Wait) -> bool:
    return bool(wait.new) and wait.kind in ("signal", "race")


def _member_key(wait: Member) -> tuple[str, str | None]:
    if isinstance(wait, WaitFor):
        return "signal", checked_name(wait.signal, "a signal's name")
    if isinstance(wait, Sleep):
        return "sleep", None
    if isinstance(wait, Call) and isinstance(wait.job, NewJob):
        return "child", digests.of_child(wait.job)
    raise InvalidArgument(f'first takes waits such as WaitFor("approval"), Sleep("3d") and Call(task.job(7)); got {wait!r:.80}')
