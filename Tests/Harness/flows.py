"""A board that uses groups, policies, schedules and dependencies, to check that a runbook keeps all of it."""

import json
import uuid

BOARD = ("--board", "flow")
_FIELDS = ("name", "uuid", "state", "priority", "details", "group", "after", "after_group", "after_failed", "last_failure")


def named(name):
    return str(uuid.uuid5(uuid.NAMESPACE_OID, name))


def post(cluster, *jobs):
    """Posts to the board. A job's uuid follows from its name, and `after` lists names."""
    jobs = [job | {"uuid": named(job["name"]), "after": [named(name) for name in job.get("after", [])]} for job in jobs]
    cluster.succeed("post", "--from", "-", *BOARD, stdin="".join(json.dumps(job) + "\n" for job in jobs))


def fill(cluster):
    post(
        cluster,
        {"name": "build"},
        {"name": "deploy", "priority": "high", "after": ["build"]},
        {"name": "first", "group": "line", "priority": "low"},
        {"name": "second", "group": "line", "priority": "very_high"},
        {"name": "part", "group": "batch"},
        {"name": "report", "priority": "very_high", "after_group": "batch"},
        # Younger than the job that waits for it, like a follow-up.
        {"name": "late part", "group": "batch", "priority": "very_low"},
        {"name": "broken"},
        {"name": "doomed", "priority": "high", "after": ["broken"]},
        {"name": "patient", "priority": "high", "after": ["broken"], "after_failed": "wait"},
        {"name": "restored", "after": ["broken"]},
    )
    cluster.succeed("claim", named("part"), "--who", "w", *BOARD)
    cluster.succeed("consume", named("part"), "--who", "w", *BOARD)
    cluster.succeed("trash", named("broken"), "--reason", "why", "--yes", *BOARD)
    cluster.succeed("restore", named("restored"), "--yes", *BOARD)
    cluster.succeed("group", "set", "line", "--running", 1, "--order", "fifo", "--max-jobs", 1, *BOARD)
    cluster.succeed("board", "set", "--max-jobs", 3, "--retry-order", "last", *BOARD)
    cluster.succeed("board", "pause", "--in", "--name", "build", "--reason", "frozen", *BOARD)
    cluster.succeed("schedule", "set", "leap", "--cron", "0 2 29 2 *", "--overlap", "skip", "--group", "line", *BOARD)
    cluster.succeed("schedule", "set", "idle", "--cron", "0 3 29 2 *", *BOARD)
    cluster.succeed("schedule", "pause", "idle", *BOARD)


def jobs(cluster):
    listed = cluster.ask("list", "--state", "unclaimed,claimed,trashed", *BOARD)
    return {job["name"]: {key: job.get(key) for key in _FIELDS} for job in listed}


def setup(cluster):
    (board,) = cluster.ask("board", "show", *BOARD)
    pauses = [{key: value for key, value in pause.items() if key != "since"} for pause in board["pauses"]]
    return board["settings"], pauses, cluster.ask("group", "list", *BOARD), cluster.ask("schedule", "list", *BOARD)


def state(cluster):
    return jobs(cluster), setup(cluster)


def drain(cluster):
    """Consumes one job after another, and returns their names."""
    cluster.succeed("restore", named("broken"), "--with-dependants", "--yes", *BOARD)
    names = []
    while (claim := cluster.run(["claim", "--next", "--who", "w", "--lease", "1h", "-o", "jsonl", *BOARD])).returncode == 0:
        job = json.loads(claim.stdout)
        names.append(job["name"])
        cluster.succeed("consume", job["uuid"], "--who", "w", *BOARD)
    return names


def check(cluster):
    """All jobs of `fill` run, and none before those that it waits for."""
    names = drain(cluster)
    assert len(names) == 10, names
    pairs = [("build", "deploy"), ("first", "second"), ("late part", "report")]
    for earlier, later in pairs + [("broken", name) for name in ("doomed", "patient", "restored")]:
        assert names.index(earlier) < names.index(later), names
