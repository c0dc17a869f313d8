"""Writes a record line by line, for the tests of the judge."""

from datetime import UTC, datetime, timedelta

from Conformance.programs.judge import judge
from Conformance.programs.plan import Plan
from Conformance.programs.record import Record


class Story:
    """Writes the record of the program "p". A job's id is its label, and a line belongs to the latest claim.

    The worker "w" has the old code, "new" the new code, and "again" the old code after the rollback.
    """

    def __init__(self, *body, **keys):
        self.record = Record(Plan({"body": list(body), **keys}, "p"), generations={"w": 0, "new": 1, "again": 2})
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

    def roll_back(self, held=("p",)):
        return self.event("ABANDONED").note("rolled_back", unfinished=["p"], held=held).claim(worker="again")

    @property
    def verdict(self):
        return {f"{violation.title} {violation.kind}" for violation in judge(self.record)}
