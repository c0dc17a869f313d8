"""Errors that every run would meet again, such as a step's name used twice. They trash the job unless the task catches them."""

from __future__ import annotations

import traceback
from collections.abc import Iterator
from contextlib import contextmanager

from jobboard._core.requests import is_proxy_limit

#: The attributes that mark such an error, and name the steps that it comes from.
FINAL = "_jobboard_is_final"
_STEPS = "_jobboard_steps"
_REFUSAL = "_jobboard_is_refusal"


def final(error: Exception) -> Exception:
    setattr(error, FINAL, True)
    return error


def of_steps(error: Exception, names: list[str]) -> Exception:
    """The final error that these recorded steps raise."""
    setattr(error, _STEPS, names)
    return final(error)


def refusal(error: Exception) -> Exception:
    """Marks the error for a request that only other code can avoid. If it ends a job that has steps, the job is held."""
    setattr(error, _REFUSAL, True)
    return error


def is_refusal(error: BaseException) -> bool:
    # A cause is the user's, and its `__getattr__` may do anything.
    return _REFUSAL in vars(error)


def with_causes(error: BaseException) -> Iterator[BaseException]:
    """The error, its group's members and their causes. What was merely being handled doesn't count."""
    found = [error]
    for each in found:
        for member in with_members(each):
            yield member
            if member.__cause__ is not None and not any(member.__cause__ is other for other in found):
                found.append(member.__cause__)


def steps_behind(error: BaseException) -> list[str]:
    """The recorded steps that the error comes from."""
    return list(dict.fromkeys(name for each in with_causes(error) for name in vars(each).get(_STEPS, ())))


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
