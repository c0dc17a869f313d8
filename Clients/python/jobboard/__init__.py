"""Client, tasks and worker for jobboard, a replicated job board."""

from importlib import import_module
from typing import TYPE_CHECKING, Any

from jobboard import errors, models
from jobboard._client import Client, Session
from jobboard._core.endings import Abandon, Consume, Ending, Finished, Trash
from jobboard._core.flow import ScheduleOptions
from jobboard._core.posts import JobOptions, NewJob, Post
from jobboard._core.steps import NewStep
from jobboard._core.workflows import Suspend
from jobboard.errors import JobboardError, JobCancelled, JobFailed
from jobboard.models import Book, Claim, Entry, Event, Job, Rate

if TYPE_CHECKING:
    from jobboard._app import App, Task
    from jobboard._async_client import AsyncClient as AsyncClient
    from jobboard._async_client import AsyncSession as AsyncSession
    from jobboard._context import Reject, Retry, Suspended
    from jobboard._handle import JobHandle
    from jobboard._members import Call, Sleep, WaitFor
    from jobboard._rules import Backoff, StepOptions, TaskOptions
    from jobboard._worker.worker import Worker
    from jobboard._workflows.answering import Request
    from jobboard._workflows.context import Context, current
    from jobboard._workflows.log_handler import LogHandler
else:

    def __getattr__(name: str) -> Any:
        # aiohttp is optional, and a program that only needs the client should start quickly.
        workflows = ("_workflows.log_handler", "_workflows.answering", "_workflows.context")
        tasks = ("_members", "_rules", "_context", *workflows, "_handle", "_app", "_worker.worker")
        for module in ("_async_client",) if name in ("AsyncClient", "AsyncSession") else tasks if name in __all__ else ():
            if name in (names := vars(import_module(f"jobboard.{module}"))):
                return globals().setdefault(name, names[name])
        raise AttributeError(f"module 'jobboard' has no attribute {name!r}")

    def __dir__() -> list[str]:
        return sorted({*globals(), *__all__})


__version__ = "0.7.0"
__all__ = [
    "Abandon",
    "App",
    "Backoff",
    "Book",
    "Call",
    "Claim",
    "Client",
    "Consume",
    "Context",
    "Ending",
    "Entry",
    "Event",
    "Finished",
    "Job",
    "JobCancelled",
    "JobFailed",
    "JobHandle",
    "JobOptions",
    "JobboardError",
    "LogHandler",
    "NewJob",
    "NewStep",
    "Post",
    "Rate",
    "Reject",
    "Request",
    "Retry",
    "ScheduleOptions",
    "Session",
    "Sleep",
    "StepOptions",
    "Suspend",
    "Suspended",
    "Task",
    "TaskOptions",
    "Trash",
    "WaitFor",
    "Worker",
    "current",
    "errors",
    "models",
]
