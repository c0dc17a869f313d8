from __future__ import annotations

from collections.abc import Callable
from typing import Any, Generic, TypeVar, cast

_T = TypeVar("_T")


class Lazy(Generic[_T]):
    """For a part of a run that most jobs don't need. Unlike with `cached_property`, two threads both get the first one made."""

    def __init__(self, make: Callable[[Any], _T]) -> None:
        self._make = make

    def __get__(self, instance: object, _: object = None) -> _T:
        return cast(_T, self if instance is None else vars(instance).setdefault(self._make.__name__, self._make(instance)))
