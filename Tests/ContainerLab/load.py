"""The clients of the proof. They run on a machine of the lab, and answer each line of standard input with one of JSON.

  report       the figures since the last report
  check TIME   reads every job and result that was acknowledged before that Unix time
"""

import http.client
import itertools
import json
import os
import ssl
import sys
import threading
import time
from collections import Counter
from pathlib import Path
from urllib.parse import urlsplit
from uuid import uuid4

import jobboard


class Meter:
    """Counts calls, and finds the longest time that any thread went without a success."""

    def __init__(self):
        self._lock, self._last = threading.Lock(), {}
        self._calls, self._failures, self._pause = 0, Counter(), 0

    def call(self, function, *arguments, **options):
        try:
            result = function(*arguments, **options)
        except (jobboard.JobboardError, OSError, http.client.HTTPException) as error:
            print(time.strftime("%T"), function.__name__, repr(error), file=sys.stderr)
            with self._lock:
                self._calls += 1
                self._failures[type(error).__name__] += 1
            return None
        with self._lock:
            thread, now = threading.get_ident(), time.monotonic()
            self._calls, self._pause = self._calls + 1, max(self._pause, now - self._last.get(thread, now))
            self._last[thread] = now
        return result

    def take(self):
        """Waits for a success in each thread, so that a pause counts for the step that caused it."""
        start = time.monotonic()
        while min(list(self._last.values()), default=0) < start:
            assert time.monotonic() < start + 120, "the cluster does not serve"
            time.sleep(0.1)
        with self._lock:
            figures = {"calls": self._calls, "failures": self._failures, "pause": self._pause}
            self._calls, self._failures, self._pause = 0, Counter(), 0
        return figures


library, bare = Meter(), Meter()
#: For each job, when its post or its result was acknowledged, and that value.
posts, results = {}, {}
faults = []


def work():
    """Uses the Python library with its defaults."""
    client, fence = jobboard.Client(board="load"), 0
    while True:
        if job := library.call(client.post, name := uuid4().hex, {"text": "x" * 200}):
            posts[str(job.uuid)] = (time.time(), name)
        for job in library.call(client.claim_next, 2) or []:
            if job.fence <= fence:
                faults.append(f"job {job.uuid} got the fence {job.fence} after {fence}")
            fence = job.fence
            if library.call(client.consume, job, result := uuid4().hex):
                results.setdefault(str(job.uuid), (time.time(), result))
        time.sleep(0.1)


def post_like_curl():
    """Each post has a new connection, and is never repeated."""
    headers = {"Content-Type": "application/json"}
    if secure := os.environ.get("JOBBOARD_TLS_CA"):
        context = ssl.create_default_context(cafile=secure)
        headers["Authorization"] = "Bearer " + Path(os.environ["JOBBOARD_TOKEN_FILE"]).read_text().strip()

    def bare_post(host):
        connection = (http.client.HTTPSConnection(host, timeout=3, context=context) if secure
                      else http.client.HTTPConnection(host, timeout=3))
        try:
            connection.request("POST", "/v1/boards/load/jobs", '{"name": "bare"}', headers)
            answer = connection.getresponse()
            if answer.status >= 300:
                raise http.client.HTTPException(answer.status, answer.read())
            posts[json.load(answer)["uuid"]] = (time.time(), "bare")
        finally:
            connection.close()

    for url in itertools.cycle(os.environ["JOBBOARD_URL"].split(",")):
        bare.call(bare_post, urlsplit(url).netloc)
        time.sleep(0.1)


def check(before):
    client = jobboard.Client(board="load")
    names, values = ({uuid: value for uuid, (at, value) in dict(ledger).items() if at < before} for ledger in (posts, results))
    # Far cheaper than reading each by its id.
    stored = {str(job.uuid): job for job in client.jobs(stored=True) if job.result}

    def is_lost(uuid):
        try:
            job = stored.get(uuid) or client.get(uuid)
        except jobboard.NotFound:
            return True
        return job.name != names.get(uuid, job.name) or job.result != values.get(uuid, job.result)

    jobs = {*names, *values}
    lost = list(filter(is_lost, jobs))
    return {"jobs": len(jobs), "results": len(values), "faults": faults + [f"job {uuid} is lost" for uuid in lost[:10]]}


if __name__ == "__main__":
    for loop in (work, work, work, post_like_curl):
        threading.Thread(target=loop, daemon=True).start()
    for line in sys.stdin:
        answer = check(float(line.split()[1])) if line.startswith("check") else {"library": library.take(), "bare": bare.take()}
        print(json.dumps(answer), flush=True)
