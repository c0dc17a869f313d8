"""Suspended jobs with their steps, inboxes and children, through new machines, backups and copies."""

import json
import shutil
from collections.abc import Iterator
from typing import Any

import pytest
from archive_proof import replace
from flow import Flowing
from jobboard._nodes import wait_for
from test_finished_jobs import await_snapshots

WHO = {"who": "w"}


def run(cluster: Flowing, job: str, steps: list[dict[str, Any]], *awaited: str, board: str = "default") -> None:
    cluster.call(f"jobs/{job}/claim", WHO | {"lease_ms": 3_600_000}, board)
    cluster.call(f"jobs/{job}/record", WHO | {"steps": steps} | ({"suspend": {"all": awaited}} if awaited else {}), board)


def finish(cluster: Flowing, job: str, result: object, board: str = "default") -> None:
    run(cluster, job, [{"name": "weigh", "value": 2}], board=board)
    cluster.call(f"jobs/{job}/consume", WHO | {"result": result}, board)


def family(cluster: Flowing, board: str = "default") -> tuple[str, list[str]]:
    """A suspended job with an inbox, and its children: complete, trashed, suspended and untouched."""
    parent = cluster.call("jobs", {"name": "order", "on_trash": {"name": "refund"}}, board)["uuid"]
    for name in ("first", "spare"):
        cluster.call(f"jobs/{parent}/signal", {"name": name, "value": [name]}, board)
    steps: list[dict[str, Any]] = [
        {"name": "charge", "value": 7},
        {"name": "declined", "kind": "error", "value": {"type": "E", "message": "no"}},
        {"name": "first", "kind": "signal"},
        {"name": "missed", "kind": "signal", "timeout_ms": 0},
        {"name": "approval", "kind": "signal", "timeout_ms": 3_600_000},
        *({"name": f"pack[{n}]", "kind": "child", "job": {"name": "pack", "on_trash": {"name": "unpack"}}} for n in range(4)),
    ]
    run(cluster, parent, steps, "approval", "pack[2]", "pack[3]", board=board)
    children = [step["child"]["uuid"] for step in cluster.call(f"jobs/{parent}", board=board)["steps"][5:]]
    finish(cluster, children[0], "x" * 20_000, board)
    cluster.call(f"jobs/{children[1]}/trash", WHO | {"reason": "broken"}, board)
    run(cluster, children[2], [{"name": "nap", "kind": "sleep", "delay_ms": 3_600_000}], "nap", board=board)
    return parent, children


def essence(cluster: Flowing, board: str) -> dict[str, Any]:
    """What a copy must share with its original."""
    jobs = cluster.ask("list", "--state", "unclaimed,claimed,trashed", "--with-steps", "--board", board)
    return {
        job["uuid"]: (
            [job.get(key) for key in ("name", "state", "last_failure", "called_by", "on_trash", "on_trash_job")],
            [(one["name"], one["value"]) for one in job.get("signals", [])],
            job.get("suspended", {}).get("count"),
            [
                (step["name"], step["state"], step["value"], step.get("child"), step["state"] == "pending" and step.get("until"))
                for step in cluster.call(f"jobs/{job['uuid']}/steps", board=board)["steps"]
            ],
        )
        for job in jobs
    }


@pytest.fixture(scope="module")
def pair() -> Iterator[tuple[Flowing, Flowing]]:
    with Flowing() as old, Flowing() as new:
        yield old.start(), new.start()


@pytest.mark.long
def test_a_family_outlasts_a_snapshot_a_new_machine_and_a_restore() -> None:
    with Flowing(3, snapshot_bytes=1 << 16) as cluster, Flowing(1) as restored:
        cluster.start().call("set", {"keep_complete": 1})
        parent, children = family(cluster)
        for _ in range(2):
            finish(cluster, cluster.call("jobs", {"name": "other"})["uuid"], 1)
        before = cluster.call(f"jobs/{parent}")
        await_snapshots(cluster)
        replace(cluster, 1, 4)
        cluster.await_agreement()
        assert cluster.ask("show", parent, "--stale", "--nodes", f"127.0.0.1:{cluster.nodes[4]['client_port']}") == [before]
        cluster.succeed("backup", "create", "all.backup")
        restored.restore(shutil.copy(cluster.folder / "all.backup", restored.folder))
        assert restored.start().call(f"jobs/{parent}") == before

        restored.succeed("signal", parent, "approval", "--value", "true")
        restored.succeed("cancel", children[2])
        assert "suspended" in restored.call(f"jobs/{parent}")
        finish(restored, children[3], 3)
        fence = restored.ask("claim", parent, "--who", "w", "--lease", "1h")[0]["fence"]
        restored.succeed("step", "wait", "spare", "--job", parent, "--who", "w", "--fence", fence)
        values = [step["value"] for step in restored.ask("steps", parent)]
        assert values[4:] == [True, "x" * 20_000, "broken", "cancelled", 3, ["spare"]]
        restored.call(f"jobs/{parent}/consume", WHO)
        finish(restored, restored.call("jobs", {"name": "other"})["uuid"], 1)
        wait_for(lambda: not restored.ask("list", "state=complete name=order"), "the job to leave the memory")
        assert [step["value"] for step in restored.ask("steps", parent)] == [*values[:5], None, *values[6:]]


def test_a_copied_family_goes_on_and_is_never_split(pair: tuple[Flowing, Flowing]) -> None:
    old, new = pair
    parent, children = family(old, "whole")
    copy = ["board", "copy", "--from-nodes", old.addresses, "--board", "whole", "--yes"]
    for selection in ("name=order", "name=pack", "name=unpack"):
        new.refuse(4, "copy both or neither", *copy, selection)
    assert new.ask("list", "--board", "whole", "--state", "unclaimed,claimed,trashed") == []
    old.succeed("board", "pause", "--board", "whole")
    assert [new.ask(*copy)[0]["jobs"] for _ in range(2)] == [5, 0]
    assert essence(new, "whole") == essence(old, "whole")
    hook = new.call(f"jobs/{children[1]}", board="whole")["on_trash_job"]
    assert [job["uuid"] for job in new.ask("parents", hook, "--board", "whole")] == [children[1]]
    new.succeed("cancel", parent, "--board", "whole")
    wait_for(lambda: new.call(f"jobs/{children[3]}", board="whole")["state"] == "TRASHED", "the child to be cancelled")
    assert len(new.ask("list", "name=refund", "--board", "whole")) == 1


def test_a_copy_has_the_same_winners_in_the_same_order(pair: tuple[Flowing, Flowing]) -> None:
    old, new = pair
    job = old.call("jobs", {"name": "order"}, "raced")["uuid"]
    wait = {"kind": "signal", "signal": "ok", "digest": "00000000000000ab"}
    run(old, job, [wait | {"name": "ann"}, {"name": "charge"}, wait | {"name": "bob"}], board="raced")
    for number, delay in enumerate((0, 3_600_000, 3_600_000)):
        race = [{"name": f"r{number}", "kind": "signal"}, {"name": f"s{number}", "kind": "sleep", "delay_ms": delay}]
        old.call(f"jobs/{job}/record", WHO | {"steps": race, "first": True}, "raced")
    for name in ("r1", "ok"):
        old.call(f"jobs/{job}/signal", {"name": name, "value": name}, "raced")
    old.call(f"jobs/{job}/abandon", WHO, "raced")
    new.succeed("board", "copy", "--from-nodes", old.addresses, "--board", "raced", "--yes")

    def steps(cluster: Flowing) -> dict[str, Any]:
        cluster.call(f"jobs/{job}/signal", {"name": "r2"}, "raced")
        found = cluster.call(f"jobs/{job}", board="raced")["steps"]
        return {step["name"]: [step.get(key) for key in ("state", "value", "order", "digest")] for step in found}

    assert steps(new) == steps(old)


def test_an_interrupted_copy_is_finished_by_the_next(pair: tuple[Flowing, Flowing]) -> None:
    old, new = pair
    parent, _ = family(old, "resumed")
    copier = {"who": "jobboard copy"}
    new.call("jobs", {"uuid": parent, "name": "order", "on_trash": {"name": "refund"}}, "resumed")
    new.call(f"jobs/{parent}/claim", copier | {"lease_ms": 3_600_000}, "resumed")
    new.call(f"jobs/{parent}/record", copier | {"steps": [{"name": "charge", "value": 7}]}, "resumed")
    new.call(f"jobs/{parent}/signal", {"name": "first", "value": ["first"]}, "resumed")
    new.succeed("board", "copy", "--from-nodes", old.addresses, "--board", "resumed", "--yes")
    assert essence(new, "resumed") == essence(old, "resumed")


def test_plain_steps_are_dropped_with_a_note_where_others_are_refused(pair: tuple[Flowing, Flowing]) -> None:
    old, new = pair
    plain, waiting = (old.call("jobs", {"name": name}, "busy")["uuid"] for name in ("plain", "waiting"))
    run(old, plain, [{"name": "charge", "value": 7}], board="busy")
    run(old, waiting, [{"name": "go", "kind": "signal"}], "go", board="busy")
    run(new, new.call("jobs", {"name": "other"}, "busy")["uuid"], [{"name": "a"}], board="busy")
    copy = ["board", "copy", "--from-nodes", old.addresses, "--board", "busy", "--yes"]
    new.refuse(4, "stop the workers", *copy)
    notes = new.succeed(*copy, "name=plain").stderr
    assert "1 job copied without the checkpoint" in notes and "1 job copied without the results of steps" in notes
    assert not {"steps", "checkpoint"} & new.call(f"jobs/{plain}", board="busy").keys()
    assert new.ask(*copy, "name=plain")[0]["present"] == 1


def test_a_posted_listing_keeps_steps_and_fires_no_hook(pair: tuple[Flowing, Flowing]) -> None:
    old, new = pair
    waiting, undone = (old.call("jobs", {"name": name, "on_trash": {"name": "undo"}}, "listed")["uuid"] for name in "ab")
    old.call(f"jobs/{waiting}/signal", {"name": "early"}, "listed")
    run(old, waiting, [{"name": "a", "value": 1}, {"name": "go", "kind": "signal"}], "go", board="listed")
    run(old, undone, [{"name": "charge", "value": 7}], board="listed")
    old.call(f"jobs/{undone}/trash", WHO | {"reason": "broken"}, "listed")
    family(old, "related")

    def posting(board: str, *options: str) -> list[str]:
        jobs = old.ask("list", "--state", "unclaimed,trashed", "--board", board, *options)
        (new.folder / "jobs.jsonl").write_text("\n".join(map(json.dumps, jobs)))
        return ["post", "--from", "jobs.jsonl", "--keep-state"]

    new.refuse(4, "--with-steps; nothing was posted", *posting("listed"))
    new.refuse(4, "board copy'; nothing was posted", *posting("related", "--with-steps"))
    for _ in range(2):
        new.succeed(*posting("listed", "--with-steps"))
    assert essence(new, "listed") == essence(old, "listed")
    assert [job["uuid"] for job in new.ask("list", "waits_for=go", "--board", "listed")] == [waiting]
