"""Celery's broker and beat scheduler. Importing this module lets kombu understand `jobboard://` URLs.

The URL has the nodes' HTTP ports, and a bare "jobboard://" uses JOBBOARD_URL. If kombu says "No such transport: jobboard",
`broker_transport` is not set.

Celery tasks as jobs:
- A task's id is a tag of its job only if it is valid as one. A retry stays in its `jobboard_group`.
- After 16 lost claims, a task goes to the trash. With the pool "threads", prefetched tasks also run again after a lost claim.
- A worker notices within a quarter of `ttl` that a prefetched task was cancelled.
- Broadcast tasks, and those whose `eta` has no time zone, wait in the worker instead of the cluster.
- Rejected and purged tasks go to the trash, and so do jobs that are not Celery tasks. `celery purge` includes delayed tasks.
- `details~TEXT` finds a task by its arguments, but a path such as `details.args.0` doesn't. A search counts messages that are
  pickled, compressed or over 1 MiB as unreadable, unless their headers match.
- A task counts as running in its group from when a worker fetches it until it is acknowledged.

Any program can start a task, and the job's uuid becomes the task's id:

    jobboard post shop.report --board celery --details '{"args": [7], "kwargs": {}}'

Such a job has the priority NORMAL, while Celery's default, 0, is VERY_LOW in the order "amqp".

Publishing errors:
- Publishing a task that matches no queue raises `jobboard.celery.Unroutable`.
- Publishing a message of over 1 MiB raises `jobboard.errors.TooLarge`. Replies to commands have the same limit, so a new
  worker can't learn more than about 20,000 revoked tasks from another.
- The limit applies after compression. It includes `rpc://` results, and a chain with all its later steps.
- A cluster that can't be reached, or that refuses posts, raises kombu's `OperationalError`.

Celery's boards:
- Bindings are kept on `kombu.bindings.EXCHANGE`, as jobs that never become ready.
- Commands, events, broadcasts and rpc:// results pass through `kombu.signals`. Unread commands and events expire after a
  minute, and broadcasts and results after a day.

Revoked tasks:
- When `revoke` cancels a delayed task, it posts a copy that the next worker discards. That updates the result, ends the task's
  chord and sends `task_revoked`. Without the role `cancel`, it logs a warning instead.
- For up to 8 ids, `revoke` searches the queues that have delayed tasks. For more, also in a loop, it downloads each such queue
  once, and remembers the ids of its delayed tasks for a minute.
- A revoke with a `destination` or by stamped headers reaches only the workers' memory. So does one that comes before the task or
  its retry is published.

Redelivery:
- Cancelling a prefetched task makes its worker reconnect. That worker's running tasks then run again if you use prefork before
  Celery 5.7, set `worker_cancel_long_running_tasks_on_connection_loss`, or turn off `broker_connection_retry`. The pool "threads"
  doesn't drop a prefetched task.
- A prefetched task that a stopping worker abandons is not `redelivered`, unless its pool had it already, as the pool "threads"
  always does.
- Before Celery 5.5, gevent and eventlet acknowledge nothing during a shutdown. Tasks with `acks_late` that end then run again.
  Such a worker warns when it starts.

Moving a backlog:
Stop the old workers and run Celery's own command, in either direction:

    celery -A shop migrate redis://old:6379/0 jobboard://node1:7301 --queues celery --ack-messages --timeout 5

It ignores `broker_transport_options`, so it can't be used with a `prefix` or with `priority_order`. It ends after 5 s without a
message. Delayed tasks move to jobboard with their `eta`, but leave it only once they are due.

Options in Airflow:
- Transport options go into the section `celery_broker_transport_options`.
- For TLS, add `"broker_use_ssl": true` to `EXTRA_CELERY_CONFIG`, since Airflow refuses `ssl_active` for brokers other than Redis
  and RabbitMQ.
- Airflow interrupts a publish after 1 s, and fails the task after four tries. That is enough when one node of three dies or falls
  silent, which costs one or two tries. With a longer election timeout, raise `AIRFLOW__CELERY__OPERATION_TIMEOUT`.
- An interrupted publish can leave a second message, for which Airflow doesn't start the task again.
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
