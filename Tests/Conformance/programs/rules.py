"""Checks the record of a program against the rules in README.md."""

from collections import Counter

from Conformance.programs.evidence import Evidence, Violation, Violations, broken_rule, is_error
from Conformance.programs.generator import CHAIN, Json
from Conformance.programs.plan import Place
from Conformance.programs.runs import Run
from Conformance.programs.surroundings import MAX_FAILURES


class Rules(Evidence):
    def violations(self) -> Violations:
        checks = self.errors, self.attempts, self.failures, self.stops, self.plain_posts, self.posts
        for check in (*checks, self.limits, self.restores, self.retries, self.late_results):
            yield from check()

    def errors(self) -> Violations:
        for at, given in self.instructions("flaky", "broken"):
            shipped, refunded = self.record.lines("effect", at), self.below(f"{at}.catch.", "effect")
            if shipped and refunded and not self.is_after_restore(shipped[0]):
                yield broken_rule(1, "both", f"the step {at} had its effect, and so had the handler of its error")
            is_seen = any(is_error(line["value"]) for line in self.seen.get(at, ()))
            if is_seen and len(tries := self.record.lines("tried", at)) < given.get("attempts", MAX_FAILURES):
                yield broken_rule(1, "early error", f"the handler got an error of {at} after {len(tries)} attempts")

    def attempts(self) -> Violations:
        for at, given in self.instructions("attempts"):
            runs = [self.runs.of(line) for line in self.record.lines("tried", at)]
            restores = [event["position"] for event in self.record.history(self.places[at].job, "RESTORED")]
            counted = [run for run in runs if not (run.is_cut_off or run.is_cancelled)]
            counts = Counter(sum(each < run.position for each in restores) for run in counted)
            if (most := max(counts.values(), default=0)) > given["attempts"]:
                yield broken_rule(2, "attempts", f"the step {at} was tried {most} times instead of {given['attempts']}")

    def failures(self) -> Violations:
        """No program has an error outside its steps."""
        for position, run in self.runs.ended_by.items():
            if run.ending and run.ending["event"] == "FAILED" and run.worker in self.record.generations:
                text = f"{self.record.labels[run.ending['uuid']]} failed at {position}: {run.ending['failure'].strip()[-150:]!r}"
                yield broken_rule(self.rule_against_failure(run), "failure", text)
                return

    def rule_against_failure(self, run: Run) -> int:
        if any(is_error(line["value"]) for line in self.record.lines("saw") if self.runs.of(line) is run):
            return 1
        if any(self.runs.of(line) is run for line in self.record.lines("tried")):
            return 2
        return 3 if self.plan.change and self.record.generations[run.worker] > 0 else 4

    def stops(self) -> Violations:
        for note in self.record.lines("held_at_stop"):
            block = note["at"].rpartition(".")[0]
            if sum(line["fence"] == note["fence"] for line in self.below(f"{block}.", "effect")) > CHAIN:
                yield broken_rule(4, "went on", f"a stopping worker began all {CHAIN} steps after {note['at']}")

    def plain_posts(self) -> Violations:
        for at, _ in self.instructions("after_post"):
            if self.record.lines("effect", at) or self.record.lines("saw", at):
                yield broken_rule(5, "went on", f"{at} was taken, although each run would post again before it")

    def posts(self) -> Violations:
        excused = sum(run.is_cut_off or run.is_cancelled for run in self.runs.ended_by.values())
        for at, given in self.instructions("job"):
            jobs = {line["uuid"] for line in self.record.lines("began", f"{at}.j")}
            if given["do"] == "post" and "plain" not in given and len(jobs) > 1 + excused:
                yield broken_rule(6, "posts", f"{at} has posted {len(jobs)} jobs")

    def limits(self) -> Violations:
        for note in self.record.lines("limits"):
            if note["max_run"]:
                yield broken_rule(7, "timeout", f"{note['at']} has a max_run, so a new timeout of its task would not apply")
            if note["failures"] and self.record.history(note["at"], "CONTINUED"):
                yield broken_rule(7, "counts", f"{note['at']} still had {note['failures']} failures after it had continued")

    def restores(self) -> Violations:
        lines = [line for line in self.record.lines("saw") if is_error(line["value"])]
        own = [line for line in lines if self.places[line["at"]].job == self.plan.label and not self.is_after_restore(line)]
        handled = [line["at"] for line in own if line["value"] != "timed_out" and self.was_handled(line)]
        if handled and self.record.lines("accepted"):
            yield broken_rule(8, "not refused", f"a plain restore was accepted after {handled[0]}'s error was handled")
        if self.record.lines("refused") and not any(self.may_be_handled(self.places[line["at"]]) for line in own):
            yield broken_rule(8, "refused", "a plain restore was refused, although no step had followed a failure")
        for at in sorted({line["at"] for line in lines if self.is_still_failing(line)}):
            yield broken_rule(8, "not reopened", f"{at} still failed after the restore")
        for at, _ in self.instructions("broken", "job"):
            shipped = [line for line in self.seen.get(at, ()) if not is_error(line["value"]) and self.is_after_restore(line)]
            if shipped and any(self.was_handled(line) for line in lines if line["at"] == at):
                yield broken_rule(8, "both", f"{at} was repeated by a restore, although its failure had been handled")

    def may_be_handled(self, place: Place) -> bool:
        """Another branch may begin a step, unless all were known to be running."""
        is_in_branch = any(self.places[at].given["do"] == "parallel" for at in place.within)
        return "catch" in place.given or bool(place.member_of) or (is_in_branch and not self.record.lines("gathered"))

    def is_still_failing(self, line: Json) -> bool:
        place, run = self.places[line["at"]], self.runs.of(line)
        is_later = any(event["position"] < run.position for event in self.record.history(place.job, "RESTORED"))
        return is_later and not (self.may_be_handled(place) or "lasting" in place.given or run.is_cancelled)

    def retries(self) -> Violations:
        for hook, call in self.plan.hooks.items():
            trashings = self.record.history(f"{call.given['at']}.j", "TRASHED")
            if (count := len({line["uuid"] for line in self.record.lines("compensated", hook)})) != len(trashings):
                yield Violation(5, "count", f"the child of {call.given['at']} has {len(trashings)} trashings and {count} hooks")
            elif trashings:
                ended = min((event["position"] for event in self.record.history(hook, "CONSUMED")), default=float("inf"))
                again = [label for label, place in self.plan.children.items() if call.given["at"] in place.within]
                if any(event["position"] < ended for label in again for event in self.record.history(label, "CLAIMED")):
                    yield broken_rule(9, "too early", f"{call.given['at']} was tried again before its compensation had ended")

    def late_results(self) -> Violations:
        """The root's compensation must see the result of a child whose last step has had its effect."""
        views = self.record.lines("undoes", f"{self.plan.label}.hook")
        if not views:
            return
        for at, given in self.instructions("cancel"):
            call = self.plan.children.get(self.places[at].job)
            if not call or call.job != self.plan.label or call.given["job"]["body"][-1] is not given:
                continue
            effects = [line for line in self.record.lines("effect", at) if self.runs.of(line).is_cancelled]
            step = f"{call.given['name']}=done"
            if any(not self.is_excused(line) for line in effects) and step not in views[0]["value"].split(","):
                yield broken_rule(9, "late result", f"the compensation did not see that {call.given['at']} had finished")
