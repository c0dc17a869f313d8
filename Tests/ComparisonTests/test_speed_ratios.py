"""The ratios that Scripts/compare-speed prints, and its load program for HTTP."""

import json
import os
import shutil
import sys
import urllib.request
from pathlib import Path

import pytest

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "Benchmarks"))

from Comparison.measuring import figures
from Comparison.ratios import ratio
from Comparison.tools import compile_c
from nodes import Nodes


def test_a_ratio_pairs_the_rounds():
    assert ratio([2, 20, 200, 4, 6], [1, 10, 100, 2, 3]) == "2.000 ± 0.0 %"
    # The logarithms have a standard deviation of ln 2.
    assert ratio([2, 2, 1, 1, 1], [1, 1, 1, 2, 2]) == "1.000 ± 62.0 %"


def test_few_rounds_have_no_error_and_zero_has_no_ratio():
    assert ratio([1, 4], [1, 1]) == "2.000"
    assert ratio([1], [0]) == "-"


@pytest.mark.long
@pytest.mark.skipif(not shutil.which("gcc"), reason="no gcc")
def test_the_http_load_counts_what_the_node_did_and_fails_on_a_refusal(tmp_path):
    generator = compile_c("jobboard.c", tmp_path)
    with Nodes(os.environ["JOBBOARD"], segment_bytes=8 << 20) as cluster:
        load = [cluster.start().nodes[1]["http_port"], 4, 0, 0.1]
        cycles, posts = (figures(cluster.succeed(*load, mode, program=generator).stdout)["total"] for mode in ("cycle", "post"))
        with urllib.request.urlopen(f"{cluster.url()}/v1/boards/bench/jobs?limit=1") as answer:
            job = json.load(answer)["jobs"][0]["uuid"]
        status = json.loads(cluster.succeed("status", "-o", "jsonl", "--config", "cluster.json").stdout)["status"]
        assert (status["position"], status["unclaimed"]) == (3 * cycles + posts, posts)
        assert figures(cluster.succeed(*load, "read", job, program=generator).stdout)["total"] >= 4
        refused = cluster.run([*load, "read", "12345678-1234-4234-9234-123456789012"], generator)
        assert (refused.returncode, refused.stdout) == (1, "")
        assert "status 404" in refused.stderr
