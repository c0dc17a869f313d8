from __future__ import annotations

from contextvars import ContextVar
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from jobboard._context import Context

#: The context of the job that this thread or coroutine is running.
running: ContextVar[Context | None] = ContextVar("jobboard", default=None)
