"""Checks the record of a program against the laws in README.md."""

import itertools
from collections import defaultdict

from Conformance.programs.evidence import Evidence, Violation, Violations, is_error
from Conformance.programs.generator import DAY_MS, Json
from Conformance.programs.plan import label_of
from Conformance.programs.runs import is_cancel


class Laws(Evidence):
    def violations(self) -> Violations:
        checks = self.trashings, self.outcomes, self.agreement, self.effects, self.late_steps, self.versions, self.waits
        for check in (*checks, self.signals, self.compensation, self.default_limits):
            yield from check()

    def fresh_starts(self, line: Json) -> int:
        """How often its job had started afresh before that run, as a compensated child does when it is called again."""
        job, run = self.places[line["at"]].job, self.runs.of(line)
        if not any(f"{call.given['at']}.j" == job for call in self.plan.hooks.values()):
            return 0
        return sum(event["position"] < run.position for event in self.record.history(job, "RESTORED"))

    def has_warned(self, uuid: str, words: str) -> bool:
        return any(uuid in line and words in line for line in self.record.logs)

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
            else:
                yield Violation(5 if label.endswith(".hook") else 1, "trashed", text)
            return

    def is_rightly_trashed(self, label: str, event: Json) -> bool:
        if not is_cancel(event):
            run = self.runs.ended_by.get(event["position"])
            errors = [line for line in self.record.lines("saw") if is_error(line["value"])]
            passed_on = [line for line in errors if "catch" not in self.given(line) or "rethrow" in self.given(line)]
            is_planned = any(self.runs.of(line) is run for line in passed_on + self.record.lines("rejected"))
            return is_planned or any(self.places[at].job == label for at, _ in self.instructions("after_post"))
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
                else:
                    continue
                break

    def can_fail(self, given: Json) -> bool:
        below = [place.given for at, place in self.places.items() if at.startswith(f"{given['at']}.")]
        return any(each["do"] == "reject" or "broken" in each for each in below)

    def is_possible(self, given: Json, value: str) -> bool:
        match given["do"]:
            case "step":
                errors = [f"kept:{key} " for key in ("flaky", "broken") if key in given]
                return any(value.startswith(f"{start}{given['at']}@") for start in ("kept:" * ("keep" in given), *errors))
            case "sleep":
                return given["ms"] < DAY_MS
            case "wait" if value == "timed_out":
                return given.get("timeout_ms", DAY_MS) < DAY_MS
            case "wait":
                return value.startswith(f"{given['signal']}/")
            case "call":
                return value in ("failed", label_of(given["job"]))
            case "call_all":
                return value in ("failed", ",".join(map(label_of, given["jobs"])))
        return True

    def agreement(self) -> Violations:
        """All runs see the same, and so only one side of a choice has effects."""
        for at, lines in self.seen.items():
            for earlier, later in itertools.pairwise(lines):
                if self.fresh_starts(earlier) != self.fresh_starts(later):
                    if earlier["value"] == later["value"] and self.given(later)["do"] == "step":
                        yield Violation(5, "skipped", f"the step {at} was compensated, and did not run again")
                    continue
                if earlier["value"] == later["value"]:
                    continue
                text = f"{at} gave {earlier['value']!r}, and in a later run {later['value']!r}"
                if self.is_after_restore(earlier) or not self.is_after_restore(later) or not self.is_failure(earlier):
                    yield Violation(1, "disagreement", text)
                    break
                if self.was_handled(earlier):
                    yield Violation(6, "handled", f"{text}, although the job had handled the failure")
                    break

    def is_failure(self, line: Json) -> bool:
        return is_error(line["value"]) or bool(self.given(line).get("errors"))

    def effects(self) -> Violations:
        counted = defaultdict(list)
        for line in self.record.lines("effect"):
            given = self.given(line)
            # A plain task posts at least once, and a restore may repeat a step that has failed after its effect.
            if not (self.is_excused(line) or self.is_late(line) or "plain" in given):
                counted[line["at"], self.fresh_starts(line), "keep" in given and self.is_after_restore(line)].append(line)
        for (at, *_), lines in counted.items():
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
            if "answer" in (given := self.places[at].given):
                if lines[0]["value"] != str(int(given["answer"])):
                    yield Violation(1, "version", f"{at} is not what the job has recorded")
                continue
            asked = self.runs.of(lines[0]).position
            has_old_step = any(self.runs.of(line).position < asked for line in self.below(f"{at}.s0.", "saw"))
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
                    receivers[line["value"]].add(at)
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
        is_counted = not (race and self.places[race].given["do"] == "race")
        if is_counted and "SIGNALS_LOST" not in last:
            yield Violation(3, "lost", f"the signal {note['value']} was not received, and the history doesn't say so")
        is_knowable = is_counted or last["SIGNALLED"]["position"] < last["CLAIMED"]["position"]
        is_alive = last["CLAIMED"]["owner"] not in self.record.killed
        if is_knowable and is_alive and not self.has_warned(note["uuid"], "not received"):
            yield Violation(3, "no warning", f"the signal {note['value']} was not received, and the worker has not warned")

    def compensation(self) -> Violations:
        record, root = self.record, self.plan.label
        trashings, lines = record.history(root, "TRASHED"), record.lines("compensated", f"{root}.hook")
        count = len({line["uuid"] for line in lines})
        if count != len(trashings) * bool(self.plan.program.get("hook")):
            yield Violation(5, "count", f"the job was trashed {len(trashings)} times, and compensated {count} times")
        if len(trashings) != 1 or not lines:
            return
        trashed = trashings[0]["position"]
        if self.has_waited_out_bound() and not (self.runs.ended_by[trashed].is_cut_off or record.lines("held_too_long")):
            yield Violation(5, "unreported end", "the compensation waited out the bound, although the worker was alive")
        begun = max((each["position"] for each in record.history(root, "CONTINUED") if each["position"] < trashed), default=-1)
        effects = [line for line in record.lines("effect") if self.places[line["at"]].job == root]
        before = [line for line in effects if begun < self.runs.of(line).position < trashed]
        charged = {self.given(line)["name"] for line in before if not self.is_excused(line)}
        failed = [line for line in record.lines("tried") if self.runs.of(line).position < trashed]
        later = {self.given(line)["name"] for line in effects} - {self.given(line)["name"] for line in before + failed}
        for line in lines:
            names = set(line["value"].split(","))
            if charged - names:
                yield Violation(5, "unseen", f"the compensation did not see the steps {sorted(charged - names)}")
            if later & names:
                yield Violation(5, "later steps", f"the compensation saw {sorted(later & names)}, from after the restore")

    def default_limits(self) -> Violations:
        for note in self.record.lines("limits"):
            # A Swift child has no limit by default.
            if note["at"] in self.plan.children and note["max_failures"] and not note["is_default"]:
                yield Violation(7, "unmarked", f"the limit of {note['at']} would also count the failures that it has overcome")

    def endings(self) -> Violations:
        if unfinished := self.record.unfinished:
            law = 6 if any(event["event"] == "TRASHED" for event in self.record.events) else 4
            yield Violation(law, "stuck", f"{len(unfinished)} jobs never ended, such as {min(unfinished)}")
