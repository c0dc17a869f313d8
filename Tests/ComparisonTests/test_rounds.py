"""The rounds of Benchmarks/compare, with fake peers: warm-ups and hangs."""

import argparse
import subprocess
import sys
from pathlib import Path

import pytest

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "Benchmarks"))

from Comparison import conda, processes, rounds, warming
from Comparison.deadline import deadline
from Comparison.markdown import Document
from Comparison.summary import Summary
from Comparison.systems.base import System
from Comparison.tools import run
from nodes import wait_for


class Peer(System):
    """Hangs in the step that it is named after."""

    nodes = 1

    def __init__(self, name):
        self.name = self.title = name
        self.pids = []

    def start(self, stage):
        trap = "trap '' TERM;" if self.name == "stop" else ""
        self.pids.append(stage.spawn("server", ["sh", "-c", f"{trap} echo ready; exec sleep 600"]).pid)
        if self.name == "start":
            run(["sleep", "600"], "a tool")
        wait_for(lambda: stage.last_words("server"))

    def restart(self, stage):
        (stage.folder / "server.log").unlink()
        self.start(stage)

    def address(self, stage):
        return self.name

    def load(self, stage, level, warm_up, seconds):
        return ["sleep", "600"] if self.name == "load" else ["echo", "0" if self.name == "frozen" else "7"]

    def read(self, printed):
        return {"lives_per_s": float(printed)}


@pytest.fixture
def play(tmp_path, monkeypatch):
    """Runs a round of a peer and then of a healthy one. Returns the page of results."""
    # Other tests may have written gigabytes.
    monkeypatch.setattr("os.sync", lambda: None)
    monkeypatch.setattr("Comparison.machine.sync_microseconds", lambda _: 1)
    generator = tmp_path / "generator"
    generator.write_text('#!/bin/sh\n[ "$1" != load ] || exec sleep 600\necho first_job=1 end=3 retries=0\n')
    generator.chmod(0o755)

    def play(name, workload, warm_up=0, max_warm_up=300):
        options = argparse.Namespace(rounds=1, levels=[1], seconds=0, warm_up=warm_up, max_warm_up=max_warm_up)
        vars(options).update(jobs=1, details_bytes=184, timeout=300, rest=0, overlap=True)
        peers, lines = [Peer(name), Peer("healthy")], []

        def expiring(seconds, what):
            """Only the step that hangs has a short deadline, so that a slow machine fails no other."""
            return deadline(short.pop(what, seconds), what)

        short = {"start": {"the start": 0.2}, "load": {"the load": 0.2, "the post": 0.2}}.get(name, {})
        for module in (rounds, rounds.backlog):
            monkeypatch.setattr(module, "deadline", expiring)
        if name == "stop":
            monkeypatch.setattr(processes, "STOP_SECONDS", 0.2)
        one = rounds.Round(1, options, lines.append, lambda _: None)
        cycles, backlogs = (peers, []) if workload == "cycle" else ([], peers)
        one.cycles(cycles, tmp_path)
        one.backlogs(dict.fromkeys(backlogs, str(generator)), tmp_path)
        assert not any(processes.is_alive(pid) for peer in peers for pid in peer.pids)
        assert list(tmp_path.iterdir()) == [generator]
        about = vars(options) | {"began": "today", "versions": {"healthy": "1.2"}}
        machine = dict.fromkeys(["cores", "processor", "memory_gib", "file_system", "system", "kernel", "sync_p50_us"], 1)
        return Document(Summary(lines), cycles, [1], machine, about, None, backlogs).text()

    return play


@pytest.mark.parametrize(
    ("name", "report"),
    [
        ("start", "start, round 1: it hangs: the start took longer"),
        ("load", "load, round 1, 1 in flight: it hangs: the load took longer"),
        ("frozen", "frozen, round 1, 1 in flight: it hangs: the load finished no job"),
        ("stop", "stop, round 1: server had to be killed"),
    ],
)
def test_a_peer_that_hangs_is_reported_and_the_next_is_measured(play, name, report):
    page = play(name, "cycle")
    assert report in page
    assert "| healthy (1.2) | **7.00** |" in page


@pytest.mark.parametrize(
    ("name", "report", "drain"),
    [
        ("start", "start, round 1, the backlog: it hangs: the start took longer", "-"),
        ("load", "load, round 1, the backlog: it hangs: the post took longer", "-"),
        ("stop", "stop, round 1, the backlog: server had to be killed", "2.00"),
    ],
)
def test_a_peer_that_hangs_in_a_backlog_is_reported_and_the_next_is_measured(play, name, report, drain):
    page = play(name, "backlog")
    assert report in page
    assert f"| to drain, s | {drain} | 2.00 |" in page


def test_a_warm_up_ends_at_a_level_rate(play):
    assert "healthy, round 1: level after" in play("other", "cycle", warm_up=None)


def test_a_warm_up_that_reaches_its_bound_says_so(play, monkeypatch):
    monkeypatch.setattr(warming, "is_level", lambda _: False)
    page = play("other", "cycle", warm_up=None, max_warm_up=0.05)
    assert "healthy, round 1: **still not level** after" in page
    assert "| healthy (1.2) | **7.00** |" in page


@pytest.mark.parametrize(
    ("rates", "level"),
    [
        ([100] * 5, False),
        ([100, 90, 110, 104, 95, 108], True),
        ([10, 50, 100, 100, 100, 100], False),
        ([10, 50, *[100] * 6], True),
        ([100, 100, 100, 90, 90, 90], False),
        # Three seconds show too little of this rise.
        ([100 + second for second in range(30)], False),
    ],
)
def test_a_rate_is_level_when_it_neither_rises_nor_falls(rates, level):
    assert warming.is_level(rates) == level


def test_a_server_from_conda_forge_is_used_again_and_named_by_its_own_version(tmp_path, monkeypatch):
    monkeypatch.setattr(conda, "ROOT", tmp_path)
    monkeypatch.setenv("PATH", "")
    assert conda.provide("valkey-server", True, print) is None
    records = conda.prefix("valkey-server") / "conda-meta"
    records.mkdir(parents=True)
    for name in ("openssl-3.6.0-h1_0", "valkey-server-tools-1.0-h1_0", "valkey-server-9.1.0-h519b1b1_0"):
        (records / f"{name}.json").touch()
    assert (conda.provide("valkey-server", False, print), conda.version("valkey-server")) == (records.parent, "9.1.0")


@pytest.mark.parametrize("raw", [None, "", '{"began": "20'], ids=["missing", "empty", "cut off"])
def test_writing_results_again_without_any_says_what_to_do(tmp_path, raw):
    output = tmp_path / "comparison"
    if raw is not None:
        output.mkdir()
        (output / "raw.jsonl").write_text(raw)
    command = [sys.executable, conda.ROOT / "Benchmarks/compare", "--again", "--output", output]
    ended = subprocess.run(command, capture_output=True, text=True, check=False)
    (line,) = ended.stderr.splitlines()
    assert ended.returncode == 1 and "has no results of an earlier run" in line
    assert output.exists() == (raw is not None)
