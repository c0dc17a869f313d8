"""Messages to chats that end when idle, while workers and leaders are killed."""

from __future__ import annotations

import itertools
import signal
import time
from concurrent.futures import ThreadPoolExecutor, wait
from dataclasses import astuple

from conversation_cluster import Cluster, Settings, fresh_cluster, print_table
from conversation_tally import Chat, Tally, tally
from nodes import TIMEOUT, Failure, wait_for

CHATS, MESSAGES_EACH = 100, 1000
IDLE = "30ms"
WORKERS = ["worker0", "worker1"]
#: One worker is killed each time, and with every third the leader.
KILL_SECONDS = 2
HEADINGS = ["messages", "lost", "doubled", "out of order", "successors", "jobs", "workers killed", "leaders killed", "seconds"]


def _send_through_kills(cluster: Cluster, settings: Settings) -> tuple[list[str], int, int]:
    """Returns each message's recipient, and the numbers of killed workers and leaders."""
    worker, workers, leaders = [*settings.load, "work", "-ttl", "2s"], 0, 0
    for name in WORKERS:
        cluster.stage.spawn(name, worker)
    arguments = ["chat", "-jobs", CHATS, "-count", settings.scaled(MESSAGES_EACH), "-idle", IDLE]
    with ThreadPoolExecutor() as pool:
        sending = pool.submit(cluster.run, *settings.load, *arguments, timeout=TIMEOUT * max(settings.scale, 1))
        try:
            while not wait([sending], KILL_SECONDS).done:
                cluster.stage.check()
                name = WORKERS[workers % len(WORKERS)]
                cluster.stage.end(name, signal.SIGKILL)
                cluster.stage.spawn(name, worker)
                if workers % 3 == 0:
                    # The last one must be back, or no majority would be left.
                    cluster.nodes.start()
                    cluster.kill_and_restart(cluster.leader())
                    leaders += 1
                workers += 1
        except BaseException:
            # Ends the sender, which the pool waits for.
            cluster.nodes.close()
            raise
    return sending.result(), workers, leaders


def _finished_chats(cluster: Cluster) -> list[Chat]:
    client = cluster.client
    cluster.nodes.start()
    wait_for(lambda: not client.count(), "the chats don't end")
    if trashed := next(client.jobs(state="trashed"), None):
        raise Failure(f"the chat {trashed.uuid} is in the trash: {trashed.last_failure}")
    # Memory first, since jobs move from there to the archive.
    jobs = {job.uuid: job for job in itertools.chain(client.jobs(state="complete"), client.jobs(stored=True))}
    return [Chat(job.uuid, job.key, job.result) for job in sorted(jobs.values(), key=lambda job: job.position)]


def messages(settings: Settings) -> None:
    """lost and doubled messages, of 100,000 posted with a signal to chats that end when idle, through kills"""
    rows: list[list[str]] = []
    verdicts: list[tuple[Tally, int]] = []
    for _ in settings.turns([None]):
        with fresh_cluster() as cluster:
            start = time.monotonic()
            recipients, workers, leaders = _send_through_kills(cluster, settings)
            seconds = round(time.monotonic() - start)
            cluster.stage.check()
            chats = _finished_chats(cluster)
        found = tally(recipients, chats)
        verdicts.append((found, leaders))
        rows.append([f"{figure:,}" for figure in (len(recipients), *astuple(found), len(chats), workers, leaders, seconds)])
    print_table(HEADINGS, rows)
    if any(found.lost or found.doubled or found.out_of_order for found, _ in verdicts):
        raise Failure("messages were lost, doubled or out of order")
    if not all(found.successors and leaders for found, leaders in verdicts):
        raise Failure("a round had no successor or no kill, so it shows nothing; raise --scale")
