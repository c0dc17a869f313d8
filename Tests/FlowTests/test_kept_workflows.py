"""Suspended jobs with their steps, inboxes and children, through new machines, backups and copies."""

import json
import shutil
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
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
    declined = {"name": "declined", "kind": "error", "value": {"type": "E", "message": "no"}}
    steps = [{"name": "charge", "value": 7}, declined, {"name": "first", "kind": "signal"}]
    new.call(f"jobs/{parent}/record", copier | {"steps": steps}, "resumed")
    new.succeed("board", "copy", "--from-nodes", old.addresses, "--board", "resumed", "--yes")
    assert essence(new, "resumed") == essence(old, "resumed")


def test_independent_workflows_are_copied_together_and_keep_their_order(pair: tuple[Flowing, Flowing]) -> None:
    old, new = pair
    jobs = [old.call("jobs", {"name": "order"}, "together")["uuid"] for _ in range(10)]
    for job in jobs:
        run(old, job, [{"name": "charge", "value": job}, {"name": "ok", "kind": "signal"}], "ok", board="together")
    start = new.position()
    copy_board(old, new, "together")
    assert essence(new, "together") == essence(old, "together")
    assert [job["uuid"] for job in new.ask("list", "--board", "together")] == jobs
    # All are posted before the first is claimed.
    assert [event["uuid"] for event in new.events("together", start)][: len(jobs)] == jobs


def test_a_copy_gets_its_signal_although_a_worker_takes_it_at_once(pair: tuple[Flowing, Flowing]) -> None:
    old, new = pair
    job = old.call("jobs", {"name": "order"}, "taken")["uuid"]
    old.call(f"jobs/{job}/signal", {"name": "ok", "value": 1}, "taken")
    with ThreadPoolExecutor() as pool:
        claim = pool.submit(new.call, "claim", {"who": "w", "wait_ms": 20_000}, "taken")
        wait_for(lambda: new.ask("explain-claim", "--who", "w", "--board", "taken")[0]["waiting_claims"], "the claim")
        copy_board(old, new, "taken")
        assert [each["uuid"] for each in claim.result()["jobs"]] == [job]
    assert [signal["value"] for signal in new.ask("show", job, "--board", "taken")[0]["signals"]] == [1]


def copying(old: Flowing, board: str, way: str = "copy") -> tuple[list[str], str]:
    """A command that copies the board, and its input."""
    if way == "copy":
        return ["board", "copy", "--from-nodes", old.addresses, "--board", board, "--yes"], ""
    listing = old.succeed("list", "--state", "unclaimed,claimed,trashed", "--with-steps", "--board", board)
    return ["post", "--from", "-"], listing.stdout


def copy_board(old: Flowing, new: Flowing, board: str, *options: str, way: str = "copy", refusal: str = "") -> None:
    command, listing = copying(old, board, way)
    done = new.run([*command, *options], stdin=listing)
    assert done.returncode == (4 if refusal else 0) and refusal in done.stderr, done.stderr
    assert not refusal or new.ask("list", "--state", "unclaimed,claimed,trashed,complete", "--board", board) == []


@pytest.mark.parametrize("way", ["copy", "listing"])
def test_a_paused_board_gets_all_steps_or_no_job(pair: tuple[Flowing, Flowing], way: str) -> None:
    old, new = pair
    board = f"paused-{way}"
    plain, begun = (old.call("jobs", {"name": name}, board)["uuid"] for name in ("plain", "begun"))
    run(old, plain, [{"name": "charge", "value": 7}], board=board)
    old.call(f"jobs/{begun}/claim", WHO | {"lease_ms": 3_600_000}, board)
    old.call(f"jobs/{begun}/extend", WHO | {"checkpoint": {"row": 9}}, board)
    for flow, refusal in (("--out", "resume the claims"), ("--in", "resume the posts")):
        new.succeed("board", "pause", flow, "--board", board)
        copy_board(old, new, board, way=way, refusal=refusal)
        new.succeed("board", "resume", flow, "--board", board)
    for _ in range(2):
        copy_board(old, new, board, way=way)
    assert [step["value"] for step in new.call(f"jobs/{plain}", board=board)["steps"]] == [7]
    assert new.call(f"jobs/{begun}", board=board)["checkpoint"] == {"row": 9}


def test_a_copy_has_the_parents_that_have_finished(pair: tuple[Flowing, Flowing]) -> None:
    old, new = pair

    def post(name: str, **fields: Any) -> str:
        return str(old.call("jobs", {"name": name, **fields}, "fan")["uuid"])

    def parents(cluster: Flowing) -> list[Any]:
        found = [cluster.ask("parents", job, "--board", "fan") for job in (ready, waiting, pair_sum, follow_up, tidy)]
        return [[(parent["uuid"], parent["state"], parent["result"]) for parent in each] for each in found]

    finish(old, post("part", group="g"), 1, "fan")
    ready = post("sum", after_group="g")
    parts = [post("part", group="g") for _ in range(2)]
    waiting = post("sum", after_group="g")
    parts.append(post("part", group="g"))
    pair_sum, broken, poster = post("sum", after=parts[:2]), post("broken"), post("poster")
    tidy = post("tidy", after=[broken], after_failed="run")
    old.call(f"jobs/{broken}/trash", WHO, "fan")
    for part in (parts[0], parts[2]):
        finish(old, part, 100, "fan")
    run(old, poster, [{"name": "a"}], board="fan")
    (follow_up,) = old.call(f"jobs/{poster}/consume", WHO | {"result": 5, "post": [{"name": "next"}]}, "fan")["follow_ups"]
    run(old, ready, [{"name": "add", "value": 1}], board="fan")

    copy_board(old, new, "fan", way="listing", refusal="same parents")
    copy_board(old, new, "fan", "name=sum", refusal="same parents")
    for _ in range(2):
        copy_board(old, new, "fan")
    assert parents(new) == parents(old)
    finish(new, parts[1], 100, "fan")
    assert sum(parent["result"] for parent in new.ask("parents", waiting, "--board", "fan")) == 300
    assert {job["uuid"] for job in new.ask("list", "--board", "fan")} == {ready, waiting, pair_sum, follow_up, tidy}


def test_a_listing_of_a_fan_in_must_show_that_no_part_has_finished(pair: tuple[Flowing, Flowing]) -> None:
    old, new = pair
    for board in ("whole-fan", "half-fan"):
        first, *_ = (old.call("jobs", {"name": "part", "group": "g"}, board)["uuid"] for _ in range(2))
        old.call("jobs", {"name": "sum", "after_group": "g"}, board)
    finish(old, first, 100, "half-fan")
    assert "--with-steps" in new.run(["post", "--from", "-"], stdin=old.succeed("list", "--board", "whole-fan").stdout).stderr
    copy_board(old, new, "whole-fan", way="listing")
    copy_board(old, new, "half-fan", way="listing", refusal="same parents")
    copy_board(old, new, "half-fan", "--drop-lost-parents", way="listing")


def test_a_variable_does_not_merge_the_boards_of_a_listing(pair: tuple[Flowing, Flowing]) -> None:
    old, new = pair
    for board in ("east", "west"):
        old.call("jobs", {"name": "a"}, board)
    listing = "".join(old.succeed("list", "--board", board).stdout for board in ("east", "west"))
    done = new.run(["post", "--from", "-"], stdin=listing, variables={"JOBBOARD_BOARD": "merged"})
    assert done.returncode == 2 and "JOBBOARD_BOARD" in done.stderr and new.ask("list", "--board", "merged") == []


def test_a_listing_runs_no_job_that_was_cancelled_or_may_have_run(pair: tuple[Flowing, Flowing]) -> None:
    old, new = pair
    cancelled, once, running = (old.call("jobs", {"name": name}, "states")["uuid"] for name in "abc")
    old.succeed("cancel", cancelled, "--board", "states")
    for job in (once, running):
        fence = old.call(f"jobs/{job}/claim", WHO | {"lease_ms": 3_600_000}, "states")["fence"]
        old.call(f"jobs/{job}/extend", WHO | {"fence": fence, "at_most_once": job == once}, "states")
    listing = old.succeed("list", "--state", "claimed,trashed", "--board", "states").stdout
    new.succeed("post", "--from", "-", stdin=listing)
    copies = [new.call(f"jobs/{job}", board="states") for job in (cancelled, once, running)]
    assert [(job["state"], job["last_failure"]) for job in copies] == [
        ("TRASHED", "cancelled"),
        ("TRASHED", "outcome unknown: copied while it ran"),
        ("UNCLAIMED", None),
    ]
    assert new.ask("restore", once, "--board", "states", "--yes")[0]["not_before"] is None


def test_a_copy_lists_its_steps_as_the_original_does(pair: tuple[Flowing, Flowing]) -> None:
    old, new = pair
    job = old.call("jobs", {"name": "order"}, "marked")["uuid"]
    steps: list[dict[str, Any]] = [
        {"name": "ship", "kind": "child", "job": {"name": "ship"}, "digest": "00000000000000ab"},
        {"name": "$retry#parts:#calls:00000000000000ab", "value": {"00000000000000ab": "0a1b2c3d"}},
        {"name": "vote", "kind": "signal"},
        {"name": "$retry#parts:#empty:parts", "value": True},
    ]
    run(old, job, steps, board="marked")
    old.call(f"jobs/{job}/signal", {"name": "vote", "value": 1}, "marked")
    finish(old, old.call(f"jobs/{job}", board="marked")["steps"][0]["child"]["uuid"], 2, "marked")
    copy_board(old, new, "marked")
    keys = ("name", "state", "value", "order", "digest")
    ours, theirs = ([[*map(step.get, keys)] for step in each.call(f"jobs/{job}", board="marked")["steps"]] for each in pair)
    assert ours == theirs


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
        return ["post", "--from", "jobs.jsonl"]

    new.refuse(4, "--with-steps; nothing was posted", *posting("listed"))
    new.refuse(4, "board copy'; nothing was posted", *posting("related", "--with-steps"))
    for _ in range(2):
        new.succeed(*posting("listed", "--with-steps"))
    assert essence(new, "listed") == essence(old, "listed")
    assert [job["uuid"] for job in new.ask("list", "waits_for=go", "--board", "listed")] == [waiting]
