"""All that is known of one program's execution."""

from dataclasses import dataclass, field, replace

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
    #: For each worker's name: 0 at the start, 1 after the change of workers, 2 after the rollback, and 3 after the roll forward.
    generations: dict[str, int] = field(default_factory=dict)
    #: For each worker's name: "old" or "new".
    codes: dict[str, str] = field(default_factory=dict)
    #: The labels of the jobs that have not ended.
    unfinished: list[str] = field(default_factory=list)
    #: The entries of each job's output, by its id.
    output: dict[str, list[Json]] = field(default_factory=dict)
    #: What the asker of each request was told last, by the request's id.
    answers: dict[str, Json] = field(default_factory=dict)

    def by_job(self) -> list["Record"]:
        """For a chat, whose successors have the same labels. A request belongs to the job that had it last."""
        jobs = {request: answer["job"] for request, answer in self.answers.items()}

        def part(uuid: str) -> Record:
            ledger = [line for line in self.ledger if jobs.get(line.get("request", ""), line.get("uuid", uuid)) == uuid]
            events = [event for event in self.events if event["uuid"] == uuid]
            return replace(self, ledger=ledger, events=events, labels={uuid: self.labels[uuid]})

        return [part(uuid) for uuid in self.labels]

    def lines(self, event: str, at: str | None = None) -> list[Json]:
        return [line for line in self.ledger if line["event"] == event and at in (None, line.get("at"))]

    def history(self, label: str, *kinds: str) -> list[Json]:
        return [event for event in self.events if event["event"] in kinds and self.labels.get(event["uuid"]) == label]
