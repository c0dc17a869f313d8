"""Reads Callgrind's output (Valgrind's manual, "Callgrind Format Specification"), and sums it by stage and function."""

import re
import subprocess
from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from pathlib import Path
from typing import NamedTuple

#: With `--separate-callers`, a function's name is followed by those of this many callers, the nearest first.
CALLERS = 30
ALLOCATORS = {"malloc", "calloc", "realloc", "posix_memalign", "aligned_alloc"}
#: Helpers that the compiler makes or that come with Swift and C. Their cost is listed under their caller.
RUNTIME = re.compile(
    r"^(?!.*[.(])|^0x|outlined |witness|^(merged )?(specialized |static )*"
    r"(_|String\b|Array\b|Contiguous|Range\w*Collection|Unsafe|Dictionary|Hasher|Sequence|Collection|Optional)"
)

#: By stage and function.
Counts = dict[tuple[str, str], float]


class Costs(NamedTuple):
    instructions: Counts
    allocations: Counts

    def per(self, jobs: int) -> "Costs":
        return Costs(*({key: count / jobs for key, count in counts.items()} for counts in self))

    def without(self, other: "Costs") -> "Costs":
        pairs = zip(self, other, strict=True)
        return Costs(*({key: own.get(key, 0) - less.get(key, 0) for key in own.keys() | less.keys()} for own, less in pairs))

    def total(self, *stages: str) -> list[float]:
        """Instructions and allocations."""
        return [sum(count for (stage, _), count in counts.items() if stage in stages) for counts in self]


def count_by_stack(lines: Iterable[str]) -> tuple[Counter[str], Counter[str]]:
    """The instructions in each stack's innermost function, and how often that was called."""
    names: dict[str, str] = {}
    instructions: Counter[str] = Counter()
    calls: Counter[str] = Counter()
    current = dict.fromkeys(("fn", "cfn"), "")
    is_of_call = False
    for line in lines:
        if line[0] in "0123456789+-*":
            # The line after a call has its inclusive cost, which the callee's own lines repeat.
            if not is_of_call:
                instructions[current["fn"]] += sum(map(int, line.split()[1:2]))
            is_of_call = False
            continue
        key, _, value = line.rstrip("\n").partition("=")
        if key in current:
            number, _, name = value.partition(" ")
            current[key] = names.setdefault(number, name)
        elif key == "calls":
            calls[current["cfn"]] += int(value.split()[0])
            is_of_call = True
    return instructions, calls


def frames(stack: str) -> list[str]:
    """A number between the names is a depth of recursion."""
    return [name for name in stack.split("'") if not name.isdigit()]


def demangled(symbols: Sequence[str]) -> dict[str, str]:
    command = ["swift", "demangle", "--simplified"]
    printed = subprocess.run(command, input="\n".join(symbols), stdout=subprocess.PIPE, text=True, check=True).stdout
    return dict(zip(symbols, printed.splitlines(), strict=True))


def read_costs(path: Path, stage_of: Callable[[Sequence[str]], str]) -> Costs:
    with path.open() as file:
        instructions, calls = count_by_stack(file)
    names = demangled(sorted({symbol for stack in instructions for symbol in frames(stack)}))
    runtime = {name for name in names.values() if RUNTIME.search(name)}
    costs = Costs({}, {})
    for stack, work in instructions.items():
        functions = [names[symbol] for symbol in frames(stack)]
        key = stage_of(functions), next((name for name in functions if name not in runtime), functions[0])
        costs.instructions[key] = costs.instructions.get(key, 0) + work
        if functions[0] in ALLOCATORS and ALLOCATORS.isdisjoint(functions[1:]):
            costs.allocations[key] = costs.allocations.get(key, 0) + calls[stack]
    return costs
