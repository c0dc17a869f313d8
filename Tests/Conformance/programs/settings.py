"""The runtimes, and what all programs of a batch have in common."""

import functools
import random
from dataclasses import dataclass

from Conformance.board import Board
from Conformance.driver import Driver
from Harness.cluster import Cluster

RUNTIMES = ("threads", "asyncio", "typescript", "go", "swift")
#: "race": native races are stable. "branches": the library knows all branches, also between their steps.
_NATIVE = {"asyncio": {"race", "branches"}, "typescript": {"race", "branches"}, "go": {"branches"}}


def start_driver(runtime: str, board: Board, *, has_old_code: bool = False) -> Driver:
    language = "python" if runtime in ("threads", "asyncio") else runtime
    return Driver(language, board, DRIVER_STYLE=runtime, DRIVER_OLD_CODE="1" * has_old_code)


@functools.cache
def _calls(runtime: str, cluster: Cluster) -> frozenset[str]:
    with start_driver(runtime, Board(cluster)) as driver:
        return frozenset(driver.ask("calls"))


@dataclass(frozen=True)
class Setting:
    #: The runtimes of the workers at the start.
    first: tuple[str, ...]
    #: If any, the first workers are killed midway, and these take over with newly deployed code.
    second: tuple[str, ...] = ()
    format: int = 5
    #: Complete jobs leave memory at once.
    is_forgetful: bool = False
    #: The board's quota has room for just the roots.
    is_crowded: bool = False

    def __str__(self) -> str:
        workers = " then ".join("+".join(runtimes) for runtimes in (self.first, self.second) if runtimes)
        return workers + ", forgetful" * self.is_forgetful + ", crowded" * self.is_crowded + f", format {self.format}"

    @property
    def runtimes(self) -> list[str]:
        return sorted({*self.first, *self.second})

    def features(self, cluster: Cluster) -> frozenset[str]:
        found = frozenset.intersection(*(_calls(each, cluster).union(_NATIVE.get(each, ())) for each in self.runtimes))
        if not self.second:
            found -= {"version"}
        if self.format < 5:
            return found - {"race", "first", "continue", "remedy"}
        # A runtime that keeps the order can't know that the one before it didn't.
        return found | {"format 5"} | ({"identical waits"} if len(self.runtimes) == 1 else set())


def setting_for(number: int, seed: int, runtimes: list[str], format: int) -> Setting:
    """For the batch with this number. Each runtime has a batch to itself, and then one that it shares."""
    chance, (lap, index) = random.Random(seed), divmod(number, len(runtimes))
    own = runtimes[index]
    other = chance.choice([each for each in runtimes if each != own] or [own]) if lap % 2 else own
    first, second = ((own, other), chance.choice([(), (other, own)])) if lap % 4 == 3 else ((own,), (other,))
    return Setting(first, second, format, is_forgetful=chance.random() < 0.3)
