"""How the processes of one worker take turns, so that a job that may have caused a crash is the worker's only job."""

from __future__ import annotations

import enum


class Turn(enum.Enum):
    #: Nobody wants to be alone.
    SHARED = enum.auto()
    #: Start nothing new, and finish what runs.
    WAIT = enum.auto()
    #: No other process is busy, and none will be until this one has given up its turn.
    ALONE = enum.auto()
