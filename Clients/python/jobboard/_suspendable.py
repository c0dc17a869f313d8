"""What waiting threads and coroutines need of their run."""

from __future__ import annotations

from typing import Protocol

from jobboard._askers import Askers
from jobboard._polling import Poller
from jobboard._step import StepCall
from jobboard._wait_journal import WaitJournal


class Suspendable(Protocol):
    _is_suspending: bool
    _has_failed: bool
    _has_returned: bool
    _preparing: int
    _steps: dict[str, StepCall]

    @property
    def lost(self) -> bool: ...
    @property
    def _journal(self) -> WaitJournal: ...
    @property
    def _askers(self) -> Askers: ...
    @property
    def _poller(self) -> Poller: ...
    def _has_open_steps(self) -> bool: ...
    def _suspend(self) -> None: ...
    def _unwind_for_locks(self) -> None: ...
