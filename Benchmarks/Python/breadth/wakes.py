"""The time from a post or signal to the start of a handler that waits for it, one at a time, without a relay."""

from __future__ import annotations

import select
import statistics
import sys
import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack, closing
from functools import partial

import psycopg
import servers
from breadth.interfaces import PYTHON_WORKER, Interface
from breadth.measuring import require
from breadth.raw import Board
from breadth.rig import Rig
from Comparison import tools
from Comparison.systems import postgresql

#: Takes one sample, after a signal if it is given true, and otherwise after a post.
Sampler = Callable[[bool], float]
_SAMPLES, _WARM_UP = 200, 10
#: Long enough for the worker to wait again.
_REST = 0.01


def _trigger(board: Board, suspended: str | None) -> float:
    """Sends the signal or the post, without reading the answer."""
    time.sleep(_REST)
    began = time.monotonic()
    if suspended:
        board.send(f"jobs/{suspended}/signal", {"name": "say"})
    else:
        board.send("jobs", {"name": "clock", "details": {"waits": False}})
    return began


def _http(rig: Rig, stack: ExitStack) -> Sampler:
    board = stack.enter_context(closing(Interface(rig))).board
    worker = Board(rig.port, board.name)

    def sample(signals: bool) -> float:
        suspended = board("jobs", {"name": "clock"})["uuid"] if signals else None
        for job in worker.claim("clock") if signals else ():
            worker.act(job, "record", steps=[{"name": "say", "kind": "signal"}], suspend={"all": ["say"]})
        worker.send("claim", {"who": "raw", "wait_ms": 30_000})
        began = _trigger(board, suspended)
        (job,) = worker.receive()["jobs"]
        seconds = time.monotonic() - began
        require(job["uuid"], board.receive()["uuid"], "the claimed job")
        worker.act(job, "consume")
        return seconds

    return sample


def _python(rig: Rig, stack: ExitStack) -> Sampler:
    via = stack.enter_context(closing(Interface(rig, [PYTHON_WORKER])))
    via.environment["JOBBOARD_URL"] = f"127.0.0.1:{rig.port}"
    via.work()
    board = via.board

    def sample(signals: bool) -> float:
        start = board.cursor()
        suspended = board("jobs", {"name": "clock", "details": {"waits": True}})["uuid"] if signals else None
        if signals:
            next(board.events(start, kinds="SUSPENDED"))
        began = _trigger(board, suspended)
        uuid = board.receive()["uuid"]
        # Asking at once would compete with the worker.
        time.sleep(_REST)
        return float(via.ask("result", uuid=uuid)) - began

    return sample


def _postgresql(_rig: Rig, stack: ExitStack) -> Sampler:
    tools.install(["postgresql-15"], partial(print, file=sys.stderr))
    stage = stack.enter_context(servers.empty_stage())
    # It may run as another user.
    stage.folder.parent.chmod(0o755)
    postgresql.PostgreSQL().start(stage)
    poster, worker = (stack.enter_context(psycopg.connect(postgresql.ADDRESS, autocommit=True)) for _ in range(2))
    worker.execute("listen jobs")
    insert = "insert into jobs(id, name, owner) values (gen_random_uuid(), 'clock', {})"
    free = "select id from jobs where owner is null order by seq limit 1 for update skip locked"

    def sample(signals: bool) -> float:
        if signals:
            poster.execute(insert.format("'suspended'"))
        change = "update jobs set owner = null where owner = 'suspended'" if signals else insert.format("null")
        time.sleep(_REST)
        began = time.monotonic()
        # Both statements are one transaction.
        poster.pgconn.send_query(f"{change}; notify jobs".encode())
        while not worker.pgconn.notifies():
            select.select([worker.fileno()], [], [])
            worker.pgconn.consume_input()
        claimed = worker.execute(f"update jobs set owner = 'worker' where id = ({free}) returning *").fetchall()
        seconds = time.monotonic() - began
        while poster.pgconn.get_result():
            pass
        require(len(claimed), 1, "claimed jobs")
        worker.execute("delete from jobs where id = %s", [claimed[0][0]])
        return seconds

    return sample


_SYSTEMS = {"http": _http, "python": _python, "postgresql": _postgresql}
ROWS = {f"wake-by-{cause}/{system}": (system, cause == "signal") for cause in ("post", "signal") for system in _SYSTEMS}


def medians(rig: Rig, names: Sequence[str]) -> dict[str, float]:
    """The rows take turns, so that the machine disturbs them alike."""
    with ExitStack() as stack:
        samplers = {system: _SYSTEMS[system](rig, stack) for system in {ROWS[name][0] for name in names}}
        rounds = [[samplers[ROWS[name][0]](ROWS[name][1]) for name in names] for _ in range(_WARM_UP + _SAMPLES)]
    return dict(zip(names, map(statistics.median, zip(*rounds[_WARM_UP:], strict=True)), strict=True))
