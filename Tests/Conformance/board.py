"""A board as the cluster tells it over plain HTTP, without any of the libraries that are being judged."""

import http.client
import json
import os
import time
from contextlib import closing
from uuid import uuid4

from Conformance.samples import instant
from jobboard import _nodes

TIMEOUT = int(os.environ.get("CONFORMANCE_TIMEOUT", _nodes.TIMEOUT))
HOUR_MS = 3_600_000
_MARKS = tuple(f"$retry#parts:#{kind}:" for kind in ("calls", "empty", "inner", "skipped"))


class Refusal(AssertionError):
    """The cluster has refused a request."""


def wait_for(condition, what):
    """Returns the first true result. It asks less and less often, since each question takes a busy node's time."""
    began = time.monotonic()
    while not (result := condition()):
        waited = time.monotonic() - began
        assert waited < TIMEOUT, f"timed out after {TIMEOUT} s: {what}"
        time.sleep(min(0.02 + waited / 4, 0.25))
    return result


def new_uuid():
    return str(uuid4())


def ms_between(start, end):
    return round((instant(end) - instant(start)).total_seconds() * 1000)


def job(name, options=None, /, **details):
    return {"name": name, "details": details, **(options or {})}


def flow(*program, **options):
    return job("flow", options, program=list(program))


def do(what, name=None, **keys):
    """An instruction of a flow."""
    return {"do": what, **({} if name is None else {"name": name}), **keys}


def leader(cluster):
    board = Board(cluster)
    return wait_for(lambda: (node := board.ask("/v1/cluster")["leader"]) in cluster.running and node, "a leader")


class Board:
    """A new board, on which failed jobs run again at once."""

    def __init__(self, cluster, name=None):
        self.cluster, self.name = cluster, name or f"b-{uuid4().hex[:12]}"
        self.ask("set", {"first_backoff_ms": 0})

    def ask(self, path, body=None, *, steps_version=1, steps_cache=None):
        """A path without a slash in front is below the board. Asks the running nodes in turn until one can answer."""
        path = path if path.startswith("/") else f"/v1/boards/{self.name}/{path}"
        headers = {"Content-Type": "application/json", "Jobboard-Steps": "1", "Jobboard-Steps-Version": str(steps_version)}
        headers |= {"Jobboard-Steps-Cache": steps_cache} if steps_cache else {}
        if body is not None and path != "/v1/sessions":
            headers["Idempotency-Key"] = new_uuid()
        end = time.monotonic() + TIMEOUT
        while True:
            for node in list(self.cluster.running):
                try:
                    status, answer = self._ask(node, path, body, headers)
                except (OSError, http.client.HTTPException) as error:
                    status, answer = 503, error
                if status not in (429, 503, 504):
                    if status >= 300:
                        raise Refusal(f"{path}: {answer}")
                    return answer
            assert time.monotonic() < end, f"{path}: no node answers"
            time.sleep(0.05)

    def _ask(self, node, path, body, headers):
        address = "127.0.0.1", self.cluster.nodes[node]["http_port"]
        if "tls" in self.cluster.settings:
            connection = http.client.HTTPSConnection(*address, timeout=TIMEOUT, context=self.cluster.context())
            headers = headers | {"Authorization": f"Bearer {self.cluster.admin}"}
        else:
            connection = http.client.HTTPConnection(*address, timeout=TIMEOUT)
        with closing(connection):
            connection.request("GET" if body is None else "POST", path, None if body is None else json.dumps(body), headers)
            response = connection.getresponse()
            return response.status, json.loads(response.read() or "null")

    def post(self, new):
        return self.ask("jobs", new)["uuid"]

    def get(self, uuid):
        return self.ask(f"jobs/{uuid}")

    def signal(self, uuid, name, value=None):
        self.ask(f"jobs/{uuid}/signal", {"name": name, "value": value})

    def act(self, uuid, action, **keys):
        """Claims a job, and acts on the claim."""
        self.ask(f"jobs/{uuid}/claim", {"who": "judge", "lease_ms": HOUR_MS})
        return self.ask(f"jobs/{uuid}/{action}", {"who": "judge", **keys})

    def post_after(self, new, *operations):
        """Posts a job that an earlier run has left so. It is one exchange, so no worker gets the job first."""
        uuid = new_uuid()
        run = [each | {"uuid": uuid} for each in ({"action": "claim"}, *operations, {"action": "abandon"})]
        body = {"who": "judge", "board": self.name, "operations": [{"action": "post", "job": new | {"uuid": uuid}}, *run]}
        assert not any("error" in each for each in self.ask("/v1/exchange", body, steps_version=3)["outcomes"])
        return uuid

    def until(self, uuid, condition, what):
        """Waits for a state of a job, and fails early if the job ends without it."""

        def reached():
            if condition(found := self.get(uuid)):
                return found
            assert found["state"] not in ("COMPLETE", "TRASHED"), f"expected {what}: {found}"
            return None

        return wait_for(reached, f"{what} of {uuid}")

    def complete(self, uuid):
        return self.until(uuid, lambda found: found["state"] == "COMPLETE", "the completion")

    def trashed(self, uuid):
        return self.until(uuid, lambda found: found["state"] == "TRASHED", "the trashing")

    def suspended(self, uuid, step):
        return self.until(uuid, lambda found: found.get("suspended", {}).get("step", {}).get("name") == step, f"the wait {step}")

    def cancel_held(self, uuid, count=1):
        """Waits until a job has been held so often in a row, and returns the reason. The cancel spares a shared worker."""
        found = self.until(uuid, lambda found: found.get("held", {}).get("count", 0) >= count, "the hold")
        self.ask(f"jobs/{uuid}/cancel", {})
        assert found["failures"] == 0, found
        return found["held"]["reason"]

    def result(self, uuid):
        return self.complete(uuid)["result"]

    def steps(self, uuid):
        """Without the marks by which later runs recognise the job's work. The replay transcripts check those."""
        return {step["name"]: step for step in self.ask(f"jobs/{uuid}/steps")["steps"] if not step["name"].startswith(_MARKS)}

    def history(self, uuid):
        return self.ask(f"jobs/{uuid}/history")["events"]

    def kinds(self, uuid):
        return [event["event"] for event in self.history(uuid)]

    def all_events(self):
        # A node serves the events that it has applied, which may not be the latest.
        last, page = self.ask("jobs?limit=1")["position"], {"cursor": "0", "next": 0}
        while page["next"] <= last:
            page = self.ask(f"events?from={page['cursor']}&limit=1000")
            yield from page["events"]

    def events(self):
        return list(self.all_events())

    def posts(self):
        return [event["uuid"] for event in self.events() if event["event"] == "POSTED"]
