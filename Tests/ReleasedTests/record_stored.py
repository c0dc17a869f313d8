"""Has a release write a cluster that has lost the start of its log, and a backup of it, and records their answers.

Two boards get the same groups, schedules and dependencies: `snapshot` before the log is released, and `log` after the last
snapshot. Of the three nodes, node 1 has released its first segment, and nodes 3 and 4 have joined from a snapshot.
"""

import json
import lzma
import random
import subprocess
import sys
import tarfile
from datetime import UTC, datetime
from pathlib import Path

from Harness.cluster import Cluster
from jobboard._nodes import wait_for
from releases import save
from scenarios import DETAILS, HOUR, NODES, SUCCESS, full_job, get, post, run, serve, uuid
from steps import Conversation

BOARDS = ("snapshot", "log")
SETTINGS = {"snapshot_bytes": 1 << 16, "journal_days": 36500}
# Log time never goes back, so whenever the cluster is opened, its leases still run and no schedule is due.
CLOCK = datetime(2076, 6, 15, 10, tzinfo=UTC)
DAY = 24 * HOUR
FULL, RUNS, LIMITED, CALLED, CALL, LATE, NEXT, BUILD, DEPLOY, IMPORT, REPORT, FAILED, DOOMED, WAITS, NEW = map(uuid, range(1, 16))
# What a write changes with the time of the test, or with a restore.
WRITTEN = ["created_on", "last_modified", "lease_until", "fence", "position"]


def job(name, job_id, **fields):
    return {"name": name, "uuid": job_id, **fields}


def filling(board):
    at, own = f"/v1/boards/{board}", {"who": "w1", "lease_ms": DAY}
    return [
        post(f"{at}/set", {"max_jobs": 100, "retry_order": "last"}),
        post(f"{at}/groups/set", {"pattern": "customer:*", "running": 1, "weight": 3, "max_jobs": 2}),
        post(f"{at}/groups/set", {"pattern": "api", "rates": [{"count": 1, "per_ms": DAY}]}),
        post(f"{at}/groups/set", {"pattern": "ledger", "order": "fifo"}),
        post(f"{at}/jobs", [
            full_job(FULL), job("runs", RUNS, group="customer:1"), job("limited", LIMITED, group="customer:1"),
            job("called", CALLED, group="api"), job("call", CALL, group="api"),
            job("late", LATE, group="ledger", delay_ms=DAY), job("next", NEXT, group="ledger"),
            job("build", BUILD), job("deploy", DEPLOY, after=[BUILD, CALLED]),
            job("import", IMPORT, group="import"), job("report", REPORT, after_group="import"),
            job("failed", FAILED), job("doomed", DOOMED, after=[FAILED]),
            job("waits", WAITS, after=[FAILED], after_failed="wait"),
        ]),
        *(post(f"{at}/jobs/{each}/claim", own) for each in (RUNS, CALLED, BUILD, IMPORT)),
        post(f"{at}/jobs/{FAILED}/trash", {"who": "me", "reason": "unwanted"}),
        post(f"{at}/schedules/nightly/set", {
            "cron": "0 2 * * *", "tz": "Asia/Tokyo", "overlap": "queue_one", "catch_up": "all", "jitter_ms": HOUR,
            "job": {"name": "backup", "details": DETAILS, "group": "nightly"},
        }),
        post(f"{at}/schedules/nightly/run", {}),
        post(f"{at}/schedules/nightly/run", {}),
        post(f"{at}/schedules/tick/set", {"every_ms": 1000, "overlap": "skip", "job": {"name": "tick"}}),
        get(f"{at}/jobs?name=tick", until='"schedule": "tick"'),
        post(f"{at}/schedules/tick/pause", {}),
    ]


def changes(board):
    """These come last for both boards, so the log also changes what the snapshot holds."""
    at = f"/v1/boards/{board}"
    return [
        post(f"{at}/jobs/{CALLED}/consume", {"who": "w1", "result": DETAILS}),
        post(f"{at}/groups/set", {"pattern": "ledger", "running": 5}),
    ]


def reads(board):
    at = f"/v1/boards/{board}"
    return [
        get(f"{at}/jobs?state=UNCLAIMED,CLAIMED,COMPLETE,TRASHED"),
        get(at),
        get(f"{at}/groups"),
        get(f"{at}/schedules"),
        *(get(f"{at}/jobs/{each}/explain") for each in (LIMITED, CALL, NEXT, DEPLOY, REPORT, WAITS)),
        get(f"{at}/jobs/{DOOMED}/history"),
    ]


def writes(board):
    """Each limit and dependency still holds, and ends when it should. A paused schedule runs again."""

    def write(path, body, *varies, **more):
        return post(f"/v1/boards/{board}/{path}", body, varies=[*WRITTEN, *varies], **more)

    own = {"who": "w2", "lease_ms": HOUR}
    claim_all = write("claim", {**own, "count": 20})
    return [
        write("jobs", job("over", NEW, group="customer:1")),
        write("jobs", job("new", NEW), above=["position"]),
        write(f"jobs/{NEW}/claim", own, above=["fence"]),
        write("claim", {**own, "name": "tick"}),
        write("jobs/{uuid}/consume", {"who": "w2"}),
        claim_all,
        *(write(f"jobs/{each}/consume", {"who": "w1"}) for each in (RUNS, BUILD, IMPORT)),
        write(f"jobs/{LATE}/trash", {"who": "me"}),
        write(f"jobs/{FAILED}/restore-with-dependants", {}),
        claim_all,
        write(f"jobs/{FAILED}/consume", {"who": "w2"}),
        claim_all,
        write("schedules/tick/resume", {}, "next?", "last_run", "runs", "missed", "skipped", "live"),
        write("claim", {**own, "name": "tick"}, "uuid", "scheduled_for", until='"schedule": "tick"'),
    ]


def put_clock_ahead(cluster):
    ahead, library = round((CLOCK - datetime.now(UTC)).total_seconds()), cluster.folder / "clock_ahead.so"
    source = Path(__file__).with_name("clock_ahead.c")
    subprocess.run(["clang", "-shared", "-fPIC", f"-DAHEAD={ahead}", "-o", library, source], check=True)
    cluster.environment["LD_PRELOAD"] = str(library)


class Writer(Conversation):
    # It repeats at a distance that xz sees, and the log's LZ4 does not.
    _FILLER = random.Random(0).randbytes(34_000).hex()

    def do(self, *steps):
        for step in steps:
            answer = self.perform(step)
            if answer and answer["exit"] not in (0, 200, 201):
                sys.exit(f"record.py: {step!s:.300} failed: {answer}")

    def snapshots(self):
        """The index of each node's newest snapshot."""
        return [each["status"]["snapshot_index"] or 0 for each in self.perform(run("status -o jsonl"))["out"] if each["status"]]

    def grow_log(self, until):
        def is_done():
            self.do(
                post("/v1/boards/filler/jobs", job("filler", FULL, details=self._FILLER * 3)),
                post(f"/v1/boards/filler/jobs/{FULL}/trash", {"who": "me"}),
                post(f"/v1/boards/filler/jobs/{FULL}/purge", {}),
            )
            return until()

        wait_for(is_done, "the log to grow")


def write_cluster(program, folder):
    with Cluster(program, 4, **SETTINGS) as cluster:
        put_clock_ahead(cluster)
        writer = Writer(cluster)
        writer.do(serve(1), *filling("snapshot"))
        writer.grow_log(until=lambda: not (cluster.folder / "n1/segment-00000001").exists())
        writer.do(serve(1, 2, 3), run("members add 2 3 --yes", until=SUCCESS))
        before = max(writer.snapshots())
        writer.grow_log(until=lambda: min(writer.snapshots()) > before)
        writer.do(serve(1, 2, 3, 4), run("members replace 2 4 --yes", until=SUCCESS), serve(1, 3, 4))
        writer.do(*filling("log"), *changes("snapshot"), *changes("log"), run("backup stored.backup"))
        nodes = (1, 3, 4)
        for node in reversed(nodes):
            cluster.stop(node)
        with tarfile.open(folder / "compacted.tar.xz", "w:xz", preset=9) as archive:
            for node in nodes:
                archive.add(cluster.folder / f"n{node}", f"n{node}")
        settings = cluster.settings | {"nodes": [{"id": node} for node in nodes]}
        (folder / "compacted.cluster.json").write_text(json.dumps(settings, indent=1) + "\n")
        return (cluster.folder / "stored.backup").read_bytes()


def record(program, folder):
    backup = write_cluster(program, folder)
    (folder / "compacted.backup.xz").write_bytes(lzma.compress(backup))
    with Cluster.stored(program, folder / "compacted.tar.xz") as cluster:
        (cluster.folder / "stored.backup").write_bytes(backup)
        talk = Conversation(cluster.start())
        about_nodes = [run("members list -o json", varies=NODES), run("members replace 4 2 --dry-run")]
        expected = {
            "backup": [talk.record(run(f"backup {verb} stored.backup -o json")) for verb in ("inspect", "verify")],
            "reads": [talk.record(step) for step in [*(step for board in BOARDS for step in reads(board)), *about_nodes]],
        }
        pages = [step["out"][0] for step in expected["reads"] if "/jobs?" in str(step.get("http"))]
        # A restore moves the position of the whole cluster, but not those of its jobs.
        highest = {"position": max(page.pop("position") for page in pages)}
        highest["fence"] = max(job["fence"] or 0 for page in pages for job in page["jobs"])
        expected["writes"] = [
            talk.record(step) | ({"above": {key: highest[key] for key in step["above"]}} if "above" in step else {})
            for board in BOARDS for step in writes(board)
        ]
    save(folder / "compacted.expected.json.xz", expected)
