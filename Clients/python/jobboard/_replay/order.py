"""The order in which a job's steps were settled, as far as a run knows it."""

from __future__ import annotations

from collections.abc import Sequence

from jobboard.models import Step


class Order:
    """Steps that were stored before format 5 have no place in it. It only grows, so it can be read without a lock."""

    def __init__(self, steps: Sequence[Step]) -> None:
        numbered = sorted((step.order, step.name) for step in steps if step.order)
        self.names = [name for _, name in numbered]
        self.places = {name: place for place, name in enumerate(self.names)}
        #: How many places came with the claim.
        self.claimed = len(numbered)
        #: The cluster's number up to which all settled steps have been read.
        self.read = numbered[-1][0] if numbered else 0
        #: The recorded waits, which the cluster may settle at any time.
        self.pending = {step.name for step in steps if step.state == "pending"}
        #: The steps that this run is recording or has recorded, and whose place only the cluster knows.
        self.unplaced: set[str] = set()

    def is_open(self, name: str) -> bool:
        """Whether the step has yet to get its place."""
        return (name in self.unplaced or name in self.pending) and name not in self.places

    def place(self, name: str) -> None:
        if name not in self.places:
            self.places[name] = len(self.names)
            self.names.append(name)
        self.pending.discard(name)
        self.unplaced.discard(name)
