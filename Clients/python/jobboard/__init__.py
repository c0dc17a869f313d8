"""Client, tasks and worker for jobboard, a replicated job board."""

# Type checkers know the name, and `typing` is slow to import.
TYPE_CHECKING = False

if TYPE_CHECKING:
    from jobboard import errors, models
    from jobboard._app import App, Task
    from jobboard._async_client import AsyncClient as AsyncClient
    from jobboard._async_client import AsyncSession as AsyncSession
    from jobboard._client import Client, Session
    from jobboard._context import Reject, Retry, Suspended
    from jobboard._core.endings import Abandon, Consume, Ending, Finished, Trash
    from jobboard._core.flow import ScheduleOptions
    from jobboard._core.posts import JobOptions, NewJob, Post
    from jobboard._core.steps import NewStep
    from jobboard._core.workflows import Suspend
    from jobboard._handle import JobHandle
    from jobboard._members import Call, Sleep, WaitFor
    from jobboard._rules import Backoff, StepOptions, TaskOptions
    from jobboard._worker.worker import Worker
    from jobboard._workflows.answering import Request
    from jobboard._workflows.context import Context, current
    from jobboard._workflows.log_handler import LogHandler
    from jobboard.errors import JobboardError, JobCancelled, JobFailed
    from jobboard.models import Book, Claim, Entry, Event, Job, Rate
else:
    from importlib import import_module

    #: A name is imported at its first use, so a program pays only for the parts that it needs, and aiohttp is optional.
    _NAMES = {
        "_app": "App Task",
        "_async_client": "AsyncClient AsyncSession",
        "_client": "Client Session",
        "_context": "Reject Retry Suspended",
        "_core.endings": "Abandon Consume Ending Finished Trash",
        "_core.flow": "ScheduleOptions",
        "_core.posts": "JobOptions NewJob Post",
        "_core.steps": "NewStep",
        "_core.workflows": "Suspend",
        "_handle": "JobHandle",
        "_members": "Call Sleep WaitFor",
        "_rules": "Backoff StepOptions TaskOptions",
        "_worker.worker": "Worker",
        "_workflows.answering": "Request",
        "_workflows.context": "Context current",
        "_workflows.log_handler": "LogHandler",
        "errors": "JobboardError JobCancelled JobFailed",
        "models": "Book Claim Entry Event Job Rate",
    }

    def __getattr__(name: str) -> object:
        for module, names in _NAMES.items():
            if name in names.split() or (name == module and name in __all__):
                found = import_module(f"jobboard.{module}")
                return found if name == module else globals().setdefault(name, getattr(found, name))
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
