"""Recognises recorded children whose details have defaults of models that are left out today.

Workers up to 0.6.0 sent all of those, or the ones that looked computed. A digest doesn't say which, so the choices are tried.
Their digests also covered the values that factories had made.
"""

from __future__ import annotations

import functools
import itertools
import re
from collections import defaultdict
from collections.abc import Container, Iterator, Sequence

from jobboard._core import digests
from jobboard._core.omissions import Field
from jobboard._core.posts import NewJob
from jobboard._members import Call, Member
from jobboard.models import Step

_MEMBER = re.compile(r"(.+)\[[0-9]+\]")
_ROUND = re.compile(r"#[0-9]+$")
#: The choices that are tried for one child: all for up to 10 fields.
_MAX_CHOICES = 1024
#: The work that a run spends on such searches, in bytes of details. Each try costs a least amount too.
_BUDGET, _LEAST = 8 << 20, 256


def _choices(fields: list[Field]) -> Iterator[frozenset[Field]]:
    """The likeliest first: all, one, all but one, and so on."""
    whole = frozenset(fields)
    for size in range(len(fields) // 2 + 1):
        for few in map(frozenset, itertools.combinations(fields, size)):
            yield whole - few
            if 0 < 2 * size < len(fields):
                yield few


class SentDefaults:
    """For one run. `asked`: the names of the steps that it has asked for."""

    def __init__(self, steps: Sequence[Step], asked: Container[str]) -> None:
        self._steps, self._asked = steps, asked
        #: The choices that have fitted a child, and so probably fit its siblings.
        self._found: list[frozenset[Field]] = []
        self._budget = _BUDGET

    @functools.cached_property
    def _children(self) -> dict[str, list[Step]]:
        """By the names under which code may ask for them."""
        found: dict[str, list[Step]] = defaultdict(list)
        for step in self._steps:
            if step.kind == "child":
                call = match[1] if (match := _MEMBER.fullmatch(step.name)) else step.name
                for name in {step.name, call, _ROUND.sub("", call) if step.race else call}:
                    found[name].append(step)
        return found

    def as_recorded(self, name: str, jobs: list[NewJob]) -> list[NewJob]:
        """Gives the jobs of a call the digests under which they were recorded."""
        if not any(job._omissions or job._made for job in jobs):
            return jobs
        unknown = {step.digest for step in self._children.get(name, ()) if step.digest and step.name not in self._asked}
        if not unknown or not (unknown := unknown - set(map(digests.of_child, jobs))):
            return jobs
        return [job._with(_digest=self._search(job, unknown)) if job._omissions or job._made else job for job in jobs]

    def race_as_recorded(self, name: str, waits: Sequence[Member]) -> list[Member]:
        calls = {index: wait for index, wait in enumerate(waits) if isinstance(wait, Call) and isinstance(wait.job, NewJob)}
        jobs = iter(self.as_recorded(name, [call.job for call in calls.values()]))
        return [Call(next(jobs), detach=calls[index].detach) if index in calls else wait for index, wait in enumerate(waits)]

    def _search(self, job: NewJob, unknown: set[str]) -> str | None:
        for choice in [frozenset(), *self._found] if job._made else self._found:
            if (digest := digests.with_defaults(job, choice)) in unknown:
                return digest
        for choice in itertools.islice(_choices(list(dict.fromkeys(each.field for each in job._omissions))), _MAX_CHOICES):
            if (digest := digests.with_defaults(job, choice)) in unknown:
                self._found.append(choice)
                return digest
            self._budget -= _LEAST + len(job._details or b"")
            if self._budget <= 0:
                break
        return None
