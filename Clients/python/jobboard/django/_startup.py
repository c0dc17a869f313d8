"""Notes what the process has before Django's apps are ready, to tell later what their startup has taken."""

from __future__ import annotations

from jobboard._guesses import startup as guess
from jobboard._worker import processes

# Django imports this after the settings and `LOGGING`, and before any app's `ready`.
_GIVEN = processes.inherited()
_EARLY = guess.Snapshot()


def early_threads() -> list[str]:
    """The names of the threads that the settings or an import have started, and that don't count as held."""
    return guess.early_threads(_EARLY)


def held_resource() -> str | None:
    return guess.held_resource(_EARLY, processes.descriptors() - _GIVEN)
