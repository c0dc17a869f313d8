"""Sums up a series of measurements, and compares two round by round."""

import math
import statistics
from collections.abc import Sequence


def spread(rounds: Sequence[float], digits: int = 0) -> str:
    """The median, with the range in parentheses."""
    return f"{statistics.median(rounds):,.{digits}f} ({min(rounds):,.{digits}f} to {max(rounds):,.{digits}f})"


def ratio(ones: Sequence[float], others: Sequence[float]) -> str:
    """The geometric mean of one / other, with two standard errors from five rounds on."""
    if min(*ones, *others) <= 0:
        return "-"
    logarithms = [math.log(one / other) for one, other in zip(ones, others, strict=True)]
    mean = f"{math.exp(statistics.mean(logarithms)):.3f}"
    # A few rounds often agree by chance.
    if len(logarithms) < 5:
        return mean
    return f"{mean} ± {200 * statistics.stdev(logarithms) / math.sqrt(len(logarithms)):.1f} %"
