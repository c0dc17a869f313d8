"""The runtimes, and what all programs of a batch have in common."""

import functools
import random
from dataclasses import dataclass

from Conformance.board import Board
from Conformance.driver import Driver
from Harness.cluster import Cluster

RUNTIMES = ("threads", "asyncio", "typescript", "go", "swift")
#: These have native races whose winners are stable.
_RACING = {"asyncio", "typescript"}
#: Their branches resume in the same order in every run, or are counted apart.
_ORDERED = {"asyncio", "typescript", "go"}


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
    #: Jobs that this leaves unfinished get the old code back, and then the new code again.
    second: tuple[str, ...] = ()
    #: Complete jobs leave memory at once.
    is_forgetful: bool = False
    #: The board's quota has room for just the roots.
    is_crowded: bool = False
    #: The first workers get SIGTERM instead of being killed.
    is_stopped: bool = False
    #: A worker with the old code serves the board beside the second ones.
    is_rolling: bool = False

    def __str__(self) -> str:
        workers = " then ".join("+".join(runtimes) for runtimes in (self.first, self.second) if runtimes)
        traits = [each for each in ("forgetful", "crowded", "stopped", "rolling") if getattr(self, f"is_{each}")]
        return ", ".join([workers, *traits])

    @property
    def runtimes(self) -> list[str]:
        return sorted({*self.first, *self.second})

    def features(self, cluster: Cluster) -> frozenset[str]:
        found = frozenset.intersection(*(_calls(each, cluster) for each in self.runtimes))
        if _RACING.issuperset(self.runtimes):
            found |= {"race"}
        traits = {"rollback": bool(self.second), "stop": self.is_stopped, "rolling": self.is_rolling}
        # Each library has its own way to count what parallel branches emit outside steps.
        traits |= {"one runtime": len(self.runtimes) == 1, "shared topics": _ORDERED.issuperset(self.runtimes)}
        return found | {name for name, is_so in traits.items() if is_so}


def setting_for(number: int, seed: int, runtimes: list[str]) -> Setting:
    """For the batch with this number. Each runtime has a batch to itself, and then one that it shares."""
    chance, (lap, index) = random.Random(seed), divmod(number, len(runtimes))
    own = runtimes[index]
    other = chance.choice([each for each in runtimes if each != own] or [own]) if lap % 2 else own
    first, second = ((own, other), chance.choice([(), (other, own)])) if lap % 4 == 3 else ((own,), (other,))
    is_stopped = bool(second) and (lap + lap // 4 + index) % 2 == 0
    is_rolling = bool(second) and (lap + index) % 3 == 2
    return Setting(first, second, is_forgetful=chance.random() < 0.3, is_stopped=is_stopped, is_rolling=is_rolling)
