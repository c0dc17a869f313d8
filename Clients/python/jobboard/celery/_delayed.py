"""Finds delayed tasks by their tags. The cluster has no index of tags, so each search is a pass over the board."""

from __future__ import annotations

import math
import threading
import time
from collections.abc import Collection, Iterator
from contextlib import suppress

from jobboard._client import Client
from jobboard._core import calls
from jobboard._core.requests import Request
from jobboard.errors import NotFound
from jobboard.models import Job

#: Tags that are searched one by one, before downloading a board once may be cheaper.
_MAX_SEARCHES = 8
#: A search costs at most as much as downloading this many bytes of each job.
_SEARCH_BYTES = 256
#: Seconds between two revokes up to which they count as one loop, and for which a download is kept.
_LOOP_GAP, _INDEX_LIFETIME = 1, 60
#: Jobs on a page, and on the first page of those that were posted since the last look.
_PAGE, _FIRST_NEW = 1000, 16


class _Index:
    """The uuids of a board's delayed jobs by their tags. Threads that share it at worst read a job twice."""

    def __init__(self) -> None:
        self.uuids: dict[str, list[str]] = {}
        #: It has the jobs that were posted up to here.
        self._position = 0
        #: The mean size of a job on the last page.
        self._job_bytes = 0.0

    def update(self, board: Client, searches: int) -> bool:
        """Gives up if the jobs are so large that these searches are cheaper."""
        known, position, cursor, cluster = self._position, None, None, board._cluster
        while known or self._job_bytes <= searches * _SEARCH_BYTES:
            limit = _FIRST_NEW if known and cursor is None else _PAGE
            request = Request("GET", f"{cluster.path}/jobs", {"order": "newest", "limit": limit, "cursor": cursor})
            page = board._transport.run(calls.send(cluster, request))
            self._job_bytes = request.answer_bytes / max(len(page["jobs"]), 1)
            position, new = position or page["position"], [job for job in page["jobs"] if job["position"] > known]
            for job in new:
                for tag in job.get("tags") or () if job["not_before"] else ():
                    self.uuids.setdefault(tag, []).append(job["uuid"])
            if (cursor := page["cursor"]) is None or len(new) < len(page["jobs"]):
                self._position = position
                return True
        return False


class DelayedTasks:
    def __init__(self) -> None:
        self._indexes: dict[tuple[Client, str], _Index] = {}
        #: How many tags the current loop has asked for, and when its last call ended.
        self._asked, self._ended = 0, -math.inf

    def find(self, client: Client, boards: Collection[str], tags: Collection[str]) -> Iterator[Job]:
        self._asked = len(tags) + (self._asked if time.monotonic() - self._ended < _LOOP_GAP else 0)
        for board in boards:
            for job in self._tagged(client, board, tags):
                # One that is about to be claimed is left to its worker, which a cancel would make reconnect.
                if job.state == "UNCLAIMED" and job.not_before and job.not_before.timestamp() > time.time() + 1:
                    yield job
        self._ended = time.monotonic()

    def _tagged(self, client: Client, name: str, tags: Collection[str]) -> Iterator[Job]:
        board, index = client.using(board=name), self._indexes.get((client, name))
        if index is None and self._asked > _MAX_SEARCHES:
            index = self._new_index((client, name))
        if index is None or not index.update(board, self._asked):
            for tag in tags:
                yield from board.jobs(tag=tag, state="UNCLAIMED")
            return
        for uuid in {uuid for tag in tags for uuid in index.uuids.get(tag, ())}:
            with suppress(NotFound):
                yield board.get(uuid)

    def _new_index(self, key: tuple[Client, str]) -> _Index:
        expiry = threading.Timer(_INDEX_LIFETIME, self._indexes.pop, (key, None))
        expiry.name, expiry.daemon = "jobboard-revoking", True
        expiry.start()
        return self._indexes.setdefault(key, _Index())
