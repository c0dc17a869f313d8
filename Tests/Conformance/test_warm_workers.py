"""A worker that has run a job may keep its steps. Whatever happens to them later, its next run sees those of the board."""

from contextlib import closing

import pytest
from Conformance.board import HOUR_MS, job, new_uuid
from Conformance.driver import Driver
from Conformance.proxy import Proxy
from Conformance.together import together
from Harness import backups
from Harness.cluster import Cluster, program

#: A step's value has its label. This makes a job's steps worth keeping.
PADDING = "x" * 2048
#: A mark that a replay skips.
EXTRA = "$retry#parts:#extra"


def wait(name):
    return {"do": "wait", "at": name, "name": name, "signal": name}


#: Each time that a step runs or a wait is served, it gets another value.
BODY = [{"do": "step", "at": f"large-{PADDING}", "name": "large"}, wait("one"), wait("two"), wait("last")]


def new_job(body=BODY, **options):
    return job("program", options, at="job", body=body)


def advance(board, uuid, goal="last"):
    """Serves the waits before this one. Returns the values of the steps."""
    while (name := board.until(uuid, lambda found: found.get("suspended"), "a wait")["suspended"]["step"]["name"]) != goal:
        board.signal(uuid, name, new_uuid())
    return [step.get("value") for name, step in board.steps(uuid).items() if step["state"] == "done" and name != EXTRA]


def check_last_run(worker, uuid, earlier):
    board = worker.board
    assert (values := advance(board, uuid)) != earlier
    board.signal(uuid, "last", "end")
    board.complete(uuid)
    worker.catch_up()
    lines = worker.printed("saw", uuid)
    assert [line["value"] for line in lines if line["fence"] == lines[-1]["fence"]] == [*values, "end"]


def occupy(worker):
    """Fills the slot of the only free worker. Returns the function that frees it."""
    uuid = worker.board.post(new_job([{"do": "step", "at": "busy", "name": "busy", "hold": True}]))
    (line,) = worker.await_printed("held", uuid)
    return lambda: worker.ask("open", name=f"busy@{line['fence']}", value=False)


def restore_afresh(board, uuid):
    board.ask(f"jobs/{uuid}/cancel", {})
    board.ask(f"jobs/{uuid}/restore-steps", {"afresh": True})


def restore_from_step(board, uuid):
    board.ask(f"jobs/{uuid}/cancel", {})
    board.ask(f"jobs/{uuid}/restore-steps", {"from_step": "one"})


def purge_and_post(board, uuid):
    board.ask(f"jobs/{uuid}/cancel", {})
    board.ask(f"jobs/{uuid}/purge", {})
    board.post(new_job(uuid=uuid))


def replace(board, uuid):
    """A job that has waited can be replaced only once it has started afresh."""
    restore_afresh(board, uuid)
    assert board.post(new_job(key=uuid, on_conflict="replace")) == uuid


def continue_with(board, uuid):
    board.signal(uuid, "last", "again")


@pytest.fixture(scope="module")
def proxy():
    with Cluster(program()) as cluster, closing(Proxy(cluster)) as proxy:
        cluster.start()
        yield proxy


def warm_job(worker, change):
    onward = [{"do": "continue", "at": "on", "name": "on", "job": new_job()["details"]}] * (change is continue_with)
    worker.board.post(new_job(BODY + onward, uuid=(uuid := new_uuid()), key=uuid))
    return uuid, advance(worker.board, uuid)


CHANGES = restore_afresh, restore_from_step, purge_and_post, replace, continue_with


@together
def test_changed_steps(start, node):
    worker = start(node).work(concurrency=1)
    for change in CHANGES:
        uuid, earlier = warm_job(worker, change)
        free = occupy(worker)
        change(worker.board, uuid)
        free()
        check_last_run(worker, uuid, earlier)


@together
def test_a_reopened_step(start, node):
    worker = start(node).work()
    board, failing = worker.board, {"do": "step", "at": "flaky", "name": "flaky", "flaky": 1, "attempts": 1}
    earlier = advance(board, uuid := board.post(new_job([*BODY[:3], failing, BODY[3]])), "two")
    board.signal(uuid, "two", "on")
    board.trashed(uuid)
    board.ask(f"jobs/{uuid}/restore", {})
    check_last_run(worker, uuid, earlier)


def mislead_node(board, uuid, caches):
    """It then takes these caches to have the job's steps, as after a claim whose answer was lost."""
    board.ask(f"jobs/{uuid}/claim", {"who": "judge", "lease_ms": HOUR_MS}, steps_version=3)
    for cache in caches:
        board.ask(f"jobs/{uuid}", steps_cache=cache)
    # An unchanged job would be sent whole.
    board.ask(f"jobs/{uuid}/record", {"who": "judge", "strict": True, "steps": [{"name": EXTRA}]})
    board.ask(f"jobs/{uuid}/abandon", {"who": "judge", "unstarted": True})


@together
def test_steps_that_another_worker_has_changed(start, proxy):
    """If the node is misled, the worker has a step for each place, and only their sum is wrong."""
    worker = start(proxy.cluster, **proxy.variables)
    with Driver(start.language, board := worker.board) as other:
        free_other = occupy(other.work(who="other", concurrency=1))
        worker.work(concurrency=1)
        for is_misled, change in [(False, restore_from_step), *((True, each) for each in CHANGES)]:
            uuid, earlier = warm_job(worker, change)
            free = occupy(worker)
            change(board, uuid)
            free_other()
            advance(board, uuid, "two")
            free_other = occupy(other)
            board.signal(uuid, "two", new_uuid())
            if is_misled:
                mislead_node(board, uuid, list(proxy.caches))
            free()
            check_last_run(worker, uuid, earlier)


@pytest.fixture(scope="module")
def restorable():
    with backups.Board() as cluster:
        yield cluster.start()


@pytest.mark.long
@together
def test_a_restored_backup(start, restorable):
    worker, file = start(restorable).work(), restorable.folder / "backup"
    advance(board := worker.board, uuid := board.post(new_job()), "two")
    yield lambda: restorable.succeed("backup", file)
    earlier = advance(board, uuid)

    def restore():
        restorable.kill(1)
        restorable.set_aside()
        restorable.restore(file)
        restorable.start()

    yield restore
    check_last_run(worker, uuid, earlier)
