"""The rows about the console's pages, moving jobs, and starting programs."""

from __future__ import annotations

import subprocess
import time
from collections.abc import Callable
from contextlib import closing
from typing import Any

import servers
from breadth.interfaces import INTERFACES, CommandLine, Interface
from breadth.jobs import DAY_MS, READS, fill, idle_jobs, job, schedule_all
from breadth.measuring import Run, require
from breadth.raw import JSON, Board
from breadth.rig import commands_seconds
from Comparison.systems.jobboard import Jobboard


def with_steps(run: Run, board: Board, jobs: int, steps: int) -> list[str]:
    """Posts jobs, and suspends each after that many steps."""
    uuids = fill(board, [job(run, "gate") for _ in range(jobs)])
    for each in board.claim("gate", count=jobs):
        done: list[JSON] = [{"name": f"step {number}", "value": run.word()} for number in range(steps)]
        board.act(each, "record", steps=[*done, {"name": "say", "kind": "signal"}], suspend={"all": ["say"]})
    return uuids


def page(run: Run, prepare: Callable[[Run], Any], *paths: str) -> None:
    """The requests of a page of the console. The first one's answer must show what was prepared, by its name or uuid."""
    shown = prepare(run)
    with run.timed():
        answers = [run.via.ask("get", path=path.format(shown)) for _ in range(READS) for path in paths]
    require(shown in str(answers[0]), True, f"whether the page shows {shown}")


def many_jobs(run: Run) -> str:
    fill(run.board, idle_jobs(run, group=run.word))
    return run.board.name


def last_value(run: Run) -> str:
    fill(run.board, [*idle_jobs(run), {"name": "echo", "details": {"value": (word := run.word())}, "delay_ms": DAY_MS}])
    return word


def many_steps(run: Run) -> str:
    return with_steps(run, run.board, 1, run.size)[0]


def many_schedules(run: Run) -> str:
    schedule_all(run, run.via.ask)
    return "echo"


def command_line(run: Run) -> CommandLine:
    assert isinstance(run.via, CommandLine)
    return run.via


def post_to_boards(run: Run) -> None:
    """`post --from` with rows of ten boards in turn."""
    boards = [Board(run.via.rig.port, run.word()) for _ in range(10)]
    rows = [each | {"board": boards[number % 10].name} for number, each in enumerate(idle_jobs(run))]
    with run.timed():
        command_line(run).text("post", "--from", "-", lines=rows, JOBBOARD_BOARD="")
    require(sum(board.change_all("cancel", "") for board in boards), run.size, "jobs")


def other_cluster(run: Run) -> tuple[Board, str]:
    """Starts a single node. Returns its board of the same name, and its address."""
    stage, system = run.enter_context(servers.empty_stage()), Jobboard(run.via.rig.program)
    system.nodes = 1
    system.start(stage)
    run.enter_context(system.cluster)
    run.stages.append(stage)
    return Board(system.address(stage), run.board.name), system.cluster.addresses


def copy(run: Run) -> None:
    source, address = other_cluster(run)
    uuids = with_steps(run, source, run.size, 3)
    with run.timed():
        command_line(run).text("board", "copy", "--yes", "--from-nodes", address)
    require((run.board("")["unclaimed"], run.board(f"jobs/{uuids[-1]}/steps")["total"]), (run.size, 4), "jobs and steps")


def backup(run: Run) -> None:
    source, address = other_cluster(run)
    fill(source, idle_jobs(run))
    file = run.stages[-1].folder / "backup"
    with run.timed():
        command_line(run).text("backup", file, JOBBOARD_NODES=address)
        verified = command_line(run).text("backup", "verify", file, "-o", "jsonl")
    require(f'"unclaimed":{run.size},' in verified, True, f"whether {verified} has all jobs")


def idle(run: Run) -> None:
    """What the nodes spend on a second of waiting. All rows include that."""
    with run.timed():
        time.sleep(1)


def start_command(run: Run, *command: str) -> None:
    with run.timed():
        before = commands_seconds()
        subprocess.run(command, env=run.via.environment, stdout=subprocess.DEVNULL, check=True)
        seconds = commands_seconds() - before
    run.cost.client, run.cost.nodes = seconds, 0


def start_worker(run: Run) -> None:
    """From a worker's start to the end of its first job."""
    with closing(INTERFACES[run.name](run.via.rig)) as other:
        first = job(run)
        if other.workers:
            (uuid,) = other.post([first])
        else:
            uuid = Interface.ask(other, "post", jobs=[first])[0]["uuid"]
        with run.timed(other):
            other.work()
            run.drain(other)
        require(other.ask("result", uuid=uuid), first["details"]["value"], "the result")
