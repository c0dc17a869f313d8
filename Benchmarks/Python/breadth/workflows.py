"""The rows about workflows, and what their partners do."""

from __future__ import annotations

from collections.abc import Callable, Iterator

from breadth.interfaces import total
from breadth.measuring import Run, require

CHAT_BYTES = 11_000
#: Does what a workflow waits for, given its uuid, its value, and the ends of its runs. Returns the total of its result.
Partner = Callable[[Run, str, int, Iterator[object]], int]


def workflow(run: Run, name: str, partner: Partner, steps: int = 1, value: int = 0) -> None:
    """`steps` is the number that each turn records."""
    value, start = value or run.number(), run.board.cursor()
    new = run.via.workflow(name, value, run.size)
    with run.timed():
        (uuid,) = run.via.post([new])
        expected = partner(run, uuid, value, run.board.events(start, job=uuid, kinds="SUSPENDED,TRASHED"))
        result = run.via.ask("result", uuid=uuid)
    require(run.via.agrees(result, expected), True, f"whether the result {str(result)[:100]} is {expected}")
    require(run.board(f"jobs/{uuid}/steps", limit=1)["total"] >= steps * run.size, True, "whether all steps are recorded")


def counting(run: Run, _uuid: str, value: int, _ends: object) -> int:
    return sum(range(value, value + run.size))


def signalling(run: Run, uuid: str, _value: int, ends: Iterator[object]) -> int:
    numbers = [run.number() for _ in range(run.size)]
    for number in numbers:
        next(ends)
        run.via.ask("signal", uuid=uuid, name="say", value=number)
    return sum(numbers)


def asking(run: Run, uuid: str, _value: int, ends: Iterator[object]) -> int:
    for _ in range(run.size):
        next(ends)
        word = run.word()
        require(run.via.ask("ask", uuid=uuid, name="say", value=word)[: len(word)], word, "the answer")
    return 0


def following(run: Run, uuid: str, value: int, _ends: object) -> int:
    # The Swift driver adds its fence.
    values = [int(str(each).partition("@")[0]) for each in run.via.ask("follow", uuid=uuid) if each is not None]
    require(values, list(range(value, value + run.size)), "the output")
    return 0


def ending_children(run: Run, _uuid: str, _value: int, ends: Iterator[object]) -> int:
    texts = ["x" * run.random.randrange(1, 20) for _ in range(run.size)]
    for text in texts:
        next(ends)
        (child,) = run.board.claim("gate")
        run.board.act(child, "consume", result=text)
    return total(texts)


def chat(run: Run) -> None:
    payload = run.size * CHAT_BYTES
    workflow(run, "chat", lambda *given: payload + signalling(*given), 2, CHAT_BYTES)
    run.cost.payload = payload
