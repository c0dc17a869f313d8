"""A small customer's jobs and their children, behind the backlog of a large one."""

from __future__ import annotations

import signal
import statistics
import time
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime

import jobboard
from conversation_cluster import Settings, fresh_cluster, print_table
from nodes import TIMEOUT, Failure
from tenant_tasks import WORKER, fan_out, small_child, small_job, work

JOBS, CHILDREN = 50_000, 2000
#: The small customer's posts, and the seconds between them. They end before half of the children have run.
POSTS, PAUSE = 20, 0.1
SMALL = {small_job.name: "a job", small_child.name: "its child"}
HEADINGS = ["", "waits", "turns: median", "most", "ms: median", "most", "least backlog"]


@dataclass(frozen=True)
class Wait:
    name: str
    #: The large customer's claims between the post and the first claim.
    turns: int
    milliseconds: float
    #: The large customer's jobs that were waiting at the post.
    backlog: int


def waits(events: Iterable[jobboard.Event]) -> Iterator[Wait]:
    """From the events of posts and claims. Names tell the customers apart, since events have no group before format 7."""
    posts: dict[str | None, tuple[int, datetime, int]] = {}
    posted = claimed = 0
    for event in events:
        is_post = event.event == "POSTED"
        if event.name not in SMALL:
            posted += is_post
            claimed += not is_post
        elif is_post:
            posts[event.uuid] = claimed, event.at, posted - claimed
        elif event.uuid in posts:
            before, at, backlog = posts.pop(event.uuid)
            yield Wait(event.name, claimed - before, (event.at - at).total_seconds() * 1000, backlog)


def _measure(large: list[jobboard.NewJob], size: int, posts: int) -> list[Wait]:
    """`size`: the jobs that the large customer has once its children are posted."""
    with fresh_cluster() as cluster:
        client = cluster.client
        cluster.post(large)
        cluster.stage.spawn("worker", WORKER)
        cluster.wait_for(lambda: client.count("complete"), "the worker doesn't start")
        cluster.wait_for(lambda: client.count() + client.count("complete") >= size, "the children are not all posted")
        jobs = []
        for _ in range(posts):
            jobs += client.post_many([small_job.using(group="tenant:small").job()])
            time.sleep(PAUSE)
        for job in jobs:
            client.wait(job, TIMEOUT)
        cluster.stage.end("worker", signal.SIGKILL)
        found = list(waits(cluster.events("posted", "claimed")))
    if len(found) != posts * len(SMALL):
        raise Failure(f"the log has {len(found)} of the small customer's {posts * len(SMALL)} jobs")
    if not all(one.backlog > 0 for one in found):
        raise Failure("the backlog was gone before the small customer's last post, so the round shows nothing")
    return found


def _row(title: str, found: Sequence[Wait]) -> list[str]:
    series = ([one.turns for one in found], [one.milliseconds for one in found])
    figures = (figure for values in series for figure in (statistics.median(values), max(values)))
    return [title, *(f"{figure:,.0f}" for figure in (len(found), *figures, min(one.backlog for one in found)))]


def wait(settings: Settings) -> None:
    """a small customer's wait behind another's 50,000 jobs, and behind the 2,000 children of one job"""
    jobs, children = settings.scaled(JOBS, 300), settings.scaled(CHILDREN, 300)
    cases = {
        f"{jobs:,} jobs": ([work.using(group="tenant:large").job() for _ in range(jobs)], jobs),
        f"{children:,} children": ([fan_out.using(group="tenant:large").job(children)], children),
    }
    found: dict[str, list[Wait]] = defaultdict(list)
    for case in settings.turns(list(cases)):
        for one in _measure(*cases[case], settings.scaled(POSTS, 2)):
            found[f"{SMALL[one.name]}, behind {case}"].append(one)
    print_table(HEADINGS, (_row(title, some) for title, some in found.items()))
