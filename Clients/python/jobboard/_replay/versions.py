"""Tells the jobs that had passed a point before the code there was changed from those that come to it later."""

from __future__ import annotations

from jobboard._replay.branch import Branch, digest_after
from jobboard._replay.history import History, step_name
from jobboard._replay.mismatches import KINDS, has_changed
from jobboard._replay.wait import used_twice
from jobboard.models import Step

PREFIX = "$version:"


def is_answer(step: Step) -> bool:
    """The task's own steps may have such names too."""
    return step.name.startswith(PREFIX) and step.kind == "value" and isinstance(step.value, bool)


class Versions:
    def __init__(self, history: History, asked: dict[str, Branch]) -> None:
        self._history = history
        self._asked = asked
        #: The steps of the versions that the run has asked for, whose names the task can't use.
        self.names: set[str] = set()

    def ask(self, name: str) -> str:
        """Returns the name of the version's step."""
        step = step_name(PREFIX + step_name(name, "a version's name"))
        if step in self._asked:
            raise used_twice(step)
        if (found := self._history.find(step)) is not None and not is_answer(found):
            raise has_changed(step, KINDS[found.kind], "a version")
        self.names.add(step)
        return step

    def find(self, step: str) -> bool | None:
        return None if (found := self._history.find(step)) is None else found.value is True

    def has_passed(self, branch: Branch) -> bool:
        """Whether the job has steps that the code after this point may have recorded.

        The order of the steps can't rule that out, since one that was added before this point is recorded after them.
        """
        is_inner = self._history.marks.is_inner
        steps = [step for step in self._history.claimed_steps() if not is_inner(step.name)]
        asked = self._asked.copy()
        tried = (step.attempt_of for step in self._history.job.steps if step.attempt_of and step.state != "withdrawn")
        if any(name not in asked and not is_inner(name) for name in tried):
            return True
        # The steps of this run that were not yet recorded when the one at hand was.
        later = list(asked.keys() - {step.name for step in steps})
        own = [step for step in steps if asked.get(step.name) is branch and branch.is_one_branch]
        # A wait is listed where it began, but the branch has gone on only when it ended.
        reached = max(((step.ended_on, step.order or 0) for step in own if step.ended_on), default=None)
        is_behind = may_be_inside = False
        for step in reversed(steps):
            if (other := asked.get(step.name)) is not None:
                is_behind |= other is branch and branch.is_one_branch
                if step.kind == "value":
                    may_be_inside = True
                    later.append(step.name)
            elif step.kind == "value":
                # No run asks again for a step inside one that has its result.
                is_earlier = is_behind or bool(reached and step.started_on and (step.started_on, step.order or 0) < reached)
                if not (is_answer(step) or (is_earlier and may_be_inside and step.state != "reopened")):
                    return True
            # Nor for the pauses between the tries of a step whose errors weren't recorded, once that has succeeded.
            elif step.kind != "sleep" or step.digest is None or step.digest not in map(digest_after, later):
                return True
        return False
