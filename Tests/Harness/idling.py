"""Shows that idle workers add nothing to the log."""

from contextlib import contextmanager

from jobboard._core import calls
from jobboard._nodes import wait_for


@contextmanager
def unchanged_log(client):
    """Fails if the block adds an entry. The cluster must be a single node, since an election adds one."""

    def status():
        return client._transport.run(calls.get(client._cluster, "/v1/cluster"))

    def has_plans():
        return all(status().get("archive", {}).get(part, {}).get("first_position") for part in ("events", "finished"))

    # A new node logs them once, at a moment of its own.
    wait_for(has_plans, "the archive's plans")
    before = status()["last_index"]
    yield
    assert status()["last_index"] == before
