"""Recognises a cluster that is too old for this library by its refusals, since only the role read may ask for its format."""

from __future__ import annotations

import re

from jobboard._core import default_limit
from jobboard.errors import InvalidArgument, JobboardError, NotFound, Outcome, Unsupported

#: The keys whose values the library makes itself, so a node that refuses one doesn't know it.
_OWN_KEYS = (default_limit.KEY, "at_most_once", "in_order", "on_trash", "unstarted", "strict", "hold", "handled", "unhandled")
#: The keys and the routes that came with format 7.
_NEW_KEYS = ("request", "inherit", "together")
_NEW_ROUTE = re.compile(r'/(emit|output|answer|post-with-signal|groups/(pause|resume))(\?[^"]*)?"')


def too_old(outcome: Outcome = "not_applied") -> Unsupported:
    text = "this cluster is older than format 6; upgrade its nodes to 0.6.0 and run 'jobboard upgrade finalize'"
    return Unsupported(text, outcome)


def _lacks_format_7(outcome: Outcome) -> Unsupported:
    text = "this cluster is older than format 7; upgrade its nodes to 0.7.0 and run 'jobboard upgrade finalize'"
    return Unsupported(text, outcome)


def explained(error: JobboardError) -> JobboardError:
    key = str(error.details.get("key")).rpartition(".")[2] if isinstance(error, InvalidArgument) else None
    # Only its words tell a missing route from a missing job. The test clock is an option, and another prefix is a wrong URL.
    lacks_route = isinstance(error, NotFound) and re.match(r'no such route: "/v1/(?!clock)', str(error))
    if key in _NEW_KEYS or (lacks_route and _NEW_ROUTE.search(str(error))):
        return _lacks_format_7(error.outcome)
    return too_old(error.outcome) if key in _OWN_KEYS or lacks_route else error
