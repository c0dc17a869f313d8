"""The table of rows."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterable
from functools import partial
from typing import Any

from breadth import jobs, operating, workflows
from breadth.interfaces import Interface, Library
from breadth.measuring import Run


def start(via: Interface) -> None:
    """Starts the workers, if there are any, and waits for a first job, so that no row includes their start."""
    if via.workers or isinstance(via, Library):
        via.work()
        via.ask("result", uuid=via.post([{"name": "echo", "details": {"value": 1}}])[0])


def flow(name: str, partner: workflows.Partner, steps: int = 1) -> Callable[[Run], None]:
    return partial(workflows.workflow, name=name, partner=partner, steps=steps)


def console(prepare: Callable[[Run], Any], *paths: str) -> Callable[[Run], None]:
    return lambda run: operating.page(run, prepare, *paths)


_OURS = "python typescript go"
_ALL = f"http {_OURS} swift"
_OVERVIEW = ("/v1/boards?limit=1000", "/v1/cluster/nodes", "/v1/metrics/recent")
_FRAMEWORKS = "celery:300 django:300"
#: Each feature with its large size and its interfaces, some of which have a size of their own. A start has the size 1.
FEATURES: dict[str, tuple[Callable[[Run], None], int, str]] = {
    "post": (jobs.post, 5000, f"cli {_ALL} {_FRAMEWORKS}"),
    "keys": (jobs.keys, 2000, f"cli {_ALL} django:300"),
    "list": (partial(jobs.listing, searches=False), 5000, f"cli http {_OURS}"),
    "search": (partial(jobs.listing, searches=True), 5000, f"cli http {_OURS}"),
    "bulk": (jobs.bulk, 5000, "cli http python"),
    "schedules": (jobs.schedules, 100, f"cli:20 {_ALL}"),
    "watch": (jobs.watch, 5000, f"cli {_ALL}"),
    "history": (jobs.history, 200, "cli http python"),
    "jobs": (jobs.plain, 1000, f"script:30 {_ALL} {_FRAMEWORKS}"),
    "delays": (jobs.delays, 1000, f"script:30 {_ALL} {_FRAMEWORKS}"),
    "retries": (jobs.retries, 300, f"script:30 {_ALL} {_FRAMEWORKS}"),
    "trash": (jobs.trash, 300, f"script:30 {_ALL} django"),
    "fan-in": (jobs.fan_in, 1000, f"script:30 {_ALL} django:300"),
    "groups": (jobs.groups, 500, f"script:30 {_ALL} {_FRAMEWORKS}"),
    "batches": (partial(jobs.plain, name="bulk"), 1000, f"script {_OURS} swift"),
    "steps": (flow("steps", workflows.counting), 300, f"script:20 {_ALL} django"),
    "sleeps": (flow("sleeps", lambda *_: 0), 300, f"script:20 {_ALL} django:100"),
    "signals": (flow("signals", workflows.signalling), 300, f"script:10 {_ALL} django:100"),
    "children": (flow("children", workflows.counting), 300, f"script:10 {_ALL} django:100"),
    "call-all": (flow("call_all", workflows.counting), 500, f"script:30 {_ALL} django:300"),
    "gather": (flow("gather", workflows.ending_children, 2), 200, f"{_OURS} swift:50"),
    "chat": (workflows.chat, 100, f"script:10 http {_OURS} django:50"),
    "output": (flow("output", workflows.following, 0), 4000, f"script http {_OURS} swift:1000 django"),
    "ask": (flow("ask", workflows.asking, 2), 100, f"script:10 {_ALL} django"),
    "post-to-ten-boards": (operating.post_to_boards, 2000, "cli"),
    "board-copy": (operating.copy, 300, "cli"),
    "backup": (operating.backup, 20_000, "cli"),
    "overview": (console(operating.many_jobs, *_OVERVIEW), 5000, "console"),
    "jobs-page": (console(operating.many_jobs, "?fresh=false", "jobs?fresh=false"), 5000, "console"),
    "search-page": (console(operating.last_value, "jobs?fresh=false&filter=details~{}"), 5000, "console"),
    "groups-page": (console(operating.many_jobs, "?fresh=false", "groups?fresh=false"), 5000, "console"),
    "schedules-page": (console(operating.many_schedules, "schedules?fresh=false"), 100, "console"),
    "job-page": (console(operating.many_steps, "jobs/{}", "jobs/{}/history?limit=500", "jobs/{}/explain"), 900, "console"),
    "idle-second": (operating.idle, 1, "cli"),
    "version": (lambda run: operating.start_command(run, run.via.rig.program, "--version"), 1, "cli"),
    "count": (lambda run: operating.start_command(run, run.via.rig.program, "count"), 1, "cli"),
    "import": (lambda run: operating.start_command(run, sys.executable, "-c", "import jobboard"), 1, "python"),
    "worker-start": (operating.start_worker, 1, f"script {_OURS} swift celery django"),
}


def rows(interface: str) -> Iterable[tuple[str, Callable[[Run], None], int]]:
    """The name, feature and large size of each."""
    for name, (feature, size, interfaces) in FEATURES.items():
        for each, _, own in (entry.partition(":") for entry in interfaces.split()):
            if each == interface:
                yield f"{name}/{interface}", feature, int(own or size)
