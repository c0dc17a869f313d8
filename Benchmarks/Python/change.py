"""Compares the Python package and the nodes of the working tree with those of another commit, in alternating rounds.

Prints as Markdown the medians, and the geometric means of tree / COMMIT, with two standard errors from five rounds on.
"""

from __future__ import annotations

import argparse
import signal
import subprocess
import sys
import tempfile
from dataclasses import replace
from pathlib import Path

import posting
import servers
import workers
from Comparison import builds
from Comparison.ratios import ratio, spread
from nodes import Failure

HEADINGS = ("default worker, jobs/s", "posts/s, 8 threads", "a lone post, median µs")


def measure(program: str | None, variables: dict[str, str]) -> tuple[float, ...]:
    with servers.running("jobboard", program) as stage:
        worked = replace(workers.DEFAULT, variables=variables).run(stage)
        stage.end("worker", signal.SIGKILL)
        together, _, _, _, alone, _ = replace(posting.DEFAULT, variables=variables).run(stage)
    return worked.jobs_per_second, together, alone


def compare(commit: str, base_program: str | None, rounds: int) -> None:
    with tempfile.TemporaryDirectory(prefix="jobboard-python-") as folder:
        package = servers.package_of(commit, Path(folder))
        sides = [(commit, str(builds.program(base_program or commit)), package), ("tree", None, {})]
        runs: dict[str, list[tuple[float, ...]]] = {name: [] for name, _, _ in sides}
        for number in range(rounds):
            print(f"==> round {number + 1} of {rounds}", file=sys.stderr)
            for name, program, variables in sides[:: -1 if number % 2 else 1]:
                runs[name].append(measure(program, variables))
    columns = {name: list(zip(*figures, strict=True)) for name, figures in runs.items()}
    print(f"| | {' | '.join(HEADINGS)} |\n|---|{'--:|' * len(HEADINGS)}")
    for name, series in columns.items():
        print(f"| {name} | {' | '.join(map(spread, series))} |")
    print(f"| tree / {commit} | {' | '.join(map(ratio, columns['tree'], columns[commit]))} |")


def main() -> None:
    parser = argparse.ArgumentParser(prog="Benchmarks/compare-python change", description=__doc__)
    parser.add_argument("commit", metavar="COMMIT", help="from 0.2.0 on")
    parser.add_argument("--base-program", metavar="PROGRAM", help="the server of COMMIT, instead of building it")
    parser.add_argument("--rounds", type=int, default=5, help="about 25 s each (default: 5)")
    options = parser.parse_args()
    if options.rounds < 1:
        parser.error("--rounds must be at least 1")
    if options.base_program and not Path(options.base_program).is_file():
        parser.error(f"--base-program: there is no file {options.base_program}")
    try:
        compare(options.commit, options.base_program, options.rounds)
    except (Failure, OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"compare-python: {error}")


if __name__ == "__main__":
    main()
