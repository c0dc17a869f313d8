"""Errors that every run would meet again, such as a step's name used twice. They trash the job unless the task catches them."""

from __future__ import annotations

import traceback
from collections.abc import Iterator
from contextlib import contextmanager

from jobboard._core.requests import is_proxy_limit

#: The attributes that mark such an error, and name the steps that it comes from.
FINAL = "_jobboard_is_final"
_STEPS = "_jobboard_steps"


def final(error: Exception) -> Exception:
    setattr(error, FINAL, True)
    return error


def of_steps(error: Exception, names: list[str]) -> Exception:
    """The final error that these recorded steps raise."""
    setattr(error, _STEPS, names)
    return final(error)


def steps_behind(error: BaseException) -> list[str]:
    """The recorded steps behind the error, its group's members and their causes. What was merely being handled doesn't count."""
    names: dict[str, None] = {}
    found = [error]
    for each in found:
        for member in with_members(each):
            # A cause is the user's, and its `__getattr__` may do anything.
            names |= dict.fromkeys(vars(member).get(_STEPS, ()))
            if member.__cause__ is not None and not any(member.__cause__ is other for other in found):
                found.append(member.__cause__)
    return list(names)


class FinalErrors(set[str]):
    """The summaries of those among a run's final errors that are mistakes, which the task should not catch."""

    def mark(self, error: Exception) -> Exception:
        if is_proxy_limit(error):
            return error
        self.add(summary(error))
        return final(error)

    @contextmanager
    def marking(self, kinds: type[Exception] | tuple[type[Exception], ...] = Exception) -> Iterator[None]:
        try:
            yield
        except kinds as error:
            self.mark(error)
            raise


def handled_steps(error: BaseException) -> list[str]:
    """The recorded steps whose errors were being handled when this error was raised."""
    chain = [error]
    while (earlier := chain[-1].__context__) is not None and not any(earlier is each for each in chain):
        chain.append(earlier)
    return [name for each in chain[1:] for name in steps_behind(each)]


def summary(error: BaseException) -> str:
    """An error's class and message, even if its `__str__` is broken."""
    return "".join(traceback.format_exception_only(error)).strip()


def is_group(error: BaseException) -> bool:
    """Python 3.10 has groups only as a package."""
    return any(kind.__name__ == "BaseExceptionGroup" for kind in type(error).__mro__)


def with_members(error: BaseException) -> Iterator[BaseException]:
    yield error
    if is_group(error):
        for member in getattr(error, "exceptions", ()):
            yield from with_members(member)
