"""How each claim of a program's jobs began and ended, as the board's events tell it."""

import math
import re
from dataclasses import dataclass

from Conformance.programs.generator import Json
from Conformance.programs.record import Record

_ENDINGS = ("ABANDONED", "FAILED", "LEASE_EXPIRED", "CONSUMED", "TRASHED", "SUSPENDED", "CONTINUED")


@dataclass
class Run:
    #: The position of its claim.
    position: float = math.inf
    worker: str = ""
    #: The event that has ended it.
    ending: Json | None = None
    #: Its worker was killed during it, or its lease ran out.
    is_cut_off: bool = False
    #: The names of the steps that it has recorded after its end, and before the job's next claim.
    late_steps: tuple[str, ...] = ()

    @property
    def is_cancelled(self) -> bool:
        return self.ending is not None and is_cancel(self.ending)


def is_cancel(event: Json) -> bool:
    return event["event"] == "TRASHED" and (event.get("failure") or "").startswith("cancelled")


def _ends_run(event: Json) -> bool:
    """The claim goes on after a step's failed attempt."""
    return event["event"] in _ENDINGS and not (event["event"] == "FAILED" and re.match("step '[^']*': ", event["failure"]))


class Runs:
    def __init__(self, record: Record) -> None:
        self._all: dict[tuple[str, int], Run] = {}
        #: By the position of the event that has ended it.
        self.ended_by: dict[int, Run] = {}
        current: dict[str, Run] = {}
        for event in record.events:
            if event["event"] == "CLAIMED":
                current[event["uuid"]] = self._all[event["uuid"], event["fence"]] = Run(event["position"], event["owner"])
            elif event["event"] == "RECORDED_LATE":
                claims = [key for key in self._all if key[0] == event["uuid"]]
                if claims and claims[-1][1] == event["fence"]:
                    self._all[claims[-1]].late_steps += tuple(event["step"].split(", "))
            elif _ends_run(event) and (run := current.pop(event["uuid"], None)):
                self.ended_by[event["position"]], run.ending = run, event
                was_taken = event["event"] == "ABANDONED" or is_cancel(event)
                run.is_cut_off = event["event"] == "LEASE_EXPIRED" or (was_taken and run.worker in record.killed)

    def of(self, line: Json) -> Run:
        return self._all.get((line["uuid"], line["fence"])) or Run()
