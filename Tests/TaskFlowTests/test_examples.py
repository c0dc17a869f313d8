"""TaskFlow's examples, from its installed package, with their configuration changed and their pauses shortened."""

import re
import subprocess
import sys
import uuid

import pytest
from jobboard._nodes import TIMEOUT, wait_for

pytestmark = pytest.mark.long

LOAD = """
import importlib, sys
example = importlib.import_module("taskflow.examples.{name}")
"""


def start(name, code, output):
    with open(output, "w") as file:
        return subprocess.Popen([sys.executable, "-u", "-c", LOAD.format(name=name) + code], stdout=file, stderr=file)


@pytest.mark.proof
def test_99_bottles_resumes_after_kill_9(tmp_path):
    setup = f"""
example.JB_CONF = {{"board": "jobboard", "path": "/bottles/{uuid.uuid4()}", "ttl": 3600}}
example.PERSISTENCE_URI = "sqlite:///{tmp_path}/bottles.db"
example.HOW_MANY_BOTTLES, example.TAKE_DOWN_DELAY, example.PASS_AROUND_DELAY = 12, 0, 0
"""
    # Only the first conductor's session has to expire, and it waits to be killed.
    until_nine = """
import threading
take = example.TakeABottleDown.execute
def execute(self, bottles_left):
    return take(self, bottles_left) if bottles_left > 9 else threading.Event().wait()
example.TakeABottleDown.execute = execute
example.JB_CONF["ttl"] = 2
"""
    assert start("99_bottles", setup + "example.run_poster()", tmp_path / "poster").wait(TIMEOUT) == 0
    outputs = [tmp_path / "first", tmp_path / "second"]
    first = start("99_bottles", setup + until_nine + "example.run_conductor()", outputs[0])
    try:
        wait_for(lambda: "9 bottles of beer" in outputs[0].read_text())
    finally:
        first.kill()
        first.wait()
    assert start("99_bottles", setup + "example.run_conductor(only_run_once=True)", outputs[1]).wait(TIMEOUT) == 0
    before, after = ([int(count) for count in re.findall(r"(\d+) bottles of beer", file.read_text())] for file in outputs)
    # The verse that was being sung may be repeated.
    assert after[0] in (before[-1], before[-1] - 1) and sorted({*before, *after}) == list(range(12))


def test_producers_and_consumers_of_colors(tmp_path):
    code = f"""
import jobboard, types
example.SHARED_CONF = {{"board": "jobboard", "path": "/colors/{uuid.uuid4()}"}}
example.kazoo_utils = types.SimpleNamespace(make_client=lambda conf: jobboard.Client())
example.fake_client = types.SimpleNamespace(FakeClient=jobboard.Client)
example.WORKER_DELAY, example.PRODUCER_DELAY, example.dispatch_work = 0.05, 0, lambda job: None
sys.exit(example.main())
"""
    process = start("jobboard_produce_consume_colors", code, tmp_path / "output")
    try:
        assert process.wait(TIMEOUT) == 0, (tmp_path / "output").read_text()
    finally:
        process.kill()
