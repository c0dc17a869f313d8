"""Loads a system until its rate is level: some compile their code as they run, or fill caches."""

import time
from collections.abc import Callable, Sequence
from statistics import mean

#: The length of each load, in seconds.
STEP = 1
TOLERANCE = 0.05


def is_level(rates: Sequence[float]) -> bool:
    """Compares the last third of the rates with the third before. These grow, so that a slow rise shows too."""
    count = max(3, len(rates) // 3)
    if len(rates) < 2 * count:
        return False
    earlier, later = mean(rates[-2 * count : -count]), mean(rates[-count:])
    return abs(later - earlier) <= TOLERANCE * earlier


def warm_up(rate: Callable[[float], float], limit: float) -> dict[str, object]:
    """`rate` runs a load for a number of seconds. Returns a dictionary for the raw results."""
    began = time.monotonic()
    rates: list[float] = []
    while not is_level(rates) and time.monotonic() - began < limit:
        rates.append(rate(STEP))
    return {"warm_up_s": round(time.monotonic() - began, 1), "warm_up_rates": rates, "got_level": is_level(rates)}
