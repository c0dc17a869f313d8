"""Medians and ranges over the rounds, and ratios of medians."""

import statistics
from collections import namedtuple

Spread = namedtuple("Spread", "median lowest highest count")


class Summary:
    """The runs of a session, and statistics of their figures."""

    def __init__(self, runs):
        self.good = [run for run in runs if "error" not in run and "level" in run]
        self.backlogs = [run for run in runs if "error" not in run and run.get("workload") == "backlog"]
        self.warm_ups = [run for run in runs if "got_level" in run]
        self.killed = [run for run in runs if run.get("killed")]
        self.failed = [run for run in runs if "error" in run]

    def spread(self, system, level, figure="lives_per_s"):
        """Median and range of a figure over the rounds; None if no round has it."""
        found = [
            run[figure] for run in self.good if run["system"] == system and run["level"] == level and figure in run]
        return Spread(statistics.median(found), min(found), max(found), len(found)) if found else None

    def median(self, system, level, figure="lives_per_s"):
        spread = self.spread(system, level, figure)
        return spread.median if spread else None

    def ratio(self, system, other, level):
        """The jobs per second of one system divided by those of another."""
        one, two = self.median(system, level), self.median(other, level)
        return one / two if one is not None and two else None
