"""Examples/Subscription, and the loop of approvals in Docs/Python.md."""

import re
import shutil
from pathlib import Path

import jobboard
import pytest
from jobboard.testing import LocalCluster, TestBoard

ROOT = Path(__file__).resolve().parents[2]


def test_the_subscriptions_own_test_passes(project):
    shutil.copytree(ROOT / "Examples/Subscription", project.folder, dirs_exist_ok=True)
    status, output = project.run("-m", "pytest", "-p", "jobboard.pytest_plugin", PYTEST_DISABLE_PLUGIN_AUTOLOAD="1")
    assert (status, "1 passed" in output) == (0, True), output


def test_a_late_answer_does_not_approve_the_next_action(timed_job_board):
    blocks = re.findall(r"```python\n(.*?)```", (ROOT / "Docs/Python.md").read_text(), re.DOTALL)
    app, asked, done = jobboard.App(strict=True), {}, []
    names = {"app": app, "jobboard": jobboard, "ask": asked.__setitem__, "perform": done.append}
    exec(next(block for block in blocks if "def review(" in block), names)
    handle = names["review"].post(["delete", "deploy", "restart"])
    timed_job_board.advance(app, "25h")
    handle.signal(asked["delete"], True)
    timed_job_board.advance(app, "1h")
    assert (list(asked), done) == (["delete", "deploy"], [])
    handle.signal(asked["deploy"], True)
    timed_job_board.advance(app, "2d")
    assert (handle.result(0), done) == (None, ["deploy"])


@pytest.mark.long
def test_a_test_clock_answers_as_soon_as_its_node_has_started():
    for _ in range(10):
        with LocalCluster(test_clock=True) as cluster:
            assert TestBoard(cluster).now().year > 2000
