"""Finds the recorded step that belongs to a wait, since a later run may ask in another order.

Two threads that both call `sleep("nap")` record "nap" and "nap#2". If the second is faster next time, it must still get "nap#2".
So a wait is matched by its digest, which names its branch's previous step, or else by its signal or duration.
"""

from __future__ import annotations

import functools
import itertools
import re
from collections import defaultdict, deque
from collections.abc import Hashable, Iterator, Mapping
from dataclasses import dataclass
from datetime import timedelta
from typing import NamedTuple, cast

from jobboard._replay.branch import Asking, Branch, digest_after
from jobboard._replay.history import History
from jobboard._replay.mismatches import Shape, described, has_changed, mismatch, winner_of
from jobboard.errors import InvalidArgument
from jobboard.models import Step

_NUMBERED = re.compile(r"(.+)#([2-9]|[1-9][0-9]+)")
_MILLISECOND = timedelta(milliseconds=1)
#: Workers up to 0.6.0 let a loop's "ask" keep the signal "old" after the code had changed to "new". Its later waits have this
#: digest. Without it, the loop's first round would take "ask#2", whose signal fits.
_AFTER_RENAMING = digest_after("$renamed")
#: They gave this one to a thread's first wait, which follows no step.
_NEW_THREAD = digest_after("$thread")


class WaitSpec(NamedTuple):
    """Waits of one name that are equal in this can only be told apart by their branches."""

    #: sleep, signal or race.
    kind: str
    #: The duration in milliseconds or the time, the signal, or the `member_key`s.
    key: Hashable


@dataclass(slots=True)
class _Recorded:
    number: int
    #: Of a race, the first member.
    step: Step
    specs: list[WaitSpec]
    digest: str | None

    def fits(self, spec: WaitSpec) -> bool:
        return spec.kind == self.specs[0].kind and (spec.kind != "signal" or spec == self.specs[0])


def member_key(step: Step) -> Hashable:
    return step.kind, step.digest if step.kind == "child" else step.signal


def _keys(wait: Step) -> tuple[Hashable, ...]:
    """Those of the requests that a sleep or a wait for a signal answers."""
    if wait.kind == "signal" or wait.until is None:
        return (wait.signal,)
    return (wait.until - wait.started_on) // _MILLISECOND, wait.until


def _shape(race: WaitSpec) -> Shape:
    return [(kind, subject if kind == "signal" else None) for kind, subject in cast(Shape, race.key)]


def members(steps: Mapping[str, Step], name: str) -> Iterator[Step]:
    for index in itertools.count():
        if (step := steps.get(f"{name}[{index}]")) is None:
            return
        yield step


class Series:
    """The waits NAME, NAME#2 and so on."""

    def __init__(self, name: str, *, is_plain: bool) -> None:
        self.name = name
        #: No recorded wait has a digest, and the name has no number of its own.
        self.is_plain = is_plain
        #: This and the next two are empty until `load`, which a run that asks in the recorded order doesn't need.
        self.recorded: dict[int, _Recorded] = {}
        #: Several share one if a branch waits after each failure of a step.
        self.by_digest: dict[str, list[_Recorded]] = defaultdict(list)
        self._by_spec: dict[WaitSpec, deque[_Recorded]] = defaultdict(deque)
        self.used: set[int] = set()
        #: The lowest number that is not used.
        self.position = 1
        #: The branch that has last taken a step which might have been another's.
        self.guessed: dict[WaitSpec, Branch] = {}

    def load(self, recorded: list[_Recorded]) -> None:
        self.recorded = {each.number: each for each in recorded}
        for each in sorted(recorded, key=lambda each: each.number):
            if each.digest:
                self.by_digest[each.digest].append(each)
            for spec in each.specs:
                self._by_spec[spec].append(each)

    def name_of(self, number: int) -> str:
        return self.name if number == 1 else f"{self.name}#{number}"

    def alike(self, spec: WaitSpec) -> list[_Recorded]:
        """The first two recorded waits of this sort that are not used."""
        found = self._by_spec[spec]
        while found and found[0].number in self.used:
            found.popleft()
        return list(itertools.islice((each for each in found if each.number not in self.used), 2))

    def next_for(self, spec: WaitSpec, *, skips_kinds: bool) -> int:
        for number in itertools.count(self.position):
            if number not in self.used:
                each = self.recorded.get(number)
                if each is None or each.fits(spec) or (each.specs[0].kind != spec.kind and not skips_kinds):
                    break
        return number

    def misfit(self, spec: WaitSpec) -> Step | None:
        """The next recorded wait, if it is of another kind or for another signal."""
        each = self.recorded.get(self.position)
        return None if each is None or each.fits(spec) or each.step.state == "reopened" else each.step

    def use(self, number: int) -> int:
        self.used.add(number)
        while self.position in self.used:
            self.position += 1
        return number


class Matching:
    """For one run."""

    def __init__(self, history: History) -> None:
        self._history = history
        self._job = history.job
        self._series: dict[str, Series] = {}

    @functools.cached_property
    def steps(self) -> dict[str, Step]:
        """With the reopened ones, whose names belong to the same waits again."""
        return {step.name: step for step in self._job.steps}

    @functools.cached_property
    def _recorded(self) -> dict[str, list[_Recorded]]:
        found: dict[str, list[_Recorded]] = defaultdict(list)
        for step in self._job.steps:
            name = step.name
            digest = None if step.digest == _NEW_THREAD else step.digest
            if step.race and name.endswith("[0]"):
                race = list(members(self.steps, name := name[:-3]))
                specs = [WaitSpec("race", tuple(map(member_key, race)))]
                digest = next((each.digest for each in race if each.kind != "child"), None)
            elif step.race or step.kind not in ("signal", "sleep"):
                continue
            else:
                specs = [WaitSpec(step.kind, key) for key in _keys(step)]
            found[name].append(_Recorded(1, step, specs, digest))
            if match := _NUMBERED.fullmatch(name):
                found[match[1]].append(_Recorded(int(match[2]), step, specs, digest))
        return found

    def name_of_wait(self, name: str, spec: WaitSpec, asking: Asking) -> str | None:
        """None if the step that the wait would get may be another branch's, and the caller can wait to see that."""
        series = self.series_of(name)
        if not asking.has_company and (numbered := self.next_in_turn(series, spec)) is not None:
            series.use(series.position)
            return numbered
        if not series.recorded:
            series.load(self._recorded.get(name, []))
        # A name like "order#17" that the task has chosen isn't a repeat of "order".
        if match := _NUMBERED.fullmatch(name):
            self.series_of(match[1]).use(int(match[2]))
        if (number := self._number(name, series, spec, asking)) is None:
            return None
        return series.name_of(series.use(number))

    @functools.cached_property
    def _names_with_digests(self) -> set[str]:
        waits = [step for step in self._job.steps if step.digest and step.kind != "child"]
        names = {step.name.rpartition("[")[0] if step.race else step.name for step in waits}
        return names | {name.rpartition("#")[0] for name in names}

    def series_of(self, name: str) -> Series:
        if name not in self._series:
            self._series[name] = Series(name, is_plain=not (name in self._names_with_digests or _NUMBERED.fullmatch(name)))
        return self._series[name]

    def next_in_turn(self, series: Series, spec: tuple[str, Hashable]) -> str | None:
        """For a branch without company: the name at the series' position, if that is free or has just such a wait."""
        name, (kind, key) = series.name_of(series.position), spec
        if not series.is_plain or f"{name}[0]" in self.steps:
            return None
        step = self.steps.get(name)
        return name if step is None or (step.kind == kind and not step.race and key in _keys(step)) else None

    def _number(self, name: str, series: Series, spec: WaitSpec, asking: Asking) -> int | None:
        branch = asking.branch
        own = series.by_digest.get(branch.digest or "", ()) if series.by_digest else ()
        if first := next((each for each in own if each.number not in series.used and each.fits(spec)), None):
            return first.number
        # A number without a step is from a wait that an earlier run has left before it was recorded.
        keeps_gap = series.position not in series.recorded and (branch.is_coroutine or not asking.has_company)
        alike = [] if keeps_gap else series.alike(spec)
        if alike and self._has_other_members(series.recorded.get(series.position), spec, asking, alike[0]):
            return series.position
        if not alike and (other := series.misfit(spec)) is not None:
            if asking.has_company and asking.may_defer:
                return None
            recorded = described("race", None) if other.race else described(other.kind, other.signal)
            raise has_changed(other.name, recorded, described(spec.kind, str(spec.key) if spec.kind == "signal" else None))
        is_renamed = bool(alike) and alike[0].digest == _AFTER_RENAMING and not asking.has_company
        if is_renamed and self._is_passed(series.recorded.get(series.position), spec):
            return series.position
        number = alike[0].number if alike else series.next_for(spec, skips_kinds=asking.has_company)
        found = series.recorded.get(number)
        is_foreign = found is not None and found.digest is not None
        # Coroutines get their steps in the recorded order, so they ask in the same order in each run.
        is_ordered = branch.is_coroutine
        if found is not None and asking.may_defer and not is_ordered and (is_foreign or (asking.has_company and not alike)):
            return None
        if asking.has_company and (is_foreign or not is_ordered):
            overlap = len(alike) == 2 and (alike[0].step.ended_on is None or alike[1].step.started_on < alike[0].step.ended_on)
            if overlap or series.guessed.get(spec, branch) is not branch:
                problem = f"the wait {name!r} is ambiguous: concurrent branches use it alike, and may get each other's"
                problem += "; give each branch its own name"
                if not self._history.has_unrecorded_errors:
                    raise InvalidArgument(problem)
                restore = self._history.restore_command(series.recorded[min(series.recorded)].step.name)
                raise mismatch(f"{problem}, cancel the job and run: {restore}")
            if found is not None:
                series.guessed[spec] = branch
        return number

    def _has_other_members(self, race: _Recorded | None, spec: WaitSpec, asking: Asking, alike: _Recorded) -> bool:
        """Whether the job has passed this round of a loop before the race was changed, although a later round fits better."""
        if race is None or race is alike or race.digest is not None or not spec.kind == race.specs[0].kind == "race":
            return False
        if asking.has_company and not (asking.branch.digest is None and alike.digest):
            return False
        old, new = (_shape(each) for each in (race.specs[0], spec))
        winner = winner_of(list(members(self.steps, race.step.name[:-3])))
        return old != new and winner is not None and self._history.is_passed(winner)

    def _is_passed(self, wait: _Recorded | None, spec: WaitSpec) -> bool:
        """Whether only the recorded wait's signal differs, and the job has gone on from it."""
        if wait is None or wait.fits(spec) or not spec.kind == wait.specs[0].kind == "signal":
            return False
        # With another digest the wait is from elsewhere in the code, as from the handler of an error that no longer occurs.
        if wait.step.state not in ("done", "timed_out") or wait.step.digest not in (None, _AFTER_RENAMING):
            return False
        later = itertools.takewhile(lambda step: step is not wait.step, reversed(self._job.steps))
        return any(step.started_on >= (wait.step.ended_on or step.started_on) for step in later)
