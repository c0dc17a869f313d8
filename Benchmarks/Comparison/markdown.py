"""Writes results.md."""

from . import backlog_report

OPERATIONS = ("post", "claim", "consume")

MEASURED = """\
A job is three writes, each acknowledged before the next is sent: a post with {details:,} bytes of details, a claim by one \
owner, and
a consume. *In flight* is the number of jobs at the same time. All nodes of a system and its load program share one machine and
one disk and talk over loopback, so a cluster with a machine for each node is faster. In each round every system is started
with empty data, measured at each level after a warm-up, and ended. Figures are medians over the rounds, with the lowest and
the highest in parentheses.
"""

BACKLOG = """\
{jobs:,} jobs with {details:,} bytes of details are posted in batches, four of them in flight. All nodes are then killed and
started again, with a warm page cache. The jobs are drained in batches, and each must come back once and unchanged. Memory is
resident memory, of the largest node. The device counts the writes of the whole machine, and the kernel counts a large folio as
dirty if one page of it is. Figures are medians over the rounds, with the lowest and the highest in parentheses.
"""

BYTES = """\
Per job, of all nodes together, measured in the same way for every system:

- **in files**: the growth of the contents of all files in the data folders. Files that were removed or replaced during the
  run count. Zeros at the end of a file, with which it was filled ahead of need, and data that was overwritten in place don't.
- **on the device**: the bytes written to the disk until everything was synced, including the file system's journal and
  whatever else the machine wrote. Disks write pages of 4 KiB, so ten small synced appends to one page count as ten pages.
  Files that are removed before they are synced count little.
- **du**: the growth of the allocated space of the data folders, including files prepared ahead of need and without removed
  ones.
"""


def number(value):
    if value is None:
        return "–"
    return f"{value:,.0f}" if abs(value) >= 10 else f"{value:.2f}"


def times(value):
    if value is None:
        return "–"
    return f"{value:,.0f}×" if value >= 100 else f"{value:.1f}×" if value >= 1 else f"{value:.2f}×"


def spread(found):
    """A median, with the range if there was more than one round."""
    if not found:
        return "–"
    return f"**{number(found.median)}**" + (f" ({number(found.lowest)}–{number(found.highest)})" if found.count > 1 else "")


def table(heads, rows):
    lines = ["| " + " | ".join(heads) + " |", "|" + "|".join(["---"] + ["---:"] * (len(heads) - 1)) + "|"]
    return "\n".join(lines + ["| " + " | ".join(row) + " |" for row in rows]) + "\n"


class Document:
    """results.md, written from a summary of the runs and the descriptions of the systems."""

    def __init__(self, summary, systems, levels, machine, options, disturbance, with_backlog=()):
        self.summary = summary
        self.systems = systems
        self.with_backlog = with_backlog
        self.levels = levels
        self.machine = machine
        self.options = options
        self.disturbance = disturbance
        self.us = systems[0] if systems else None
        self.details = options.get("details", 184)

    def text(self):
        parts = ["# Benchmark results\n", self.about()]
        if self.systems:
            parts += [
                MEASURED.format(details=self.details), "![jobs per second](chart.svg)\n", "## Jobs per second\n",
                self.overview(), f"## {self.us.title} compared with each\n", self.against(), "## Latency\n",
                "The median and the 99th percentile of each step, in µs.\n", *map(self.latencies, self.levels),
                "## Bytes on the disks\n", BYTES, self.bytes(),
            ]
        if self.with_backlog:
            parts += ["## A backlog\n", BACKLOG.format(jobs=self.options["jobs"], details=self.details), self.backlog()]
        parts += ["## What an acknowledgement guarantees\n", self.promises()]
        notes = {
            "Failed runs": self.failures(), "Runs with a stall": self.stalls(), "Warm-ups": self.warm_ups(),
            "Servers that hung at their stop": self.killed(), "Skipped": self.options.get("skipped"),
        }
        for head, lines in notes.items():
            if lines:
                parts += [f"## {head}\n", "\n".join(f"- {line}" for line in lines) + "\n"]
        return "\n".join(parts)

    def about(self):
        machine, options = self.machine, self.options
        warm_up = "a warm-up until the rate is level" if options["warm_up"] is None else f"{options['warm_up']:g} s of warm-up"
        each = f", {options['seconds']:g} s each after {warm_up}" if self.systems else ""
        text = (
            f"{options['began']}, on {machine['cores']} cores of {machine['processor']}, {machine['memory_gib']} GiB, "
            f"{machine['file_system']}, {machine['system']}, Linux {machine['kernel']}; fdatasync p50 "
            f"{machine['sync_p50_us']} µs. {options['rounds']} round{'s' if options['rounds'] > 1 else ''}{each}. "
            "Repeat it with `Benchmarks/compare`.\n")
        return text + (f"\n**{self.disturbance[0].upper()}{self.disturbance[1:]}.**\n" if self.disturbance else "")

    def title(self, system):
        version = self.options["versions"].get(system.name)
        return f"{system.title} ({version})" if version else system.title

    def overview(self):
        heads = ["in flight", *map(str, self.levels)]
        rows = [
            [self.title(system), *(spread(self.summary.spread(system.name, level)) for level in self.levels)]
            for system in self.systems]
        return table(heads, rows)

    def against(self):
        """The median of jobboard divided by that of each other system."""
        rows = [
            [self.title(system), *(times(self.summary.ratio(self.us.name, system.name, level)) for level in self.levels)]
            for system in self.systems[1:]]
        heads = ["in flight", *map(str, self.levels)]
        return table(heads, rows) + "\njobboard's jobs per second divided by those of the other system.\n"

    def latencies(self, level):
        rows = []
        for system in self.systems:
            cells = []
            for operation in OPERATIONS:
                both = [self.summary.median(system.name, level, f"{operation}_{one}_us") for one in ("p50", "p99")]
                cells.append("–" if None in both else " / ".join(map(number, both)))
            if set(cells) != {"–"}:
                rows.append([self.title(system), *cells])
        return table([f"{level} in flight", *OPERATIONS], rows)

    def bytes(self):
        kinds = [("in files", "file_bytes_per_life"), ("on the device", "device_bytes_per_life"), ("du", "du_bytes_per_life")]
        rows = []
        for system in self.systems:
            cells = [
                " / ".join(number(self.summary.median(system.name, level, figure)) for level in self.levels)
                for _, figure in kinds]
            if any(cell.strip("– /") for cell in cells):
                rows.append([self.title(system), *cells])
        heads = ["bytes per job at " + " / ".join(map(str, self.levels)), *(name for name, _ in kinds)]
        own = [number(self.summary.median(self.us.name, level, "log_bytes_per_life")) for level in self.levels]
        if set(own) == {"–"}:
            return table(heads, rows)
        return table(heads, rows) + f"\nThe blocks in jobboard's log alone, as counted by its nodes: {' / '.join(own)}.\n"

    def backlog(self):
        runs = {self.title(one): [run for run in self.summary.backlogs if run["system"] == one.name] for one in self.with_backlog}
        methods = "".join(f"- {one.title}: {one.backlog}\n" for one in self.with_backlog)
        return backlog_report.table(runs, backlog_report.rows(self.options["rest"])) + "\n" + methods

    def promises(self):
        systems = {one.name: one for one in (*self.systems, *self.with_backlog)}.values()
        rows = [[self.title(one), str(one.nodes), one.synced, one.note if self.systems else ""] for one in systems]
        return table(["", "nodes", "on disk before it is acknowledged", "also"], rows)

    def failures(self):
        return [f"{place(run)}: {run['error']}" for run in self.summary.failed]

    def warm_ups(self):
        return [
            f"{place(run)}: {'level' if run['got_level'] else '**still not level**'} after {run['warm_up_s']:.0f} s"
            for run in self.summary.warm_ups]

    def killed(self):
        return [f"{place(run)}: {', '.join(run['killed'])} had to be killed" for run in self.summary.killed]

    def stalls(self):
        """Runs with a second or more without any acknowledgement. They distort a median of few rounds."""
        return [
            f"{place(run)}: nothing was acknowledged for {run['longest_gap_ms'] / 1000:.1f} s" for run in self.summary.good
            if run.get("longest_gap_ms", 0) >= 1000]


def place(run):
    where = f", {run['level']} in flight" if "level" in run else ", the backlog" if "workload" in run else ""
    return f"{run['system']}, round {run['round']}{where}"
