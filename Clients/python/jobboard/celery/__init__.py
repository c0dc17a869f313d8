"""Celery's broker and beat scheduler. Importing this module lets kombu understand `jobboard://` URLs.

The URL has the nodes' HTTP ports, and a bare "jobboard://" uses JOBBOARD_URL. If kombu says "No such transport: jobboard",
`broker_transport` is not set.

Tasks:
- A task's id is a tag of its job only if it is valid as one. A retry stays in its `jobboard_group`.
- After 16 lost claims, a task goes to the trash. With the pool "threads", prefetched tasks also run again after a lost claim.
- A worker notices within a quarter of `ttl` that a prefetched task was cancelled.
- Broadcast tasks, and those whose `eta` has no time zone, wait in the worker instead of the cluster.
- Any program can start a task, and the job's uuid becomes the task's id:

      jobboard post shop.report --board celery --details '{"args": [7], "kwargs": {}}'

  Such a job has the priority NORMAL, while Celery's default, 0, is VERY_LOW in the order "amqp".

Errors:
- Publishing a message of over 1 MiB (256 KiB before format 4) raises `jobboard.errors.TooLarge`. Replies to commands have the
  same limit, so a new worker can't learn more than about 20,000 revoked tasks from another.
- A cluster that can't be reached, or that refuses posts, raises kombu's `OperationalError`.

Boards:
- Bindings are kept on `kombu.bindings.EXCHANGE`, as jobs that never become ready.
- Commands, events, broadcasts and rpc:// results pass through `kombu.signals`. Unread commands and events expire after a
  minute, and broadcasts and results after a day.
"""

from typing import TYPE_CHECKING, Any

from jobboard.celery._messages import Unroutable
from jobboard.celery._transport import Transport
from kombu.transport import TRANSPORT_ALIASES

if TYPE_CHECKING:
    from jobboard.celery._scheduler import Scheduler as Scheduler
else:

    def __getattr__(name: str) -> Any:
        # Only beat needs it, and the transport also works without Celery.
        if name == "Scheduler":
            from jobboard.celery._scheduler import Scheduler

            return Scheduler
        if name == "_command":
            # `celery` loads its plugins before it reads a URL, which is all that this one is for.
            from click import Command

            return Command("jobboard", callback=lambda: print(__doc__), hidden=True)
        raise AttributeError(f"module 'jobboard.celery' has no attribute {name!r}")


TRANSPORT_ALIASES["jobboard"] = "jobboard.celery:Transport"
__all__ = ["Scheduler", "Transport", "Unroutable"]
