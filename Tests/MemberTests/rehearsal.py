"""Takes one node of the last release through an upgrade to 3, 5 and 3 nodes, under load from clients of both versions.

Scripts/upgrade-test runs it:

    Scripts/check-python run Tests/MemberTests/rehearsal.py OLD_PROGRAM NEW_PROGRAM LAB_PROGRAM
"""

import http.client
import json
import os
import random
import sys
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from itertools import pairwise
from pathlib import Path

from Harness.members import Changing
from jobboard._nodes import TIMEOUT
from ReleasedTests.upgrade import Upgrade, require


class Rivals:
    """HTTP clients that compete for the same jobs and record a history. Like the libraries, they retry at other nodes."""

    def __init__(self, cluster):
        self.cluster, self.history, self.is_wanted = cluster, [], True
        self.current = str(uuid.uuid4())

    def call(self, client, op, path, body, **fields):
        called, key = time.monotonic_ns() // 1000, str(uuid.uuid4())
        headers = {"Content-Type": "application/json"} | ({} if op == "show" else {"Idempotency-Key": key})
        while True:
            require(time.monotonic_ns() // 1000 - called < TIMEOUT * 1e6, f"{op} has failed for too long")
            port = random.choice(list(self.cluster.nodes.values()))["http_port"]
            connection = http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT)
            try:
                connection.request("POST" if body else "GET", f"/v1/boards/rivals/{path}", body and json.dumps(body), headers)
                response = connection.getresponse()
                answer = json.loads(response.read())
                if response.status < 500:
                    break
            except (OSError, http.client.HTTPException):
                pass
            finally:
                connection.close()
        record = {"client": client, "op": op, "called": called, "returned": time.monotonic_ns() // 1000, **fields}
        record["answer"] = "ok" if response.status < 300 else answer["error"]["code"]
        self.history.append(record)
        return record, answer

    def run(self, client):
        while self.is_wanted:
            job = self.current
            record, answer = self.call(client, "post", "jobs", {"name": "job", "uuid": job}, jobs=[job])
            record["duplicates"] = [answer.get("duplicate", False)]
            own = {"who": client, "lease_ms": 3_600_000}
            record, answer = self.call(client, "claim", f"jobs/{job}/claim", own, jobs=[job], **own)
            if record["answer"] == "ok":
                record["claims"] = [{"job": job, "fence": answer["fence"]}]
                own = {"who": client, "fence": answer["fence"]}
                self.call(client, "consume", f"jobs/{job}/consume", own, jobs=[job], **own)
                self.current = str(uuid.uuid4())
            record, answer = self.call(client, "show", f"jobs/{job}", None, jobs=[job])
            record["state"] = answer["state"]
            if answer["state"] == "CLAIMED":
                record |= {"owner": answer["owner"], "claim_fence": answer["fence"]}
            time.sleep(0.005)

    def longest_gap(self, since):
        """The longest time without an answer, in milliseconds."""
        times = sorted(record["returned"] for record in self.history if record["returned"] >= since)
        return max(later - earlier for earlier, later in pairwise([since, *times])) // 1000


def steps(cluster, upgrade):
    """Yields the name of each step after taking it."""
    new = upgrade.programs["new"]
    for program in (new, upgrade.programs["old"], new):
        cluster.stop(1)
        cluster.start(1, program=program)
        upgrade.await_rounds()
    yield "upgraded, downgraded and upgraded, with restarts of the only node"
    cluster.succeed("upgrade", "finalize", "--yes")
    upgrade.await_snapshots()
    yield "finalized"
    for nodes in ((2, 3), (4, 5)):
        cluster.prepare(*nodes)
        yield f"grown to {cluster.change('add', *nodes)}"
    dead = next(node for node in cluster.nodes if node != cluster.leader())
    cluster.kill(dead)
    cluster.prepare(6)
    voters = cluster.change("replace", dead, 6)
    cluster.forget(dead)
    yield f"dead node {dead} replaced: {voters}"
    leader = cluster.leader()
    cluster.prepare(7)
    voters = cluster.change("replace", leader, 7)
    cluster.forget(leader)
    yield f"leader {leader} replaced: {voters}"
    cluster.change("remove", *voters[:2])
    cluster.forget(*voters[:2])
    yield f"shrunk to {voters[2:]}"


def main():
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    old, new, lab = (str(Path(path).resolve()) for path in sys.argv[1:])
    os.environ["JOBBOARD"] = new
    with Changing(1, snapshot_bytes=1 << 16) as cluster, ThreadPoolExecutor() as pool:
        upgrade = Upgrade(cluster.start(program=old), {"old": old, "new": new})
        rivals = Rivals(cluster)
        clients = [pool.submit(rivals.run, f"rival-{number}") for number in range(3)]
        try:
            with upgrade.under_load():
                upgrade.await_rounds()
                since = time.monotonic_ns() // 1000
                for step in steps(cluster, upgrade):
                    upgrade.await_rounds()
                    print(f"{step}; longest gap {rivals.longest_gap(since)} ms", flush=True)
                    since = time.monotonic_ns() // 1000
        finally:
            rivals.is_wanted = False
        for client in clients:
            client.result()
        upgrade.versions = dict.fromkeys(cluster.nodes, "new")
        upgrade.check()
        (cluster.folder / "history.jsonl").write_text("".join(json.dumps(record) + "\n" for record in rivals.history))
        done = cluster.run(["check-history", "history.jsonl"], lab)
        require(done.returncode == 0, done)
    print(f"no call failed, every job was consumed exactly once, and {len(rivals.history)} competing calls are linearizable")


if __name__ == "__main__":
    main()
