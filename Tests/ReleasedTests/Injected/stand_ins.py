"""Private names that are gone from our packages, but that the tests of a release need only to set themselves up."""

from pkgutil import resolve_name
from types import ModuleType

from jobboard import _context
from jobboard._http import connections as _connections
from jobboard._nodes import free_port
from jobboard._replay import room as _journal
from jobboard._tasks import run_state

#: Where the modules and names are that have moved.
_MOVED = {
    "Transport": "_http.transport:Transport",
    "Journal": "_workflows.journal:Journal",
    "WaitJournal": "_workflows.journal:Journal",
    "Workflow": "_workflows.workflow:Workflow",
    "_parking": "_workflows.parking",
    "_polling": "_workflows.polling",
    "_run_state": "_workflows.open_steps",
    "_waiting_threads": "_workflows.waiting_threads",
    "_defaults": "_guesses.defaults",
    "is_plain_post": "_guesses.plain_posts:is_plain_post",
}


class _WithOldLimits(ModuleType):
    """Tests of 0.3.0 and 0.4.0 lower limits under their old names, such as `_MOST_BYTES`."""

    def __setattr__(self, name, value):
        vars(self).update({name: value, name.replace("_MOST_", "_MAX_"): value})


class _WithDelayLimit(ModuleType):
    """Tests of 0.4.0 and 0.5.0 lower this limit in the module that had it."""

    def __setattr__(self, name, value):
        vars(self)[name] = value
        if name in ("_MOST_DELAYS", "_MAX_DELAYS"):
            run_state._MAX_DELAYS = value


_context._MOST_DELAYS = _context._MAX_DELAYS = run_state._MAX_DELAYS
_context.__class__ = _WithDelayLimit
for module in _connections, _journal:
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
