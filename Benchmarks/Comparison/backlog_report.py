"""The figures of backlogs, as a Markdown table."""

from typing import NamedTuple

from .backlog import Figures
from .ratios import ratio, spread


class Row(NamedTuple):
    key: str
    title: str
    digits: int = 0


def rows(rest: float, together: bool = False) -> list[Row]:
    """Systems that run together have no times of their own, and share the device."""
    alone = [
        Row("device_written", "bytes on the device, for each node and byte of details", 2),
        Row("post_s", "to post, s", 2),
        Row("restart_s", "from the start to the first job, s", 2),
        Row("drain_s", "to drain, s", 2),
    ]
    return [
        Row("cpu_us", "all nodes' processor time, µs a job"),
        Row("post_cpu_us", "of that, to post"),
        Row("restart_cpu_us", "of that, to restart"),
        Row("drain_cpu_us", "of that, to drain"),
        Row("rest_cpu_us", f"besides, in {rest:g} s of rest"),
        Row("client_cpu_us", "the load's processor time, µs a job"),
        Row("full_mib", "a node's memory with the backlog, MiB"),
        Row("drained_mib", "just after draining it"),
        Row("rested_mib", f"{rest:g} s after draining it"),
        Row("written", "bytes of pages that a node makes dirty, for each byte of details", 2),
        *([] if together else alone),
        Row("retries", "repeated requests"),
    ]


def table(runs: dict[str, list[Figures]], shown: list[Row], ours: str | None = None) -> str:
    """A column for each name in `runs`, and for the ratios of `ours` to each other one, which pair the rounds."""
    others = [name for name in runs if ours and name != ours]
    heads = [*runs, *(f"{ours} / {name}" for name in others)]
    lines = [f"| | {' | '.join(heads)} |", f"|---|{'--:|' * len(heads)}"]
    for key, title, digits in shown:
        series = {name: [run[key] for run in rounds if key in run] for name, rounds in runs.items()}
        cells = [
            spread(values, digits) if len(values) > 1 else f"{values[0]:,.{digits}f}" if values else "-"
            for values in series.values()
        ]
        cells += [ratio(series[ours], series[name]) if series[name] else "-" for name in others if ours]
        lines.append(f"| {title} | {' | '.join(cells)} |")
    return "\n".join(lines) + "\n"
