"""Pickles of 0.3.0 name this module."""

from jobboard._app import Post, Task, TaskSchedule

__all__ = ["Post", "Task", "TaskSchedule"]
