from contextvars import ContextVar
from typing import Any

#: The `Context` of the job that this thread or coroutine is running. That class belongs to a higher layer.
running: ContextVar[Any] = ContextVar("jobboard", default=None)
