"""Internal steps that keep what a run has decided, where no other step would show it. The task never asks for them."""

from __future__ import annotations

import functools
from collections.abc import Iterable
from typing import Any, NamedTuple

from jobboard._replay.room import Room
from jobboard.models import Job

#: The cluster takes such names for no progress.
PREFIX = "$retry#"
#: The libraries of 0.6.0 skip only these.
_OF_RUNS = f"{PREFIX}parts:#"
#: The job has gone on without a version, or a wait for a signal.
SKIPPED = f"{_OF_RUNS}skipped:"
#: A step has run inside another, so no run asks for it once that has ended.
INNER = f"{_OF_RUNS}inner:"
#: The job has gone on from a list without children.
EMPTY = f"{_OF_RUNS}empty:"
#: Has the fingerprints of a call's children, by their digests.
CALLS = f"{_OF_RUNS}calls:"
#: Has the numbers of the values that runs have emitted outside steps. The cluster adds it to any record.
EMITTED = f"{_OF_RUNS}emitted:"
_ACCEPTED = f"{PREFIX}accepted"
#: Ends the reason of each hold that an operator can overrule.
OR_ACCEPT = "or run 'jobboard accept'"
#: How much of a step's name goes into the names of its marks and attempts.
_STEM_BYTES = 200


def stem(name: str) -> str:
    return name.encode(errors="replace")[:_STEM_BYTES].decode(errors="ignore")


class Mark(NamedTuple):
    name: str
    value: Any = True


class Marks:
    def __init__(self, job: Job, room: Room) -> None:
        self._job = job
        self._room = room
        #: Those of the claim.
        self.offsets = {
            step.name: offset for offset, step in enumerate(job.steps) if step.name.startswith(PREFIX) and step.kind == "value"
        }
        #: With those that this run has recorded.
        self.names = set(self.offsets)
        #: How many steps `jobboard accept` has accepted.
        self.accepted = max((offset for name, offset in self.offsets.items() if name.startswith(_ACCEPTED)), default=0)

    def binds(self, kind: str, name: str) -> bool:
        """Whether an earlier run has recorded the mark, and the job has not been accepted since."""
        return self.offsets.get(kind + stem(name), -1) >= self.accepted

    def is_inner(self, name: str) -> bool:
        return bool(self.offsets) and INNER + stem(name) in self.offsets

    @functools.cached_property
    def fingerprints(self) -> dict[str, str]:
        """Those of the claim, by digest."""
        found = (self._job.steps[offset].value for name, offset in self.offsets.items() if name.startswith(CALLS))
        return {key: text for each in found if isinstance(each, dict) for key, text in each.items() if isinstance(text, str)}

    @functools.cached_property
    def digests(self) -> set[str]:
        """Of the children that have a fingerprint, also from this run."""
        return set(self.fingerprints)

    def missing(self, marks: Iterable[Mark]) -> list[Mark]:
        """Those that the job lacks, as far as they fit beside the work that has its room already."""
        new = {mark.name: mark.value for mark in marks if mark.name not in self.names}
        return [Mark(name, new[name]) for name in self._room.fitting(new)] if new else []

    def note(self, marks: Iterable[Mark]) -> None:
        """The cluster has recorded them."""
        for name, value in marks:
            if name not in self.names:
                self.names.add(name)
                self._room.add(name, value)
            if name.startswith(CALLS):
                self.digests.update(value)
