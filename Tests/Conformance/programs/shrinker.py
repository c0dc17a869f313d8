"""Makes a failing program smaller."""

import json
from collections.abc import Callable, Iterator

from Conformance.programs.generator import Block, Json

_MAX_CANDIDATES = 60
#: A program is as valid without these.
_OPTIONAL = ("hook", "after", "copies", "shuffle", "group", "slow_hook", "setback", "emits", "streams", "one_topic", "wordy")


def size(program: Json) -> int:
    return len(json.dumps(program))


def shrink(program: Json, failing: Callable[[list[Json]], list[Json]], rounds: int = 8) -> Json:
    """`failing` runs candidates side by side, and returns those that have the same fault."""
    for _ in range(rounds):
        candidates = sorted({json.dumps(each): each for each in _smaller(program)}.values(), key=size)[:_MAX_CANDIDATES]
        if not candidates or not (found := failing(candidates)):
            break
        program = min(found, key=size)
    return program


def _smaller(part: Json) -> Iterator[Json]:
    """For a program, a child or an instruction. The parts of one that is `fixed` depend on each other, as do those of a race."""
    if part.get("fixed") or part.get("chat"):
        return
    for key, value in part.items():
        if key in _OPTIONAL:
            yield {name: each for name, each in part.items() if name != key}
        elif key in ("body", "catch"):
            yield from (part | {key: block} for block in _smaller_blocks(value))
        elif key == "job":
            yield from (part | {key: job} for job in _smaller(value))
        elif key == "times" and value > 1:
            yield from (part | {key: times} for times in (1, value - 1))
        elif key in ("branches", "sides", "jobs") and "old" not in part:
            for index, item in enumerate(value):
                for smaller in _smaller(item) if key == "jobs" else _smaller_blocks(item):
                    yield part | {key: [*value[:index], smaller, *value[index + 1 :]]}


def _smaller_blocks(block: Block) -> Iterator[Block]:
    for index, given in enumerate(block):
        before, after = block[:index], block[index + 1 :]
        yield before + after
        if len(block) > 1:
            yield [given]
        if not given.get("fixed") and "catch" not in given and given["do"] != "step":
            for inner in [given.get("job", given).get("body"), *given.get("branches", ())]:
                if inner:
                    yield before + inner + after
        yield from ([*before, smaller, *after] for smaller in _smaller(given))
