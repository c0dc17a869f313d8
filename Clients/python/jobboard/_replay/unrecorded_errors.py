"""Jobs that were begun by a worker which didn't record their steps' errors.

Such a run may have caught the error of "charge", and recorded "invoice". A later run would try "charge" again, and do both.
"""

from __future__ import annotations

from jobboard._replay.branch import Branch
from jobboard._replay.history import INTERNAL, History
from jobboard.models import Step

_UNDONE = ("withdrawn", "reopened")


class LaterSteps:
    """The recorded steps that lie beyond the place which each branch has reached."""

    def __init__(self, history: History, asked: dict[str, Branch]) -> None:
        self._history = history
        self._asked = asked
        self._steps = [step for step in history.claimed_steps() if not INTERNAL.match(step.name)]
        self._ends = {step.name: end for end, step in enumerate(self._steps, 1)}
        #: How many steps each branch has behind it, and how many all have.
        self._reached: dict[Branch, int] = {}
        self._common = 0

    def note_asked(self, name: str, branch: Branch) -> None:
        self._reached[branch] = max(self._reached.get(branch, 0), self._ends.get(name, 0))

    def note_alone(self) -> None:
        """The run has only one branch now, so all that follows comes after the steps that it has asked for."""
        self._common = max(self._reached.values(), default=0)

    def _unasked(self, branch: Branch) -> Step | None:
        # An earlier call in a pool's thread says nothing about this one.
        later = self._steps[max(self._reached.get(branch, 0) if branch.is_one_branch else 0, self._common) :]
        return next((step for step in later if step.name not in self._asked and step.state not in _UNDONE), None)

    def reason(self, name: str) -> str | None:
        """Why the new step with this name must not begin, unless other branches ask for their steps."""
        if (step := self._unasked(self._asked[name])) is None:
            return None
        fact = f"the step {name!r} would begin although the job has gone on to {step.name!r}"
        restore = self._history.restore_command(step.name)
        repeat = f"Only if it should run as well as {step.name!r}, cancel the job and run: {restore} (or with --afresh)"
        ways_on = f"skip it for this job with run.version. {repeat}"
        return f"{fact}, perhaps after an error that was caught and not recorded; {ways_on}"
