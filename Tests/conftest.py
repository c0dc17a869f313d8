import os
import threading
from pathlib import Path

import pytest
from Harness import inherited
from Harness.cluster import SETTINGS
from jobboard._core import calls, sessions
from jobboard._core.cluster import Nodes
from jobboard._nodes import TIMEOUT

inherited.reset()
_ALWAYS = ("_open_whole", "_opens_whole")
#: Even their short tests start many processes, so each of their files runs once in this many turns.
_TURNS = dict.fromkeys(("BackupTests", "CeleryTests", "FlowTests", "MemberTests", "SecurityTests", "WorldTests"), 4)
_TURNS["PythonTests"] = 2
_BUILT = Path(__file__).parents[1] / ".build/debug/jobboard"
os.environ["JOBBOARD"] = os.environ["JOBBOARD_PROGRAM"] = os.path.abspath(os.environ.get("JOBBOARD") or _BUILT)
# A busy machine must not cause elections. A killed leader is noticed at once anyway.
SETTINGS["election_timeout_ms"] = 3000


def pytest_addoption(parser):
    parser.addoption("--slice", default="1/1", metavar="K/N", help="of the selected tests, every Nth, starting with the Kth")
    parser.addoption("--rotation", metavar="K/N", help="the Kth of N turns, which together run all tests")


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config, items):
    number, count = map(int, config.getoption("slice").split("/"))
    items[:] = items[number - 1 :: count]
    if rotation := config.getoption("rotation"):
        number, count = map(int, rotation.split("/"))
        # By files, since their tests share nodes. That the releases' clusters open whole is checked on every change.
        long = {item for item in items if item.get_closest_marker("long") and not item.name.endswith(_ALWAYS)}
        chosen = sorted({item.path for item in long})[number - 1 :: count]
        left_out = {item for item in long if item.path not in chosen}
        for turns in set(_TURNS.values()):
            costly = {item for item in items if _TURNS.get(item.path.parent.name) == turns and item not in long}
            due = sorted({item.path for item in costly})[number % turns :: turns]
            left_out |= {item for item in costly if item.path not in due}
        items[:] = [item for item in items if item not in left_out]


def pytest_ignore_collect(collection_path, config):
    """The short tier lacks the libraries of files that have only long tests."""
    is_short = config.getoption("markexpr") == "not long"
    if is_short and collection_path.suffix == ".py" and "\npytestmark = pytest.mark.long\n" in collection_path.read_text():
        return True
    return None


@pytest.fixture(scope="session", autouse=True)
def _hangup():
    """A fixture, so that it happens only in the processes that run tests."""
    inherited.restore_hangup()


@pytest.fixture
def heartbeats(monkeypatch):
    """An event. While it is set, sessions send ten heartbeats a second, and otherwise none.

    A test can then use a ttl that never ends, and decide which heartbeats come between its calls.
    """
    are_due, beat = threading.Event(), sessions._beat
    monkeypatch.setattr(sessions, "Pause", lambda _: calls.Pause(0.1))
    monkeypatch.setattr(sessions, "_beat", lambda *arguments: beat(*arguments) if are_due.is_set() else ())
    return are_due


@pytest.fixture
def no_copies(monkeypatch):
    """The client neither repeats nor copies a request that is merely slow."""

    def attempt(request, node, security, wait, _, make=calls.Request.attempt):
        return make(request, node, security, wait, TIMEOUT)

    monkeypatch.setattr(calls.Request, "attempt", attempt)


@pytest.fixture
def stays_put(monkeypatch):
    """The client leaves its node only if that fails to answer, so a test knows which one to freeze.

    After an earlier freeze, or on a busy machine, the node may say that it is sick or that another one leads.
    """
    monkeypatch.setattr(Nodes, "avoid", lambda *_: None)
    monkeypatch.setattr(Nodes, "first", lambda nodes, _, wait, now, first=Nodes.first: first(nodes, False, wait, now))
