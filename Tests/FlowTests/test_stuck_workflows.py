"""What the command line says about a workflow that is stuck, and before a restore or a purge."""

from collections.abc import Iterator

import pytest
from flow import Flowing
from test_kept_workflows import WHO, run


@pytest.fixture(scope="module")
def node() -> Iterator[Flowing]:
    with Flowing() as cluster:
        yield cluster.start()


def call(node: Flowing, caller: str, name: str) -> str:
    run(node, caller, [{"name": name, "kind": "child", "job": {"name": name}}], name)
    return str(node.call(f"jobs/{caller}")["steps"][0]["child"]["uuid"])


def test_explain_names_the_failing_grandchild_until_it_records_a_step(node: Flowing) -> None:
    root = node.call("jobs", {"name": "order"})["uuid"]
    label = call(node, call(node, root, "ship"), "label")
    node.call(f"jobs/{label}/claim", WHO)
    failure = "Traceback (most recent call last):\n  print()\nOutOfPaper: \x1b[31m\n"
    node.call(f"jobs/{label}/abandon", WHO | {"failure": failure, "delay_ms": 3_600_000})
    (line,) = (line for line in node.succeed("explain", root, "-o", "table").stdout.splitlines() if "descendant" in line)
    assert f"label {label} on default has failed once; next try" in line and "OutOfPaper" in line
    assert "\x1b" not in line and "Traceback" not in line

    node.call(f"jobs/{label}/set", {"not_before": "2001-01-01T00:00:00Z"})
    run(node, label, [{"name": "print"}])
    assert "descendant" not in node.succeed("explain", root, "-o", "table").stdout
    assert "1, 0 since its last step" in node.succeed("show", label, "-o", "table").stdout
    assert "(step print)" in node.succeed("history", label, "-o", "table").stdout


def test_a_restore_and_a_purge_warn_of_relatives(node: Flowing) -> None:
    root = node.call("jobs", {"name": "order", "on_trash": {"name": "refund"}})["uuid"]
    child = call(node, root, "ship")
    node.call(f"jobs/{child}/cancel", {})
    node.call(f"jobs/{root}/cancel", {})
    assert f"warning: its caller {root} was compensated" in node.succeed("restore", child).stderr
    assert "still needs its steps" in node.succeed("purge", root, "--dry-run").stderr
