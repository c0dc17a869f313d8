"""Runs the examples that a release has no test for. old_suites.py copies this file to Tests/Examples in the release's files."""

import os
import re
import signal
import subprocess
import sys
from contextlib import contextmanager, suppress
from pathlib import Path

import pytest
from jobboard._nodes import TIMEOUT, wait_for

ROOT = Path(__file__).resolve().parents[2]
PYTHON, TASKFLOW = ROOT / "Docs/Python.md", ROOT / "Docs/TaskFlow.md"
#: A file that starts with its name, the commands that use it, and what they print.
EXAMPLE = r"```python\n(# (\w+\.py)\n[^`]*)```\s*```sh\n([^`]*)```\s*This prints `([^`]*)`"


@contextmanager
def running(*command, folder=None, **variables):
    """Afterwards it ends the command, with everything that it has left in the background."""
    variables["PATH"] = os.pathsep.join([str(Path(sys.executable).parent), os.environ["PATH"]])
    process = subprocess.Popen(command, cwd=folder, env=os.environ | variables, start_new_session=True)
    try:
        yield process
    finally:
        with suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()


def finished(client, job, worker):
    def has_ended():
        assert worker.poll() is None
        return (now := client.get(job)).state in ("COMPLETE", "TRASHED") and now

    return wait_for(has_ended, "the job's end")


def test_the_python_worker(job_board):
    client = job_board.client
    with running(sys.executable, ROOT / "Examples/Workers/worker.py", "ada", client.urls[0], client.board) as worker:
        job = finished(client, client.post("resize", {"width": 640}), worker)
    assert (job.state, job.result) == ("COMPLETE", {"ok": True})


def test_the_shell_worker(job_board):
    client = job_board.client
    command = ["bash", ROOT / "Examples/Workers/worker.sh", "ada", "grep", "-q", "640"]
    with running(*command, JOBBOARD_HTTP=client.urls[0], JOBBOARD_BOARD=client.board) as worker:
        good, bad = (finished(client, client.post("resize", {"width": width}, max_failures=1), worker) for width in (640, 0))
    assert (good.state, bad.state, bad.last_failure) == ("COMPLETE", "TRASHED", "exit code 1")


# 0.1.0 had no packages.
if PYTHON.exists():

    def test_the_examples_in_the_manual(job_board, tmp_path, capfd):
        examples = re.findall(EXAMPLE, PYTHON.read_text())
        assert examples
        for text, name, commands, output in examples:
            (tmp_path / name).write_text(text)
            with running("bash", "-ec", commands, folder=tmp_path) as shell:
                assert shell.wait(TIMEOUT) == 0
            assert capfd.readouterr().out == f"{output}\n"

    @pytest.mark.usefixtures("job_board")
    def test_the_taskflow_example(capfd):
        text = re.search(r"```python\n(.*?)```", TASKFLOW.read_text(), re.DOTALL)[1]
        text, count = re.subn(r"127\.0\.0\.1:7301", os.environ["JOBBOARD_URL"].partition("://")[2], text)
        assert count == 1
        with running(sys.executable, "-c", text) as program:
            assert program.wait(TIMEOUT) == 0
        assert capfd.readouterr().out == "resize CLAIMED\n"
