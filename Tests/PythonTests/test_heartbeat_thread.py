import threading

from jobboard import _client
from jobboard._core import sessions
from jobboard._core.calls import Pause
from jobboard._http.transport import Transport


def test_a_heartbeat_that_is_being_retried_ends_with_its_session(monkeypatch):
    def retrying(_):
        try:
            for attempt in range(100):
                attempts.append(attempt)
                yield Pause(3600)
        finally:
            ended.set()

    attempts, ended = [], threading.Event()
    monkeypatch.setattr(sessions, "keep", retrying)
    keeper = _client._Keeper(None)
    keeper.start(Transport())
    keeper.closed.set()
    assert ended.wait(300) and attempts == [0]
