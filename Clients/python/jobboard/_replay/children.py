"""Finds the recorded child that answers a call: one of the same task, and with the same value for each argument that both have.

A digest only shows that all is equal. The fingerprint in a mark has a hash for the task, and for each argument.
"""

from __future__ import annotations

import functools
from collections import defaultdict, deque
from collections.abc import Callable, Iterator, Mapping, Sequence

from jobboard._core import digests
from jobboard._core.digests import Fingerprint
from jobboard._core.posts import NewJob
from jobboard._replay.history import History, NewWait
from jobboard._replay.marks import CALLS, OR_ACCEPT, Mark
from jobboard._replay.mismatches import mismatch, winner_of
from jobboard._replay.notice import Notice
from jobboard.errors import InvalidArgument
from jobboard.models import Step

#: The arguments that the mark of one call has room for.
_MAX_ARGUMENTS = 16_000
_Names = tuple[str, ...]


def _is_equal(job: NewJob, step: Step) -> bool:
    """Without a digest, only the step's name tells."""
    return step.digest is None or digests.is_of(job, step.digest)


def _other_child(step: Step) -> InvalidArgument:
    fact = f"step {step.name!r} has called another task, or one with other arguments"
    return mismatch(f"{fact}; rename the step to call the new child, compute its arguments in a step, {OR_ACCEPT}")


class _Index:
    """Recorded children by the arguments that they have in common with a call, so that a long list needs no search."""

    def __init__(self, recorded: Mapping[int, Fingerprint]) -> None:
        self._recorded = recorded
        #: The places, by task and by the names of their arguments.
        self._groups: dict[str, dict[_Names, list[int]]] = defaultdict(lambda: defaultdict(list))
        for place, each in recorded.items():
            self._groups[each.task][tuple(each.arguments)].append(place)
        self._tables: dict[tuple[str, _Names, _Names], dict[_Names, deque[int]]] = {}

    def _table(self, task: str, names: _Names, common: _Names) -> dict[_Names, deque[int]]:
        if (table := self._tables.get((task, names, common))) is None:
            table = self._tables[task, names, common] = defaultdict(deque)
            for place in self._groups[task][names]:
                table[self._recorded[place].values(common)].append(place)
        return table

    def candidates(self, call: Fingerprint, free: Mapping[int, Step]) -> Iterator[int]:
        """The first free place of each group that fits."""
        for names in self._groups[call.task]:
            common = tuple(name for name in names if name in call.arguments)
            places = self._table(call.task, names, common)[call.values(common)]
            while places and places[0] not in free:
                places.popleft()
            if places:
                yield places[0]


class _Pairing:
    """Gives calls, by their indexes, the places of recorded children. `jobs` and `free` are those that are left."""

    def __init__(self, jobs: Mapping[int, NewJob], steps: Mapping[int, Step]) -> None:
        self.jobs = dict(jobs)
        self.free = dict(steps)
        self.places: dict[int, int] = {}

    def take(self, find: Callable[[int], int | None]) -> None:
        for index in list(self.jobs) if self.free else ():
            if (place := find(index)) is not None:
                self.places[index] = place
                del self.jobs[index], self.free[place]

    def take_own(self, fits: Callable[[int], bool]) -> None:
        self.take(lambda index: index if index in self.free and fits(index) else None)

    def take_equal(self) -> None:
        self.take_own(lambda index: _is_equal(self.jobs[index], self.free[index]))
        by_digest: dict[str | None, deque[int]] = defaultdict(deque)
        for place, step in self.free.items():
            by_digest[step.digest].append(place)
        self.take(lambda index: found.popleft() if (found := by_digest[digests.of_child(self.jobs[index])]) else None)

    def take_fitting(self, texts: Mapping[str, str]) -> None:
        """`texts`: the recorded fingerprints by digest."""
        recorded = {place: Fingerprint.read(text) for place, step in self.free.items() if (text := texts.get(step.digest or ""))}
        if not recorded:
            return
        calls = {index: call for index, job in self.jobs.items() if (call := digests.fingerprint(job)) is not None}
        self.take_own(lambda index: index in calls and index in recorded and calls[index].fits(recorded[index]))
        candidates = functools.partial(_Index(recorded).candidates, free=self.free)
        self.take(lambda index: min(candidates(calls[index]), default=None) if index in calls else None)


class Children:
    """For one run. It adds its warning to `notices`."""

    def __init__(self, history: History, notices: list[Notice]) -> None:
        self._history = history
        self._notices = notices
        self._has_warned = False

    def _pair(self, name: str, jobs: Mapping[int, NewJob], steps: Mapping[int, Step]) -> dict[int, int]:
        """Returns the places of the calls that have a recorded child. Each of those must answer one."""
        pairing = _Pairing(jobs, steps)
        pairing.take_equal()
        if pairing.free:
            pairing.take_fitting(self._history.marks.fingerprints)
        for step in pairing.free.values():
            self._check_unmatched(name, step)
        pairing.take_own(lambda _: True)
        rest = iter(list(pairing.free))
        pairing.take(lambda _: next(rest, None))
        if pairing.free:
            raise _other_child(next(iter(pairing.free.values())))
        return pairing.places

    def _check_unmatched(self, name: str, step: Step) -> None:
        """A child without a fingerprint, as from a worker of 0.6.0, may differ in any way."""
        if self._history.is_accepted(step):
            return
        if step.digest in self._history.marks.fingerprints:
            raise _other_child(step)
        if not (self._has_warned or step.digest is None or step.state == "reopened"):
            self._has_warned = True
            problem = f"a child of {name!r} matches no recorded child, and gets the result of {step.name!r} all the same"
            advice = "compute its details in a step, so that every run has the same"
            self._notices.append(Notice("other_child", "%s %s: %s", f"{problem}; {advice}"))

    def check_single(self, name: str, job: NewJob) -> None:
        if (step := self._history.claimed(name)) is not None and step.kind == "child" and not _is_equal(job, step):
            self._pair(name, {0: job}, {0: step})

    def names_in_list(self, name: str, jobs: list[NewJob]) -> list[str]:
        """For a list that is at least as long as the recorded one."""
        names = [f"{name}[{index}]" for index in range(len(jobs))]
        steps = {place: step for place, step in enumerate(map(self._history.claimed, names)) if step is not None}
        if not steps:
            return names
        places = self._pair(name, dict(enumerate(jobs)), steps)
        places |= {index: index for index in range(len(jobs)) if index not in places and index not in steps}
        free = iter(sorted(set(range(len(jobs))).difference(places.values())))
        return [names[places[index] if index in places else next(free)] for index in range(len(jobs))]

    def indexes_in_race(self, name: str, jobs: Mapping[int, NewJob], race: Sequence[Step]) -> dict[str, int]:
        """The index of the member that each recorded child answers. In a race that the job has passed, only the winner counts."""
        winner = winner_of(race)
        is_passed = winner is not None and self._history.is_passed(winner)
        steps = {place: step for place, step in enumerate(race) if step.kind == "child" and (step is winner or not is_passed)}
        return {steps[place].name: index for index, place in self._pair(name, jobs, steps).items()}

    def add_fingerprints(self, new: list[NewWait], jobs: Mapping[int, NewJob]) -> None:
        """`jobs`: all children of the call, by their indexes."""
        texts: dict[str, str] = {}
        for each in new:
            if each.kind == "child" and each.digest is not None:
                each.fingerprints = texts
                found = digests.fingerprint(job := jobs[each.index])
                if found is not None and len(found.arguments) * len(jobs) <= _MAX_ARGUMENTS:
                    texts[each.digest] = found.text
                # Only the digest fits an empty one, and that differs in each run if it covers a value from a factory.
                elif all(made.is_certain for made in job._made):
                    texts[each.digest] = ""

    def due(self, new: list[NewWait]) -> Iterator[Mark]:
        """One for each call that these steps belong to."""
        taken: set[str] = set()
        for texts in {id(each.fingerprints): each.fingerprints for each in new if each.fingerprints}.values():
            known = self._history.marks.digests
            if value := {digest: text for digest, text in texts.items() if digest not in known and digest not in taken}:
                taken.update(value)
                yield Mark(CALLS + next(iter(value)), value)
