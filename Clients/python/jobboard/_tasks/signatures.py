"""Reads the signatures of users' functions.

From Python 3.14 on, that evaluates their annotations, whose names may be defined later, or only for type checkers.
"""

from __future__ import annotations

import inspect
import sys
from collections.abc import Callable
from typing import Any

#: How the jobs of a task that takes a batch are posted.
ITEM = inspect.Signature([inspect.Parameter("item", inspect.Parameter.POSITIONAL_ONLY)])

if sys.version_info >= (3, 14):
    from annotationlib import Format

    def for_binding(function: Callable[..., Any]) -> inspect.Signature:
        """Its annotations may be texts."""
        try:
            # The function keeps the values, so an annotation that names a loop's variable doesn't change with it.
            return inspect.signature(function)
        except Exception:
            return inspect.signature(function, annotation_format=Format.STRING)

    def for_converting(function: Callable[..., Any]) -> inspect.Signature:
        """A name that is still missing is a forward reference, and spoils no other annotation."""
        return inspect.signature(function, annotation_format=Format.FORWARDREF)

else:
    for_binding = for_converting = inspect.signature


def accepts(function: Callable[..., Any], /, *args: Any, **kwargs: Any) -> bool:
    """Whether it can be called with these. One that has no signature, or a decorator's, may be."""
    try:
        signature = for_binding(function)
    except (TypeError, ValueError):
        return True
    try:
        signature.bind(*args, **kwargs)
    except TypeError:
        return hasattr(function, "__wrapped__")
    return True
