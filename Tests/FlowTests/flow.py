"""Clusters whose leader is killed, and HTTP workers that outlast that."""

import http.client
import json
import random
import threading
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

from Harness.members import Changing
from jobboard._nodes import TIMEOUT, wait_for


class Flowing(Changing):
    def __init__(self, size=1, **settings):
        super().__init__(size, **settings)
        self.kills = 0

    def request(self, node, path, body=None, headers=None, tls=None):
        """Returns the status and the answer. With a `body` it is a POST; {} sends none."""
        address = ("127.0.0.1", self.nodes[node]["http_port"])
        if tls:
            connection = http.client.HTTPSConnection(*address, timeout=TIMEOUT, context=tls)
        else:
            connection = http.client.HTTPConnection(*address, timeout=TIMEOUT)
        try:
            headers = {"Content-Type": "application/json", **(headers or {})}
            connection.request("GET" if body is None else "POST", path, json.dumps(body) if body else None, headers)
            response = connection.getresponse()
            return response.status, json.loads(response.read())
        finally:
            connection.close()

    def call(self, path, body=None, board="default"):
        """Repeats a request at any node until it is answered. It takes effect once."""
        headers = {} if body is None else {"Idempotency-Key": str(uuid.uuid4())}
        deadline = time.monotonic() + TIMEOUT
        while True:
            try:
                status, answer = self.request(random.choice(list(self.nodes)), f"/v1/boards/{board}/{path}", body, headers)
            except (OSError, http.client.HTTPException) as error:
                status, answer = None, error
            if status and status < 300:
                return answer
            # After 410, another node may have the events that this one skipped with a snapshot.
            assert status in (None, 410, 429, 503, 504) and time.monotonic() < deadline, f"{board}/{path}: {status} {answer}"
            time.sleep(0.05)

    def post_all(self, jobs, board):
        for start in range(0, len(jobs), 1000):
            self.call("jobs", jobs[start:start + 1000], board)

    def position(self):
        """A position after that of every event so far."""
        return self.call("jobs", {"name": "mark"}, "marks")["position"]

    def events(self, board, start):
        """The events of a board's jobs, from this position until now."""
        end = self.position()
        while start <= end:
            page = self.call(f"events?from={start}&limit=1000", board=board)
            yield from (event for event in page["events"] if event["uuid"])
            start = page["next"]

    def kill_leader(self, known=None):
        """Kills the leader with SIGKILL, and returns when it serves again."""
        self.check()
        leader = known or self.leader()
        self.kill(leader)
        self.kills += 1
        self.start(leader)


class Workers:
    """Threads that claim and consume jobs during a `with` block. A share of the claims is abandoned, or left to expire."""

    def __init__(self, cluster, board, count, seconds=0.0, unreliable=0.0):
        self.cluster, self.board, self.count, self.seconds, self.unreliable = cluster, board, count, seconds, unreliable
        self.consumed, self.idle = [], set()
        self._stop = threading.Event()

    def __enter__(self):
        self._pool = ThreadPoolExecutor(self.count)
        self._threads = [self._pool.submit(self._work, f"worker-{number}") for number in range(self.count)]
        return self

    def __exit__(self, kind, *_):
        self._stop.set()
        self._pool.shutdown()
        if kind is None:
            self._check()

    def _check(self):
        for thread in self._threads:
            if thread.done():
                thread.result()

    def wait_for(self, condition, what):
        wait_for(lambda: self._check() or condition(), what)

    def await_consumed(self, count):
        """Fails only if the workers make no progress."""
        while (before := len(self.consumed)) < count:
            self.wait_for(lambda: len(self.consumed) > before, f"job {before + 1} of {count} on board {self.board}")

    def await_idle(self):
        """Waits until each worker has asked from now on, and got nothing."""
        for _ in range(2):
            self.idle.clear()
            self.wait_for(lambda: len(self.idle) == self.count, "idle workers")

    def _work(self, who):
        while not self._stop.is_set():
            fate = random.choice(["abandon", "expire"]) if random.random() < self.unreliable else "consume"
            claim = {"who": who, "lease_ms": 100 if fate == "expire" else 3_600_000, "wait_ms": 500}
            jobs = self.cluster.call("claim", claim, self.board)["jobs"]
            if not jobs:
                self.idle.add(who)
            elif fate != "expire":
                time.sleep(random.uniform(0, self.seconds))
                self.cluster.call(f"jobs/{jobs[0]['uuid']}/{fate}", {"who": who, "fence": jobs[0]["fence"]}, self.board)
                if fate == "consume":
                    self.consumed.append(jobs[0])
