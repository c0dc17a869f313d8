"""What the transport needs from Celery itself. It imports nothing, so a producer doesn't load the worker's modules."""

from __future__ import annotations

import sys
import time
import warnings
from typing import Any
from weakref import WeakSet

#: The consumers of this process's workers.
_consumers: WeakSet[Any] = WeakSet()


def adapt() -> None:
    """Adds the transport to the lists of those on which new workers learn revoked tasks, and Flower reads queue lengths."""
    if step := getattr(sys.modules.get("celery.worker.consumer.mingle"), "Mingle", None):
        step.compatible_transports.add("jobboard")
    if "celery.worker.strategy" in sys.modules:
        sys.modules["celery.signals"].task_received.connect(_note_request, dispatch_uid=__name__)
    if is_worker():
        sys.modules["celery.signals"].worker_ready.connect(_note_consumer, dispatch_uid=__name__)
    if "flower.utils.broker" in sys.modules:
        from jobboard.celery import _flower  # noqa: F401
    if _has_pool("gevent", before=(5, 5)) or _has_pool("eventlet", before=(5, 5)):
        warnings.warn("before Celery 5.5, tasks with acks_late that end during this pool's shutdown run again", stacklevel=1)


def _note_request(request: Any, **_: Any) -> None:
    message: Any = getattr(request, "message", None)
    # The worker may also use another broker.
    intake = getattr(getattr(message, "channel", None), "intake", None)
    if intake is not None and (delivery := intake.unacked.get(message.delivery_tag)) is not None:
        delivery.request = request


def _note_consumer(sender: Any, **_: Any) -> None:
    _consumers.add(sender)


def slots(intake: object) -> int | None:
    """How many tasks the worker can run at once, if it gets them from this intake."""
    for consumer in _consumers:
        if getattr(getattr(consumer.task_consumer, "channel", None), "intake", None) is intake:
            # An autoscaler adds processes only for tasks that have been delivered.
            scaler = getattr(consumer.controller, "autoscaler", None)
            return int(scaler.max_concurrency if scaler else _size(consumer.pool) or 1)
    return None


def _size(pool: Any) -> Any:
    """Before Celery 5.7, gevent's `num_processes` counts the running greenlets, and its `limit` misses `pool_grow`."""
    return getattr(getattr(pool, "_pool", None), "size", pool.limit) if pool.is_green else pool.num_processes


def taken_slots() -> int:
    """The tasks that are running or next in line. One whose `eta` has come still passes through a timer."""
    state, soon = sys.modules["celery.worker.state"], time.time() + 1
    while True:
        try:
            due = sum(request.eta.timestamp() < soon for request in getattr(state, "scheduled_requests", ()))
        except RuntimeError:
            # The timer's thread has changed the set.
            continue
        return due + len(state.reserved_requests)


def started_tasks() -> int:
    return int(sys.modules["celery.worker.state"].all_total_count[0])


def never_starts(request: Any) -> bool:
    """Whether the worker is stopping without having handed this task to its pool. A pool may start one before it says so."""
    return is_stopping() and all(getattr(request, name, True) is None for name in ("time_start", "_apply_result"))


def _has_pool(name: str, before: tuple[int, int]) -> bool:
    return f"celery.concurrency.{name}" in sys.modules and before > sys.modules["celery"].VERSION


def running_tags() -> set[str]:
    """The delivery tags of the tasks that this worker is running. The pool "threads" can't drop its prefetched ones either."""
    names = ["active_requests", *(["reserved_requests"] if "celery.concurrency.thread" in sys.modules else [])]
    state = sys.modules.get("celery.worker.state")
    while True:
        try:
            return {request.message.delivery_tag for name in names for request in getattr(state, name, ())}
        except RuntimeError:
            # Another thread has changed the set.
            continue


def surviving_tags() -> set[str]:
    """Those of `running_tags` that it will acknowledge after a reconnection. Before 5.7, the prefork pool forgets its tasks."""
    return set() if _has_pool("asynpool", before=(5, 7)) else running_tags()


def remember_revoked(task_id: str) -> bool:
    """Returns whether this is a worker, which then discards the task."""
    if is_worker():
        sys.modules["celery.worker.state"].revoked.add(task_id)
    return is_worker()


def is_worker() -> bool:
    return "celery.apps.worker" in sys.modules


def is_stopping() -> bool:
    return getattr(sys.modules.get("celery.worker.state"), "should_stop", None) is not None


def _apps() -> list[Any]:
    # `current_app` is a blank one in threads other than the one that made the app.
    state = sys.modules.get("celery._state")
    return list(state._get_active_apps()) if state else []


def declared_group(task: str) -> Any:
    """The option `jobboard_group` of a task's decorator, which Celery doesn't pass to the broker."""
    # Not `tasks`, which would finalize the app.
    groups = (getattr(app._tasks.get(task), "jobboard_group", None) for app in _apps())
    return next((group for group in groups if group is not None), None)


def is_broadcast(exchange: str) -> bool:
    """Celery's producers don't declare the exchange of a `Broadcast` queue."""
    queues = (queue for app in _apps() if app.configured for queue in app.amqp.queues.values())
    return any(queue.exchange and (queue.exchange.name, queue.exchange.type) == (exchange, "fanout") for queue in queues)
