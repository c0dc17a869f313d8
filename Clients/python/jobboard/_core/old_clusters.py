"""Recognises a cluster that is too old for this library by its refusals, since only the role read may ask for its format."""

from __future__ import annotations

import re

from jobboard._core import default_limit
from jobboard.errors import InvalidArgument, JobboardError, NotFound, Outcome, Unsupported

#: The keys whose values the library makes itself, so a node that refuses one doesn't know it.
_OWN_KEYS = (default_limit.KEY, "at_most_once", "in_order", "on_trash", "unstarted", "strict", "hold", "handled", "unhandled")
#: The routes that some releases lack. Their `not_found` would say that the job is gone.
_LATER_ROUTES = re.compile(
    r"/jobs/[^/]+/(stored|parents|dependants|cancel|steps|restore-steps|restore-with-dependants|record|continue|wind-up)$"
    r"|/(signal|finish|groups|groups/set|schedules|schedule-times|schedules/[^/]+/set)$"
)


def too_old(outcome: Outcome = "not_applied") -> Unsupported:
    text = "this cluster is older than format 6; upgrade its nodes to 0.6.0 and run 'jobboard upgrade finalize'"
    return Unsupported(text, outcome)


def explained(error: JobboardError, path: str, *, has_history: bool) -> JobboardError:
    """`has_history`: the answer names its cluster, which that for an unknown route doesn't."""
    key = str(error.details.get("key")).rpartition(".")[2]
    lacks_key = isinstance(error, InvalidArgument) and key in _OWN_KEYS
    lacks_route = isinstance(error, NotFound) and not has_history and _LATER_ROUTES.search(path)
    return too_old(error.outcome) if lacks_key or lacks_route else error
