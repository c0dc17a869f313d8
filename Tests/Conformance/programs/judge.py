"""Checks the record of a program against the laws in README.md. It knows nothing of how the cluster or a library keeps them."""

import itertools
import math
from collections import defaultdict
from collections.abc import Callable, Iterator
from typing import NamedTuple

from Conformance.board import ms_between
from Conformance.programs.generator import DAY_MS, Json
from Conformance.programs.plan import Place
from Conformance.programs.record import Record
from Conformance.programs.runs import Runs, is_cancel

#: A little less than the longest delay of a compensation.
_BOUND_MS = 59_000
_DEFAULT_LIMIT = 20


class Violation(NamedTuple):
    law: int
    #: Names the check.
    kind: str
    text: str
    #: Whether `law` is the number of a rule of strict apps.
    is_rule: bool = False

    @property
    def title(self) -> str:
        return f"{'rule' if self.is_rule else 'law'} {self.law}"


Violations = Iterator[Violation]


def judge(record: Record) -> list[Violation]:
    return Judge(record).violations()


def is_error(value: str) -> bool:
    return value in ("failed", "timed_out") or value.startswith("kept:")


class Judge:
    def __init__(self, record: Record) -> None:
        self.record, self.plan, self.places, self.runs = record, record.plan, record.plan.places, Runs(record)
        self.is_format_5, self.was_cancelled = record.format >= 5, bool(record.lines("cancelled"))
        restores = [event["position"] for event in record.events if event["event"] == "RESTORED"]
        self.restored = min(restores, default=math.inf)
        #: What was seen at each instruction, in the order of the runs.
        self.seen: dict[str, list[Json]] = defaultdict(list)
        for line in sorted(record.lines("saw"), key=lambda line: self.runs.of(line).position):
            # A cancelled run may notice that its child was cancelled too. That matters only if it acts on it.
            is_noticed = line["value"] == "failed" and self.runs.of(line).is_cancelled and "catch" not in self.given(line)
            if not (is_noticed or self.is_late(line)):
                self.seen[line["at"]].append(line)

    def violations(self, *more: Callable[[], Violations]) -> list[Violation]:
        checks = self.trashings, self.outcomes, self.agreement, self.effects, self.late_steps, self.versions, self.waits
        # Any other fault can leave a job waiting.
        return [each for check in (*checks, self.signals, self.compensation, *more) for each in check()] or list(self.endings())

    def given(self, line: Json) -> Json:
        return self.places[line["at"]].given

    def is_late(self, line: Json) -> bool:
        """Whether its step was recorded after a cancel, and before the job's next run. It may have stopped early."""
        return self.given(line)["name"] in self.runs.of(line).late_steps

    def is_after_restore(self, line: Json) -> bool:
        return self.runs.of(line).position > self.restored

    def fresh_starts(self, line: Json) -> int:
        """How often its job had started afresh before that run, as a compensated child does when it is called again."""
        job, run = self.places[line["at"]].job, self.runs.of(line)
        if not any(f"{call.given['at']}.j" == job for call in self.plan.hooks.values()):
            return 0
        return sum(event["position"] < run.position for event in self.record.history(job, "RESTORED"))

    def has_warned(self, uuid: str, words: str) -> bool:
        return any(uuid in line and words in line for line in self.record.logs)

    def is_ambiguous(self, line: Json) -> bool:
        return bool(self.given(line).get("identical")) and self.has_warned(line["uuid"], "ambiguous")

    def trashings(self) -> Violations:
        """Reports only the first job that should not be in the trash, since its callers follow it."""
        for event in self.record.events:
            label = self.record.labels.get(event["uuid"], "")
            if event["event"] != "TRASHED" or self.is_rightly_trashed(label, event):
                continue
            run = self.runs.ended_by.get(event["position"])
            asked, seen = ({it["at"] for it in self.record.lines(kind) if self.runs.of(it) is run} for kind in ("asked", "saw"))
            unanswered = [self.places[at].given for at in asked - seen]
            text = f"{label} was trashed: {(event.get('failure') or '').strip()[-150:]!r}"
            if is_cancel(event):
                yield Violation(6, "cancelled", text)
            elif any(each.get("ms", each.get("timeout_ms", 0)) < 0 for each in unanswered):
                yield Violation(2, "negative", text)
            elif len(self.record.history(label, "FAILED")) >= _DEFAULT_LIMIT - 1:
                yield Violation(7, "worn out", text)
            else:
                yield Violation(5 if label.endswith(".hook") else 1, "trashed", text)
            return

    def is_rightly_trashed(self, label: str, event: Json) -> bool:
        if not is_cancel(event):
            run = self.runs.ended_by.get(event["position"])
            errors = [line for line in self.record.lines("saw") if is_error(line["value"])]
            passed_on = [line for line in errors if "catch" not in self.given(line) or "rethrow" in self.given(line)]
            return any(self.runs.of(line) is run for line in passed_on + self.record.lines("rejected"))
        for call in self.plan.calls_above(label):
            if call.given.get("detach") or "key" in call.given:
                return False
            if call.member_of and self.places[call.member_of].given["do"] == "first":
                return True
            # A job that continues cancels the child that has lost its native race.
            if self.trashed_before(call.job, event) or (call.member_of and self.record.history(call.job, "CONTINUED")):
                return True
        return label == self.plan.label and self.was_cancelled

    def trashed_before(self, label: str, event: Json) -> bool:
        return any(each["position"] < event["position"] for each in self.record.history(label, "TRASHED"))

    def outcomes(self) -> Violations:
        """Each outcome must be one that its instruction can have."""
        has_wrong_trashing = any(self.trashings())
        for at, lines in self.seen.items():
            place = self.places[at]
            for line in lines:
                value = line["value"]
                if value == "failed" and has_wrong_trashing:
                    continue
                if value == "failed" and not self.can_fail(place.given):
                    yield Violation(6, "cancelled child", f"{at} has failed, although none of its children rejects")
                elif not self.is_possible(place.given, value):
                    yield Violation(1, "foreign", f"the {place.given['do']} {at} gave {value!r}")
                elif self.should_be_reopened(place, line):
                    yield Violation(6, "not reopened", f"{at} still gave {value!r} after the restore")
                else:
                    continue
                break

    def can_fail(self, given: Json) -> bool:
        below = [place.given for at, place in self.places.items() if at.startswith(f"{given['at']}.")]
        return any(each["do"] == "reject" or "broken" in each for each in below)

    def is_possible(self, given: Json, value: str) -> bool:
        match given["do"]:
            case "step":
                return value.startswith("kept:" * bool(given.get("keep")) + f"{given['at']}@")
            case "sleep":
                return given["ms"] < DAY_MS
            case "wait" if value == "timed_out":
                return given.get("timeout_ms", DAY_MS) < DAY_MS
            case "wait":
                return value.startswith(f"{given['signal']}/")
            case "call" | "call_all":
                return value in ("failed", ",".join(job["at"] for job in given.get("jobs") or [given["job"]]))
        return True

    def should_be_reopened(self, place: Place, line: Json) -> bool:
        is_unhandled = "catch" not in place.given and place.member_of is None
        restores = self.record.history(place.job, "RESTORED")
        is_later = bool(restores) and self.runs.of(line).position > restores[0]["position"]
        return line["value"] in ("failed", "timed_out") and is_unhandled and is_later

    def agreement(self) -> Violations:
        """All runs see the same, and so only one side of a choice has effects."""
        for at, lines in self.seen.items():
            for earlier, later in itertools.pairwise(lines):
                if self.fresh_starts(earlier) != self.fresh_starts(later):
                    if earlier["value"] == later["value"] and self.given(later)["do"] == "step":
                        yield Violation(5, "skipped", f"the step {at} was compensated, and did not run again")
                    continue
                if earlier["value"] == later["value"] or self.is_ambiguous(later):
                    continue
                text = f"{at} gave {earlier['value']!r}, and in a later run {later['value']!r}"
                if self.is_after_restore(earlier) or not self.is_after_restore(later) or not self.is_failure(earlier):
                    yield Violation(1, "disagreement", text)
                    break
                if self.was_handled(earlier):
                    yield Violation(6, "handled", f"{text}, although the job had handled the failure")
                    break

    def is_failure(self, line: Json) -> bool:
        return line["value"] in ("failed", "timed_out") or bool(self.given(line).get("errors"))

    def was_handled(self, failure: Json) -> bool:
        """A wait that has timed out is reopened only if its error has ended the job. A child also if no step has followed,
        or if the job may have given up because of it."""
        if failure["value"] == "timed_out":
            return "catch" in self.given(failure)
        steps = [at for at, place in self.places.items() if place.given["do"] == "step" and failure["at"] in place.within]
        has_gone_on = any(not self.is_after_restore(line) for at in steps for line in self.seen.get(at, ()))
        return self.is_format_5 and has_gone_on and not self.may_have_given_up(failure)

    def may_have_given_up(self, failure: Json) -> bool:
        """Whether it rejected the job after nothing but steps."""
        later = self.record.ledger[self.record.ledger.index(failure) + 1 :]
        own = [line for line in later if line.get("fence") == failure["fence"] and line["event"] in ("asked", "rejected")]
        return bool(own) and own[0]["event"] == "rejected"

    def is_excused(self, effect: Json) -> bool:
        """Whether it may have gone unrecorded."""
        run, place = self.runs.of(effect), self.places[effect["at"]]
        if run.is_cut_off or not run.is_cancelled:
            return run.is_cut_off
        # An error is not kept after a cancel, which may have caused it.
        if not self.is_format_5 or place.given.get("keep") or self.has_waited_out_bound():
            return True
        if self.record.lines("held_too_long", effect["at"]):
            return True
        return not (place.job == self.plan.label and self.plan.program.get("hook")) and not self.had_steps(place)

    def had_steps(self, place: Place) -> bool:
        """Whether its job is known to have had a step when the root was cancelled."""
        for line in self.record.ledger:
            if line["event"] == "cancelling":
                return False
            other = self.places[line["at"]] if line["event"] == "saw" else None
            if other and other.given["do"] == "step" and (other.job, other.round) == (place.job, place.round):
                return True
        return False

    def effects(self) -> Violations:
        counted = defaultdict(list)
        for line in self.record.lines("effect"):
            if not (self.is_excused(line) or self.is_late(line)):
                counted[line["at"], self.fresh_starts(line)].append(line)
        for (at, _), lines in counted.items():
            if len(lines) > 1:
                is_again = len({line["uuid"] for line in lines}) > 1 or any(map(self.is_after_restore, lines))
                law = 5 if any(self.runs.of(line).is_cancelled for line in lines) else 6 if is_again else 1
                yield Violation(law, "repeated", f"the step {at} had its effect {len(lines)} times")

    def late_steps(self) -> Violations:
        for line in filter(self.is_late, self.record.lines("effect")):
            if any(each["value"] == f"{line['at']}@{line['fence']}" for each in self.seen.get(line["at"], ())):
                yield Violation(5, "skipped", f"the step {line['at']} did not run again, although a cancel may have cut it short")

    def versions(self) -> Violations:
        for at, lines in self.seen.items():
            if self.places[at].given["do"] != "version":
                continue
            has_old_step = any(other.startswith(f"{at}.s0.") for other in self.seen)
            if lines[0]["value"] == "1" and has_old_step:
                yield Violation(1, "version", f"{at} is true for a job that had passed it")
            if lines[0]["value"] == "0" and not self.record.lines("passed", at):
                yield Violation(1, "version", f"{at} is false for a job that had not reached it")

    def waits(self) -> Violations:
        for note in self.record.lines("gave_up"):
            yield Violation(2, "held up", f"{self.given(note)['until']} did not end while the step {note['at']} was running")

    def signals(self) -> Violations:
        receivers = defaultdict(set)
        for at, lines in self.seen.items():
            for line in lines:
                if self.given(line)["do"] == "wait" and line["value"] != "timed_out":
                    receivers[line["value"]].add(self.given(line)["name"] if self.is_ambiguous(line) else at)
        for note in self.record.lines("signalled"):
            value = note["value"]
            if len(receivers[value]) > 1 and not any(self.agreement()) and not any(self.outcomes()):
                yield Violation(3, "received twice", f"the signal {value} went to {sorted(receivers[value])}")
            if not receivers[value]:
                yield from self.lost_signal(note)

    def lost_signal(self, note: Json) -> Violations:
        events = [event for event in self.record.events if event["uuid"] == note["uuid"]]
        last = {event["event"]: event for event in events}
        if "CONSUMED" not in last:
            return
        race = self.places[note["at"]].member_of
        # A wait that has lost a native race may have taken it. The cluster can't know that it was abandoned.
        is_counted = self.is_format_5 and not (race and self.places[race].given["do"] == "race")
        if is_counted and "SIGNALS_LOST" not in last:
            yield Violation(3, "lost", f"the signal {note['value']} was not received, and the history doesn't say so")
        is_knowable = is_counted or last["SIGNALLED"]["position"] < last["CLAIMED"]["position"]
        is_alive = last["CLAIMED"]["owner"] not in self.record.killed
        if is_knowable and is_alive and not self.has_warned(note["uuid"], "not received"):
            yield Violation(3, "no warning", f"the signal {note['value']} was not received, and the worker has not warned")

    def has_waited_out_bound(self) -> bool:
        trashed = self.record.history(self.plan.label, "TRASHED")[:1]
        return any(
            ms_between(event["at"], claim["at"]) >= _BOUND_MS
            for event in trashed
            for claim in self.record.history(f"{self.plan.label}.hook", "CLAIMED")[:1]
            if event["position"] in self.runs.ended_by and is_cancel(event)
        )

    def compensation(self) -> Violations:
        record, root = self.record, self.plan.label
        trashings, lines = record.history(root, "TRASHED"), record.lines("compensated", f"{root}.hook")
        count = len({line["uuid"] for line in lines})
        if count != len(trashings) * bool(self.plan.program.get("hook")):
            yield Violation(5, "count", f"the job was trashed {len(trashings)} times, and compensated {count} times")
        if not self.is_format_5 or len(trashings) != 1 or not lines:
            return
        trashed = trashings[0]["position"]
        if self.has_waited_out_bound() and not (self.runs.ended_by[trashed].is_cut_off or record.lines("held_too_long")):
            yield Violation(5, "unreported end", "the compensation waited out the bound, although the worker was alive")
        begun = max((each["position"] for each in record.history(root, "CONTINUED") if each["position"] < trashed), default=-1)
        effects = [line for line in record.lines("effect") if self.places[line["at"]].job == root]
        before = [line for line in effects if begun < self.runs.of(line).position < trashed]
        charged = {line["at"] for line in before if not self.is_excused(line)}
        failed = [line for line in record.lines("tried") if self.runs.of(line).position < trashed]
        later = {line["at"] for line in effects} - {line["at"] for line in before + failed}
        for line in lines:
            names = set(line["value"].split(","))
            if charged - names:
                yield Violation(5, "unseen", f"the compensation did not see the steps {sorted(charged - names)}")
            if later & names:
                yield Violation(5, "later steps", f"the compensation saw {sorted(later & names)}, from after the restore")

    def endings(self) -> Violations:
        if unfinished := self.record.unfinished:
            law = 6 if any(event["event"] == "TRASHED" for event in self.record.events) else 4
            yield Violation(law, "stuck", f"{len(unfinished)} jobs never ended, such as {min(unfinished)}")
