"""Runs a suite that is not today's own, in another pytest process."""

import json
import os
import signal
import subprocess
import sys
from contextlib import suppress
from pathlib import Path

from jobboard._nodes import wait_for

# A folder of its own, since the suite may have modules with the names of ours.
INJECTED = Path(__file__).resolve().parent / "Injected"


def run_pytest(arguments, source, variables, folder, path=(), seconds=1500, is_abandoned=lambda: False):
    """Returns each test's outcome, and the text of its failure or skip. `folder` gets the log; `path` extends PYTHONPATH."""
    environment = {name: value for name, value in os.environ.items() if not name.startswith(("PYTEST_", "CELERY_"))} | variables
    environment["PYTHONPATH"] = os.pathsep.join(map(str, filter(None, [os.environ.get("PYTHONPATH"), INJECTED, *path])))
    environment["SUITE_OUTCOMES"] = str(folder / "outcomes")
    (folder / "outcomes").write_text("")
    command = [sys.executable, "-m", "pytest", "-v", "--durations=0", "-pno:cacheprovider", "-precord_outcomes", *arguments]
    with (folder / "log").open("w") as log:
        process = subprocess.Popen(command, cwd=source, env=environment, stdout=log, stderr=log, start_new_session=True)
    try:
        wait_for(lambda: process.poll() is not None or is_abandoned(), f"pytest, with {log.name}", seconds)
    finally:
        # Also the pool of a worker that hangs.
        with suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
    # With no tests to run, the exit code is 5.
    assert process.wait() in (0, 1), f"pytest could not run the tests:\n{(folder / 'log').read_text()[-3000:]}"
    records = [json.loads(line) for line in (folder / "outcomes").read_text().splitlines()]
    outcomes = {}
    for test, outcome, detail in records:
        # A test passes even if one of its subtests has failed.
        if outcome and outcomes.get(test, ("", ""))[0] != "failed":
            outcomes[test] = (outcome, detail)
    return {test: outcomes.get(test, ("failed", "did not run")) for test, _, _ in records}
