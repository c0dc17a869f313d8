"""Finds mismatches: the code asks for other steps than the job has recorded, as after a deployment.

For example, the step "pay" was recorded as a sleep, but is now a call. The job is then held until a worker's code fits its steps.
Docs/Design/Replay.md has the rules. A job has *passed* a step if an earlier run recorded another one after it was settled. A step
is *reopened* if a restore has marked it to be recorded again.
"""

from __future__ import annotations

import functools
import re
from collections.abc import Container, Sequence

from jobboard._core import digests
from jobboard._core.posts import NewJob
from jobboard._replay.history import INTERNAL, History
from jobboard.errors import InvalidArgument
from jobboard.models import Step

KINDS = {
    "value": "a result",
    "sleep": "a sleep",
    "signal": "a wait for a signal",
    "child": "a call",
    "children": "a call of several children",
    "race": "a race",
}
#: The kind and the signal of each member of a race.
Shape = list[tuple[str, str | None]]
_MEMBER = re.compile(r"(.+)\[(0|[1-9][0-9]*)\]")
_REASON = "_jobboard_mismatch"


def mismatch(reason: str) -> InvalidArgument:
    """An error that gets the job held. `reason_of` tells it from other invalid arguments."""
    setattr(error := InvalidArgument(reason), _REASON, reason)
    return error


def has_changed(name: str, recorded: str, now: str) -> InvalidArgument:
    return mismatch(f"the step {name!r} was recorded as {recorded}, but is now {now}")


def reason_of(error: InvalidArgument) -> str | None:
    """The reason to hold the job, or None if the error is an ordinary invalid argument."""
    return getattr(error, _REASON, None)


def check_kind(step: Step | None, kind: str) -> None:
    if step is not None and (recorded := "race" if step.race else step.kind) != kind:
        raise has_changed(step.name, KINDS.get(recorded, recorded), KINDS[kind])


def described(kind: str, signal: str | None) -> str:
    return f"a wait for the signal {signal!r}" if signal else KINDS[kind]


def shape_of(race: Sequence[Step]) -> Shape:
    return [(step.kind, step.signal) for step in race]


def winner_of(race: Sequence[Step]) -> Step | None:
    return next((step for step in race if step.state not in ("pending", "withdrawn", "reopened")), None)


class Mismatches:
    """The checks that need more than one of the job's steps. `asked`: the names of the steps that the run has asked for."""

    def __init__(self, history: History, asked: Container[str]) -> None:
        self._history = history
        self._asked = asked
        #: The calls that ask for more children than were recorded, although all recorded ones have ended. By the call's name:
        #: the child that ended last, and the reason to hold the job if `growth` confirms the mismatch.
        self._short_calls: dict[str, tuple[Step, str]] = {}

    @functools.cached_property
    def _members(self) -> dict[str, list[Step]]:
        """The steps NAME[0], NAME[1] and so on, by NAME."""
        found: dict[str, list[Step]] = {}
        for step in self._history.job.steps:
            if (step.race or step.kind == "child") and (match := _MEMBER.fullmatch(step.name)):
                found.setdefault(match[1], []).append(step)
        return found

    @functools.cached_property
    def steps(self) -> dict[str, Step]:
        """The claim's steps that the code must fit.

        Reopened steps are left out, unless they are children or in a race with one: a different request would repeat those.
        """
        steps = self._history.job.steps
        races = {step.race for step in steps if step.race and step.kind == "child"}
        return {step.name: step for step in steps if step.state != "reopened" or step.kind == "child" or step.race in races}

    def check_single(self, name: str, kind: str) -> None:
        """For a step that the job lacks or must record again: raises if the name was recorded for another kind of step."""
        if name in self.steps:
            check_kind(self.steps[name], kind)
        elif (found := self._members.get(name)) and found[0].name not in self._asked and found[0].name in self.steps:
            raise has_changed(name, KINDS["race" if found[0].race else "children"], KINDS[kind])

    def check_children(self, name: str, jobs: list[NewJob]) -> None:
        history, count = self._history, len(jobs)
        if not (recorded := self._members.get(name)):
            single = history.find(name) or self.steps.get(name)
            return check_kind(None if name in self._asked or not count else single, "children")
        if recorded[0].race:
            raise has_changed(name, KINDS["race"], KINDS["children"])
        if len(recorded) == count:
            return None
        error = has_changed(name, f"a call of {len(recorded)} children", f"one of {count}")
        # A quota, a request's size or a restore from one child may leave the job with only some of a call's children.
        unknown = {step.digest for step in recorded}.difference([None], map(digests.of_child, jobs))
        # So more children than recorded can fit, unless a recorded one is missing. One with a fingerprint is matched later.
        if len(recorded) > count or (unknown and not unknown <= history.marks.fingerprints.keys()):
            raise error
        if all(step.ended_on for step in recorded):
            last = max(reversed(recorded), key=lambda step: step.ended_on or step.started_on)
            self._short_calls[name] = last, getattr(error, _REASON)
        return None

    def growth(self, child: str) -> str | None:
        """The reason to hold the job if this new child's call seems to have gained children through a change of code.

        The sign is a step that began after the call's recorded children had ended, and that this run hasn't asked for: an
        earlier run went on with fewer children. That isn't final, since another branch may still ask for the step.
        """
        if (short := self._short_calls.get(child.rpartition("[")[0])) is None:
            return None
        last, reason = short
        is_listed_later, may_be_inside = True, False
        for step in reversed(self._history.job.steps):
            is_listed_later &= step is not last
            if step.attempt_of:
                may_be_inside |= step.attempt_of in self._asked
                is_unasked = step.attempt_of not in self._asked and step.state != "withdrawn"
            elif step.state == "reopened" or INTERNAL.match(step.name):
                continue
            elif step.name in self._asked:
                may_be_inside |= step.kind == "value"
                continue
            else:
                # No run asks again for a step inside one that has its result, nor while that one waits for its next attempt.
                is_unasked = not (may_be_inside and step.kind == "value")
            if is_unasked and (step.started_on, is_listed_later) > (last.ended_on, False):
                return reason
        return None

    def check_race(self, name: str, recorded: Sequence[Step], asked: Shape) -> None:
        """A race must have the recorded members. Once the job has passed it, only the winner must still be among them."""
        for step in (self.steps.get(name), *recorded):
            check_kind(step, "race")
        shape, winner = shape_of(recorded), winner_of(recorded)
        is_passed = winner is not None and self._history.is_passed(winner) and (winner.kind, winner.signal) in asked
        if recorded and shape != asked and not is_passed:
            old, new = (", ".join(repr(signal) if signal else KINDS[kind] for kind, signal in each) for each in (shape, asked))
            raise has_changed(name, f"a race of {old}", f"one of {new}")

    @functools.cached_property
    def _open_waits(self) -> list[Step]:
        """The recorded waits for signals that the job may not have passed, or none if the run has asked for all.

        Only a later wait for a signal, or a later race, proves that a wait was passed. Other steps don't, since changed code
        can record them without asking for the wait.
        """
        waits = [step for step in self._history.job.steps if (step.kind == "signal" or step.race) and step.state != "reopened"]
        if all(step.name in self._asked for step in waits):
            return []
        last = max(reversed(waits), key=lambda step: step.started_on)
        found, is_listed_before = [], True
        for step in waits:
            is_listed_before &= step is not last and not (step.race and step.race == last.race)
            is_passed = step.ended_on is not None and (last.started_on, is_listed_before) > (step.ended_on, False)
            if step.kind == "signal" and step.state != "withdrawn" and not is_passed:
                found.append(step)
        return found

    def unasked_wait(self) -> Step | None:
        return next((step for step in self._open_waits if step.name not in self._asked), None)
