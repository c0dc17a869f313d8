"""A client that posts and claims through any running node, and remembers what was acknowledged."""

import json
import random
import threading
import uuid
from contextlib import contextmanager
from itertools import pairwise

from Harness.machines import JOBS
from jobboard._nodes import wait_for


class Load:
    """It makes one call at a time, so its claims are in the order in which they were granted."""

    def __init__(self, cluster):
        self.cluster = cluster
        #: The node that has acknowledged each job.
        self.posts = {}
        #: The job and fence of each claim that was granted while there was only one side.
        self.claims = []
        self._is_split, self._turn, self._has_ended = False, threading.Lock(), threading.Event()

    def run(self):
        while not self._has_ended.wait(0.1):
            with self._turn:
                if nodes := list(self.cluster.running):
                    self._cycle(random.choice(nodes))

    def end(self):
        self._has_ended.set()

    def _cycle(self, node):
        job = str(uuid.uuid4())
        if not self.cluster.call(node, "/readyz", seconds=0.5):
            return
        if self.cluster.call(node, JOBS, {"name": "job", "uuid": job}, seconds=1):
            self.posts[job] = node
        answer = self.cluster.call(node, "/v1/boards/default/claim", {"who": job, "lease_ms": 3_600_000}, seconds=1)
        if answer and not self._is_split:
            self.claims += [(claim["uuid"], claim["fence"]) for claim in json.loads(answer)["jobs"]]

    def post_through(self, node):
        self.posts[self.cluster.post_through(node)] = node

    def await_claim(self):
        before = len(self.claims)
        wait_for(lambda: self.cluster.check() or len(self.claims) > before, "a claim")

    def resting(self):
        """No call is in flight inside this `with` block."""
        return self._turn

    def rest(self):
        """Waits until the call in flight is recorded."""
        with self._turn:
            pass

    @contextmanager
    def split(self):
        """While two sides may serve, no claim can be judged. Posts still count."""
        with self._turn:
            self._is_split = True
        yield
        with self._turn:
            self._is_split = False

    def check_fences(self):
        for (_, earlier), (job, later) in pairwise(self.claims):
            assert later > earlier, f"job {job} got the fence {later} after {earlier}"
