"""Makes a task's job, with the current trace and the changes of the app's hooks."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

from jobboard import _convert
from jobboard._core import omissions, values
from jobboard._core.posts import JobOptions, NewJob, Post
from jobboard._tasks.schedules import current_trace
from jobboard.errors import InvalidArgument

Hooks = Sequence[Callable[[Post], object]]


def make_job(
    name: str, board: str, details: Any, options: JobOptions, hooks: Hooks, converts: bool
) -> tuple[NewJob, JobOptions]:
    """Also returns the options as the hooks have left them. Only the hooks see `board`."""
    options = options.copy()
    is_chosen = "traceparent" in options
    trace = options.setdefault("traceparent", current_trace())
    if hooks:
        _apply(hooks, post := Post(name, board, details, options))
        details, options = post.details, post.options
    try:
        job = NewJob(name, details, **options)
    except InvalidArgument as error:
        raise error if converts else _convert.advised(error) from None
    advice = ", or annotate the parameter" + ("" if converts else " and set convert=True")
    values.refuse_changed_keys(details, job._details or b"", f"the arguments of {name}", advice)
    if converts:
        job._omissions = tuple(omissions.find(details))
        job._made = tuple(omissions.find_made(details))
    job._has_default_trace = not is_chosen and options.get("traceparent", trace) == trace
    return job, options


def _apply(hooks: Hooks, post: Post) -> None:
    name, board = post.name, post.board
    if post.options.get("tags") is not None:
        # A hook may append to it.
        post.options["tags"] = values.strings(post.options["tags"] or ())
    for hook in hooks:
        hook(post)
    if (post.name, post.board) != (name, board):
        raise InvalidArgument(f"a hook for posts can change the details and options of {name}, but not its name or board")
