"""Keeps conductors running while the cluster is unreachable.

A `JobFailure` from listing or claiming ends TaskFlow's conductors before 6.5, and one from registering ends them in every
version. Other callers must still get that failure, also the tasks that a blocking conductor runs in its own thread. TaskFlow
doesn't tell a board who is calling, so after a failure the stack does.
"""

from __future__ import annotations

import inspect
import logging
from collections.abc import Callable
from typing import TypeVar

from jobboard import errors
from jobboard._core.calls import DENIED, TRANSIENT
from taskflow import exceptions
from taskflow.conductors.backends.impl_executor import ExecutorConductor

LOG = logging.getLogger(__name__)

_T = TypeVar("_T")


def outlasting(call: Callable[[], _T]) -> _T | None:
    """If a conductor's loop is calling, repeats the call throughout an outage. None if the conductor is stopped first."""
    while True:
        try:
            return call()
        except exceptions.JobFailure as failure:
            if not _is_outage(failure.cause) or (conductor := _calling_conductor()) is None:
                raise
            LOG.warning("%s; retrying", failure)
        conductor._wait_timeout.wait()
        if conductor._wait_timeout.is_stopped():
            return None


def _is_outage(cause: object) -> bool:
    if not isinstance(cause, errors.JobboardError) or isinstance(cause, DENIED):
        return False
    # The outcome is unknown when a proxy answers in place of the nodes.
    return isinstance(cause, (*TRANSIENT, errors.SessionExpired)) or cause.outcome == "unknown"


def _calling_conductor() -> ExecutorConductor | None:
    """None if there is no conductor on the stack, or if the innermost one is busy with a job."""
    frame = inspect.currentframe()
    while frame is not None:
        if isinstance(caller := frame.f_locals.get("self"), ExecutorConductor):
            return caller if frame.f_code.co_name in ("run", "_run_until_dead") else None
        frame = frame.f_back
    return None
