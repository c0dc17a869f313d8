"""Tells the jobs that had passed a point before the code there was changed from those that come to it later."""

from __future__ import annotations

import threading

from jobboard._askers import Asker
from jobboard._core.calls import log
from jobboard._core.steps import checked_name
from jobboard._journal import Journal

_PREFIX = "$version:"


class Versions:
    def __init__(self, journal: Journal, asked: dict[str, Asker]) -> None:
        self._journal, self._asked, self._lock = journal, asked, threading.Lock()
        #: The offsets of the true ones that this run hasn't asked for.
        steps = enumerate(journal.job.steps)
        self._unasked = {step.name: offset for offset, step in steps if step.value is True and step.name.startswith(_PREFIX)}

    def ask(self, name: str) -> str:
        """Returns the name of its step."""
        step = checked_name(_PREFIX + checked_name(name, "a version's name"))
        self._unasked.pop(step, None)
        return step

    def find(self, step: str) -> bool | None:
        return None if (found := self._journal.find(step)) is None else found.value is True

    def has_passed(self, asker: Asker) -> bool:
        """Whether the job has steps that the code after this point may have recorded."""
        for name in reversed(self._journal.claimed_names()):
            if (other := self._asked.get(name)) is None and not name.startswith("$"):
                return True
            if other is asker and asker.is_one_branch:
                # Earlier ones that it hasn't asked for were inside other steps, or are no longer in the code.
                break
        return False

    def record(self, step: str, value: bool) -> bool:
        """The first branch decides for all."""
        journal = self._journal
        with self._lock:
            if self.find(step) is None:
                try:
                    journal.store(step, "done", value, is_own=journal.begin(step))
                finally:
                    journal.release(step)
        return bool(self.find(step))

    def warn_of_older_code(self) -> None:
        """Before new work."""
        if not self._unasked:
            return
        job = self._journal.job
        replayed = max((offset for offset, step in enumerate(job.steps) if step.name in self._asked), default=-1)
        if missed := [name for name, offset in list(self._unasked.items()) if offset < replayed or offset == len(job.steps) - 1]:
            self._unasked = {}
            text = "%s %s has taken the new path at the version %r, which this code has not asked for; it may be older code"
            log.warning(text, job.name, job.uuid, missed[0].removeprefix(_PREFIX))
