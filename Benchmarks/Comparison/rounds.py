"""One round of each workload. A system that fails or hangs is recorded, and the round continues with the next."""

import argparse
import subprocess
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

from nodes import Failure

from . import backlog, warming
from .deadline import deadline
from .measuring import measure, run_load
from .processes import Stage
from .systems.base import System

#: KeyError and ValueError: a load has printed something else than its figures.
FAILURES = (Failure, OSError, subprocess.TimeoutExpired, KeyError, ValueError)
#: Seconds before each measurement, in which a new load's connections settle.
SETTLING = 0.5
#: The most jobs in flight during a warm-up.
WARM_UP_LEVEL = 64


class Round:
    def __init__(
        self, number: int, options: argparse.Namespace, note: Callable[[dict[str, Any]], None], log: Callable[[str], None]
    ) -> None:
        self._number, self._options, self._note, self._log = number, options, note, log

    def _record(self, system: System, **figures: object) -> None:
        self._note({"system": system.name, "round": self._number, **figures})

    def _announce(self, system: System, step: str) -> None:
        self._log(f"round {self._number} of {self._options.rounds}: {system.title}, {step}")

    def cycles(self, systems: Sequence[System], folder: Path) -> None:
        """Starts each system, warms it up, measures it at each level and ends it."""
        for system in systems:
            stage = Stage(folder / f"{system.name}-{self._number}")
            try:
                self._measure_levels(system, stage)
            finally:
                killed = backlog.remove(stage)
            if killed:
                self._record(system, killed=killed)

    def _measure_levels(self, system: System, stage: Stage) -> None:
        options = self._options
        place: dict[str, int] = {}

        def rate(seconds: float) -> float:
            with deadline(seconds + options.timeout, "a load of the warm-up"):
                load = system.load(stage, min(WARM_UP_LEVEL, max(options.levels)), 0, seconds)
                return working(system.read(run_load(load, stage.folder, seconds)[0]))

        try:
            with deadline(options.timeout, "the start"):
                system.start(stage)
            if options.warm_up is None:
                self._announce(system, "warming up")
                self._record(system, **warming.warm_up(rate, options.max_warm_up))
            warm_up = SETTLING if options.warm_up is None else options.warm_up
            for level in options.levels:
                self._announce(system, f"{level} in flight")
                place = {"level": level}
                with deadline(warm_up + options.seconds + options.timeout, "the load"):
                    run = measure(system, stage, level, warm_up, options.seconds)
                working(run)
                self._record(system, **place, **run)
        except FAILURES as failure:
            self._record(system, **place, error=str(failure))

    def backlogs(self, generators: dict[System, str], folder: Path) -> None:
        """Ends when all have rested, since the next round needs the same ports."""
        runs = {}
        with backlog.Runner(self._options, folder) as runner:
            for system, generator in generators.items():
                self._announce(system, "the backlog")
                try:
                    runs[system] = runner.run(system.name, system, generator)
                except FAILURES as failure:
                    self._record(system, workload="backlog", error=str(failure))
            for system, run in runs.items():
                try:
                    self._record(system, workload="backlog", **run.result())
                except FAILURES as failure:
                    self._record(system, workload="backlog", error=str(failure))


def working(run: dict[str, Any]) -> float:
    """The rate of a run. Most loads end on time even if their system is frozen."""
    if not run["lives_per_s"]:
        raise Failure("it hangs: the load finished no job")
    return float(run["lives_per_s"])
