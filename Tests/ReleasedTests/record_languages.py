"""Has a worker of each of a release's libraries leave workflows suspended in one stored cluster, `languages`.

The workers are the release's conformance drivers, so a job's details are its program. Each workflow has recorded steps of every
kind, and then waits: in a sleep, for a signal, or for children, of which one has ended, one sleeps and one waits for a signal.
The others are generated programs (Tests/Conformance/programs), which have the calls of format 5: two wait in a race, and one has
continued and taken a new version's path.
"""

import sys
from pathlib import Path
from typing import Any

from Conformance.board import HOUR_MS, Board, do, flow, job
from Conformance.driver import LANGUAGES, Driver
from Harness.cluster import Cluster
from record_programs import CLOCK
from record_stored import Writer, fail, put_clock_ahead
from releases import save
from stored_languages import BOARD, SHIPPING, SIGNAL, VALUE, finish, steps_run
from toolchains import output, share_tools

#: Too large to be copied into the caller's step.
LARGE = "x" * 20_000
CHARGE = {"id": 2**53 + 1, "by": "Zo\u00eb"}
#: Instructions, and what they give. The names `nap` and `vote` come again, so the libraries number them.
BEGINNING = [
    (do("step", "charge", value=CHARGE), CHARGE),
    (do("step", "nothing", value=None), None),
    (do("step", "card", error="declined"), {"kept": "declined"}),
    (do("sleep", "nap", ms=1), None),
    (do("wait", "never", timeout_ms=1, catch=True), {"timed_out": True}),
    (do("call", "failed", job=job("fail", how="reject", times=1), catch=True), {"failed": True}),
    (do("wait", SIGNAL), "early"),
]
NAP, VOTE, SHIP = do("sleep", "nap", ms=HOUR_MS), do("wait", SIGNAL), do("step", SHIPPING, value="shipped")
CHILDREN = [job("echo", value=LARGE), *(flow(do("step", "pack", value=1), wait, SHIP) for wait in (NAP, VOTE))]
#: The instruction at which each workflow stays, its step, and what it gives in the end.
WAITS = {
    "sleep": (NAP, "nap#2", None),
    "signal": (VOTE, f"{SIGNAL}#2", VALUE),
    "children": (do("call_all", "parts", jobs=CHILDREN), "parts[1]", [LARGE, [1, None, "shipped"], [1, VALUE, "shipped"]]),
}


def labelled(what: str, name: str, **keys: object) -> dict[str, Any]:
    """An instruction of a generated program."""
    return do(what, name, at=name, **keys)


def race(name: str, *waits: dict[str, Any], then: list[dict[str, Any]]) -> dict[str, Any]:
    """The last of the waits is to win."""
    return labelled("first", name, waits=waits, sides=[[WRONG]] * (len(waits) - 1) + [then])


PAY, WRONG, LAST = (labelled("step", name) for name in ("charge", "wrong", SHIPPING))
EARLY, LATE = (labelled("wait", name, signal=SIGNAL) for name in ("early", SIGNAL))
NEVER = labelled("wait", "never", signal="never")
OPEN_RACE = race(f"{SIGNAL}s", NEVER, LATE, then=[LAST])
DEADLINE = labelled("sleep", "deadline", ms=HOUR_MS)
#: Each run lists these children in another order, so it has to find them by their digests.
SHUFFLED = labelled("call_all", "parts", shuffle=True, jobs=[{"at": f"part {number}", "body": []} for number in range(5)])
NEXT_ROUND = {"at": "round 2", "body": [PAY, labelled("version", "change", sides=[[WRONG], [EARLY, LATE, LAST]])]}
#: The instructions of each program, the step at which it stays, and its result.
PROGRAMS = {
    "race": ([PAY, SHUFFLED, race("won", DEADLINE, EARLY, then=[OPEN_RACE])], f"{SIGNAL}s[0]", "race"),
    "deadline": ([PAY, EARLY, race("limit", NEVER, DEADLINE, then=[LAST])], "limit[0]", "deadline"),
    "continued": ([labelled("step", "open"), labelled("continue", "again", job=NEXT_ROUND)], SIGNAL, "round 2"),
}


def drivers(program: Path, sources: Path) -> dict[str, dict[str, Any]]:
    """Builds the release's drivers, and returns the arguments that make `Driver` start them."""
    share_tools(sources)
    for language in ("typescript", "go"):
        output(sources / f"Scripts/check-{language}", "build")
    node = output("node", "--print", "process.execPath").strip()
    python = [sys.executable, sources / "Tests/Conformance/drivers/python/driver.py"]
    return {
        "python": {"program": python, "PYTHONPATH": sources / "Clients/python"},
        "swift": {"program": [program.with_name("jobboard-lab"), "driver"]},
        "typescript": {"program": [node, sources / ".build-clients/typescript/driver.js"]},
        "go": {"program": [sources / ".build-clients/go/driver"]},
    }


def suspend(worker: Driver) -> dict[str, dict[str, Any]]:
    """Returns each job that the worker has left suspended: its step, the steps that have run, and the result that is due."""
    board, waiting = worker.board, {}

    def note(name: str, uuid: str, step: str, result: object) -> None:
        board.suspended(uuid, step)
        waiting[f"{worker.language}: {name}"] = {"uuid": uuid, "step": step, "run": steps_run(worker, uuid), "result": result}

    for name, (wait, step, gives) in WAITS.items():
        uuid = worker.post(flow(*(instruction for instruction, _ in BEGINNING), wait, SHIP))
        worker.ask("signal", uuid=uuid, name=SIGNAL, value="early")
        note(name, uuid, step, [*(given for _, given in BEGINNING), gives, "shipped"])
        if name == "children":
            steps = board.steps(uuid)
            note("sleeping child", steps["parts[1]"]["child"]["uuid"], "nap", gives[1])
            note("waiting child", steps["parts[2]"]["child"]["uuid"], SIGNAL, gives[2])
    for name, (body, step, result) in PROGRAMS.items():
        uuid = worker.post(job("program", at=name, body=body))
        worker.ask("signal", uuid=uuid, name=SIGNAL, value="early")
        note(name, uuid, step, result)
    return waiting


def record(program: Path, sources: Path, folder: Path) -> None:
    archive, released, waiting = folder / "languages.tar.xz", drivers(program, sources), {}
    with Cluster(program) as cluster:
        put_clock_ahead(cluster, CLOCK)
        board = Board(cluster.start(), BOARD)
        # In turn, so that no worker gets a job of another.
        for language in LANGUAGES:
            with Driver(language, board, **released[language]) as worker:
                waiting |= suspend(worker.work())
                worker.stop()
        posts = len(board.posts())
        Writer(cluster).store(archive, [1])
    outcomes = []
    for language in LANGUAGES:
        with Cluster.stored(program, archive) as cluster:
            outcomes.append(finish(cluster.start(), lambda board, name=language: Driver(name, board, **released[name]), waiting))
    results = {name: each.pop("result") for name, each in waiting.items()}
    for language, outcome in zip(LANGUAGES, outcomes, strict=True):
        found = {name: end["result"] for name, end in outcome["ends"].items()}
        if (found, outcome["posts"], outcome) != (results, posts, outcomes[0]):
            fail(f"the {language} worker of the release does not finish the workflows as it should: {outcome!s:.2000}")
    save(folder / "languages.expected.json.xz", {"waiting": waiting, "finished": outcomes[0]})
