"""The worker, and the processes that run it."""
