"""All that is known of one program's execution."""

from dataclasses import dataclass, field

from Conformance.programs.generator import Json
from Conformance.programs.plan import Plan


@dataclass
class Record:
    plan: Plan
    #: The workers' lines and the harness's notes. Each worker's lines are in order, and a note follows the lines that caused it.
    ledger: list[Json] = field(default_factory=list)
    #: The board's events for its jobs, in order.
    events: list[Json] = field(default_factory=list)
    #: The label of each job that is known by its id.
    labels: dict[str, str] = field(default_factory=dict)
    #: The lines of the workers' logs that name one of its jobs.
    logs: list[str] = field(default_factory=list)
    #: The names of the workers that were killed.
    killed: set[str] = field(default_factory=set)
    #: For each worker's name: 0 at the start, 1 after the change of workers, and 2 after the rollback.
    generations: dict[str, int] = field(default_factory=dict)
    #: The labels of the jobs that have not ended.
    unfinished: list[str] = field(default_factory=list)

    def lines(self, event: str, at: str | None = None) -> list[Json]:
        return [line for line in self.ledger if line["event"] == event and at in (None, line.get("at"))]

    def history(self, label: str, *kinds: str) -> list[Json]:
        return [event for event in self.events if event["event"] in kinds and self.labels.get(event["uuid"]) == label]
