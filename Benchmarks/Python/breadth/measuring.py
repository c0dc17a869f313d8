"""Runs a feature once, at one size."""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from random import Random

from breadth.interfaces import Interface
from breadth.report import Cost
from breadth.rig import processor_seconds
from Comparison import processes
from nodes import Failure, wait_for


def require(found: object, expected: object, what: str) -> None:
    if found != expected:
        raise Failure(f"{what}: expected {str(expected)[:100]}, but found {str(found)[:100]}")


class Run(ExitStack):
    """A feature prepares its input, does the work within `timed`, and checks the result. The board is left empty."""

    def __init__(self, name: str, via: Interface, size: int, random: Random) -> None:
        super().__init__()
        #: The name of the interface.
        self.name = name
        self.via, self.board, self.size, self.random = via, via.board, size, random
        #: The servers whose time counts.
        self.stages: list[processes.Stage] = [via.rig.stage]
        self.cost = Cost()

    def number(self) -> int:
        return self.random.randrange(1, 100_000)

    def word(self) -> str:
        return self.random.randbytes(6).hex()

    @contextmanager
    def timed(self, via: Interface | None = None) -> Iterator[None]:
        clients, rig, nodes = via or self.via, self.via.rig, [pid for stage in self.stages for pid in stage.all_pids()]
        sent, client = rig.relay.bytes, clients.seconds()
        servers, began = processor_seconds(nodes), time.monotonic()
        yield
        wall, servers = time.monotonic() - began, processor_seconds(nodes) - servers
        client, sent = max(clients.seconds() - client, 0), rig.relay.bytes - sent
        # The node may have closed it meanwhile.
        self.board.connection.close()
        self.cost = Cost(client, servers, wall, sent)

    def drain(self, via: Interface | None = None) -> None:
        """Waits until no job is left to run."""
        clients = via or self.via

        def is_empty() -> bool:
            clients.stage.check()
            status = clients.board("")
            return not status["unclaimed"] + status["claimed"]

        wait_for(is_empty, "the jobs don't end", float("inf"))

    def clear(self) -> None:
        for state, action in (("unclaimed", "cancel"), ("trashed", "purge")):
            if self.board("")[state]:
                self.board.change_all(action, f"state={state}")
