"""Shared limits, many policies, paused and inherited groups and superseded jobs survive restarts, backups and copies."""

import os
import re
from collections.abc import Iterator
from typing import Any

import pytest
from flow import Flowing
from jobboard._nodes import wait_for
from test_real_flow import claim_all, consume

POLICIES = 70
FIELDS = ("state", "priority", "tags", "group", "group_inherited")
OWNER = {"who": "w"}


def state(cluster: Flowing) -> Any:
    jobs = cluster.call("jobs?state=unclaimed,claimed,trashed")["jobs"]
    return (
        cluster.ask("group", "list", "--policies"),
        cluster.ask("group", "list"),
        {job["uuid"]: [job.get(field) for field in FIELDS] for job in jobs},
    )


@pytest.fixture
def old() -> Iterator[Flowing]:
    with Flowing(1, snapshot_bytes=1 << 16) as cluster:
        cluster.start()
        for number in range(POLICIES):
            cluster.call("groups/set", {"pattern": f"tenant:{number}", "running": number + 1})
        cluster.call("groups/set", {"pattern": "tenant:*", "together": True, "running": 2})
        cluster.call("groups/set", {"pattern": "api:*", "together": True, "rates": [{"count": 1, "per_ms": 86_400_000}]})
        cluster.call("jobs", {"name": "caller", "group": "dead", "priority": "high", "tags": ["eu"]})
        caller = claim_all(cluster)["caller"]["uuid"]
        step = {"name": "child", "kind": "child", "job": {"name": "child"}}
        cluster.call(f"jobs/{caller}/record", OWNER | {"steps": [step], "suspend": {"all": ["child"]}})
        cluster.call("groups/pause", {"group": "dead", "reason": "answers 410"})
        cluster.call("groups/pause", {"group": "empty", "until": "2037-01-01T00:00:00Z"})
        for _ in range(2):
            cluster.call("jobs", {"name": "version", "key": "k", "on_conflict": "supersede"})
        cluster.call("jobs", [{"name": f"{kind} {n}", "group": f"{kind}:{n}"} for kind in ("tenant", "api") for n in range(3)])
        yield cluster


def check(cluster: Flowing, before: Any) -> None:
    policies, groups, jobs = state(cluster)
    assert (policies, groups, jobs) == before and len(policies) == POLICIES + 2
    assert ["UNCLAIMED", "HIGH", ["eu"], "dead", True] in jobs.values()
    assert cluster.ask("group", "show", "tenant:69")[0]["policy"]["running"] == 70
    assert cluster.ask("group", "show", "tenant:*", "--together")[0]["running"] == 2
    claimed = claim_all(cluster)
    assert sorted(name.split()[0] for name in claimed) == ["api", "tenant", "tenant", "version"]
    consume(cluster, claimed["version"])
    cluster.succeed("bulk", "retry", "name=version", "--yes", "--wait")
    cluster.succeed("group", "resume", "dead")
    assert claim_all(cluster).keys() == {"child"}


def check_superseded(cluster: Flowing) -> None:
    (job,) = cluster.call("jobs?state=trashed")["jobs"]
    cluster.refuse(4, "has superseded", "restore", job["uuid"])


def test_a_restart_from_the_log_and_from_a_snapshot(old: Flowing) -> None:
    before, index = state(old), old.statuses()[1]["applied"]
    old.kill()
    assert state(old.start()) == before

    def has_snapshot() -> bool:
        old.call("jobs", {"name": "filler", "details": [os.urandom(1 << 15).hex()]}, "filler")
        return bool(old.statuses()[1]["snapshot_index"] >= index)

    wait_for(has_snapshot, "a snapshot")
    old.kill()
    check(old.start(), before)
    assert int(re.findall(r"log recovered.* snapshot\.index=(\d+)", old.log(1))[-1]) >= index
    check_superseded(old)


@pytest.mark.long
def test_a_backup_and_its_restore(old: Flowing) -> None:
    before = state(old)
    old.succeed("backup", "jobs.backup")
    old.kill()
    old.set_aside()
    old.restore("jobs.backup")
    check(old.start(), before)
    check_superseded(old)


@pytest.mark.long
def test_a_copy_that_is_repeated(old: Flowing) -> None:
    with Flowing(1).start() as new:
        for _ in range(2):
            new.succeed("board", "copy", "--from-nodes", old.addresses, "--yes")
        check(new, state(old))
