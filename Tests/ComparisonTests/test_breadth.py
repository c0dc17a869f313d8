"""The rows, checks and tables of Benchmarks/breadth."""

import os
import sys
from contextlib import closing
from pathlib import Path
from random import Random
from unittest import mock

import pytest
from Harness.cluster import program

ROOT = Path(__file__).resolve().parents[2]
PATHS = [str(ROOT / "Benchmarks"), str(ROOT / "Benchmarks/Python")]
sys.path += PATHS

import servers  # noqa: E402
from breadth import features, workflows  # noqa: E402
from breadth.interfaces import INTERFACES  # noqa: E402
from breadth.measuring import Run  # noqa: E402
from breadth.report import Cost, Results, Row, tables  # noqa: E402
from breadth.rig import Rig  # noqa: E402
from nodes import Failure  # noqa: E402


def cells(results, earlier=None):
    """Of the tables' lines that are rows."""
    return [[cell.strip() for cell in line.split("|")[1:-1]] for line in tables(results, earlier) if "/x " in line]


def test_the_worst_rows_come_first_by_cost_and_then_by_growth():
    rows = {
        "start/x": Row(1, Cost(client=5)),
        "linear/x": Row(10, Cost(client=4, nodes=6), Cost(nodes=1)),
        "square/x": Row(10, Cost(nodes=1), Cost(nodes=0.01)),
    }
    found = [(name, growth) for name, _, growth, *_ in cells(Results(1, rows))]
    linear, square, start = ("linear/x", "10.0"), ("square/x", "100.0"), ("start/x", "")
    assert found == [linear, start, square, square, linear, start]


def test_only_rows_of_the_same_size_are_compared_with_earlier_figures():
    def results(seconds, size):
        rows = {"same/x": Row(10, Cost(seconds + 1), Cost(0.1)), "other/x": Row(size, Cost(seconds), Cost(0.1))}
        return Results(1, rows, {"wake/x": seconds / 1000})

    same, other, *_, wake = cells(results(1, 10), Results.from_json(results(4, 20).as_json()))
    assert (same[-3:], other[-3:], wake[1:]) == (["50.0", "5,000", "0.40"], [""] * 3, ["1.00", "4.00", "0.25"])


def test_the_table_names_only_interfaces_that_exist():
    named = {entry.partition(":")[0] for _, _, interfaces in features.FEATURES.values() for entry in interfaces.split()}
    assert named == set(INTERFACES)


@pytest.fixture(scope="module")
def http():
    with mock.patch.dict(os.environ, PYTHONPATH=os.pathsep.join(PATHS)), servers.empty_stage() as stage:
        rig = Rig(stage, Path(program()), Path(), ROOT)
        with closing(INTERFACES["http"](rig)) as via:
            features.start(via)
            yield via


@pytest.mark.long
def test_a_chat_counts_the_steps_that_come_with_each_claim(http):
    with Run("http", http, 4, Random(1)) as run:
        workflows.chat(run)
    # Four are sent, and the claims after the signals bring one, two, three and four.
    assert 14 / 4 < run.cost.bytes / run.cost.payload < 18 / 4


@pytest.mark.long
def test_a_wrong_result_fails_the_row(http):
    with Run("http", http, 3, Random(1)) as run, pytest.raises(Failure, match="the result"):
        workflows.workflow(run, "steps", lambda *given: workflows.counting(*given) + 1)
