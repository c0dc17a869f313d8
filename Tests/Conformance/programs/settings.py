"""The runtimes, and what all programs of a batch have in common."""

import functools
import random
from dataclasses import dataclass, replace

from Conformance.board import Board
from Conformance.driver import Driver
from Harness.cluster import Cluster

RUNTIMES = ("threads", "asyncio", "typescript", "go", "swift")
#: "race": native races are stable. "branches": the library knows all branches, also between their steps.
_NATIVE = {"asyncio": {"race", "branches"}, "typescript": {"race", "branches"}, "go": {"branches"}}


def start_driver(runtime: str, board: Board, *, has_old_code: bool = False, is_strict: bool = False) -> Driver:
    language = "python" if runtime in ("threads", "asyncio") else runtime
    return Driver(language, board, DRIVER_STYLE=runtime, DRIVER_OLD_CODE="1" * has_old_code, DRIVER_STRICT="1" * is_strict)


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
    #: The programs, the judge and the workers are strict. Jobs that the new code leaves unfinished get the old code back.
    is_strict: bool = False
    #: The first workers get SIGTERM instead of being killed.
    is_stopped: bool = False
    #: The workers are not strict, although the programs and the judge are.
    is_as_before: bool = False

    def __str__(self) -> str:
        workers = " then ".join("+".join(runtimes) for runtimes in (self.first, self.second) if runtimes)
        traits = [each for each in ("forgetful", "crowded", "strict", "stopped", "as_before") if getattr(self, f"is_{each}")]
        return ", ".join([workers, *traits, f"format {self.format}"]).replace("_", " ")

    @property
    def runtimes(self) -> list[str]:
        return sorted({*self.first, *self.second})

    def features(self, cluster: Cluster) -> frozenset[str]:
        found = frozenset.intersection(*(_calls(each, cluster).union(_NATIVE.get(each, ())) for each in self.runtimes))
        if not self.second:
            found -= {"version"}
        if self.is_strict and self.second:
            found |= {"rollback", "stop"} if self.is_stopped else {"rollback"}
        if self.format < 5:
            return found - {"race", "first", "continue", "remedy"}
        # A runtime that keeps the order can't know that the one before it didn't.
        return found | {"format 5"} | ({"identical waits"} if len(self.runtimes) == 1 else set())

    def supported(self, cluster: Cluster) -> "Setting":
        """It is strict only if all its interpreters can be."""
        is_known = "strict" in self.features(cluster)
        return self if is_known else replace(self, is_strict=False, is_stopped=False, is_as_before=False)


def setting_for(number: int, seed: int, runtimes: list[str], format: int, *, is_strict: bool = False) -> Setting:
    """For the batch with this number. Each runtime has a batch to itself, and then one that it shares."""
    chance, (lap, index) = random.Random(seed), divmod(number, len(runtimes))
    own = runtimes[index]
    other = chance.choice([each for each in runtimes if each != own] or [own]) if lap % 2 else own
    first, second = ((own, other), chance.choice([(), (other, own)])) if lap % 4 == 3 else ((own,), (other,))
    is_stopped = is_strict and bool(second) and (lap + lap // 4 + index) % 2 == 0
    return Setting(first, second, format, is_forgetful=chance.random() < 0.3, is_strict=is_strict, is_stopped=is_stopped)
