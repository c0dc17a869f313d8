"""The figures of the rows, and their tables."""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import asdict, dataclass, field
from typing import Any


@dataclass
class Cost:
    #: Seconds of processor time.
    client: float = 0
    nodes: float = 0
    #: Seconds.
    wall: float = 0
    #: Over HTTP between the clients and the cluster, in both directions.
    bytes: int = 0
    #: The bytes of the steps, if the row is about those.
    payload: int = 0

    @property
    def total(self) -> float:
        return self.client + self.nodes


@dataclass
class Row:
    size: int
    large: Cost
    #: A start has only one size.
    small: Cost | None = None

    @property
    def growth(self) -> float:
        return self.large.total / self.small.total if self.small else 0


@dataclass
class Results:
    seed: int
    rows: dict[str, Row] = field(default_factory=dict)
    #: The median, in seconds.
    wakes: dict[str, float] = field(default_factory=dict)
    failures: dict[str, str] = field(default_factory=dict)

    def as_json(self) -> str:
        return json.dumps(asdict(self), indent=1) + "\n"

    @classmethod
    def from_json(cls, text: str) -> Results:
        def row(size: int, large: Any, small: Any) -> Row:
            return Row(size, Cost(**large), small and Cost(**small))

        found = json.loads(text)
        return cls(**found | {"rows": {name: row(**keys) for name, keys in found["rows"].items()}})


def _table(title: str, headings: Sequence[str], rows: Iterable[Sequence[str]]) -> Iterator[str]:
    """Markdown that is aligned for a terminal."""
    lines = [headings, *rows]
    widths = [max(map(len, column)) for column in zip(*lines, strict=True)]
    lines.insert(1, ["-" * widths[0], *(":".rjust(width, "-") for width in widths[1:])])
    if len(lines) > 2:
        yield f"\n{title}\n"
        for name, *cells in lines:
            yield f"| {' | '.join([name.ljust(widths[0]), *map(str.rjust, cells, widths[1:])])} |"


def _ms(seconds: float) -> str:
    return f"{seconds * 1000:,.{0 if seconds >= 0.01 else 2}f}"


def _figure(number: float) -> str:
    return f"{number:,.1f}" if number else ""


def tables(results: Results, earlier: Results | None = None) -> Iterator[str]:
    rows = results.rows

    def before(name: str) -> Row | None:
        old = earlier.rows.get(name) if earlier else None
        return old if old and old.size == rows[name].size else None

    def cells(name: str) -> list[str]:
        row, cost = rows[name], rows[name].large
        found = [name, f"{row.size:,}", _figure(row.growth), *map(_ms, (cost.total, cost.client, cost.nodes, cost.wall))]
        found.append(f"{cost.bytes / 1000:,.0f}" if cost.bytes else "")
        if old := before(name):
            return [*found, _figure(old.growth), _ms(old.large.total), f"{cost.total / old.large.total:.2f}"]
        return found + [""] * (3 if earlier else 0)

    def traffic(row: Row | None) -> str:
        return _figure(row.large.bytes / row.large.payload) if row else ""

    def wake(name: str) -> list[str]:
        old = earlier.wakes.get(name) if earlier else None
        return [_ms(old), f"{results.wakes[name] / old:.2f}"] if old else [""] * (2 if earlier else 0)

    headings = ["row", "size", "growth", "cost, ms", "client", "nodes", "wall, ms", "KB"]
    headings += ["growth before", "cost before", "cost / before"] if earlier else []
    chats = [name for name, row in rows.items() if row.large.payload and row.large.bytes]
    by_cost = sorted(rows, key=lambda name: -rows[name].large.total)
    yield from _table("The ten dearest rows:", headings, map(cells, by_cost[:10]))
    by_growth = sorted(by_cost, key=lambda name: -rows[name].growth)
    yield from _table("All rows by growth, which is the cost over that of a tenth of the size:", headings, map(cells, by_growth))
    yield from _table(
        "Bytes that travel, over those of the steps:",
        ["row", "now", "before"][: 3 if earlier else 2],
        ([name, traffic(rows[name]), traffic(before(name))][: 3 if earlier else 2] for name in chats),
    )
    yield from _table(
        "From a post or signal to the start of a waiting handler:",
        ["row", "median, ms", *(["before", "now / before"] if earlier else [])],
        ([name, _ms(seconds), *wake(name)] for name, seconds in results.wakes.items()),
    )
    for name, failure in results.failures.items():
        yield f"\nFAILED {name}: {failure}"
