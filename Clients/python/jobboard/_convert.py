"""Converts values to plain JSON and back by their annotations, with pydantic."""

from __future__ import annotations

import dataclasses
import functools
import importlib.util
import inspect
import itertools
import math
import operator
import sys
import types
import typing
from collections import deque
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from enum import Enum
from typing import TYPE_CHECKING, Any

from jobboard._core import omissions, values
from jobboard._rules import warn_once
from jobboard._tasks import defaults, signatures
from jobboard._tasks.defaults import fields as _fields
from jobboard.errors import InvalidArgument, JobboardError

if TYPE_CHECKING:
    from pydantic import TypeAdapter

Arguments = tuple[list[Any], dict[str, Any]]
#: A field of a model, by its class and name.
_Field = tuple[Any, str]
#: In an error's `details`: the value has a name, a member or a tag that this code doesn't know.
UNKNOWN = "is_unknown"
_UNKNOWN = {"enum", "literal_error", "union_tag_invalid", "extra_forbidden", "unexpected_keyword_argument"}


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
            try:
                self._adapter = _cached_adapter(kind, repr(kind))
            except TypeError:
                # Perhaps it only can't be hashed.
                self._adapter = _cached_adapter.__wrapped__(kind, "")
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
        value, plain = self._plain(value)
        unset = [field for field in self._compared(value, plain) if defaults.choice(field[0]) != "send"]
        if unset:
            plain = omissions.noted(self._lean(value, plain, unset), self._lean(value, plain, _omitted_by_choice(unset)))
        return defaults.with_factories_noted(value, plain)

    def _dumped(self, value: Any, **options: Any) -> Any:
        return self._adapter.dump_python(value, round_trip=True, by_alias=False, warnings=False, **options)

    def _plain(self, value: Any) -> tuple[Any, Any]:
        """The validated value, and its JSON."""
        try:
            value = self._adapter.validate_python(value, by_name=True)
            plain, exact = self._dumped(value, mode="json"), self._dumped(value)
        except ValueError as error:
            raise self._misfit(error) from None
        _refuse_losses(exact, plain, self._what)
        return value, plain

    def _compared(self, value: Any, plain: Any) -> list[_Field]:
        """Reads it back, since making a dataclass checks nothing, and the writer can do more about a misfit than the reader.

        Returns the fields that can be omitted.
        """
        pairs = list(_pairs(value, self.load(plain), self._what))
        if changes := [change for pair in pairs if (change := _change(*pair))]:
            # The last is the innermost.
            warn_once(f"in {self._what}, {changes[-1]}")
        unset = ((type(part), name) for part, *_ in pairs for name in _fields(part) if defaults.can_be_omitted(part, name))
        return list(dict.fromkeys(unset))

    def _lean(self, value: Any, plain: Any, unset: list[_Field]) -> Any:
        """Its JSON without these fields, except for those that a reader needs, as to tell the members of a union apart."""
        if not unset:
            return plain
        with suppress(InvalidArgument):
            return self._without(value, plain, unset)
        lean, omitted = plain, list[_Field]()
        for kind, name in unset:
            try:
                lean = self._without(value, plain, [*omitted, (kind, name)])
                omitted.append((kind, name))
            except InvalidArgument:
                if not defaults.literals(kind.model_fields[name]):
                    problem = f"{kind.__name__}.{name} is unset but sent, since the value would arrive changed without it"
                    warn_once(f"in {self._what}, {problem}; set it, or give a union a discriminator")
        return lean

    def _without(self, value: Any, plain: Any, unset: list[_Field]) -> Any:
        # It is a copy, whose fields can be unset.
        whole = self.load(plain)
        for part, copy, _ in _pairs(value, whole, self._what):
            for name in _fields(part):
                if (type(part), name) in unset and defaults.can_be_omitted(part, name):
                    copy.model_fields_set.discard(name)
        arrived = self.load(lean := self._dumped(whole, mode="json", exclude_unset=True))
        if _are_equal(arrived, whole) is False:
            # Private attributes and iterators differ after any transfer.
            has_types = all(type(first) is type(second) for first, second, _ in _pairs(whole, arrived, self._what))
            if not has_types or self._dumped(arrived, mode="json") != plain:
                raise InvalidArgument(f"{self._what} would arrive changed")
        return lean

    def dump_loosely(self, value: Any, omits_unset: bool = False) -> Any:
        """For the results of work that is done: a wrong annotation must not lose them. `omits_unset`: if a model asks for it."""
        plain = None
        try:
            valid, plain = self._plain(value)
            unset = [] if self._is_missing else self._compared(valid, plain)
            return self._lean(valid, plain, _omitted_by_choice(unset)) if omits_unset else plain
        except Exception as error:
            plain = Type(Any, self._what)._plain(value)[1] if plain is None else plain
            warn_once(f"{error}; it is stored as it is")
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
        text = "; ".join(problems[:5]) + (f"; and {len(problems) - 5} more" if len(problems) > 5 else "")
        return InvalidArgument(text, details={UNKNOWN: any(each["type"] in _UNKNOWN for each in error.errors())})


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


def _omitted_by_choice(unset: list[_Field]) -> list[_Field]:
    return [field for field in unset if defaults.choice(field[0]) == "omit"]


def _pairs(sent: Any, arrived: Any, path: str) -> Iterator[tuple[Any, Any, str]]:
    """A value and all its parts, each beside what it has become."""
    yield sent, arrived, path
    parts: Iterable[tuple[object, Any, Any]] = ()
    if isinstance(sent, Mapping) and isinstance(arrived, Mapping):
        parts = ((key, value, arrived[key]) for key, value in sent.items() if key in arrived)
    elif isinstance(sent, list | tuple | deque) and isinstance(arrived, list | tuple | deque):
        parts = zip(itertools.count(), sent, arrived, strict=False)
    elif type(arrived) is type(sent):
        names = [each.name for each in dataclasses.fields(sent)] if dataclasses.is_dataclass(sent) else _fields(sent)
        parts = ((name, getattr(sent, name, None), getattr(arrived, name, None)) for name in names)
    for key, old, new in parts:
        yield from _pairs(old, new, f"{path}.{key}")


def _are_equal(first: Any, second: Any) -> bool | None:
    """None if there is no telling, as with arrays."""
    with suppress(Exception):
        return bool(first == second)
    return None


def _change(sent: Any, arrived: Any, path: str) -> str | None:
    """What JSON has altered, without the parts. Another type is an error: a subclass, a twin in a union, a date under `Any`."""
    kind, is_text = type(sent).__name__, isinstance(arrived, str) and not isinstance(sent, str | bytes)
    if type(arrived) is not type(sent) and (_fields(sent) or dataclasses.is_dataclass(sent) or is_text):
        kinds = f"of type {kind}, but would arrive as {type(arrived).__name__}"
        raise InvalidArgument(f"{path} is {kinds}; annotate its exact type, or give a union a discriminator")
    if isinstance(sent, Mapping) and isinstance(arrived, Mapping):
        if any(isinstance(new, str) and not isinstance(old, str) for old, new in zip(sent, arrived, strict=False)):
            raise InvalidArgument(f"{path} has keys that would arrive as text; annotate their type")
    elif hasattr(getattr(sent, "tzinfo", None), "key") and getattr(arrived, "tzinfo", None) != sent.tzinfo:
        return "a time zone arrives as a fixed offset"
    # An iterator differs from any other.
    is_changed = _are_equal(sent, arrived) is False and not isinstance(sent, Iterator)
    return f"a value of type {kind} arrives changed" if is_changed or (isinstance(sent, Enum) and sent is not arrived) else None


def annotated(function: Callable[..., Any], annotation: Any, what: str) -> Type:
    return Type(_resolved(function, annotation, what), what)


def _resolved(function: Callable[..., Any], annotation: Any, what: str) -> Any:
    """One of a function's annotations."""
    if annotation is inspect.Parameter.empty:
        return annotation
    while isinstance(function := inspect.unwrap(function), functools.partial):
        function = function.func
    names = getattr(function, "__globals__", None) or vars(sys.modules[function.__module__])
    try:
        hints = typing.get_type_hints(types.SimpleNamespace(__annotations__={"it": annotation}), names, include_extras=True)
    except NameError as error:
        raise InvalidArgument(f"{what} can't be converted: {error} at the top level of its module") from None
    return hints["it"]


def result_of(function: Callable[..., Any], what: str) -> Type:
    """The type that a function says it returns."""
    try:
        annotation = function if isinstance(function, type) else signatures.for_converting(function).return_annotation
    except ValueError:
        annotation = inspect.Parameter.empty
    return annotated(function, annotation, what)


class Converter:
    """For one task. Annotations are resolved at their first use, when the names in them are defined."""

    def __init__(self, function: Callable[..., Any], takes_context: bool = False) -> None:
        require_pydantic()
        self._function = function
        self.signature = inspect.Signature(list(signatures.for_binding(function).parameters.values())[takes_context:])

    @functools.cached_property
    def result(self) -> Type:
        return result_of(self._function, "the result")

    @functools.cached_property
    def _types(self) -> dict[object, Type]:
        """By position and by name. `int` stands for all other positions, and `str` for all other names."""
        found: dict[object, Type] = {}
        resolved = signatures.for_converting(self._function).parameters
        for index, (name, each) in enumerate(self.signature.parameters.items()):
            # In the order of the kinds, which is that of a signature.
            keys = ((index,), (index, name), (int,), (name,), (str,))[each.kind]
            found |= dict.fromkeys(keys, annotated(self._function, resolved[name].annotation, name))
        return found

    def _apply(self, change: Callable[[Type, Any], Any], args: Sequence[Any], kwargs: Mapping[str, Any]) -> Arguments:
        def changed(key: int | str, value: Any) -> Any:
            if (kind := self._types.get(key) or self._types.get(type(key))) is None:
                raise InvalidArgument(f"{key}: there is no such parameter", details={UNKNOWN: True})
            return change(kind, value)

        return [changed(*each) for each in enumerate(args)], {name: changed(name, value) for name, value in kwargs.items()}

    def check(self) -> None:
        """Raises an error for an annotation that can't be used."""
        _ = self._types, self.result

    def dump(self, args: Sequence[Any], kwargs: Mapping[str, Any]) -> Arguments:
        self.check()
        return self._apply(Type.dump, args, kwargs)

    def load(self, args: Sequence[Any], kwargs: Mapping[str, Any]) -> Arguments:
        arguments = self._apply(Type.load, args, kwargs)
        given = self.signature.bind_partial(*args, **kwargs).arguments if args else kwargs
        for name, each in self.signature.parameters.items():
            if each.default is each.empty and each.kind not in (each.VAR_POSITIONAL, each.VAR_KEYWORD) and name not in given:
                raise InvalidArgument(f"{name}: Field required")
        return arguments

    def lacks_only_parameters(self, args: Sequence[Any], kwargs: Mapping[str, Any]) -> bool:
        """Whether some arguments are unknown and the others fit, as when a newer task has another parameter."""
        known_args = [value for index, value in enumerate(args) if index in self._types or int in self._types]
        known_kwargs = {name: value for name, value in kwargs.items() if name in self._types or str in self._types}
        if len(known_args) + len(known_kwargs) == len(args) + len(kwargs):
            return False
        try:
            self.load(known_args, known_kwargs)
        except (InvalidArgument, TypeError):
            return False
        return True


class ItemConverter(Converter):
    """For a task that takes a batch. Its annotations are lists of what one job has."""

    def __init__(self, function: Callable[..., Any]) -> None:
        super().__init__(function)
        self.signature = signatures.ITEM

    @functools.cached_property
    def item(self) -> Type:
        first, *_ = signatures.for_converting(self._function).parameters.values()
        return Type(_element(_resolved(self._function, first.annotation, first.name), first.name), "item")

    @functools.cached_property
    def result(self) -> Type:
        returned = _resolved(self._function, signatures.for_converting(self._function).return_annotation, "the result")
        kinds = [each if each is types.NoneType else _element(each, "the result") for each in _members(returned)]
        members = (Any if each is inspect.Parameter.empty else each for kind in kinds for each in _members(kind))
        results = [each for each in members if not _is_exception(each)]
        return Type(functools.reduce(operator.or_, results or [None]), "the result")

    @functools.cached_property
    def _types(self) -> dict[object, Type]:
        return {0: self.item}


def _members(kind: Any) -> tuple[Any, ...]:
    return typing.get_args(kind) if typing.get_origin(kind) in (typing.Union, types.UnionType) else (kind,)


def _is_exception(kind: Any) -> bool:
    return typing.get_origin(kind) is None and isinstance(kind, type) and issubclass(kind, BaseException)


def _element(kind: Any, what: str) -> Any:
    if kind not in (inspect.Parameter.empty, Any) and (typing.get_origin(kind) or kind) not in (list, Sequence):
        raise InvalidArgument(f"{what} can't be converted: a task that takes a batch must annotate it as a list, not {kind}")
    return next(iter(typing.get_args(kind)), inspect.Parameter.empty)


def advised(error: JobboardError) -> JobboardError:
    """For a value of a task without `convert`."""
    if isinstance(error.__context__, TypeError):
        return InvalidArgument(f"{error}; for dates, Decimals, dataclasses and models, set convert=True on the task or the app")
    return error
