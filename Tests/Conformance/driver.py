"""Builds, starts and talks to the drivers."""

import fcntl
import functools
import itertools
import json
import os
import shutil
import subprocess
import sys
import tempfile
import threading
from concurrent.futures import Future
from contextlib import suppress
from pathlib import Path

from Conformance.board import TIMEOUT, wait_for
from jobboard._nodes import ending, inherited_environment

LANGUAGES = ("python", "swift", "typescript", "go")
ROOT = Path(__file__).parents[2]
BUILT = ROOT / ".build-clients"
RUNTIMES = {"node": [], "bun": ["run"], "deno": ["run", "--allow-all"]}
RUNTIME = os.environ.get("CONFORMANCE_RUNTIME", "node")
#: Outlasts the stalls of an overloaded machine, yet two heartbeats come within a test's timeout.
TTL_MS = 60_000


def _output(*command):
    done = subprocess.run(command, cwd=ROOT, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    assert done.returncode == 0, f"{' '.join(map(str, command))} failed:\n{done.stdout}{done.stderr}"
    return done.stdout.strip()


def _build(language):
    """Once for each run of pytest, whichever of its processes comes first."""
    BUILT.mkdir(exist_ok=True)
    run = os.environ.get("PYTEST_XDIST_TESTRUNUID")
    with open(BUILT / f"{language}.built", "a+") as stamp:
        fcntl.flock(stamp, fcntl.LOCK_EX)
        stamp.seek(0)
        if stamp.read() != run:
            _output(ROOT / f"Scripts/check-{language}", "build")
            stamp.truncate(0)
            stamp.write(run or "")


@functools.cache
def command(language):
    if language == "python":
        return [sys.executable, Path(__file__).parent / "drivers/python/driver.py"]
    if language == "swift":
        return [os.path.abspath(os.environ.get("JOBBOARD_LAB") or ROOT / ".build/debug/jobboard-lab"), "driver"]
    _build(language)
    if language == "go":
        return [BUILT / "go/driver"]
    tools = _output(ROOT / "Scripts/toolchain", "typescript" if RUNTIME == "node" else "runtimes")
    program = shutil.which(RUNTIME, path=f"{tools}:{os.environ['PATH']}")
    return [program or RUNTIME, *RUNTIMES[RUNTIME], BUILT / "typescript/driver.js"]


def addresses(*clusters, host="127.0.0.1", first=None):
    """The variables that lead a driver to these clusters' nodes."""
    nodes = [node for cluster in clusters for node in cluster.nodes.values()]
    nodes.sort(key=lambda node: node["id"] != first)
    return {
        variable: ",".join(f"{host}:{node[port]}" for node in nodes)
        for variable, port in (("JOBBOARD_URL", "http_port"), ("JOBBOARD_NODES", "client_port"))
    }


class Refused(Exception):
    """A driver's answer was an error."""

    def __init__(self, error):
        super().__init__(error)
        self.code, self.outcome, self.message = error["code"], error.get("outcome"), error["message"]


class Driver:
    def __init__(self, language, board, timeout_ms=TIMEOUT * 1000, program=None, **variables):
        """`program`: the command of another driver than today's."""
        self.language, self.board = language, board
        #: The lines that answer no request.
        self.events = []
        self._pending, self._numbers, self._writing = {}, itertools.count(1), threading.Lock()
        self._log = tempfile.TemporaryFile("a+b")  # noqa: SIM115
        variables = addresses(board.cluster) | {"DRIVER_TIMEOUT_MS": timeout_ms} | variables
        self.process = subprocess.Popen(
            [*(program or command(language)), board.name],
            env=inherited_environment() | {name: str(value) for name, value in variables.items()},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=self._log,
        )
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()

    def __enter__(self):
        return self

    def __exit__(self, kind, *_):
        self.process.kill()
        self.process.wait()
        self._reader.join()
        if kind is not None:
            print(self.report())
        for file in (self.process.stdin, self.process.stdout, self._log):
            with suppress(BrokenPipeError):
                file.close()

    def _read(self):
        for line in self.process.stdout:
            try:
                message = json.loads(line)
            except ValueError:
                message = {"event": "not JSON", "line": line}
            if "event" in message:
                self.events.append(message)
            elif "error" in message:
                self._pending.pop(message["id"]).set_exception(Refused(message["error"]))
            else:
                self._pending.pop(message["id"]).set_result(message.get("ok"))
        with self._writing:
            pending, self._pending = self._pending, None
        for answer in pending.values():
            answer.set_exception(AssertionError(f"no answer: {self.report()}"))

    @property
    def log(self):
        return os.pread(self._log.fileno(), os.fstat(self._log.fileno()).st_size, 0).decode(errors="replace")

    def report(self):
        return f"the {self.language} driver has status {self.process.poll()}, and printed {self.events[-5:]}\n{ending(self.log)}"

    def send(self, op, **keys):
        """Returns the future answer."""
        with self._writing:
            assert self._pending is not None, self.report()
            answer = self._pending[number := next(self._numbers)] = Future()
            self.process.stdin.write(json.dumps({"id": number, "op": op, **keys}).encode() + b"\n")
            self.process.stdin.flush()
        return answer

    def ask(self, op, **keys):
        return self.send(op, **keys).result(TIMEOUT)

    def refusal(self, op, **keys):
        try:
            answer = self.ask(op, **keys)
        except Refused as error:
            return error
        raise AssertionError(f"{op} was not refused: {answer}")

    def post(self, job):
        (posted,) = self.ask("post", jobs=[job])
        return posted["uuid"]

    def work(self, **keys):
        self._begin_work(keys).result(TIMEOUT)
        return self

    def _begin_work(self, keys):
        usual = {"who": self.language, "concurrency": 16, "ttl_ms": TTL_MS, "grace_ms": TIMEOUT * 1000}
        return self.send("work", **usual | keys)

    def failure(self):
        """Waits until the worker has ended with an error, and returns that."""
        assert self.status() == 1, self.report()
        return self.await_printed("worker_failed")[0]["error"]

    def failure_of_work(self):
        # The driver may exit before it has answered.
        self._begin_work({})
        return self.failure()

    def printed(self, event, uuid=None):
        return [each for each in self.events if each["event"] == event and each.get("uuid") == uuid]

    def await_printed(self, event, uuid=None, count=1):
        def are_there():
            is_over = not self._reader.is_alive()
            if len(found := self.printed(event, uuid)) >= count:
                return found
            assert not is_over, self.report()
            return None

        return wait_for(are_there, f"{count} of the event {event}")

    def catch_up(self):
        """Waits until all that the driver has printed so far has been read."""
        with suppress(Refused):
            self.ask("duration", text="1s")

    def runs(self, uuid):
        self.catch_up()
        return len(self.printed("started", uuid))

    def steps_run(self, uuid):
        if self._reader.is_alive():
            self.catch_up()
        return [each["name"] for each in self.printed("step", uuid)]

    def status(self):
        """Waits for the driver's exit."""
        status = self.process.wait(TIMEOUT)
        self._reader.join()
        return status

    def stop(self):
        self.process.terminate()
        assert self.status() == 0, self.report()
