"""Groups, schedules and dependencies, as Docs/Flow.md describes them, on real nodes."""

import os
import re
import ssl
import unittest

import pytest
from flow import Flowing
from jobboard._nodes import wait_for
from proofs import QUICK, prove

NIGHTLY = {"cron": "0 2 29 2 *", "tz": "Europe/Berlin", "overlap": "skip", "job": {"name": "backup", "group": "ops"}}
TICK = {"every_ms": 1000, "job": {"name": "tick"}}


def claim_all(cluster):
    return {job["name"]: job for job in cluster.call("claim", {"who": "w", "count": 100, "lease_ms": 3_600_000})["jobs"]}


def consume(cluster, job):
    cluster.call(f"jobs/{job['uuid']}/consume", {"who": "w", "fence": job["fence"]})


def await_run(cluster, name, board="default"):
    before = cluster.call(f"schedules/{name}", board=board)["runs"]
    wait_for(lambda: cluster.call(f"schedules/{name}", board=board)["runs"] > before, f"a run of {name}")


def settings(cluster):
    return cluster.call("groups")["policies"], cluster.call("schedules")["schedules"]


class Proofs(unittest.TestCase):
    @pytest.mark.long
    def test_promises_hold_while_leaders_are_killed(self):
        self.assertEqual([line.split(":")[0] for line in prove(QUICK)], ["limit", "dependants", "fairness", "schedule"])


class Operating(unittest.TestCase):
    def fill(self, cluster):
        """Returns what must survive."""
        cluster.call("groups/set", {"pattern": "solo:*", "running": 1, "order": "fifo", "max_jobs": 5})
        cluster.call("groups/set", {"pattern": "slow", "rates": [{"count": 1, "per_ms": 86_400_000}], "weight": 3})
        cluster.call("schedules/nightly/set", NIGHTLY)
        cluster.call("schedules/paused/set", NIGHTLY)
        cluster.call("schedules/paused/pause", {})
        cluster.call("schedules/tick/set", TICK, "ticks")
        first = cluster.call("jobs", {"name": "first", "group": "solo:1"})["uuid"]
        cluster.call("jobs", [
            {"name": "second", "group": "solo:1"}, {"name": "slow 1", "group": "slow"}, {"name": "slow 2", "group": "slow"},
            {"name": "after first", "after": [first]}, {"name": "after group", "after_group": "solo:1"},
        ])
        claimed = claim_all(cluster)
        self.assertEqual(claimed.keys(), {"first", "slow 1"})
        return claimed["first"], settings(cluster)

    def check(self, cluster, first, before):
        self.assertEqual(settings(cluster), before)
        await_run(cluster, "tick", "ticks")
        self.assertEqual(claim_all(cluster), {})
        consume(cluster, first)
        claimed = claim_all(cluster)
        self.assertEqual(claimed.keys(), {"second", "after first"})
        consume(cluster, claimed["second"])
        self.assertEqual(claim_all(cluster).keys(), {"after group"})
        runs = [job["scheduled_for"] for job in cluster.call("jobs?limit=1000", board="ticks")["jobs"]]
        self.assertEqual(len(runs), len(set(runs)))

    def test_state_survives_a_restart_from_a_snapshot(self):
        with Flowing(1, snapshot_bytes=1 << 16) as cluster:
            first, before = self.fill(cluster.start())
            index = cluster.statuses()[1]["applied"]

            def has_snapshot():
                cluster.call("jobs", {"name": "filler", "details": {"text": os.urandom(1 << 15).hex()}}, "filler")
                return cluster.statuses()[1]["snapshot_index"] >= index

            wait_for(has_snapshot, "a snapshot")
            cluster.kill(1)
            cluster.start()
            self.assertGreaterEqual(int(re.findall(r"log recovered.* snapshot\.index=(\d+)", cluster.log(1))[-1]), index)
            self.check(cluster, first, before)

    @pytest.mark.long
    def test_state_survives_a_backup_and_restore(self):
        with Flowing(1) as cluster:
            first, before = self.fill(cluster.start())
            cluster.succeed("backup", "create", "jobs.backup")
            cluster.kill()
            cluster.set_aside()
            cluster.restore("jobs.backup")
            self.check(cluster.start(), first, before)

    @pytest.mark.long
    def test_only_admins_change_policies_and_schedules(self):
        with Flowing(1) as cluster:
            cluster.secure()
            for role in ("admin", "read", "post", "work"):
                cluster.add_token(role, "--roles", role)
            cluster.start()
            tls = ssl.create_default_context(cafile=cluster.folder / "pki/ca.pem")

            def ask(role, path, body=None):
                token = (cluster.folder / f"{role}.token").read_text().strip()
                return cluster.request(1, f"/v1/boards/default/{path}", body, {"Authorization": f"Bearer {token}"}, tls)

            changes = [
                ("groups/set", {"pattern": "a", "running": 1}), ("schedules/n/set", NIGHTLY), ("schedules/n/pause", {}),
                ("schedules/n/resume", {}), ("schedules/n/run", {}), ("schedules/n/delete", {}),
                ("groups/delete", {"pattern": "a"}), ("groups/set", {"pattern": "a", "together": True, "running": 1}),
                ("groups/delete", {"pattern": "a", "together": True}),
            ]
            for path, body in changes:
                with self.subTest(path):
                    before = [ask("read", listing) for listing in ("groups", "schedules")]
                    self.assertEqual([status for status, _ in before], [200, 200])
                    self.assertEqual([ask(role, path, body)[0] for role in ("read", "post", "work")], [403] * 3)
                    self.assertEqual([ask("read", listing) for listing in ("groups", "schedules")], before)
                    self.assertLess(ask("admin", path, body)[0], 300)
                    self.assertNotEqual([ask("read", listing) for listing in ("groups", "schedules")], before)
            for path in ("groups", "schedules", "schedule-times?every_ms=1000"):
                self.assertEqual([ask(role, path)[0] for role in ("read", "post", "work")], [200, 403, 403], path)

    @pytest.mark.long
    def test_a_missing_time_zone_stops_only_its_schedules(self):
        with Flowing(1) as cluster:
            cluster.start()
            for name, zone in (("berlin", "Europe/Berlin"), ("utc", "UTC")):
                cluster.call(f"schedules/{name}/set", {"cron": "* * * * * *", "tz": zone, "job": {"name": name}})
            cluster.stop(1)
            (cluster.folder / "zones").mkdir()
            cluster.environment["TZDIR"] = str(cluster.folder / "zones")
            cluster.start()
            wait_for(lambda: re.search(r"error a schedule can't run.*Europe/Berlin", cluster.log(1)), "the error")
            (stuck,) = cluster.ask("schedule", "show", "berlin")
            self.assertIn("Europe/Berlin", stuck["problem"])
            await_run(cluster, "utc")
            self.assertIsNone(cluster.call("schedules/utc")["problem"])
            self.assertEqual(cluster.call("schedules/berlin"), stuck)
            self.assertEqual(cluster.request(1, "/v1/boards/default/schedules/new/set", NIGHTLY)[0], 400)
            cluster.stop(1)
            del cluster.environment["TZDIR"]
            await_run(cluster.start(), "berlin")
            self.assertIsNone(cluster.call("schedules/berlin")["problem"])


class CommandLine(unittest.TestCase):
    def test_groups(self):
        with Flowing(1) as cluster:
            cluster.start().call("jobs", {"name": "job", "group": "customer:7"})
            cluster.call("groups/set", {"pattern": "customer:*", "running": 0})
            (policy,) = cluster.ask("group", "set", "customer:*", "--rate", "30/1m", "--burst", 5)
            self.assertEqual((policy["running"], policy["rates"]), (0, [{"count": 30, "per_ms": 60_000, "burst": 5}]))
            self.assertEqual(cluster.ask("group", "list", "--policies"), [policy])
            (group,) = cluster.ask("group", "list", "customer:*")
            self.assertEqual((group["group"], group["limited_by"], group["policy"]), ("customer:7", "group_limit", policy))
            self.assertEqual(cluster.ask("group", "show", "customer:7"), [group])
            cluster.succeed("group", "delete", "customer:*", "--yes")
            self.assertEqual(claim_all(cluster).keys(), {"job"})

    def test_schedules(self):
        with Flowing(1) as cluster:
            options = ["--cron", "0 2 29 2 *", "--tz", "Europe/Berlin", "--name", "backup", "--overlap", "skip"]
            (schedule,) = cluster.start().ask("schedule", "set", "nightly", *options)
            self.assertEqual(cluster.ask("schedule", "list"), [schedule])
            times = cluster.ask("schedule", "next", "nightly", "-n", 2)
            self.assertEqual([time["local"][4:] for time in times], ["-02-29T02:00:00+01:00"] * 2)
            self.assertEqual(times[0]["time"], schedule["next"])
            self.assertTrue(cluster.ask("schedule", "pause", "nightly")[0]["paused"])
            (job,) = cluster.ask("schedule", "run", "nightly")
            self.assertEqual((job["name"], job["schedule"]), ("backup", "nightly"))
            self.assertEqual(cluster.ask("schedule", "resume", "nightly")[0]["next"], schedule["next"])
            cluster.succeed("schedule", "delete", "nightly", "--yes")
            cluster.refuse(3, "no schedule nightly", "schedule", "show", "nightly")
            self.assertEqual([each["uuid"] for each in cluster.ask("list", "schedule=nightly")], [job["uuid"]])

    @pytest.mark.long
    def test_dry_runs_and_errors_change_nothing(self):
        with Flowing(1) as cluster:
            cluster.start().call("groups/set", {"pattern": "a*", "running": 1})
            cluster.call("schedules/n/set", NIGHTLY)
            before, position = settings(cluster), cluster.position()
            for status, message, *arguments in [
                (0, "would set the policy", "group", "set", "a*", "--running", 2, "--dry-run"),
                (0, "would delete the policy", "group", "delete", "a*", "--dry-run"),
                (2, "pass --yes", "group", "delete", "a*"),
                (2, "pattern, column 2", "group", "set", "a*b", "--running", 2),
                (2, "column 3, hour '25'", "schedule", "set", "n", "--cron", "0 25 * * *"),
                (2, "column 13, day of week 'fry'", "schedule", "set", "n", "--cron", "0 2 * * mon,fry", "--dry-run"),
                (2, "unknown time zone 'Europe/Bonn'", "schedule", "set", "n", "--cron", "@daily", "--tz", "Europe/Bonn"),
            ]:
                with self.subTest(arguments):
                    cluster.refuse(status, message, *arguments)
            times = cluster.ask("schedule", "set", "n", "--cron", "30 4 * * *", "--dry-run")
            self.assertEqual({time["time"][10:] for time in times}, {"T04:30:00.000Z"})
            self.assertEqual((settings(cluster), cluster.position()), (before, position + 1))
