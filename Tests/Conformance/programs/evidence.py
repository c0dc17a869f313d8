"""What the checks of the laws and of the rules both read from a record."""

import math
from collections import defaultdict
from collections.abc import Iterator
from typing import NamedTuple

from Conformance.board import ms_between
from Conformance.programs.generator import Json
from Conformance.programs.record import Record
from Conformance.programs.runs import Runs, is_cancel

#: A little less than the longest delay of a compensation.
_BOUND_MS = 59_000


class Violation(NamedTuple):
    law: int
    #: Names the check.
    kind: str
    text: str
    #: Whether `law` is the number of a rule.
    is_rule: bool = False

    @property
    def title(self) -> str:
        return f"{'rule' if self.is_rule else 'law'} {self.law}"


Violations = Iterator[Violation]


def broken_rule(number: int, kind: str, text: str) -> Violation:
    return Violation(number, kind, text, is_rule=True)


def is_error(value: str) -> bool:
    return value in ("failed", "timed_out") or value.startswith("kept:")


class Evidence:
    def __init__(self, record: Record) -> None:
        self.record, self.plan, self.places, self.runs = record, record.plan, record.plan.places, Runs(record)
        self.was_cancelled = bool(record.lines("cancelled"))
        restores = [event["position"] for event in record.events if event["event"] == "RESTORED"]
        self.restored = min(restores, default=math.inf)
        #: What was seen at each instruction, in the order of the runs.
        self.seen: dict[str, list[Json]] = defaultdict(list)
        for line in sorted(record.lines("saw"), key=lambda line: self.runs.of(line).position):
            # A cancelled run may notice that its child was cancelled too. That matters only if it acts on it.
            is_noticed = line["value"] == "failed" and self.runs.of(line).is_cancelled and "catch" not in self.given(line)
            if not (is_noticed or self.is_late(line)):
                self.seen[line["at"]].append(line)

    def given(self, line: Json) -> Json:
        return self.places[line["at"]].given

    def instructions(self, *keys: str) -> list[tuple[str, Json]]:
        return [(at, place.given) for at, place in self.places.items() if any(key in place.given for key in keys)]

    def below(self, prefix: str, *events: str) -> list[Json]:
        return [line for line in self.record.ledger if line["event"] in events and line["at"].startswith(prefix)]

    def is_late(self, line: Json) -> bool:
        """Whether its step was recorded after a cancel, and before the job's next run. It may have stopped early."""
        return self.given(line)["name"] in self.runs.of(line).late_steps

    def is_after_restore(self, line: Json) -> bool:
        return self.runs.of(line).position > self.restored

    def was_handled(self, failure: Json) -> bool:
        """Whether a step has surely begun after it."""
        later = self.below(f"{failure['at']}.", "effect", "saw")
        blocks = (f"{failure['at']}.catch.", f"{failure['at']}.s")
        return any(line["at"].startswith(blocks) and not self.is_after_restore(line) for line in later)

    def has_waited_out_bound(self) -> bool:
        trashed = self.record.history(self.plan.label, "TRASHED")[:1]
        return any(
            ms_between(event["at"], claim["at"]) >= _BOUND_MS
            for event in trashed
            for claim in self.record.history(f"{self.plan.label}.hook", "CLAIMED")[:1]
            if event["position"] in self.runs.ended_by and is_cancel(event)
        )

    def is_excused(self, effect: Json) -> bool:
        """Whether it may have gone unrecorded. An error is not stored after a cancel, which may have caused it."""
        run = self.runs.of(effect)
        is_beyond_bound = self.has_waited_out_bound() or bool(self.record.lines("held_too_long", effect["at"]))
        return run.is_cut_off or (run.is_cancelled and (is_beyond_bound or "keep" in self.given(effect)))
