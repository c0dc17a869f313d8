"""The results of coroutines' steps share requests, also across jobs. A thread for each would limit how many do."""

from __future__ import annotations

import asyncio
import contextvars
from collections.abc import Callable
from typing import NamedTuple

from jobboard._core import workflows
from jobboard._core.sharing import MOST_ITEMS, MOST_PART_BYTES
from jobboard._core.steps import NewStep
from jobboard._journal import Journal

_MOST_BYTES = 256 << 10


class _Entry(NamedTuple):
    journal: Journal
    step: NewStep
    alone: Callable[[], None]
    done: asyncio.Future[None]


#: By event loop and cluster, while a request is due or in flight: what waits for the next one.
_waiting: dict[tuple[asyncio.AbstractEventLoop, object], list[_Entry]] = {}


def record(journal: Journal, step: NewStep, alone: Callable[[], None]) -> asyncio.Future[None]:
    """`alone` is called in a thread if the shared request doesn't record the step. It retries, or raises the error."""
    loop = asyncio.get_running_loop()
    if len(step._item) > MOST_PART_BYTES:
        return loop.run_in_executor(None, alone)
    if (key := (loop, journal.client._cluster.nodes)) not in _waiting:
        # A task's own event loop may have been closed in the middle of a request.
        for closed in [each for each in list(_waiting) if each[0].is_closed()]:
            _waiting.pop(closed, None)
        _waiting[key] = []
        # The request belongs to no run.
        loop.call_soon(_send, key, context=contextvars.Context())
    _waiting[key].append(entry := _Entry(journal, step, alone, loop.create_future()))
    return entry.done


def _send(key: tuple[asyncio.AbstractEventLoop, object]) -> None:
    loop, waiting, count, size = key[0], _waiting[key], 0, 0
    if not waiting:
        del _waiting[key]
        return
    while count < min(len(waiting), MOST_ITEMS) and size < _MOST_BYTES:
        count, size = count + 1, size + len(waiting[count].step._item)
    batch, waiting[:count] = waiting[:count], []
    client, steps = batch[0].journal.client, [(entry.journal.job, entry.step) for entry in batch]

    def sent(request: asyncio.Future[list[bool]]) -> None:
        outcomes = [False] * len(batch) if request.exception() else request.result()
        for entry, is_recorded in zip(batch, outcomes, strict=True):
            if is_recorded:
                entry.journal.note(entry.step, "value", "done")
                entry.done.set_result(None)
            else:
                _pass_on(loop.run_in_executor(None, entry.alone), entry.done)
        # Those that have their answer may come back with their next step in time for the next request.
        loop.call_soon(loop.call_soon, loop.call_soon, _send, key)

    loop.run_in_executor(None, client._transport.run, workflows.record_each(client._cluster, steps)).add_done_callback(sent)


def _pass_on(source: asyncio.Future[None], target: asyncio.Future[None]) -> None:
    def done(_: object) -> None:
        if (error := source.exception()) is None:
            target.set_result(None)
        else:
            target.set_exception(error)

    source.add_done_callback(done)
