"""What later runs recognise a child or a wait by."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Container, Iterable
from typing import Any, NamedTuple

from jobboard._core import omissions, values
from jobboard._core.posts import NewJob

_canonical = json.JSONEncoder(ensure_ascii=False, separators=(",", ":"), sort_keys=True)
_decoder = json.JSONDecoder(parse_float=lambda text: int(number) if (number := float(text)).is_integer() else number)
#: The members of a Django task's details.
_ENVELOPE = {"args", "kwargs", "queue_name", "priority", "run_after"}
#: The hex digits of each hash in a fingerprint.
_DIGITS = 8


def of_text(text: bytes) -> str:
    return hashlib.sha256(text).hexdigest()[:16]


def _with_name(job: NewJob, details: bytes) -> str:
    return of_text(b"%s\n%s" % (str(job.fields["name"]).encode(errors="replace"), details))


def _of(job: NewJob, details: bytes, made: Iterable[omissions.Made] = ()) -> str:
    return _with_name(job, _canonical.encode(omissions.without(_decoder.decode(details.decode()), made)).encode())


def of_child(job: NewJob) -> str:
    """All libraries give the same one for the same name and details. A value from a factory differs in each run."""
    return job._digest or _of(job, job._details or b"null", [each for each in job._made if each.is_certain])


def with_defaults(job: NewJob, fields: Container[omissions.Field]) -> str:
    """As if its details had the defaults of these fields, and with the values from factories."""
    return _of(job, values.encode(omissions.restore(values.decode(job._details or b"null"), job._omissions, fields)))


def is_of(job: NewJob, digest: str) -> bool:
    # Details are often canonical as they are.
    return _with_name(job, job._details or b"null") == digest or of_child(job) == digest


class Fingerprint(NamedTuple):
    """The hash of a child's task, and those of its arguments' values by those of their names."""

    task: str
    arguments: dict[str, str]

    @classmethod
    def read(cls, text: str) -> Fingerprint:
        task, *rest = (text[start : start + _DIGITS] for start in range(0, len(text), _DIGITS))
        return cls(task, dict(zip(rest[::2], rest[1::2], strict=False)))

    @property
    def text(self) -> str:
        return self.task + "".join(name + value for name, value in self.arguments.items())

    def values(self, names: Iterable[str]) -> tuple[str, ...]:
        return tuple(self.arguments[name] for name in names)

    def fits(self, other: Fingerprint) -> bool:
        return self.task == other.task and all(other.arguments.get(name, own) == own for name, own in self.arguments.items())


def _short(text: str) -> str:
    return of_text(text.encode(errors="replace"))[:_DIGITS]


def _arguments(job: NewJob, details: dict[str, Any]) -> dict[str, Any]:
    if details.keys() >= _ENVELOPE and isinstance(details["args"], list) and isinstance(details["kwargs"], dict):
        names = job._positional_names
        return {names.get(index, str(index)): value for index, value in enumerate(details["args"])} | details["kwargs"]
    return details


def fingerprint(job: NewJob) -> Fingerprint | None:
    """None if its details are no object."""
    details = omissions.without(_decoder.decode((job._details or b"null").decode()), job._made)
    if not isinstance(details, dict | None):
        return None
    arguments = _arguments(job, details or {})
    hashes = {_short(name): _short(_canonical.encode(arguments[name])) for name in sorted(arguments)}
    return Fingerprint(_short(str(job.fields["name"])), hashes)
