"""Pickles of 0.3.0 name this module."""

from jobboard._app import Task, TaskSchedule
from jobboard._core.posts import Post

__all__ = ["Post", "Task", "TaskSchedule"]
