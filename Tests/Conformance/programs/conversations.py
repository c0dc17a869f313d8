"""Checks the record of a program against the laws of output, logs, requests and posted signals in README.md."""

import itertools
from collections import Counter, defaultdict

from Conformance.programs.evidence import Evidence, Violation, Violations, is_error
from Conformance.programs.generator import Json
from Conformance.programs.record import Record

LOG, UNWINDING = "$log", "unwinding"
_STATES = {"answer": "answered", "refuse": "refused"}


def _label(token: str) -> str:
    return token.partition("@")[0]


def _token(line: Json) -> str:
    return f"{line['at']}@{line['fence']}"


def _without_void(entries: list[Json]) -> list[Json]:
    """The values that no later entry voids."""
    values: list[Json] = []
    for entry in entries:
        if entry["kind"] == "value" and entry["topic"] != LOG:
            values.append(entry)
        elif entry["kind"] == "void":
            scope = entry["topic"], entry["step"]
            values = [each for each in values if (each["topic"], each["step"]) != scope or each["position"] < entry["from"]]
    return values


class Conversations(Evidence):
    def violations(self) -> Violations:
        for uuid in self.record.labels:
            entries = self.record.output.get(uuid, [])
            values = _without_void(entries)
            logged = [entry["value"]["message"] for entry in entries if entry["kind"] == "value" and entry["topic"] == LOG]
            yield from self.unwinding(uuid, values)
            values = [each for each in values if each["topic"] != UNWINDING]
            for check in (self.repeats, self.values_outside_steps, self.values_of_steps, self.order):
                yield from check(uuid, values)
            yield from self.log(uuid, logged)
            yield from self.progress(uuid, logged)
        yield from self.answers()
        yield from self.numbers()

    def events(self, uuid: str, *kinds: str) -> list[Json]:
        return [event for event in self.record.events if event["uuid"] == uuid and event["event"] in kinds]

    def lines(self, uuid: str, event: str) -> list[Json]:
        lines = [line for line in self.record.lines(event) if line["uuid"] == uuid]
        return sorted(lines, key=lambda line: self.runs.of(line).position)

    def ending(self, line: Json) -> str | None:
        return ending["event"] if (ending := self.runs.of(line).ending) else None

    def is_whole(self, line: Json) -> bool:
        """Whether all that its run has sent has reached the cluster."""
        run = self.runs.of(line)
        return run.ending is not None and not (run.is_cut_off or run.is_cancelled)

    # Law 8

    def unwinding(self, uuid: str, values: list[Json]) -> Violations:
        if not self.events(uuid, "TRASHED") and (found := [each for each in values if each["topic"] == UNWINDING]):
            yield Violation(8, "unwound", f"{found[0]['value']} was emitted by a run that was being suspended")

    def repeats(self, _: str, values: list[Json]) -> Violations:
        for at, count in Counter(_label(each["value"]) for each in values).items():
            if count > 1:
                yield Violation(8, "doubled", f"{count} values of {at} are not void")
        for each in values:
            place = self.places[_label(each["value"])]
            if (each["topic"], each["step"]) != (place.topic, place.steps[-1] if place.steps else None):
                yield Violation(8, "misplaced", f"{each['value']} has the topic {each['topic']} and the step {each['step']}")

    def values_outside_steps(self, uuid: str, values: list[Json]) -> Violations:
        """A run that completes or continues its job has passed all the code outside steps."""
        lines = [line for line in self.lines(uuid, "emitted") if not self.places[line["at"]].steps]
        expected = {line["at"] for line in lines if self.ending(line) in ("CONSUMED", "CONTINUED")}
        if missing := expected - {_label(each["value"]) for each in values}:
            yield Violation(8, "missing", f"the values of {sorted(missing)} are void or absent")

    def values_of_steps(self, uuid: str, values: list[Json]) -> Violations:
        """They are those of the attempt whose result was recorded."""
        if self.events(uuid, "RESTORED") and not self.events(uuid, "CONSUMED"):
            return
        for at, given in self.instructions("opening"):
            for line in [line for line in self.seen.get(at, ()) if line["uuid"] == uuid][-1:]:
                labels, fence = [each["at"] for each in given["opening"]], line["value"].rpartition("@")[2]
                expected = set() if is_error(line["value"]) else {f"{label}@{fence}" for label in labels}
                found = {each["value"] for each in values if _label(each["value"]) in labels}
                if found - expected:
                    yield Violation(8, "not void", f"{sorted(found - expected)} stand, although {at} gave {line['value']!r}")
                elif expected - found:
                    yield Violation(8, "missing", f"{sorted(expected - found)} are void or absent, although {at} has ended")

    def order(self, _: str, values: list[Json]) -> Violations:
        strands, ranks = defaultdict(list), {at: rank for rank, at in enumerate(self.places)}
        for at in (_label(each["value"]) for each in values):
            # An inner step's values stay when the step around it emits again.
            strands[self.places[at].strand, self.places[at].steps[1:]].append(at)
        for labels in strands.values():
            if len(set(labels)) == len(labels) and labels != sorted(labels, key=ranks.__getitem__):
                yield Violation(8, "order", f"the values came as {labels}")

    # Law 9

    def log(self, uuid: str, logged: list[str]) -> Violations:
        lines, counts = self.lines(uuid, "emitted"), Counter(logged)
        for token in counts - Counter(map(_token, lines)):
            yield Violation(9, "doubled", f"the log has {token} too often")
        for index, line in enumerate(lines):
            place, earlier = self.places[line["at"]], [each for each in lines[:index] if each["at"] == line["at"]]
            # New work in another branch or in changed code ends a replay early, and a step that is never asked for prolongs it.
            is_judged = not (place.is_in_branch or self.plan.change)
            if _token(line) not in counts:
                if self.is_whole(line) and (place.steps or (is_judged and not earlier and not self.has_loser(line))):
                    yield Violation(9, "silent", f"the log lacks {_token(line)}, which is no replay")
            elif is_judged and not place.steps and any(self.has_gone_on(each, line) for each in earlier):
                yield Violation(9, "replayed", f"the log has {_token(line)}, although an earlier run had gone on from there")

    def has_loser(self, line: Json) -> bool:
        """Whether its run has a wait of a native race still open, which to the library is a parallel branch."""
        before = self.record.ledger[: self.record.ledger.index(line)]
        own = [each for each in before if each["event"] in ("asked", "saw") and self.runs.of(each) is self.runs.of(line)]
        open_waits = {each["at"] for each in own} - {each["at"] for each in own if each["event"] == "saw"}
        return any((race := self.places[at].member_of) and self.places[race].given["do"] == "race" for at in open_waits)

    def has_gone_on(self, earlier: Json, later: Json) -> bool:
        """Whether the later run has surely got a step or an attempt that the earlier one has recorded after that line."""
        start, end = self.runs.of(earlier), self.runs.of(later)
        restores = self.events(later["uuid"], "RESTORED")
        if not self.is_whole(earlier) or any(start.position < event["position"] < end.position for event in restores):
            return False
        # The loser of a native race may wake the job.
        has_race = any(place.given["do"] == "race" for place in self.places.values())
        events = ("saw", "tried", *(["asked"] if self.ending(earlier) == "SUSPENDED" and not has_race else []))
        after = self.record.ledger[self.record.ledger.index(earlier) :]
        places = [self.places[line["at"]] for line in after if line["event"] in events and self.runs.of(line) is start]
        return any(not (place.member_of or place.steps or place.given["do"] == "version") for place in places)

    def progress(self, uuid: str, logged: list[str]) -> Violations:
        """A run reports progress exactly where it logs, and the next run finds the last one."""
        reports = [line for line in self.lines(uuid, "emitted") if _token(line) in logged and self.given(line)["progress"]]
        last = None
        for earlier, later in itertools.pairwise(self.lines(uuid, "began")):
            last = next((_token(line) for line in reversed(reports) if line["fence"] == earlier["fence"]), last)
            claims = [each["fence"] for each in self.events(uuid, "CLAIMED")]
            if self.ending(earlier) != "SUSPENDED" or (earlier["fence"], later["fence"]) not in itertools.pairwise(claims):
                last = None
            elif last and later["value"] != last:
                yield Violation(9, "progress", f"a run found the progress {later['value']!r} instead of {last}")
                return

    # Law 10

    def answers(self) -> Violations:
        for note in (note for note in self.record.ledger if note.get("request")):
            value, found = note["value"], self.record.answers.get(note["request"], {"state": "unknown"})
            takers = [line for lines in self.seen.values() for line in lines if line["value"] == value]
            state = _STATES.get(self.given(takers[0]).get("request", "")) if takers else None
            given = [line for line in self.record.lines("answering") if line["value"].startswith(f"{value} ")]
            if state and found["state"] != state:
                yield Violation(10, "lost answer", f"the request {value} was {state}, but its asker got {found}")
            elif found["state"] in _STATES.values():
                # Once a run has gone on from its answer, later ones are replays.
                latest = min((self.runs.of(line).position for line in takers), default=float("inf"))
                if found["value"] not in [line["value"] for line in given if self.runs.of(line).position <= latest]:
                    yield Violation(10, "other answer", f"the request {value} got {found['value']!r}")
            elif found["state"] not in ("unanswered", "trashed") and not self.record.unfinished:
                yield Violation(10, "untold", f"the request {value} is {found['state']}, although its job has ended")

    def numbers(self) -> Violations:
        counts: Counter[tuple[str, int, str]] = Counter()
        for at, given in self.instructions("request"):
            if lines := self.record.lines("answering", at):
                counts[series := (self.places[at].job, self.places[at].round, given["name"])] += 1
                if wrong := {line["value"].split()[1] for line in lines} - {str(counts[series])}:
                    yield Violation(10, "number", f"the request of {at} has the number {min(wrong)} instead of {counts[series]}")
                    return


def posted_signals(record: Record) -> Violations:
    """Law 11, for a chat with all its successors."""
    places, posted = record.plan.places, [note["value"] for note in record.lines("posted")]
    jobs = list(dict.fromkeys(event["uuid"] for event in record.events))
    lines = [line for line in record.lines("saw") if line["value"] in posted]
    taken = sorted({(jobs.index(line["uuid"]), list(places).index(line["at"]), line["value"]) for line in lines})
    received = [value for _, _, value in taken]
    if doubled := [value for value, count in Counter(received).items() if count > 1]:
        yield Violation(11, "doubled", f"the signals {doubled} were received more than once")
    elif (lost := [value for value in posted if value not in received]) and not record.unfinished:
        yield Violation(11, "lost", f"no job has received the signals {lost}")
    elif received != [value for value in posted if value in received]:
        yield Violation(11, "order", f"the signals were received as {received}")
