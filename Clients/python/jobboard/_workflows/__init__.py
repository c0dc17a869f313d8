"""Carries out what `_replay` decides: it calls steps' functions, sends their records, and blocks threads and coroutines."""
