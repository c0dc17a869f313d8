"""Lets an app's hooks change a job before it is posted."""

from __future__ import annotations

from collections.abc import Callable, Iterable

from jobboard._core import values
from jobboard._core.posts import Post
from jobboard.errors import InvalidArgument


def apply_hooks(hooks: Iterable[Callable[[Post], object]], post: Post) -> None:
    name, board = post.name, post.board
    if post.options.get("tags") is not None:
        # A hook may append to it.
        post.options["tags"] = values.strings(post.options["tags"] or ())
    for hook in hooks:
        hook(post)
    if (post.name, post.board) != (name, board):
        raise InvalidArgument(f"a hook for posts can change the details and options of {name}, but not its name or board")
