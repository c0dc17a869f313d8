"""Guesses whether a function is one that a reload or a test has defined again, from its code, closure and source lines."""

from __future__ import annotations

import inspect
import linecache
from collections.abc import Callable
from types import FunctionType
from typing import Any


def is_same_task(earlier: Callable[..., Any], later: Callable[..., Any]) -> bool:
    """For two functions with one qualified name."""
    if _are_alike(earlier, later):
        return True
    first, second = inspect.unwrap(earlier), inspect.unwrap(later)
    if not isinstance(first, FunctionType) or not isinstance(second, FunctionType) or "<" in first.__qualname__:
        return False
    # A reload or a notebook's cell compiles the function again. A loop doesn't, and a duplicate has both in one file.
    old, new = first.__code__, second.__code__
    if old is new:
        return False
    if old.co_filename != new.co_filename or old.co_firstlineno == new.co_firstlineno:
        return True
    linecache.checkcache(new.co_filename)
    heads = (f"def {new.co_name}(", f"async def {new.co_name}(")
    return sum(line.lstrip().startswith(heads) for line in linecache.getlines(new.co_filename)) < 2


def _are_alike(first: object, second: object, depth: int = 0) -> bool:
    """Functions are alike if they have the same code and have captured the same values."""
    if first is second:
        return True
    if isinstance(first, FunctionType) and isinstance(second, FunctionType):
        ours, theirs = _captured(first), _captured(second)
        is_comparable = first.__code__ is second.__code__ and len(ours) == len(theirs) and depth < 4
        return is_comparable and all(_are_alike(one, other, depth + 1) for one, other in zip(ours, theirs, strict=True))
    # Two empty lists are equal too, but not interchangeable.
    is_plain = type(first) is type(second) and (isinstance(first, str | bytes | int | float) or inspect.ismethod(first))
    return is_plain and first == second


def _captured(function: FunctionType) -> list[object]:
    found: list[object] = [*(function.__defaults__ or ()), *(function.__kwdefaults__ or {}).values()]
    for cell in function.__closure__ or ():
        try:
            found.append(cell.cell_contents)
        except ValueError:
            # It is assigned later.
            found.append(object())
    return found
