"""Checks the record of a program against rule 3 in README.md: what becomes of a job when its code changes."""

from Conformance.programs.evidence import Evidence, Violation, Violations, broken_rule
from Conformance.programs.generator import Json
from Conformance.programs.plan import Place
from Conformance.programs.record import Record

_OTHER = {"old": "new", "new": "old"}
#: The generations of the first workers, and of those that replace them.
_FIRST, _SECOND = 0, 1


def _violation(kind: str, text: str) -> Violation:
    return broken_rule(3, kind, text)


class Deployments(Evidence):
    def __init__(self, record: Record) -> None:
        super().__init__(record)
        #: What was left each time that a generation of workers could do no more.
        self.rests = record.lines("at_rest")
        #: The codes that have served the board in each generation.
        self.codes: dict[int, set[str]] = {}
        for worker, generation in record.generations.items():
            self.codes.setdefault(generation, set()).add(record.codes[worker])

    def violations(self) -> Violations:
        yield from self.holds()
        if not (change := self.plan.change):
            return
        given = change.given
        if self.record.history(self.plan.label, "TRASHED"):
            yield _violation("trashed", f"the job was trashed after {given['at']} had changed")
        elif "fits" in given:
            return
        elif given["do"] == "version":
            yield from self.paths(change)
        elif "removed" in given:
            yield from self.removed_wait(change)
        elif "was" in given and given["was"].get("jobs") == []:
            yield from self.empty_list(change)
        elif "was" in given:
            yield from self.misfit(change)

    def code(self, line: Json) -> str:
        return self.record.codes[self.runs.of(line).worker]

    def generation(self, line: Json) -> int:
        return self.record.generations[self.runs.of(line).worker]

    def lines_of(self, change: Place, code: str, until: int) -> list[Json]:
        """What this code has printed at the change, up to that generation."""
        labels = change.given["at"], f"{change.given['at']}.was"
        lines = [line for line in self.record.ledger if line.get("at") in labels and "fence" in line]
        return [line for line in lines if self.code(line) == code and self.generation(line) <= until]

    def is_recorded(self, line: Json) -> bool:
        """Whether its instruction surely has a step."""
        run = self.runs.of(line)
        if line["event"] in ("effect", "tried"):
            return not run.is_cut_off
        within = {self.places[at].given["do"] for at in self.places[line["at"]].within}
        if line["event"] == "saw":
            # The step around it may have gone unrecorded.
            return not (run.is_cut_off and "step" in within)
        # A run may suspend for one branch before it has recorded another's wait.
        is_suspended = bool(run.ending and run.ending["event"] == "SUSPENDED")
        return line["event"] == "asked" and is_suspended and not within & {"parallel", "race"}

    def recorded(self, prefix: str) -> list[Json]:
        return list(filter(self.is_recorded, self.below(prefix, "effect", "tried", "saw", "asked")))

    def later(self, change: Place, code: str) -> list[Json]:
        """What this code has surely recorded after the change, in the same block."""
        block, _, index = change.given["at"].rpartition(".")
        lines = [line for line in self.recorded(f"{block}.") if self.code(line) == code]
        return [line for line in lines if int(line["at"].removeprefix(f"{block}.").partition(".")[0]) > int(index)]

    # Code that fits holds no job.

    def holds(self) -> Violations:
        """The next deployment must not hide that."""
        for rest in self.rests:
            codes = sorted(self.codes[rest["generation"]])
            is_stalled = rest["held"] or not rest["awaits_rollback"]
            if is_stalled and all(self.fits(code, rest["generation"]) for code in codes):
                text = f"{rest['unfinished']} did not end under the {' and '.join(codes)} code, which fits; held: {rest['held']}"
                yield _violation("held", text)
                return

    def fits(self, code: str, generation: int) -> bool:
        """Whether the job surely fits that code."""
        change = self.plan.change
        if not change or "fits" in change.given:
            return True
        given, others = change.given, self.lines_of(change, _OTHER[code], generation)
        if given["do"] == "version":
            return self.fits_path(given, code, generation)
        if "removed" in given:
            # A later wait shows that the job has gone on with the signal.
            waits = [line for line in self.later(change, "old") if line["event"] == "asked" and self.generation(line) == _FIRST]
            return not others or any(self.given(line)["do"] == "wait" for line in waits)
        return not others or any(self.generation(line) < generation for line in self.after_kept(change, "saw"))

    def fits_path(self, given: Json, code: str, generation: int) -> bool:
        if "answer" in given:
            return bool(given["answer"])
        answers = {line["value"] for line in self.seen.get(given["at"], ()) if self.generation(line) <= generation}
        if "removed" in given:
            # A job that has taken the new path without the version looks like an old one.
            has_passed = any(self.generation(line) <= generation for line in self.record.lines("passed", given["at"]))
            return code == "new" or "1" in answers or not has_passed
        if code == "new":
            return "old" not in self.codes[_SECOND] or "1" not in answers
        return "1" not in answers and not (len(self.instructions("added")) > 1 and generation >= _SECOND)

    def after_kept(self, change: Place, event: str) -> list[Json]:
        """The lines that follow a changed race's winner, if both codes have that member."""
        kept = {*change.given.get("old", ())} & {*change.given.get("new", ())}
        return [line for index in kept for line in self.below(f"{change.given['at']}.s{index}.", event)]

    # Code that doesn't fit gets no further.

    def paths(self, change: Place) -> Violations:
        at = change.given["at"]
        old, new = (self.recorded(f"{at}.s{side}.") for side in range(2))
        if old and new:
            yield _violation("both paths", f"the job has taken {old[0]['at']} and {new[0]['at']}")

    def removed_wait(self, change: Place) -> Violations:
        at = change.given["at"]
        waited = [self.runs.of(line).position for line in self.record.lines("asked", at) if self.is_recorded(line)]
        signalled = [note for note in self.record.lines("signalled", at) if waited and at not in self.seen]
        for note in signalled:
            last = {event["event"]: event["position"] for event in self.record.events if event["uuid"] == note["uuid"]}
            # The run that completes the job can't know of a signal that comes after its claim.
            if "CONSUMED" in last and last["SIGNALLED"] < last["CLAIMED"]:
                yield _violation("vanished", f"{at} has taken the signal {note['value']}, and the job has ended without it")

    def empty_list(self, change: Place) -> Violations:
        at = change.given["at"]
        if self.below(f"{at}.j", "began") and (later := self.later(change, "old")):
            yield _violation("late child", f"{at} was empty when the job went on to {later[0]['at']}, and then got a child")

    def misfit(self, change: Place) -> Violations:
        at = change.given["at"]
        winners = {each for each in self.seen if self.places[each].member_of == at}
        if "old" in change.given and len(winners) > 1:
            yield _violation("passed race", f"{at} did not keep its winner")
        elif self.may_keep_winner(change):
            return
        elif {self.code(line) for label in (at, f"{at}.was") for line in self.seen.get(label, ())} == {"old", "new"}:
            yield _violation("went on", f"both codes have gone past {at}, although only one can fit the record")
        elif self.must_be_held(change):
            if not (self.rests and change.job in self.rests[0]["held"]):
                yield _violation("not held", f"{change.job} was not held, although {at} doesn't fit its record")
            effects = [line["at"] for line in self.record.lines("effect") if self.generation(line) == _SECOND]
            effects = [each for each in effects if "added" not in self.places[each].given]
            if not change.within and (own := [each for each in effects if self.places[each].job == change.job]):
                yield _violation("effect", f"{own} had effects, although {at} doesn't fit the record")

    def may_keep_winner(self, change: Place) -> bool:
        """Whether the code that has got a changed race's winner has begun a step after it, and both codes have that winner."""
        at = change.given["at"]
        outcomes = [*self.seen.get(at, ()), *self.seen.get(f"{at}.was", ())]
        earliest = min(outcomes, key=lambda line: self.runs.of(line).position, default=None)
        return bool(earliest and any(self.code(line) == self.code(earliest) for line in self.after_kept(change, "effect")))

    def must_be_held(self, change: Place) -> bool:
        """Whether the old instruction was surely recorded, and then the new code alone has had the job."""
        has_run = any(self.generation(line) == _SECOND for line in self.record.lines("began", change.job))
        lines = [line for line in self.lines_of(change, "old", _FIRST) if line["event"] in ("asked", "saw")]
        return self.codes[_SECOND] == {"new"} and has_run and any(map(self.is_recorded, lines))
