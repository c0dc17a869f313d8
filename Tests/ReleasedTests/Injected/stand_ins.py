"""Private names that are gone from our packages, but that the tests of a release need only to set themselves up."""

from pkgutil import resolve_name
from types import ModuleType

from jobboard import _context, _journal
from jobboard._http import connections as _connections
from jobboard._nodes import free_port

#: Where the modules and names are that have moved.
_MOVED = {
    "Transport": "_http.transport:Transport",
    "_defaults": "_guesses.defaults",
    "is_plain_post": "_guesses.plain_posts:is_plain_post",
}


class _WithOldLimits(ModuleType):
    """Tests of 0.3.0 and 0.4.0 lower limits under their old names, such as `_MOST_BYTES`."""

    def __setattr__(self, name, value):
        vars(self).update({name: value, name.replace("_MOST_", "_MAX_"): value})


for module in _connections, _context, _journal:
    vars(module).update({name.replace("_MAX_", "_MOST_"): value for name, value in vars(module).items()})
    module.__class__ = _WithOldLimits


def _free_ports(count):
    """It was in `jobboard.testing` of 0.2.0."""
    return [free_port() for _ in range(count)]


def __getattr__(name):
    if name in _MOVED:
        return resolve_name(f"jobboard.{_MOVED[name]}")
    # The worker of 0.4.0 had these. Only tests that ask for them load and patch the worker.
    if name not in ("Wish", "solitude"):
        raise AttributeError(name)
    from jobboard._worker import core, quarantine, turns

    quarantine.Solitude, core.WorkerCore.wishes = quarantine.Quarantine, core.WorkerCore.turn_needs
    # The simulated jobs lack this field, which the core reads now.
    quarantine.max_lost_claims = lambda job: getattr(job, "max_lost_claims", None)
    return turns.TurnRequest if name == "Wish" else quarantine
