"""The posts with a signal, which our tasks and Django's have in common."""

from __future__ import annotations

from typing import Any, Protocol

from jobboard._client import Client
from jobboard._core.posts import NewJob
from jobboard._handle import JobHandle


class _Task(Protocol):
    @property
    def app(self) -> Any: ...
    @property
    def client(self) -> Client: ...
    def job(self, /, *args: Any, **kwargs: Any) -> NewJob: ...


def async_client(task: _Task) -> Any:
    client, board = task.app._async_connection(), task.client.board
    return client if client.board == board else client.using(board=board)


class PostsWithSignals:
    __slots__ = ()

    def post_with_signal(self: _Task, name: str, value: Any = None, /, *args: Any, **kwargs: Any) -> JobHandle[Any]:
        """Sends a signal to the job that holds the task's key, or else to a new job with these arguments.

        The signal isn't lost if that job is just ending. `Client.post_with_signal` has the rules, and takes an idempotency key.
        """
        return JobHandle(self.app, self.client.post_with_signal(self.job(*args, **kwargs), name, value))

    async def apost_with_signal(self: _Task, name: str, value: Any = None, /, *args: Any, **kwargs: Any) -> JobHandle[Any]:
        """`post_with_signal` for coroutines."""
        return JobHandle(self.app, await async_client(self).post_with_signal(self.job(*args, **kwargs), name, value))

    def post_and_ask(self: _Task, name: str, value: Any = None, /, *args: Any, **kwargs: Any) -> Any:
        """`post_with_signal` with a request. Returns the answer, or raises as `JobHandle.ask` does.

        For a timeout or an idempotency key, use `task.client.post_and_ask(task.job(...), name, value, ...)`.
        """
        return self.client.post_and_ask(self.job(*args, **kwargs), name, value)

    async def apost_and_ask(self: _Task, name: str, value: Any = None, /, *args: Any, **kwargs: Any) -> Any:
        """`post_and_ask` for coroutines."""
        return await async_client(self).post_and_ask(self.job(*args, **kwargs), name, value)
