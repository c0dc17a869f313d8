"""Writes a record line by line, for the tests of the judge."""

from datetime import UTC, datetime, timedelta

from Conformance.programs.judge import judge
from Conformance.programs.plan import Plan
from Conformance.programs.record import Record


class Story:
    """Writes the record of the program "p". A job's id is its label, and a line belongs to the latest claim.

    The worker "w" has the old code, "new" the new code, and "again" the old code after the rollback. "forward" comes last.
    """

    def __init__(self, *body, **keys):
        self.record = Record(Plan({"body": list(body), **keys}, "p"), generations={"w": 0, "new": 1, "again": 2, "forward": 3})
        self.record.codes = {"w": "old", "new": "new", "again": "old", "forward": "new"}
        self.seconds = 0
        self.claim()

    def event(self, kind, job="p", **keys):
        self.record.labels[job] = job
        at = (datetime(2030, 1, 1, tzinfo=UTC) + timedelta(seconds=self.seconds)).isoformat()
        self.record.events.append({"event": kind, "uuid": job, "position": len(self.record.events), "at": at, **keys})
        return self

    def claim(self, job="p", worker="w"):
        self.run = {"uuid": job, "fence": len(self.record.events)}
        return self.event("CLAIMED", job, owner=worker, fence=self.run["fence"])

    def line(self, event, at="p.0", value=""):
        self.record.ledger.append({"event": event, "at": at, "value": value, **self.run})
        return self

    def saw(self, value, at="p.0"):
        return self.line("saw", at, value)

    def did(self, at="p.0"):
        return self.line("effect", at).saw(f"{at}@1", at)

    def emitted(self):
        return self.line("emitted", "p.0.e")

    def entry(self, kind, **keys):
        entries = self.record.output.setdefault("p", [])
        entries.append({"kind": kind, "position": len(entries), **keys})
        return self

    def value(self, value, topic="main", step=None):
        return self.entry("value", topic=topic, step=step, value=value)

    def void(self, step=None):
        return self.entry("void", topic="main", step=step, **{"from": 0})

    def logged(self):
        return self.value({"message": f"p.0.e@{self.run['fence']}"}, topic="$log")

    def resume(self):
        return self.event("SUSPENDED").claim()

    def cancel(self):
        return self.line("cancelling").line("cancelled").event("TRASHED", failure="cancelled")

    def restore(self):
        return self.event("RESTORED").claim()

    def signal(self, value, at="p.0"):
        return self.event("SIGNALLED").line("signalled", at, value)

    def compensate(self, names, after=0):
        self.seconds += after
        return self.claim("p.hook").line("compensated", "p.hook", names).event("CONSUMED", "p.hook")

    def warn(self, words):
        self.record.logs.append(f"p: {words}")
        return self

    def kill(self):
        self.record.killed.add("w")
        return self

    def note(self, event, **keys):
        self.record.ledger.append({"event": event, **keys})
        return self

    def tried(self, times=1):
        for _ in range(times):
            self.line("tried")
        return self

    def deploy(self):
        return self.event("SUSPENDED").claim(worker="new").line("began", "p")

    def beside(self):
        """A worker with the old code, in a rolling deployment."""
        self.record.generations["beside"], self.record.codes["beside"] = 1, "old"
        return self.event("SUSPENDED").claim(worker="beside")

    def rest(self, generation, held, awaits=False):
        left = {"unfinished": ["p"], "held": dict.fromkeys(held, "as planned"), "awaits_rollback": awaits}
        return self.event("ABANDONED").note("at_rest", generation=generation, **left)

    def roll_back(self, held=("p",), awaits=False):
        return self.rest(1, held, awaits).claim(worker="again")

    def roll_forward(self, held=("p",)):
        return self.rest(2, held).claim(worker="forward")

    @property
    def verdict(self):
        return {f"{violation.title} {violation.kind}" for violation in judge(self.record)}
