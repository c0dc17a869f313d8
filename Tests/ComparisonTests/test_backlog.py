"""The backlog of Benchmarks/compare and Scripts/compare-speed, on real nodes."""

import argparse
import json
import os
import shutil
import sys
import urllib.request
import zlib
from pathlib import Path

import pytest

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "Benchmarks"))

from Comparison import backlog, backlog_report
from Comparison.systems.jobboard import Jobboard
from Comparison.tools import compile_c
from nodes import Nodes


@pytest.fixture(scope="module")
def generator(tmp_path_factory):
    if not shutil.which("gcc"):
        pytest.skip("no gcc")
    return compile_c("backlog-jobboard.c", tmp_path_factory.mktemp("load"), "-DB_TEXT_BYTES=8192")


def test_the_table_has_medians_and_ratios_that_pair_the_rounds():
    runs = {"old": [{"cpu_us": 100 * n} for n in range(1, 6)], "tree": [{"cpu_us": 50 * n} for n in range(1, 6)]}
    table = backlog_report.table(runs, backlog_report.rows(60), "tree")
    assert "µs a job | 300 (100 to 500) | 150 (50 to 250) | 0.500 ± 0.0 % |" in table
    assert "| 60 s after draining it | - | - | - |" in table


@pytest.mark.long
def test_a_backlog_outlasts_the_kill_and_has_all_figures(generator, tmp_path):
    options = argparse.Namespace(jobs=250, details_bytes=8192, timeout=600, rest=0, overlap=False)
    system = Jobboard(os.environ["JOBBOARD"])
    system.settings = {"segment_bytes": 8 << 20}
    with backlog.Runner(options, tmp_path) as runner:
        found = runner.run("jobboard", system, generator).result()
    # Not every folder is on a device.
    assert {row.key for row in backlog_report.rows(0)} - set(found) <= {"device_written"}
    assert min(found[key] for key in ("cpu_us", "post_s", "restart_s", "drain_s", "full_mib", "rested_mib")) > 0
    assert not list(tmp_path.iterdir())


@pytest.mark.long
def test_the_drain_fails_unless_each_job_comes_back_once_and_unchanged(generator):
    with Nodes(os.environ["JOBBOARD"], segment_bytes=8 << 20) as cluster:
        port, jobs = cluster.start().nodes[1]["http_port"], f"{cluster.url()}/v1/boards/bench/jobs"

        def drain(count, *texts):
            for text in texts:
                job = json.dumps({"name": "copy", "details": {"text": text}}).encode()
                urllib.request.urlopen(urllib.request.Request(jobs, job, {"Content-Type": "application/json"})).close()
            done = cluster.run([port, "drain", count], generator)
            assert (done.returncode, done.stdout) == (1, "")
            return done.stderr

        cluster.succeed(port, "post", 150, program=generator)
        with urllib.request.urlopen(f"{jobs}?limit=1") as answer:
            details = json.load(answer)["jobs"][0]["details"]
        text = details["text"]
        assert len(json.dumps(details, separators=(",", ":"))) == 8192
        assert len(zlib.compress(bytes.fromhex(text[-4096:]))) > 2048
        assert "jobs are missing (150 of 151 jobs came back)" in drain(151)
        assert "came back with other details" in drain(150, text[:-1] + "x")
        assert "cut off" in drain(150, text[:4000])
        assert "was not posted" in drain(150, "9" + text[1:])
        assert "came back twice" in drain(150, text, text)
