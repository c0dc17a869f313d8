from __future__ import annotations

import os
from collections.abc import Callable
from typing import Generic, TypeVar

_T = TypeVar("_T")


class PerProcess(Generic[_T]):
    """A value that a forked child doesn't share with its parent.

    It compares process ids, because some servers fork without running Python's fork hooks.
    """

    def __init__(self, make: Callable[[], _T]) -> None:
        self._make = make
        self._values: dict[int, _T] = {}
        # Kept, so that no finalizer in the child touches the parent's connections.
        self._inherited: list[_T | None] = []

    def get(self) -> _T:
        pid = os.getpid()
        if pid not in self._values:
            self._inherited += [self._values.pop(other, None) for other in list(self._values) if other != pid]
            self._values.setdefault(pid, self._make())
        return self._values[pid]
