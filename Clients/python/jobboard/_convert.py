"""Converts values to plain JSON and back by their annotations, with pydantic."""

from __future__ import annotations

import dataclasses
import functools
import importlib.util
import inspect
import math
import sys
import types
import typing
from collections.abc import Callable, Collection, Iterable, Mapping
from typing import TYPE_CHECKING, Any

from jobboard._core import values
from jobboard._core.calls import log
from jobboard.errors import InvalidArgument

if TYPE_CHECKING:
    from pydantic import TypeAdapter


def require_pydantic() -> None:
    if "pydantic" not in sys.modules and importlib.util.find_spec("pydantic") is None:
        raise ImportError("converting values needs pydantic; install jobboard with the extra 'pydantic'")


@functools.lru_cache(maxsize=256)
def _cached_adapter(kind: Any, _spelling: str) -> TypeAdapter[Any]:
    """Unions are equal in any order, but the order decides what a value becomes."""
    from pydantic import TypeAdapter

    return TypeAdapter(kind)


class Type:
    """An annotation. `what` names the value in errors."""

    def __init__(self, kind: Any, what: str) -> None:
        require_pydantic()
        self._what, self._is_missing = what, kind is inspect.Parameter.empty
        kind = Any if self._is_missing else kind
        try:
            make = _cached_adapter if _is_hashable(kind) else _cached_adapter.__wrapped__
            self._adapter = make(kind, repr(kind))
        except (TypeError, NameError, RuntimeError) as error:
            raise InvalidArgument(f"{what} can't be converted: {str(error).partition('. ')[0]}") from None

    def dump(self, value: Any) -> Any:
        """For an argument, which must arrive as it was posted."""
        if self._is_missing:
            try:
                values.encode(value, self._what)
            except InvalidArgument as error:
                raise InvalidArgument(f"{error}; annotate its parameter to have it converted") from None
            return value
        # Making a dataclass checks nothing, and the poster can do more about a misfit than the worker.
        _refuse_changes(value, self.load(plain := self._plain(value)), self._what)
        return plain

    def _plain(self, value: Any) -> Any:
        try:
            value = self._adapter.validate_python(value, by_name=True)
            dump = functools.partial(self._adapter.dump_python, value, round_trip=True, by_alias=False, warnings=False)
            plain, exact = dump(mode="json"), dump()
        except ValueError as error:
            raise self._misfit(error) from None
        _refuse_losses(exact, plain, self._what)
        return plain

    def dump_loosely(self, value: Any) -> Any:
        """For the results of work that is done: a wrong annotation must not lose them."""
        try:
            return self._plain(value)
        except InvalidArgument as error:
            plain = Type(Any, self._what)._plain(value)
            log.warning("%s; it is stored as it is", error)
            return plain

    def load(self, plain: Any) -> Any:
        try:
            # From JSON, since strict models take dates and the like only there.
            return self._adapter.validate_json(values.encode(plain, self._what), by_name=True)
        except ValueError as error:
            raise self._misfit(error) from None

    def _misfit(self, error: ValueError) -> InvalidArgument:
        from pydantic import ValidationError

        if not isinstance(error, ValidationError):
            return InvalidArgument(f"{self._what} can't be converted: {error}")
        # Without the values, which may be secret.
        problems = [f"{'.'.join(map(str, [self._what, *each['loc']]))}: {each['msg']}" for each in error.errors()]
        return InvalidArgument("; ".join(problems[:5]) + (f"; and {len(problems) - 5} more" if len(problems) > 5 else ""))


def _refuse_losses(exact: Any, plain: Any, path: str) -> None:
    """pydantic writes asterisks for a secret, and null for a NaN that has no annotation."""
    if isinstance(plain, dict) and isinstance(exact, Mapping):
        for (key, member), original in zip(plain.items(), exact.values(), strict=False):
            _refuse_losses(original, member, f"{path}.{key}")
    elif isinstance(plain, list) and isinstance(exact, Collection):
        for index, (item, original) in enumerate(zip(plain, exact, strict=False)):
            _refuse_losses(original, item, f"{path}.{index}")
    elif plain is None and isinstance(exact, float) and not math.isfinite(exact):
        raise InvalidArgument(f"{path} can't be encoded as JSON, which has no {exact}")
    elif hasattr(exact, "get_secret_value") and exact.get_secret_value() and plain == str(exact).removeprefix("b").strip("'"):
        raise InvalidArgument(f"{path} is a secret, which would arrive as asterisks; pass its value or a reference")


def _refuse_changes(sent: Any, arrived: Any, path: str) -> None:
    """JSON has no type tags, so a subclass, a twin in a union and a date under `Any` would arrive as something else."""
    parts: Iterable[tuple[object, Any, Any]] = ()
    has_fields = dataclasses.is_dataclass(sent) or hasattr(type(sent), "model_fields")
    if isinstance(sent, Mapping) and isinstance(arrived, Mapping):
        if any(isinstance(new, str) and not isinstance(old, str) for old, new in zip(sent, arrived, strict=False)):
            raise InvalidArgument(f"{path} has keys that would arrive as text; annotate their type")
        parts = ((key, value, arrived[key]) for key, value in sent.items() if key in arrived)
    elif isinstance(sent, list | tuple) and isinstance(arrived, list | tuple):
        parts = ((index, *pair) for index, pair in enumerate(zip(sent, arrived, strict=False)))
    elif has_fields and type(arrived) is type(sent):
        names = [each.name for each in dataclasses.fields(sent)] if dataclasses.is_dataclass(sent) else type(sent).model_fields
        parts = ((name, getattr(sent, name, None), getattr(arrived, name, None)) for name in names)
    elif has_fields or (isinstance(arrived, str) and not isinstance(sent, str | bytes)):
        kinds = f"of type {type(sent).__name__}, but would arrive as {type(arrived).__name__}"
        raise InvalidArgument(f"{path} is {kinds}; annotate its exact type, or give a union a discriminator")
    for key, old, new in parts:
        _refuse_changes(old, new, f"{path}.{key}")


def _is_hashable(kind: Any) -> bool:
    try:
        hash(kind)
    except TypeError:
        return False
    return True


def annotated(function: Callable[..., Any], annotation: Any, what: str) -> Type:
    """Resolves one of a function's annotations."""
    if annotation is inspect.Parameter.empty:
        return Type(annotation, what)
    while isinstance(function := inspect.unwrap(function), functools.partial):
        function = function.func
    names = getattr(function, "__globals__", None) or vars(sys.modules[function.__module__])
    try:
        hints = typing.get_type_hints(types.SimpleNamespace(__annotations__={"it": annotation}), names, include_extras=True)
    except NameError as error:
        raise InvalidArgument(f"{what} can't be converted: {error} at the top level of its module") from None
    return Type(hints["it"], what)


def result_of(function: Callable[..., Any], what: str) -> Type:
    """The type that a function says it returns."""
    try:
        annotation = function if isinstance(function, type) else inspect.signature(function).return_annotation
    except ValueError:
        annotation = inspect.Parameter.empty
    return annotated(function, annotation, what)


class Converter:
    """For one task. Annotations are resolved at their first use, when the names in them are defined."""

    def __init__(self, function: Callable[..., Any]) -> None:
        require_pydantic()
        self._function = function
        self._parameters = inspect.signature(function).parameters

    @functools.cached_property
    def result(self) -> Type:
        return result_of(self._function, "the result")

    @functools.cached_property
    def _types(self) -> dict[str | None, Type]:
        """None stands for the parameter that takes all other keywords."""
        return {
            None if each.kind == each.VAR_KEYWORD else name: annotated(self._function, each.annotation, name)
            for name, each in self._parameters.items()
        }

    def _type(self, name: str) -> Type:
        if (found := self._types.get(name) or self._types.get(None)) is None:
            raise InvalidArgument(f"{name}: there is no such parameter")
        return found

    def check(self) -> None:
        """Raises an error for an annotation that can't be used."""
        _ = self._types, self.result

    def dump(self, arguments: Mapping[str, Any]) -> dict[str, Any]:
        self.check()
        return {name: self._type(name).dump(value) for name, value in arguments.items()}

    def load(self, details: Mapping[str, Any]) -> dict[str, Any]:
        arguments = {name: self._type(name).load(value) for name, value in details.items()}
        for name, each in self._parameters.items():
            if each.default is each.empty and each.kind != each.VAR_KEYWORD and name not in details:
                raise InvalidArgument(f"{name}: Field required")
        return arguments


def advised(error: InvalidArgument) -> InvalidArgument:
    """For a value of a task without `convert`."""
    if isinstance(error.__context__, TypeError):
        return InvalidArgument(f"{error}; for dates, Decimals, dataclasses and models, set convert=True on the task or the app")
    return error
