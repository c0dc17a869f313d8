"""Keeps a job from going past a recorded decision that its code doesn't make.

Such a decision is the path of a version, a list without children, or a signal that a wait has taken.
"""

from __future__ import annotations

import functools
import itertools
from collections.abc import Container, Iterator

from jobboard._replay import versions
from jobboard._replay.history import INTERNAL, History
from jobboard._replay.marks import EMPTY, OR_ACCEPT, SKIPPED, Mark, stem
from jobboard._replay.mismatches import mismatch
from jobboard.models import Step

_OR_BOTH_PATHS = f"{OR_ACCEPT} to take this path too"


class Decisions:
    """`asked`, `asked_versions`: the names of the steps that the run has come to."""

    def __init__(self, history: History, asked: Container[str], asked_versions: Container[str]) -> None:
        self._history = history
        self._marks = history.marks
        self._asked = asked
        self._asked_versions = asked_versions
        #: The stems of the lists that were empty in this run, and of those whose marks may be missing.
        self._empty: set[str] = set()
        self._unmarked: list[str] = []
        #: For each version that is false, the steps of which the run must ask for one. Empty once it has.
        self._old_paths: dict[str, list[str]] = {}

    def _unaccepted(self) -> Iterator[tuple[int, Step]]:
        return enumerate(self._history.job.steps[self._marks.accepted :], self._marks.accepted)

    @functools.cached_property
    def has_version(self) -> bool:
        """Whether an earlier run has recorded one."""
        return any(map(versions.is_answer, self._history.job.steps))

    @functools.cached_property
    def _forks(self) -> list[tuple[int, str]]:
        """The offset after which each version's path lies, with its step or its mark. The earliest comes first."""
        found = []
        for offset, step in [each for each in self._unaccepted() if "$" in each[1].name]:
            if versions.is_answer(step) and not self._marks.is_inner(step.name):
                # A false answer was recorded after the steps of the old path.
                found.append((offset if step.value else -1, step.name))
            elif step.name.startswith(SKIPPED + versions.PREFIX):
                found.append((offset, step.name))
        return sorted(found)

    @functools.cached_property
    def _outer_steps(self) -> list[tuple[int, str]]:
        """The task's own steps that aren't marked as inner, with their offsets."""
        named = ((offset, step.attempt_of or step.name) for offset, step in self._unaccepted() if step.state != "withdrawn")
        return [(offset, name) for offset, name in named if not (INTERNAL.match(name) or self._marks.is_inner(name))]

    @functools.cached_property
    def _work(self) -> list[tuple[int, str]]:
        """Those that code on their path must ask for."""
        return [each for each in self._outer_steps if self._history.job.steps[each[0]].state != "reopened"]

    @functools.cached_property
    def _start_of_inner_marks(self) -> int:
        steps = self._history.job.steps
        # Those of 0.6.0 have at most 1 ms.
        timed = (offset for offset, step in enumerate(steps) if (step.duration or 0) > 0.001 and versions.is_answer(step))
        return next(timed, len(steps))

    def _may_be_inner(self, offset: int) -> bool:
        """For a step from before inner ones were marked: whether a step that the run has asked for may have been around it."""
        if offset >= self._start_of_inner_marks:
            return False
        steps = self._history.job.steps
        onward = (steps[each] for each in range(offset, len(steps)))
        neighbours = itertools.takewhile(lambda step: step.kind == "value" or step.attempt_of, onward)
        return any(step.name in self._asked and not INTERNAL.match(step.name) for step in itertools.islice(neighbours, 1, None))

    def _unasked_forks(self) -> Iterator[tuple[int, str]]:
        for since, name in self._forks:
            if name.startswith(SKIPPED) or not (name in self._asked_versions or self._may_be_inner(self._history.offsets[name])):
                yield since, name

    def other_path(self, new: str | None) -> str | None:
        """Why the new step must not begin, or without one the job not end, unless other branches ask for their steps."""
        if (fork := next(self._unasked_forks(), None)) is None:
            return None
        since, name = fork
        # A name that was asked for stays so, and needn't be looked at before each new step.
        unasked = self._work = [each for each in self._work if not (each[1] in self._asked or self._may_be_inner(each[0]))]
        if (step := next((step for offset, step in unasked if offset > since), None)) is None:
            return None
        version = name.removeprefix(SKIPPED).removeprefix(versions.PREFIX)
        before = "it ends" if new is None else repr(new)
        if name.startswith(SKIPPED):
            fact = f"the job has recorded step {step!r} with code that lacked version {version!r}, and this code skips that step"
            return f"{fact}; deploy code that asks for it before {before}, {_OR_BOTH_PATHS}"
        fact = f"the job has taken a path of version {version!r} and recorded step {step!r}, but this code asks for neither"
        return f"{fact}; deploy code that asks for the version before {before}, {_OR_BOTH_PATHS}"

    def note_false(self, version: str) -> None:
        """The run gets that answer from this step."""
        if version not in self._old_paths:
            end = self._history.offsets.get(version, len(self._history.job.steps))
            self._old_paths[version] = [name for offset, name in self._outer_steps if offset < end and name not in self._asked]

    def only_looks_old(self, new: str) -> str | None:
        """Like `other_path`, for a job whose steps may be from the new path, in code that had lost the version."""
        for version, steps in list(self._old_paths.items()):
            if any(name in self._asked for name in steps):
                self._old_paths[version] = []
            elif steps:
                fact = f"version {version.removeprefix(versions.PREFIX)!r} is false since the job has the step {steps[0]!r}"
                return f"{fact}, but this code begins {new!r} instead; deploy the code that has recorded it, {_OR_BOTH_PATHS}"
        return None

    def check_list(self, name: str, count: int) -> None:
        if f"{name}[0]" in self._history.offsets:
            return
        if not count:
            self._empty.add(stem(name))
            self._unmarked.append(stem(name))
        elif self._marks.binds(EMPTY, name) and stem(name) not in self._empty:
            fact = f"the job has gone on from {name!r} as a call of no children, but it now has {count}"
            raise mismatch(f"{fact}; compute the list in a step, rename the call, {OR_ACCEPT}")

    @functools.cached_property
    def _waits(self) -> list[Step]:
        """The unasked waits for signals that the job has not passed, or only with code that lacked them."""
        unasked = [step for _, step in self._unaccepted() if step.kind == "signal" and step.name not in self._asked]
        waits = [step for step in unasked if step.state in ("pending", "done")]
        return [step for step in waits if not self._history.is_passed(step) or self._marks.binds(SKIPPED, step.name)]

    def lost_signal(self) -> str | None:
        """Why the job must not be completed."""
        for step in self._waits:
            if step.name not in self._asked and self._history.steps[step.name].state == "done":
                fact = f"the wait {step.name!r} has taken the signal {step.signal!r}, but this code ends without asking for it"
                return f"{fact}; deploy code that has the wait, {OR_ACCEPT}"
        return None

    def skipped(self) -> list[Mark]:
        """For the versions and waits that the run would leave behind if it began new work now."""
        names = [name for _, name in self._unasked_forks() if name.startswith(versions.PREFIX)]
        self._waits = [step for step in self._waits if step.name not in self._asked]
        return [Mark(SKIPPED + stem(name)) for name in (*names, *(step.name for step in self._waits))]

    def due(self) -> list[Mark]:
        """Before new work."""
        self._unmarked = [name for name in self._unmarked if EMPTY + name not in self._marks.names]
        return [*self.skipped(), *(Mark(EMPTY + name) for name in self._unmarked)]
