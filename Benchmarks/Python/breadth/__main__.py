"""Times each feature through each interface, with a small input and one ten times as large, and prints the worst first."""

from __future__ import annotations

import argparse
import http.client
import os
import re
import secrets
import signal
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from random import Random

import psycopg
import servers
from breadth import features, wakes
from breadth.interfaces import INTERFACES, Interface
from breadth.measuring import Run
from breadth.report import Cost, Results, Row, tables
from breadth.rig import Rig
from Comparison import builds
from nodes import Failure


@contextmanager
def attempt(name: str, seconds: int, results: Results) -> Iterator[None]:
    """Notes a failure, and lets the other rows go on."""

    def expire(*_: object) -> None:
        raise Failure(f"it has taken over {seconds} s")

    signal.signal(signal.SIGALRM, expire)
    signal.alarm(seconds)
    try:
        yield
    except (Failure, OSError, subprocess.SubprocessError, http.client.HTTPException, psycopg.Error) as error:
        results.failures[name] = str(error)
    finally:
        signal.alarm(0)


def measure(interface: str, via: Interface, feature: Callable[[Run], None], size: int, random: Random) -> Row:
    def cost(size: int) -> Cost:
        with Run(interface, via, size, random) as run:
            feature(run)
        run.clear()
        return run.cost

    # The median leaves out the first run, which also warms up the runtime.
    small = sorted((cost(max(size // 10, 1)) for _ in range(3)), key=lambda each: each.total)[1]
    return Row(size, cost(size), small) if size > 1 else Row(size, small)


def measure_all(rig: Rig, options: argparse.Namespace, results: Results) -> None:
    for interface, make in INTERFACES.items():
        via = None
        try:
            for name, feature, size in features.rows(interface):
                if not options.only.search(name):
                    continue
                is_new, via = via is None, via or make(rig)
                with attempt(name, options.limit, results):
                    if is_new:
                        features.start(via)
                    results.rows[name] = measure(interface, via, feature, size, Random(f"{results.seed} {name}"))
                if name in results.failures:
                    results.failures[name] += f"\n{via.stage.last_words('log')}".rstrip()
                    via.close()
                    via = None
                print(f"{name}: {results.failures.get(name) or f'{results.rows[name].large.total:.2f} s'}", file=sys.stderr)
        finally:
            if via:
                via.close()
    if names := list(filter(options.only.search, wakes.ROWS)):
        with attempt("wakes", options.limit, results):
            results.wakes = wakes.medians(rig, names)


def read_options() -> argparse.Namespace:
    def pattern(text: str) -> re.Pattern[str]:
        try:
            return re.compile(text)
        except re.error as error:
            raise argparse.ArgumentTypeError(str(error)) from error

    def path(text: str) -> Path:
        return Path(text).resolve()

    names = [name for interface in INTERFACES for name, _, _ in features.rows(interface)] + list(wakes.ROWS)
    parts = (", ".join(dict.fromkeys(part)) for part in zip(*(name.split("/") for name in names), strict=True))
    epilog = "A row's name is FEATURE/INTERFACE. Features: {}. Interfaces: {}.".format(*parts)
    parser = argparse.ArgumentParser(prog="Benchmarks/breadth", description=__doc__, epilog=epilog)
    add, environment = parser.add_argument, os.environ.get
    add("program", nargs="?", type=path, default=environment("JOBBOARD"), help="default: JOBBOARD, or a release build")
    add("--lab", type=path, default=environment("JOBBOARD_LAB"), help="for Swift (default: JOBBOARD_LAB, or beside the program)")
    add("--libraries", type=path, default=builds.ROOT, metavar="CHECKOUT", help="use its Python, TypeScript and Go libraries")
    add("--only", type=pattern, default="", metavar="PATTERN", help="the rows whose names match, such as 'chat|/go$'")
    add("--seed", type=int, default=secrets.randbelow(10**6), help="repeats a run's input")
    add("--limit", type=int, default=120, metavar="SECONDS", help="after which a row fails (default: 120)")
    add("--json", type=path, metavar="FILE", help="also write the figures to this file")
    add("--against", type=path, metavar="FILE", help="compare with the figures in this file")
    options = parser.parse_args()
    if not any(map(options.only.search, names)):
        parser.error("no row matches --only")
    if options.limit < 1 or not (options.libraries / "Clients/python").is_dir():
        parser.error("--limit must be positive, and --libraries a checkout")
    return options


def main() -> None:
    options = read_options()
    results = Results(options.seed)
    with servers.exit_on_failure("breadth"), servers.empty_stage() as stage:
        earlier = options.against and Results.from_json(options.against.read_text())
        if not options.program:
            builds.build(builds.ROOT, "jobboard-lab")
            options.program = builds.build(builds.ROOT)
        print(f"{servers.hardware()}\n--seed {options.seed}", flush=True)
        rig = Rig(stage, options.program, options.lab or options.program.with_name("jobboard-lab"), options.libraries)
        try:
            measure_all(rig, options, results)
        finally:
            # An interrupted run still reports the rows that it has.
            print(*tables(results, earlier), sep="\n")
            if options.json:
                options.json.write_text(results.as_json())
    sys.exit(1 if results.failures else 0)


main()
