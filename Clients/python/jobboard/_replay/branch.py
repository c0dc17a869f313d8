"""What replay knows of the branch that makes a request: a thread, a pool's call, or a coroutine."""

from __future__ import annotations

from typing import NamedTuple

from jobboard._core import digests


def digest_after(step: str) -> str:
    """For a wait that follows the step with this name."""
    return digests.of_text(step.encode(errors="replace"))


class Branch:
    __slots__ = ("is_coroutine", "is_handler", "is_one_branch", "previous")

    def __init__(self, *, is_coroutine: bool, is_handler: bool, is_one_branch: bool) -> None:
        self.is_coroutine = is_coroutine
        #: It is the thread that has called the task.
        self.is_handler = is_handler
        #: False for a thread that may belong to an unknown pool, and run one branch after another.
        self.is_one_branch = is_one_branch
        #: The last step that the branch has asked for.
        self.previous: str | None = None

    @property
    def digest(self) -> str | None:
        """Tells the branch's next wait from those of other branches, since each step belongs to one."""
        return None if self.previous is None else digest_after(self.previous)


class Asking(NamedTuple):
    """The circumstances of a request for a wait."""

    branch: Branch
    #: Other branches may ask at the same time.
    has_company: bool
    #: The caller can let the other branches take their recorded steps, and then ask again.
    may_defer: bool
