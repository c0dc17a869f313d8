"""Celery's broker and beat scheduler. Importing this module lets kombu understand `jobboard://` URLs."""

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
        raise AttributeError(f"module 'jobboard.celery' has no attribute {name!r}")


TRANSPORT_ALIASES["jobboard"] = "jobboard.celery:Transport"
__all__ = ["Scheduler", "Transport", "Unroutable"]
