"""Tells the jobs that had passed a point before the code there was changed from those that come to it later."""

from __future__ import annotations

import threading

from jobboard._askers import Asker, Askers, digest_after
from jobboard._core.calls import log
from jobboard._core.steps import checked_name
from jobboard._journal import Journal
from jobboard._wait import KINDS, has_changed, used_twice
from jobboard.models import Step

PREFIX = "$version:"


def _is_answer(step: Step) -> bool:
    """The task's own steps may have such names too."""
    return step.name.startswith(PREFIX) and step.kind == "value" and isinstance(step.value, bool)


class Versions:
    def __init__(self, journal: Journal, askers: Askers) -> None:
        self._journal, self._asked, self._own, self._lock = journal, askers.asked, askers.versions, threading.Lock()
        #: The offsets of the true ones that this run hasn't asked for.
        self._unasked = {step.name: offset for offset, step in enumerate(journal.job.steps) if step.value and _is_answer(step)}

    def ask(self, name: str) -> str:
        """Returns the name of its step."""
        step = checked_name(PREFIX + checked_name(name, "a version's name"))
        if step in self._asked:
            raise used_twice(step)
        if (found := self._journal.find(step)) is not None and not _is_answer(found):
            raise has_changed(found, KINDS[found.kind], "a version")
        self._own.add(step)
        self._unasked.pop(step, None)
        return step

    def find(self, step: str) -> bool | None:
        return None if (found := self._journal.find(step)) is None else found.value is True

    def has_passed(self, asker: Asker) -> bool:
        """Whether the job has steps that the code after this point may have recorded.

        The order of the steps can't rule that out, since one that was added before this point is recorded after them.
        """
        steps, asked = self._journal.claimed_steps(), self._asked.copy()
        # The steps of this run that were not yet recorded when the one at hand was.
        later = list(asked.keys() - {step.name for step in steps})
        own = [step for step in steps if asked.get(step.name) is asker and asker.is_one_branch]
        # A wait is listed where it began, but the branch has gone on only when it ended.
        reached = max(((step.ended_on, step.order or 0) for step in own if step.ended_on), default=None)
        is_behind = may_be_inside = False
        for step in reversed(steps):
            if (other := asked.get(step.name)) is not None:
                is_behind |= other is asker and asker.is_one_branch
                if step.kind == "value":
                    may_be_inside = True
                    later.append(step.name)
            elif step.kind == "value":
                # No run asks again for a step inside one that has its result.
                is_earlier = is_behind or bool(reached and step.started_on and (step.started_on, step.order or 0) < reached)
                if not (_is_answer(step) or (is_earlier and may_be_inside)):
                    return True
            # Nor for the pauses between the tries of a step, once that has succeeded.
            elif step.kind != "sleep" or step.digest is None or step.digest not in map(digest_after, later):
                return True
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
        passed = [name for name, offset in list(self._unasked.items()) if offset < replayed or offset == len(job.steps) - 1]
        if missed := [name for name in passed if name not in self._asked]:
            self._unasked = {}
            text = "%s %s has taken the new path at the version %r, which this code has not asked for; it may be older code"
            log.warning(text, job.name, job.uuid, missed[0].removeprefix(PREFIX))
