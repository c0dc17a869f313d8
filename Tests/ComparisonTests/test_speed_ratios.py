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
from Comparison.ratios import ratio, spread
from Comparison.systems.jobboard import SHARED, batches
from Comparison.tools import compile_c
from nodes import Nodes


def test_a_ratio_pairs_the_rounds():
    assert ratio([2, 20, 200, 4, 6], [1, 10, 100, 2, 3]) == "2.000 ± 0.0 %"
    # The logarithms have a standard deviation of ln 2.
    assert ratio([2, 2, 1, 1, 1], [1, 1, 1, 2, 2]) == "1.000 ± 62.0 %"


def test_few_rounds_have_no_error_and_zero_has_no_ratio():
    assert ratio([1, 4], [1, 1]) == "2.000"
    assert ratio([1], [0]) == "-"


def test_a_spread_is_the_median_and_the_range():
    assert spread([900, 1200.4, 100]) == "900 (100 to 1,200)"


def test_batches_hold_no_more_jobs_than_are_in_flight():
    assert [batches(level) for level in (1, 3, 18, 256, 4096)] == [(1, 1), (3, 1), (4, 4), (4, 64), (4, 1000)]


@pytest.fixture(scope="module")
def generator(tmp_path_factory):
    if not shutil.which("gcc"):
        pytest.skip("no gcc")
    return compile_c("jobboard.c", tmp_path_factory.mktemp("load"))


def node_status(cluster):
    return json.loads(cluster.succeed("status", "-o", "jsonl", "--config", "cluster.json").stdout)["status"]


@pytest.mark.long
@pytest.mark.parametrize(("workers", "mode"), [(1, SHARED), (100, SHARED), (4096, SHARED), (3, ("batch", 50))])
def test_loads_with_many_jobs_in_a_request_finish_each_job_and_fail_if_one_is_refused(generator, workers, mode):
    with Nodes(os.environ["JOBBOARD"], segment_bytes=8 << 20) as cluster:
        port = cluster.start().nodes[1]["http_port"]
        jobs = figures(cluster.succeed(port, workers, 0, 0.1, *mode, program=generator).stdout)["total"]
        status = node_status(cluster)
        assert jobs >= workers
        assert (status["position"], status["unclaimed"], status["claimed"]) == (3 * jobs, 0, 0)
        cluster.succeed("board", "set", "--board", "bench", "--max-jobs", 1, "--yes", "--config", "cluster.json")
        refused = cluster.run([port, 30, 0, 0.1, *mode], generator)
        assert (refused.returncode, refused.stdout) == (1, "")
        assert '"error":' in refused.stderr


@pytest.mark.long
def test_the_http_load_counts_what_the_node_did_and_fails_on_a_refusal(generator):
    with Nodes(os.environ["JOBBOARD"], segment_bytes=8 << 20) as cluster:
        load = [cluster.start().nodes[1]["http_port"], 4, 0, 0.1]
        cycles, posts = (figures(cluster.succeed(*load, mode, program=generator).stdout)["total"] for mode in ("cycle", "post"))
        with urllib.request.urlopen(f"{cluster.url()}/v1/boards/bench/jobs?limit=1") as answer:
            job = json.load(answer)["jobs"][0]["uuid"]
        status = node_status(cluster)
        assert (status["position"], status["unclaimed"]) == (3 * cycles + posts, posts)
        assert figures(cluster.succeed(*load, "read", job, program=generator).stdout)["total"] >= 4
        refused = cluster.run([*load, "read", "12345678-1234-4234-9234-123456789012"], generator)
        assert (refused.returncode, refused.stdout) == (1, "")
        assert "status 404" in refused.stderr
