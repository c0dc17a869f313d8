"""Starts the clients of load.py, and prints what they notice of each step."""

import json
import subprocess
import time
from contextlib import contextmanager
from pathlib import Path

from machines import LAB, PROJECT


class Load:
    def __init__(self, machine, **variables):
        self.unexpected = []
        settings = [f"JOBBOARD_{name.upper()}={value}" for name, value in variables.items()]
        command = ["env", f"PYTHONPATH={PROJECT}/Clients/python", *settings, "python3", Path(__file__).with_name("load.py")]
        with (LAB / "logs/load.log").open("a") as log:
            self._process = subprocess.Popen([*machine.prefix, *command], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                             stderr=log, text=True)

    def _ask(self, question):
        print(question, file=self._process.stdin, flush=True)
        answer = self._process.stdout.readline()
        assert answer, "the clients have ended; see load.log"
        return json.loads(answer)

    @contextmanager
    def step(self, name, *, may_fail=()):
        """`may_fail`: the clients, "library" and "bare", whose calls may fail in this step."""
        start = time.monotonic()
        yield
        report = self._ask("report")
        figures = [f"{client}: {sum(each['failures'].values())} of {each['calls']} calls failed, pause {each['pause']:.1f} s"
                   for client, each in report.items()]
        print(f"{time.strftime('%T')} {name} ({time.monotonic() - start:.0f} s): {'; '.join(figures)}")
        self.unexpected += [(name, client, each["failures"]) for client, each in report.items()
                            if each["failures"] and client not in may_fail]

    def check(self, before=None):
        found = self._ask(f"check {before or time.time()}")
        assert found["results"] and not found["faults"], found
        print(f"all {found['jobs']} acknowledged jobs and {found['results']} results are there")
        # These reads slow the clients down, which must not count for the next step.
        self._ask("report")

    def finish(self, before=None):
        self.check(before)
        assert not self.unexpected, self.unexpected
