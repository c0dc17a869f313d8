"""What the steps for stored clusters are made of.

Besides the keys that steps.py describes, a step may have these:

- `shows`: texts that the answer must have when it is recorded. A step without them must succeed.
- `lost_by_restore`: it needs a client's session or the cluster's generation.
"""

import random
import zlib
from dataclasses import dataclass, field

from scenarios import DETAILS, HOUR, get, post, uuid
from scenarios_workflows import SEES_STEPS

DAY = 24 * HOUR
# It repeats at a distance that xz sees, and the log's LZ4 does not.
FILLER = random.Random(0).randbytes(34_000).hex() * 4
LOST = {"lost_by_restore": True}
NOT_FOUND, FORGOTTEN = '"code": "not_found"', '"reason": "forgotten"'
CLAIMED, TRASHED = '"state": "CLAIMED"', '"state": "TRASHED"'


@dataclass
class Topic:
    """The steps for one kind of stored state, in the order of their phases."""

    filling: list = field(default_factory=list)
    # These start timers and background work. It is `pending` when the snapshot is taken, and `settled` by later entries.
    starts: list = field(default_factory=list)
    pending: list = field(default_factory=list)
    settled: list = field(default_factory=list)
    # These come after the last snapshot, so the log also changes what the snapshot holds.
    changes: list = field(default_factory=list)
    # The tests repeat these two.
    reads: list = field(default_factory=list)
    writes: list = field(default_factory=list)


def phase(name, topics):
    return [step for topic in topics for step in getattr(topic, name)]


def id_of(name):
    return uuid(zlib.crc32(name.encode()))


def job(name, after=(), **fields):
    """A job whose id follows from its name. `after` has names too."""
    awaited = {"after": list(map(id_of, after))} if after else {}
    return {"name": name, "uuid": id_of(name), "details": {"of": name}, **awaited, **fields}


def child(name, **fields):
    """A workflow's step that calls the job of its name."""
    return {"name": name, "kind": "child", "job": job(name, **fields)}


def wait(name, **fields):
    return {"name": name, "kind": "signal", **fields}


def names(*jobs):
    """For `shows`: the answer has these jobs."""
    return [f'"name": "{name}"' for name in jobs]


def total(count):
    return f'"total": {count}'


class Board:
    """Makes the steps for a board whose jobs go by their names. `worker` has the header fields of its claims."""

    def __init__(self, name, worker=SEES_STEPS):
        self.name, self.path, self.worker = name, f"/v1/boards/{name}", worker

    def get(self, path, **more):
        return get(f"{self.path}/{path}", **more)

    def post(self, path, body, **more):
        return post(f"{self.path}/{path}", body, **more)

    def add(self, *jobs, **more):
        return self.post("jobs", [job(each) if isinstance(each, str) else each for each in jobs], **more)

    def read(self, name, what=None, **more):
        return self.get(f"jobs/{id_of(name)}" + (f"/{what}" if what else ""), **more)

    def act(self, name, action, body=None, **more):
        return self.post(f"jobs/{id_of(name)}/{action}", body or {}, **more)

    def list(self, **more):
        return self.get("jobs?state=UNCLAIMED,CLAIMED,COMPLETE,TRASHED", **more)

    def bulk(self, **more):
        return get(f"/v1/bulk?board={self.name}", **more)

    def claim(self, name, **more):
        return self.act(name, "claim", {"who": "w1", "lease_ms": DAY}, **self.worker, **more)

    def claim_all(self, **more):
        return self.post("claim", {"who": "w1", "lease_ms": DAY, "count": 20}, **self.worker, **more)

    def consume(self, name, **more):
        return self.act(name, "consume", {"who": "w1", "result": {"of": name, **DETAILS}}, **more)

    def finish(self, *jobs):
        return [step for name in jobs for step in (self.claim(name), self.consume(name))]

    def record(self, name, *steps, **fields):
        return self.act(name, "record", {"who": "w1", "steps": steps, **fields})

    def call(self, name, *steps):
        """Suspends the job until all these steps are settled."""
        return self.record(name, *steps, suspend={"all": [step["name"] for step in steps]})

    def signal(self, name, signal, value=None):
        return self.act(name, "signal", {"name": signal, "value": value})

    def trash(self, name):
        return self.act(name, "trash", {"who": "me", "reason": "unwanted"})
