"""Reads what the cluster has settled while a run goes on, such as a sleep that has ended beside a long step."""

from __future__ import annotations

import functools
from collections.abc import Iterator
from typing import Any

from jobboard._core import jobs, workflows
from jobboard._core.calls import Call
from jobboard._replay.history import History
from jobboard._tasks.run_state import RunState
from jobboard.errors import ClaimLost
from jobboard.models import Step


class StepReader:
    def __init__(self, state: RunState, history: History) -> None:
        self._job = state.job
        self._client = state.client
        self._history = history

    @functools.cached_property
    def offsets(self) -> dict[str, int]:
        """Of each step in the cluster's list."""
        return {step.name: offset for offset, step in enumerate(self._job.steps)}

    def _page(self, call: Call[Any]) -> tuple[list[Step], str | None]:
        """Its steps and its cursor. Trashing a job cancels its children, which its run must not take for their failure."""
        page = self._client._transport.run(call)
        steps = [Step.from_json(each) for each in page["steps"]]
        if any(step.state == "failed" and self._history.is_awaited(step.name) for step in steps):
            job = self._client._transport.run(jobs.get(self._client._cluster, self._job))
            if (job.state, job.fence) != ("CLAIMED", self._job.fence):
                raise ClaimLost("its claim has ended")
        return steps, page["cursor"]

    def settled_steps(self) -> Iterator[Step]:
        order = self._history.order
        while True:
            steps, cursor = self._page(workflows.steps_settled_after(self._client._cluster, self._job, order.read))
            for step in steps:
                yield step
                order.read = step.order or order.read
            if cursor is None:
                return
