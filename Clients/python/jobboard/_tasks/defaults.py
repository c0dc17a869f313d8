"""Decides which of a pydantic model's unset fields are left out of its JSON.

A field that is left out stays unset, which a partial update needs, but takes the reader's default. No JSON can give both, so the
model chooses with `__jobboard_defaults__`. Without that, the library guesses, and warns.
"""

from __future__ import annotations

import functools
import typing
from typing import Any

from jobboard._guesses import defaults as guess
from jobboard._rules import warn_once
from jobboard.errors import InvalidArgument

_OPTION = "__jobboard_defaults__"
_ADVICE = f'set {_OPTION} = "send" in the class to send all defaults, or "omit" to keep its fields unset'


def choice(model: type, sends_defaults: bool = False) -> str | None:
    if (chosen := getattr(model, _OPTION, None)) not in (None, "send", "omit"):
        raise InvalidArgument(f'{model.__name__}.{_OPTION} must be "send" or "omit"; got {chosen!r}')
    return chosen or ("send" if sends_defaults else None)


def can_be_omitted(field: Any) -> bool:
    """Not a union's tag, or a value from a factory such as `uuid4`. 0.4.0 left out all others."""
    is_tag = typing.get_origin(field.annotation) is typing.Literal and len(typing.get_args(field.annotation)) == 1
    return not is_tag and field.default_factory in (None, list, dict, set)


def is_omitted(model: Any, name: str, task: object, sends_defaults: bool = False) -> bool:
    """For an unset field that has its default, and can be omitted. `task`: the function that gets the model, if any."""
    if (chosen := choice(model, sends_defaults)) is not None:
        return chosen == "omit"
    return guess.is_better_omitted(model, name, task)


def warn_of_omitted(model: Any, name: str, *, is_argument: bool) -> None:
    """Only the task itself reads a step's result."""
    if choice(model) is not None:
        return
    if guess.is_computed(model, name):
        warn_once(f"{model.__name__}.{name} is unset and not sent, although a worker may compute another default; {_ADVICE}")
    elif is_argument and name in (names := _literal_defaults(model)):
        effect = f"a worker without this class lacks the defaults of {', '.join(names)}"
        warn_once(f"unset fields of {model.__name__} are not sent, so {effect}; {_ADVICE}")


def effect_of_sending(model: type, names: list[str]) -> str:
    fields = ", ".join(f"{model.__name__}.{name}" for name in names)
    risk = "which would expose a secret, or overwrite a value in a partial update"
    return f'the defaults of {fields} are stored in the job, {risk}; set {_OPTION} = "omit" in the class to stop that, or "send"'


@functools.lru_cache(maxsize=1024)
def _literal_defaults(model: Any) -> list[str]:
    """The fields that a reader would miss."""
    fields = model.model_fields.items()
    optional = [name for name, each in fields if not each.is_required() and each.default is not None and can_be_omitted(each)]
    return [] if guess.is_update(model) else [name for name in optional if is_omitted(model, name, None)]
