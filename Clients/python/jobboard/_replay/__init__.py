"""Decides what a workflow's requests get, without a thread, lock, clock, log or I/O. `Replay` is the way in."""
