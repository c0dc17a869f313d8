"""A request as its task sees it. Its answer is a step, so a later run finds it given."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from jobboard._core import output, values
from jobboard._core.steps import Answering
from jobboard._replay.branch import digest_after
from jobboard._replay.history import ANSWER, value_of
from jobboard._replay.marks import stem
from jobboard._workflows.running_step import RunningStep, running_step
from jobboard._workflows.workflow import Workflow
from jobboard.errors import InvalidArgument
from jobboard.models import Step


class Request:
    """What `Context.next_request` returns.

    `value`: what the asker has sent.
    `number`: 1 for the first request of its name since the job's start or its last `continue_with`, then 2, and so on.
    """

    value: Any
    number: int

    def __init__(self, workflow: Workflow, wait: Step, number: int) -> None:
        self.value, self.number = value_of(wait), number
        self._workflow, self._wait = workflow, wait
        name = ANSWER + wait.name
        self._name = name if len(name.encode()) <= 255 else f"{stem(name)}:{digest_after(wait.name)}"
        self._is_answered = False
        self._answered_in: RunningStep | None = None

    def _step(self, value: Any, *, refuses: bool) -> tuple[str, Callable[[], Answering]] | None:
        """None for a plain signal, which no asker waits for."""
        with self._workflow.suspender.state.finals.marking():
            # The next attempt of a step answers again.
            if self._is_answered and not (self._answered_in is not None and self._answered_in.error is not None):
                raise InvalidArgument(f"the request {self._wait.name!r} has been answered or refused already")
            if refuses and not isinstance(value, str):
                raise InvalidArgument(f"the reason for a refusal must be text, not {type(value).__name__}")
            text = output.encoded(value, "an answer")
            values.refuse_changed_keys(value, text, "an answer")
        self._is_answered, self._answered_in = True, running_step.get()
        if (request := self._wait.request) is None:
            return None
        return self._name, lambda: Answering(request, text, refuses)

    def _record(self, value: Any, *, refuses: bool) -> None:
        if (step := self._step(value, refuses=refuses)) is not None:
            self._workflow.step(*step, None, (), {})

    async def _arecord(self, value: Any, *, refuses: bool) -> None:
        if (step := self._step(value, refuses=refuses)) is not None:
            async with self._workflow.suspender.steps:
                await self._workflow.astep(*step, None, (), {})

    def answer(self, value: Any = None) -> None:
        """Gives the asker up to 64 KiB of JSON. It is recorded as the step "$answer:NAME", so a later run's call does nothing.

        A second answer or refusal in one run is an error, and so is an answer that is too large. After that one, the request can
        still be answered. For a plain signal, nothing is recorded.
        """
        self._record(value, refuses=False)

    async def aanswer(self, value: Any = None) -> None:
        """`answer` for coroutines."""
        await self._arecord(value, refuses=False)

    def refuse(self, reason: str) -> None:
        """Like `answer`, but the asker gets `RequestRefused` with this reason."""
        self._record(reason, refuses=True)

    async def arefuse(self, reason: str) -> None:
        """`refuse` for coroutines."""
        await self._arecord(reason, refuses=True)

    def __repr__(self) -> str:
        return f"<Request {self._wait.name}>"


def taken_request(workflow: Workflow, name: str) -> Request:
    """Right after the caller's branch has waited for a signal of this name."""
    wait = workflow.suspender.branches.current().previous
    assert wait is not None
    with workflow.journal.lock:
        number = workflow.request_counts[name] = workflow.request_counts.get(name, 0) + 1
    return Request(workflow, workflow.journal.history.steps[wait], number)
