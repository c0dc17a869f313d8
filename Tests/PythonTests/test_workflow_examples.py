"""Examples/Subscription, and the examples in Docs/Python.md."""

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


def example(text, **names):
    """Runs the block that has this text, and returns its names."""
    blocks = re.findall(r"```python\n(.*?)```", (ROOT / "Docs/Python.md").read_text(), re.DOTALL)
    exec(next(block for block in blocks if text in block), names)
    return names


def test_the_examples_of_backoffs_keys_payments_and_searches(job_board, direct):
    app = jobboard.App()
    example("def notify(", app=app)
    assert [app.tasks[name]._rules.delay(1, OSError()) for name in ("notify", "sync")] == [300, 20]
    reindex = example("def reindex(", app=app)["reindex"]
    assert reindex.post(7).uuid == reindex.post(7, full=True).uuid != reindex.post(8).uuid
    payment = example("def pay(", app=app, transfer=str)["pay"].post(7)
    job_board.run_until_idle(app)
    assert payment.result(0) == "7"
    direct.cancel(shipment := direct.post("ship", {"order": 4711}))
    direct.post("mail", {"to": "Ada@example.com"})
    found = example("client.jobs(", client=direct)
    assert ([job.uuid for job in found["failed"]], found["waiting"]) == ([shipment.uuid], 1)


@pytest.mark.long
def test_a_test_clock_answers_as_soon_as_its_node_has_started():
    for _ in range(10):
        with LocalCluster(test_clock=True) as cluster:
            assert TestBoard(cluster).now().year > 2000
