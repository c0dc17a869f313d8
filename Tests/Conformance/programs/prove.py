"""Runs many generated programs, and prints a shrunk example of each law that is broken. README.md explains it."""

import argparse
import json
import os
import sys
import time
from collections import Counter, defaultdict
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from Conformance.driver import ROOT
from Conformance.programs.evidence import Violation
from Conformance.programs.generator import Json, crowded, generate
from Conformance.programs.harness import execute
from Conformance.programs.judge import judge
from Conformance.programs.plan import PADDING
from Conformance.programs.record import Record
from Conformance.programs.settings import RUNTIMES, Setting, setting_for
from Conformance.programs.shrinker import shrink, size
from Conformance.programs.talking import talking
from Harness.cluster import Cluster

_TITLES = [f"law {number}" for number in range(1, 12)], [f"rule {number}" for number in range(1, 10)]
_BATCH, _CROWD = 200, 24


class Failure(NamedTuple):
    setting: Setting
    record: Record
    violation: Violation

    @property
    def check(self) -> tuple[str, str]:
        return self.violation.title, self.violation.kind


def failures_of(cluster: Cluster, setting: Setting, programs: list[Json]) -> list[Failure]:
    return [Failure(setting, record, each) for record in execute(cluster, setting, programs) for each in judge(record)]


def programs_for(cluster: Cluster, setting: Setting, seeds: range) -> list[Json]:
    features = setting.features(cluster)
    if setting.is_crowded:
        return [crowded(seed) for seed in seeds]
    return [talking(generate(seed, features), features) | ({"wordy": True} if seed % 3 else {}) for seed in seeds]


def shrunk(cluster: Cluster, failure: Failure) -> Failure:
    found = {json.dumps(failure.record.plan.program): failure}

    def failing(candidates: list[Json]) -> list[Json]:
        # Several copies, since a fault may depend on timing.
        failures = failures_of(cluster, failure.setting, candidates * 3)
        alike = [each for each in failures if each.check == failure.check]
        found.update((json.dumps(each.record.plan.program), each) for each in alike)
        return [each.record.plan.program for each in alike]

    # A crowd's fault is in its size.
    return failure if failure.setting.is_crowded else found[json.dumps(shrink(failure.record.plan.program, failing))]


def described(failure: Failure, *, is_full: bool = False) -> str:
    record, violation = failure.record, failure.violation
    program = json.dumps(record.plan.program) if size(record.plan.program) < 2000 else f"seed {record.plan.program['seed']}"
    lines = [f"{violation.title} ({violation.kind}) on {failure.setting}: {violation.text}", program]
    if is_full:
        lines += [" ".join(str(line.get(key, "")) for key in ("event", "at", "fence", "value")) for line in record.ledger]
        for event in record.events:
            more = " ".join(str(event.get(key) or "")[-80:] for key in ("owner", "fence", "failure"))
            lines.append(f"{event['at']} {event['event']} {record.labels[event['uuid']]} {more}")
        for entry in (entry for entries in record.output.values() for entry in entries):
            lines.append(" ".join(str(entry.get(key) or "") for key in ("position", "kind", "topic", "step", "from", "value")))
        lines += record.logs
    return "\n    ".join(lines).replace(PADDING, "-…")


def batches(options: argparse.Namespace) -> list[tuple[Setting, range]]:
    seeds, runtimes = range(options.seed, options.seed + options.programs), options.languages
    crowds = runtimes if len(seeds) >= 200 * len(runtimes) else []
    seeds, others = seeds[: len(seeds) - _CROWD * len(crowds)], seeds[len(seeds) - _CROWD * len(crowds) :]
    each = min(_BATCH, -(-len(seeds) // (2 * len(runtimes)))) or 1
    parts = [seeds[start : start + each] for start in range(0, len(seeds), each)]
    settings = [setting_for(number, part[0], runtimes) for number, part in enumerate(parts)]
    settings += [Setting((name,), is_crowded=True) for name in crowds]
    return list(zip(settings, parts + [others[index :: len(crowds)] for index in range(len(crowds))], strict=True))


def print_tables(counts: Counter[str], failures: list[Failure]) -> None:
    broken = defaultdict(set)
    for failure in failures:
        broken[row_of(failure.setting), failure.violation.title].add(failure.record.plan.program["seed"])
    rows = [row for row in (*RUNTIMES, "mixed") if counts[row]]
    for titles in _TITLES:
        print(f"{'runtime':12}{'programs':>9}" + "".join(f"{title:>7}" for title in titles))
        for row in rows:
            print(f"{row:12}{counts[row]:9}" + "".join(f"{len(broken[row, title]):7}" for title in titles))
    for (title, kind), count in sorted(Counter(failure.check for failure in failures).items()):
        print(f"{title} ({kind}): {count}")


def row_of(setting: Setting) -> str:
    return setting.runtimes[0] if len(setting.runtimes) == 1 else "mixed"


def parsed() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--programs", type=int, default=1000)
    parser.add_argument("--languages", nargs="+", choices=[*RUNTIMES, "python"], default=RUNTIMES, help="python means two")
    parser.add_argument("--seed", type=int, default=1, help="of the first program")
    parser.add_argument("--no-shrink", action="store_true", help="print an example of each kind of violation, as it was found")
    parser.add_argument("--verbose", action="store_true", help="print each example's ledger, events and log lines")
    options = parser.parse_args()
    chosen = {*options.languages, *(("threads", "asyncio") if "python" in options.languages else ())}
    options.languages = [runtime for runtime in RUNTIMES if runtime in chosen]
    return options


def main() -> int:
    options, began = parsed(), time.monotonic()
    counts: Counter[str] = Counter()
    program = os.environ.get("JOBBOARD") or ROOT / ".build/debug/jobboard"
    # Batches spend much of their time waiting.
    with Cluster(program, election_timeout_ms=3000).start() as cluster, ThreadPoolExecutor(8) as pool:
        work = [(setting, programs_for(cluster, setting, seeds)) for setting, seeds in batches(options)]
        for setting, programs in work:
            counts[row_of(setting)] += len(programs)
        failures = [each for found in pool.map(lambda batch: failures_of(cluster, *batch), work) for each in found]
        seconds = time.monotonic() - began
        print_tables(counts, failures)
        sys.stdout.flush()
        # The smallest comes last, and stays.
        failures.sort(key=lambda failure: -size(failure.record.plan.program))
        examples = {failure.check[: 2 if options.no_shrink else 1]: failure for failure in failures}
        chosen = [examples[key] for key in sorted(examples)]
        for failure in chosen if options.no_shrink else pool.map(lambda each: shrunk(cluster, each), chosen):
            print(described(failure, is_full=options.verbose), flush=True)
    broken = len({failure.record.plan.program["seed"] for failure in failures})
    print(f"{options.programs} programs in {seconds:.0f} s, {f'{broken} with violations' if broken else 'no violation'}")
    return 1 if broken else 0


if __name__ == "__main__":
    sys.exit(main())
