"""The clients' methods are generated, but behave like written ones."""

import inspect
from unittest import mock

import jobboard
import pytest


def test_a_subclass_keeps_what_it_overrides(direct):
    class Doubling(jobboard.Client):
        def count(self):
            return 2 * super().count()

    class Derived(Doubling):
        pass

    with Derived(direct.urls).using(board=direct.board) as client:
        client.post("x")
        assert client.count() == 2


@pytest.mark.parametrize("kind", [jobboard.Client, jobboard.Session, jobboard.AsyncClient, jobboard.AsyncSession])
def test_tools_see_their_kind_and_signature(kind):
    is_async = kind.__name__.startswith("Async")
    assert inspect.iscoroutinefunction(kind.claim) == isinstance(mock.Mock(spec=kind).claim, mock.AsyncMock) == is_async
    assert list(inspect.signature(kind.claim).parameters)[:3] == ["self", "job", "who"]
