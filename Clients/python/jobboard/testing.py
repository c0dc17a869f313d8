"""Real nodes for tests. The pytest fixtures are made of these; other test frameworks can use them directly:

    with LocalCluster() as cluster, TestBoard(cluster) as job_board:
        ...

The fixture `job_board` is a `TestBoard` on one node, or on the cluster at JOBBOARD_URL if the `jobboard` program is not
installed. `replicated_job_board` has three nodes of its own, and `timed_job_board` one with a test clock.
"""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
import threading
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from datetime import datetime
from functools import partial
from typing import Any
from uuid import uuid4

from jobboard._app import App
from jobboard._client import Client
from jobboard._core import calls, output, signals, values
from jobboard._core.cluster import default_board
from jobboard._core.jobs import JobRef
from jobboard._core.security import CA_VARIABLE, TOKEN_VARIABLE
from jobboard._core.values import Duration
from jobboard._handle import JobHandle
from jobboard._model import _time
from jobboard._nodes import Failure, Nodes, find_executable, inherited_environment, wait_for
from jobboard._worker.worker import MAX_BOARDS, Worker
from jobboard.errors import JobboardError, NotFound, Unauthorized, Unavailable, Unsupported
from jobboard.models import Entry

_TIMEOUT = 60


def find_program() -> str | None:
    """The server: JOBBOARD_PROGRAM, the package jobboard-server, or `jobboard` on the path."""
    if program := os.environ.get("JOBBOARD_PROGRAM"):
        return find_executable(program)
    try:
        import jobboard_server
    except ImportError:
        return shutil.which("jobboard")
    return str(jobboard_server.path())


@contextmanager
def _failing_with(kind: type[JobboardError]) -> Iterator[None]:
    try:
        yield
    except Failure as failure:
        raise kind(str(failure)) from None


class LocalCluster:
    """Nodes on free loopback ports with their data in a temporary folder, from `with` to the end of its block.

    `size`: the number of nodes.
    `program`: the server. Default: JOBBOARD_PROGRAM, the package jobboard-server, or `jobboard` on the path.
    `secure`: with TLS and tokens. `tls_ca` is then their CA file, and `token_file` has a token with the role admin.
    `test_clock`: a single node whose time `TestBoard.advance` can move.
    """

    def __init__(self, size: int = 1, program: str | None = None, *, secure: bool = False, test_clock: bool = False) -> None:
        found = program or find_program()
        if found is None:
            raise FileNotFoundError("the jobboard program is not installed; put it on PATH, or set JOBBOARD_PROGRAM")
        self.program, self.size, self.secure, self.test_clock = found, size, secure, test_clock
        self.tls_ca = self.token_file = ""
        self.urls: list[str] = []
        #: The running nodes by their number, from 1.
        self.processes: dict[int, subprocess.Popen[bytes]] = {}

    def __enter__(self) -> LocalCluster:
        # Small segments, since a node allocates two in advance.
        self._nodes = nodes = Nodes(self.program, self.size, segment_bytes=8 << 20)
        nodes.options = ["--test-clock"] if self.test_clock else []
        self.folder, self.processes = nodes.folder, nodes.running
        try:
            if self.secure:
                with _failing_with(JobboardError):
                    nodes.secure(".")
                self.tls_ca, self.token_file = str(self.folder / "ca.pem"), self.add_token("admin", "admin")
            self.urls = [nodes.url(node) for node in nodes.nodes]
            self.start()
            if self.test_clock:
                with _failing_with(JobboardError):
                    wait_for(self._has_clock, "starting the test clock")
        except BaseException:
            nodes.close()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        # Also those that the caller has put into `processes`.
        self._nodes.kill()
        self._nodes.close()

    def _has_clock(self) -> bool:
        """A new node is ready a moment before it has chosen its format."""
        with self._client(self.urls, 30) as client, suppress(Unsupported):
            return bool(client._transport.run(calls.send(client._cluster, calls.Request("GET", "/v1/clock"))))
        return False

    def _current_nodes(self) -> Nodes:
        """The caller may have changed `program` or the environment, for example to test an upgrade."""
        self._nodes.program, self._nodes.environment = find_executable(self.program), inherited_environment()
        return self._nodes

    def _client(self, urls: str | list[str], timeout: float, board: str = "default") -> Client:
        return Client(urls, board, timeout=timeout, tls_ca=self.tls_ca, token_file=self.token_file)

    def add_token(self, name: str, roles: str, *, boards: Iterable[str] = (), who_prefix: str | None = None) -> str:
        """Creates a token with roles such as "post,read", and returns its file once the running nodes know it."""
        limits = [f"--boards={board}" for board in values.strings(boards)]
        limits += [f"--who-prefix={who_prefix}"] if who_prefix else []
        with _failing_with(JobboardError):
            path = str(self._current_nodes().add_token(name, "--roles", roles, *limits))
        for node, process in self.processes.items():
            process.send_signal(signal.SIGHUP)
            client = Client(self.urls[node - 1], timeout=_TIMEOUT, tls_ca=self.tls_ca, token_file=path)
            with client, _failing_with(Unavailable):
                wait_for(partial(self._knows, client), f"node {node} did not reload the access file", _TIMEOUT)
        return path

    @staticmethod
    def _knows(client: Client) -> bool:
        with suppress(Unauthorized):
            return client._transport.run(calls.caller(client._cluster)) is not None
        return False

    def start(self) -> None:
        """Starts the nodes that aren't running, and waits until all can serve clients."""
        with _failing_with(Unavailable):
            self._current_nodes().start()

    def leader(self) -> int:
        """Waits for a leader and returns its number."""

        def running_leader() -> int | None:
            client.count()
            leader = client._transport.run(calls.get(client._cluster, "/v1/cluster"))["leader"]
            return int(leader) if leader in self.processes else None

        with self._client(self.urls, _TIMEOUT) as client, _failing_with(Unavailable):
            return wait_for(running_leader, "the cluster has no leader", _TIMEOUT)

    def kill(self, node: int) -> None:
        """Ends a node with SIGKILL. `start` brings it back."""
        self._nodes.kill(node)

    def kill_leader(self) -> int:
        """Kills the leader and returns its number. Nodes that were down are started first, so that a majority remains."""
        self.start()
        self.kill(leader := self.leader())
        return leader


class TestBoard:
    """A new, empty board. Inside `with`, all new clients of this process and its children use it.

    It stands in for the first board that an app or task uses. Each further one gets its own; see `client_for`.
    Those start with the first one's settings and policies. All schedules are deleted at the end of the block.

    `client` reads and changes the board. After `client.configure(first_backoff=0)`, failed jobs are retried at once.
    """

    __test__ = False

    def __init__(self, nodes: LocalCluster | str) -> None:
        self.name = f"test-{uuid4().hex[:12]}"
        self.client = Client(nodes, self.name, timeout=30) if isinstance(nodes, str) else nodes._client(nodes.urls, 30, self.name)
        self.url = ",".join(self.client.urls)
        self._nodes = nodes
        self._default = default_board()
        self._stand_ins: dict[str, str] = {}
        self._lock = threading.Lock()

    def client_for(self, board: str) -> Client:
        """A client for what stands in for one of the program's boards."""
        return self.client.using(board=self._stand_in(values.board_name(board)))

    def _stand_in(self, board: str | None) -> str:
        board = board or self._default
        with self._lock:
            if board.startswith(self.name):
                return board
            if board not in self._stand_ins:
                name = f"{self.name}.{len(self._stand_ins)}.{board}"[:128] if self._stand_ins else self.name
                if name != self.name:
                    self._copy_settings(self.client.using(board=name))
                self._stand_ins[board] = name
            return self._stand_ins[board]

    def _copy_settings(self, to: Client) -> None:
        """So that `client.configure` and `client.set_group` at the start of a test hold for all its tasks."""
        with suppress(NotFound):
            settings = self.client.status().settings
            if given := {key: value for key, value in (vars(settings) if settings else {}).items() if value is not None}:
                to.configure(**given)
            for policy in self.client.group_policies():
                to.set_group(**vars(policy))

    def _boards(self) -> list[str]:
        return list(dict.fromkeys([self.name, *self._stand_ins.values()]))

    def __enter__(self) -> TestBoard:
        variables = {"JOBBOARD_URL": self.url, "JOBBOARD_BOARD": self.name}
        if not isinstance(self._nodes, str):
            variables |= {CA_VARIABLE: self._nodes.tls_ca, TOKEN_VARIABLE: self._nodes.token_file}
        self._previous = App._redirect, App._stand_in, {key: os.environ.get(key) for key in variables}
        os.environ.update(variables)
        App._redirect, App._stand_in = self.client, self._stand_in
        return self

    def __exit__(self, *_: object) -> None:
        App._redirect, App._stand_in, variables = self._previous
        for key, value in variables.items():
            if value is None:
                os.environ.pop(key, None)
            else:
                os.environ[key] = value
        # The node outlives the test, and its schedules would keep posting. A test may have left the node down, though.
        nodes = self._nodes
        is_up = not isinstance(nodes, str) and [process.poll() for process in nodes.processes.values()] == [None] * nodes.size
        with suppress(JobboardError):
            for client in (self.client.using(board=board, timeout=None if is_up else 2) for board in self._boards()):
                for schedule in client.schedules():
                    client.delete_schedule(schedule.schedule)
        self.client.close()

    def run_until_idle(
        self, app: App, *, idle: Duration = 0, concurrency: int = 1, skip_sleeps: bool = False, skip_timeouts: bool = False
    ) -> None:
        """Runs jobs, follow-ups and children until none has been ready for `idle`. A failed job first waits out its backoff.

        With `skip_sleeps`, sleeps and the backoffs of steps end at once. With `skip_timeouts`, a `wait_for` with a time limit
        times out at once, unless its signal was sent before. So does a `first` with a `Sleep` beside other waits. Both apply only
        to those that begin during this call.

        To wait for delayed jobs, raise `idle`. Send signals before or between calls. Tasks run in threads of the test's process,
        so `isolated` has no effect and a `timeout` can't stop them.
        """
        skipped = frozenset(kind for kind, is_skipped in (("sleep", skip_sleeps), ("signal", skip_timeouts)) if is_skipped)
        served: list[str] = []
        # A task may post to a board that was not known before, or that another worker has served already.
        while served != (boards := sorted({*app.boards, *self._boards()})) or self._are_neglected(served):
            served, ours = boards, [board for board in boards if board.startswith(self.name)]
            for first in range(0, len(ours), MAX_BOARDS):
                # A prefetched job that waits too long is abandoned, and the next one would overtake it.
                worker = Worker(app, ours[first : first + MAX_BOARDS], concurrency=concurrency, prefetch=0, until_idle=idle)
                worker._skipped, worker._delays_unknown = skipped, True
                worker.run()

    def _are_neglected(self, boards: list[str]) -> bool:
        return len(boards) > MAX_BOARDS and any(self.client.using(board=board).explain_claim().job for board in self._boards())

    def ask(self, app: App, job: JobRef, name: str, value: Any = None) -> Any:
        """Sends a request, runs jobs like `run_until_idle`, and returns the answer. It raises as `Client.ask` does."""
        run, cluster, request = self.client._transport.run, self.client._cluster, calls.new_key()
        board = run(signals.send_request(cluster, job, name, value, request)).board
        self.run_until_idle(app)
        return run(signals.value_of(cluster.using(board), request, name, 0))

    def emitted(self, job: JobRef, topic: str) -> list[Any]:
        """The values that a job has emitted to a topic so far, without the void ones."""
        kept: list[Entry] = []
        for entry in self.client._transport.iterate(output.entries(self.client._cluster, job, topic, 0, waits=False)):
            if entry.kind == "value":
                kept.append(entry)
            else:
                kept = [each for each in kept if not entry.voids(each)]
        return [entry.value for entry in kept]

    def now(self) -> datetime:
        """The time of the node's test clock, which keeps running between jumps. `datetime.now()` in a task doesn't follow it."""
        now: datetime = _time(self._ask_clock(calls.Request("GET", "/v1/clock"))["now"])
        return now

    def advance(self, app: App, duration: Duration, *, concurrency: int = 1) -> None:
        """Moves the test clock on, and runs jobs like `run_until_idle` before that, at each timer on the way, and at the end.

        Delays, sleeps, timeouts of waits, backoffs, schedules and expiry fire in their order, on all boards of the node.
        """
        target: dict[str, Any] = {"by_ms": values.milliseconds(duration, "duration")}
        self.run_until_idle(app, concurrency=concurrency)
        is_reached = False
        while not is_reached:
            answer = self._ask_clock(calls.Request("POST", "/v1/clock/advance", target))
            target, is_reached = {"to": answer["target"]}, answer["reached"]
            self.run_until_idle(app, concurrency=concurrency)

    def _ask_clock(self, request: calls.Request) -> Any:
        try:
            return self.client._transport.run(calls.send(self.client._cluster, request))
        except NotFound:
            raise JobboardError("this node has no test clock; use the fixture timed_job_board") from None

    def run_schedule(self, app: App, name: str) -> JobHandle[Any]:
        """Posts a schedule's job without waiting for its time, and then runs jobs like `run_until_idle`."""
        clients = [self.client.using(board=board) for board in self._boards()]
        client = next((each for each in clients if name in (found.schedule for found in each.schedules())), self.client)
        handle = JobHandle(app, client.run_schedule(name))
        self.run_until_idle(app)
        return handle

    def kill_leader(self) -> int:
        """Kills the leader and returns its number. It needs three nodes, as the fixture `replicated_job_board` has."""
        if isinstance(self._nodes, str) or self._nodes.size < 3:
            raise JobboardError("kill_leader needs three nodes; use the fixture replicated_job_board")
        return self._nodes.kill_leader()
