"""How many tasks a worker can run at once. The pool has the quirk of earlier Celerys, so every version tests for it."""

from types import SimpleNamespace

import pytest
from jobboard.celery import _celery


def test_a_gevent_pool_has_its_slots_however_many_greenlets_run(monkeypatch):
    pytest.importorskip("gevent")
    from celery.concurrency.gevent import TaskPool

    class Before57(TaskPool):
        num_processes = property(lambda self: len(self._pool))

    pool, intake = Before57(20), object()
    pool.on_start()
    consumer = SimpleNamespace(task_consumer=SimpleNamespace(channel=SimpleNamespace(intake=intake)), controller=None, pool=pool)
    monkeypatch.setattr(_celery, "_consumers", [consumer])
    assert _celery.slots(intake) == 20
    pool.grow(2)
    assert _celery.slots(intake) == 22
    pool.shrink(5)
    assert _celery.slots(intake) == 17
