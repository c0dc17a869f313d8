"""What later runs recognise a child or a wait by."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Container

from jobboard._core import omissions, values
from jobboard._core.posts import NewJob

_canonical = json.JSONEncoder(ensure_ascii=False, separators=(",", ":"), sort_keys=True)
_decoder = json.JSONDecoder(parse_float=lambda text: int(number) if (number := float(text)).is_integer() else number)


def of_text(text: bytes) -> str:
    return hashlib.sha256(text).hexdigest()[:16]


def _with_name(job: NewJob, details: bytes) -> str:
    return of_text(b"%s\n%s" % (str(job.fields["name"]).encode(errors="replace"), details))


def _of(job: NewJob, details: bytes) -> str:
    return _with_name(job, _canonical.encode(_decoder.decode(details.decode())).encode())


def of_child(job: NewJob) -> str:
    """All libraries give the same one for the same name and details."""
    return job._digest or _of(job, job._details or b"null")


def with_defaults(job: NewJob, fields: Container[omissions.Field]) -> str:
    """As if its details had the defaults of these fields."""
    return _of(job, values.encode(omissions.restore(values.decode(job._details or b"null"), job._omissions, fields)))


def is_of(job: NewJob, digest: str) -> bool:
    # Details are often canonical as they are.
    return _with_name(job, job._details or b"null") == digest or of_child(job) == digest
