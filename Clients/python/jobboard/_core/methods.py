from __future__ import annotations

import inspect
from collections.abc import Callable
from typing import Any, TypeVar

_F = TypeVar("_F", bound=Callable[..., Any])


def describes(call: Callable[..., Any], method: _F) -> _F:
    """Gives a client's method the name, docstring and signature of the call that it runs, for `help`."""
    signature = inspect.signature(call)
    _, *parameters = signature.parameters.values()
    kind, _, result = signature.return_annotation.partition("[")
    method.__name__ = method.__qualname__ = call.__name__
    method.__doc__ = call.__doc__
    method.__dict__["__signature__"] = inspect.Signature(
        [inspect.Parameter("self", inspect.Parameter.POSITIONAL_ONLY), *parameters],
        return_annotation=f"Iterator[{result}" if kind == "Stream" else result[:-1],
    )
    return method
