"""The rows about plain jobs."""

from __future__ import annotations

from collections.abc import Callable

from breadth.interfaces import total
from breadth.measuring import Run, require
from breadth.raw import JSON, Board

DAY_MS = 86_400_000
#: Reads that are too cheap to be timed alone are repeated.
READS = 10


def job(run: Run, name: str = "echo", /, **options: object) -> JSON:
    return {"name": name, "details": {"value": run.number()}, **options}


def idle_jobs(run: Run, **options: Callable[[], object]) -> list[JSON]:
    """No worker gets them."""
    return [job(run, delay_ms=DAY_MS, **{key: draw() for key, draw in options.items()}) for _ in range(run.size)]


def fill(board: Board, jobs: list[JSON]) -> list[str]:
    return [each["uuid"] for start in range(0, len(jobs), 1000) for each in board("jobs", jobs[start : start + 1000])["jobs"]]


def post(run: Run) -> None:
    jobs = idle_jobs(run)
    with run.timed():
        run.via.post(jobs)
    require(run.board("")["unclaimed"], run.size, "jobs")


def keys(run: Run) -> None:
    """Each job is posted twice."""
    jobs = idle_jobs(run, key=run.word)
    with run.timed():
        first, second = run.via.post(jobs), run.via.post(jobs)
    require((second, run.board("")["unclaimed"]), (first, run.size), "jobs")


def listing(run: Run, searches: bool) -> None:
    jobs = idle_jobs(run)
    uuids, wanted = fill(run.board, jobs), run.random.choice(jobs)["details"]
    with run.timed():
        found = run.via.ask("list", filter=f"details.value={wanted['value']}" if searches else "state=unclaimed")
    expected = [uuid for uuid, each in zip(uuids, jobs, strict=True) if not searches or each["details"] == wanted]
    require(sorted(found), sorted(expected), "jobs")


def bulk(run: Run) -> None:
    fill(run.board, [job(run, "gate") for _ in range(run.size)])
    with run.timed():
        changed = [run.via.ask("bulk", action=action, filter="name=gate") for action in ("trash", "restore")]
    require((*changed, run.board("")["unclaimed"]), (run.size,) * 3, "jobs")


def schedule_all(run: Run, ask: Callable[..., object]) -> None:
    for name in (run.word() for _ in range(run.size)):
        ask("schedule", name=name, job=job(run), every_ms=300 * DAY_MS)
        run.callback(run.board, f"schedules/{name}/delete", {})


def schedules(run: Run) -> None:
    with run.timed():
        schedule_all(run, run.via.ask)
    require(run.board("")["schedules"], run.size, "schedules")


def watch(run: Run) -> None:
    start, uuids = run.board.cursor(), fill(run.board, idle_jobs(run))
    with run.timed():
        events = run.via.ask("watch", count=run.size, **{"from": start})
    require([event["uuid"] for event in events], uuids, "events")


def history(run: Run) -> None:
    (uuid,) = fill(run.board, idle_jobs(run)[:1])
    for _ in range(run.size - 1):
        run.board(f"jobs/{uuid}/signal", {"name": run.word()})
    with run.timed():
        lengths = {run.via.ask("history", uuid=uuid) for _ in range(READS)}
    require(lengths, {run.size}, "events")


def work(run: Run, jobs: list[JSON], result: Callable[[JSON], object] = lambda each: each["details"]["value"]) -> None:
    """Posts the jobs and waits for their end. Checks that none is trashed, and the results of a few and of the last."""
    with run.timed():
        uuids = run.via.post(jobs)
        run.drain()
    require(run.board("")["trashed"], 0, "trashed jobs")
    for index in (*run.random.sample(range(len(jobs)), 2), -1):
        require(total(run.via.ask("result", uuid=uuids[index])), total(result(jobs[index])), "a result")


def plain(run: Run, name: str = "echo") -> None:
    work(run, [job(run, name) for _ in range(run.size)])


def delays(run: Run) -> None:
    work(run, [job(run, delay_ms=run.random.randrange(1, 100)) for _ in range(run.size)])


def failing_jobs(run: Run, **options: object) -> list[JSON]:
    return [{"name": "fail", "details": {"how": "error", "times": 1}, **options}] * run.size


def retries(run: Run) -> None:
    work(run, failing_jobs(run), lambda _: "done")


def trash(run: Run) -> None:
    with run.timed():
        run.via.post(failing_jobs(run, max_failures=1))
        run.drain()
    require(run.board("")["trashed"], run.size, "trashed jobs")


def fan_in(run: Run) -> None:
    group = run.word()
    parts = [job(run, group=group) for _ in range(run.size)]
    whole = {"name": "parents", "details": {}, "after_group": group}
    # A part that is consumed before the last job has been posted would not be its parent.
    run.board("pause", {"in": False, "out": True})
    uuid = run.via.post([*parts, whole])[-1]
    with run.timed():
        run.board("resume", {})
        result = run.via.ask("result", uuid=uuid)
    require(total(result), sum(part["details"]["value"] for part in parts), "the sum")


def groups(run: Run) -> None:
    """Groups of five jobs that run one at a time, under a shared limit."""
    for policy, running in (({"pattern": "customer:*"}, 1), ({"pattern": "customer:*", "together": True}, 8)):
        run.board("groups/set", policy | {"running": running})
        run.callback(run.board, "groups/delete", policy)
    names = [f"customer:{run.word()}" for _ in range(max(run.size // 5, 1))]
    work(run, [job(run, group=run.random.choice(names)) for _ in range(run.size)])
