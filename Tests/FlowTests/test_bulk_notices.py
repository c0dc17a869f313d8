"""A bulk operation warns of a job, and skips it, exactly where the command for that job alone warns or is refused."""

import re
from collections.abc import Callable, Iterator
from typing import Any

import pytest
from flow import Flowing
from jobboard import Client
from jobboard._core.boards import _first_of_each_kind
from jobboard._nodes import wait_for

WHO = {"who": "w"}
UUID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")
#: The job that a situation is about.
SUBJECT = {"name": "subject"}
REFUND = {"on_trash": {"name": "refund"}}


class Scene:
    """A board of its own, and ways to bring jobs on it into a situation."""

    def __init__(self, node: Flowing, board: str) -> None:
        self.node, self.board = node, board

    def post(self, job: dict[str, Any]) -> str:
        return str(self.node.call("jobs", job, self.board)["uuid"])

    def read(self, job: str) -> Any:
        return self.node.call(f"jobs/{job}", board=self.board)

    def send(self, job: str, verb: str, body: dict[str, Any] | None = None) -> str:
        self.node.call(f"jobs/{job}/{verb}", body or {}, self.board)
        return job

    def claim(self, job: str) -> str:
        path = f"/v1/boards/{self.board}/jobs/{job}/claim"
        status, answer = self.node.request(1, path, WHO | {"lease_ms": 3_600_000}, {"Jobboard-Steps": "1"})
        assert status == 200, answer
        return job

    def record(self, job: str, step: dict[str, Any], **rest: object) -> str:
        return self.send(self.claim(job), "record", WHO | {"steps": [step]} | rest)

    def call(self, caller: str, child: dict[str, Any]) -> str:
        self.record(caller, {"name": "call", "kind": "child", "job": child}, suspend={"all": ["call"]})
        return str(self.read(caller)["steps"][0]["child"]["uuid"])

    def fail(self, *jobs: str) -> str:
        for job in jobs:
            self.send(self.claim(job), "trash", WHO | {"reason": "broken"})
        return jobs[-1]

    def finish(self, job: str, result: object = 1) -> str:
        return self.send(self.claim(job), "consume", WHO | {"result": result})

    def command(self, *arguments: object) -> Any:
        return self.node.run([*arguments, "--board", self.board])

    def errors(self, *arguments: object) -> str:
        return str(self.node.succeed(*arguments, "--board", self.board).stderr)


@pytest.fixture(scope="module")
def cluster() -> Iterator[Flowing]:
    with Flowing() as node:
        first = Scene(node.start(), "first")
        job = first.finish(first.post(SUBJECT))
        wait_for(lambda: job in first.command("list", "--stored", "-o", "id").stdout, "the archive")
        yield node


@pytest.fixture
def scenes(cluster: Flowing, request: pytest.FixtureRequest) -> Callable[[str], Scene]:
    return lambda name: Scene(cluster, re.sub(r"\W", "-", request.node.name)[-100:] + name)


def failed(scene: Scene) -> str:
    return scene.fail(scene.post(SUBJECT))


def waiting(scene: Scene) -> str:
    return scene.post(SUBJECT)


def claimed(scene: Scene) -> str:
    return scene.claim(scene.post(SUBJECT))


def key_taken(scene: Scene) -> str:
    job = scene.fail(scene.post(SUBJECT | {"key": "k"}))
    scene.post({"name": "other", "key": "k"})
    return job


def refunded(scene: Scene) -> str:
    job = scene.post(SUBJECT | REFUND)
    scene.record(job, {"name": "charge", "value": 7})
    return scene.send(job, "trash", WHO)


def child_of_refunded(scene: Scene) -> str:
    order = scene.post({"name": "order"} | REFUND)
    ship = scene.call(order, SUBJECT)
    scene.fail(ship, order)
    return ship


def caller_of_refunded(scene: Scene) -> str:
    checkout = scene.post(SUBJECT)
    return scene.fail(scene.call(checkout, {"name": "order"} | REFUND), checkout)


def far_caller_of_refunded(scene: Scene) -> str:
    basket = scene.post(SUBJECT)
    checkout = scene.call(basket, {"name": "checkout"})
    return scene.fail(scene.call(checkout, {"name": "order"} | REFUND), checkout, basket)


def timed_out(scene: Scene) -> str:
    job = scene.post(SUBJECT)
    scene.record(job, {"name": "approval", "kind": "signal", "timeout_ms": 0})
    return scene.send(job, "trash", WHO | {"reason": "gave up"})


def awaited_result(scene: Scene) -> str:
    return scene.finish(scene.call(scene.post({"name": "report"}), SUBJECT), "x" * 20_000)


def parent(scene: Scene) -> str:
    job = scene.post(SUBJECT)
    scene.post({"name": "sum", "after": [job]})
    return scene.finish(job)


def complete_caller(scene: Scene) -> str:
    job = scene.post(SUBJECT)
    scene.finish(scene.call(job, {"name": "ship"}))
    return scene.finish(job)


def archived_caller(scene: Scene) -> str:
    scene.errors("board", "set", "--keep-complete", 1, "--yes")
    job = complete_caller(scene)
    scene.finish(scene.post({"name": "later"}))
    wait_for(lambda: job not in scene.command("list", "state=complete", "-o", "id").stdout, "the job leaves the memory")
    return job


#: The single command, the situation, whether the command is refused, and what it says.
SITUATIONS = [
    ("restore", failed, False, ""),
    ("restore", key_taken, True, "key is now used"),
    ("restore", refunded, True, "may have undone its steps"),
    ("restore", caller_of_refunded, False, "will repeat the work of its child"),
    ("restore", far_caller_of_refunded, False, "will repeat the work of its descendant"),
    ("restore", timed_out, False, "keeps its timeout"),
    ("restore --with-dependants", caller_of_refunded, False, "will repeat the work of its child"),
    ("restore --keep-steps", refunded, False, "has yet to run"),
    ("restore --afresh", key_taken, True, "key is now used"),
    ("restore --afresh", timed_out, False, ""),
    ("restore --afresh", caller_of_refunded, False, "will repeat the work"),
    ("restore --from-step charge", refunded, False, "has yet to run"),
    ("restore --from-step charge", failed, True, "has no step"),
    ("purge", failed, False, ""),
    ("purge", refunded, False, "still needs its steps"),
    ("purge", awaited_result, False, "still needs its result"),
    ("purge", parent, False, "still needs its result"),
    ("purge", complete_caller, False, "may have parts of its details"),
    ("purge", archived_caller, False, "may have parts of its details"),
    ("trash", waiting, False, ""),
    ("trash", claimed, True, "is claimed by w"),
    ("set --priority high", waiting, False, ""),
    ("set --priority high", claimed, True, "is claimed by w"),
    ("cancel", claimed, False, ""),
]


@pytest.mark.long
@pytest.mark.parametrize(("command", "situation", "is_refused", "text"), SITUATIONS)
def test_one_job_and_all_that_match_are_treated_alike(
    scenes: Callable[[str], Scene], command: str, situation: Callable[[Scene], str], is_refused: bool, text: str
) -> None:
    def warnings(scene: Scene, errors: str, prefix: str = "") -> list[str]:
        found = re.findall(f"^jobboard: warning: {prefix}(.*)", errors, re.MULTILINE)
        return [UUID.sub("ID", line).replace(scene.board, "BOARD") for line in found]

    def fate(scene: Scene, job: str) -> object:
        shown = scene.command("show", job, "-o", "id").returncode == 0 and scene.read(job)
        return shown and (shown["state"], shown["priority"], [step["state"] for step in shown.get("steps", [])])

    (verb, *options), one, many = command.split(), scenes("1"), scenes("n")
    alone, among = situation(one), situation(many)
    single = one.command(verb, alone, *options, *(["--yes"] if verb == "purge" else []))
    assert (single.returncode != 0, text in single.stderr, bool(single.stderr)) == (is_refused, True, bool(text)), single

    selection = "name=subject state=trashed,complete" if verb == "purge" else "name=subject"
    bulk = ["bulk", "cancel-jobs" if verb == "cancel" else verb, selection, *options]
    dry_runs = [[*bulk, "--dry-run"], *([["bulk", "retry", *bulk[2:], "--dry-run"]] if command == "restore" else [])]
    for arguments in [*dry_runs, [*bulk, "--yes", "--wait"]]:
        errors = many.errors(*arguments)
        assert warnings(many, errors, f"job {among}: ") == warnings(one, single.stderr)
        assert [text in line for line in warnings(many, errors, rf"can't \w+ job {among}: ")] == [True] * is_refused
        assert is_refused or "skipping" not in errors
    assert fate(many, among) == fate(one, alone)


def test_a_retry_does_not_ship_a_refunded_order(scenes: Callable[[str], Scene]) -> None:
    scene = scenes("")
    ship = child_of_refunded(scene)
    order = scene.read(ship)["called_by"]["uuid"]
    for way in (["--dry-run"], ["--yes", "--wait"]):
        errors = scene.errors("bulk", "retry", "--all", *way)
        assert f"the caller of job {ship} has ended or was compensated" in errors and "skipping 2 jobs" in errors
    assert [scene.read(job)["state"] for job in (order, ship)] == ["TRASHED", "TRASHED"]
    assert f"its caller {order} was compensated" in scene.errors("restore", ship)
    assert scene.read(ship)["state"] == "UNCLAIMED"


@pytest.mark.parametrize("situation", [caller_of_refunded, far_caller_of_refunded])
def test_a_refunded_order_that_its_caller_brings_back_is_not_called_skipped(
    scenes: Callable[[str], Scene], situation: Callable[[Scene], str]
) -> None:
    scene = scenes("")
    situation(scene)
    order = scene.command("list", "state=trashed name=order", "-o", "id").stdout.strip()
    assert "skipping 1 job" in scene.errors("bulk", "retry", "name=order", "--dry-run")
    assert "skipping" not in scene.errors("bulk", "retry", "--all", "--limit", 1, "--dry-run")
    for way in (["--dry-run"], ["--yes", "--wait"]):
        errors = scene.errors("bulk", "retry", "--all", *way)
        assert f"job {order}: it was compensated, but starts afresh" in errors
        assert "skipping" not in errors and "can't" not in errors
    assert scene.call(scene.read(order)["called_by"]["uuid"], {"name": "order"} | REFUND) == order
    assert scene.read(order)["state"] == "UNCLAIMED"


def test_a_purge_warns_before_it_takes_a_result_that_a_caller_waits_for(scenes: Callable[[str], Scene]) -> None:
    scene = scenes("")
    for _ in range(12):
        complete_caller(scene)
    child = awaited_result(scene)
    assert "needs" not in scene.errors("bulk", "purge", "state=complete", "--limit", 24, "--dry-run")
    for way in (["--dry-run"], ["--yes", "--wait"]):
        errors = scene.errors("bulk", "purge", "state=complete", *way)
        assert re.search(f"job {child}: job .* still needs its result", errors) and "and 15 more of this kind" in errors


def test_a_dry_run_warns_of_two_jobs_with_one_key(scenes: Callable[[str], Scene]) -> None:
    scene = scenes("")
    first, second = (scene.fail(scene.post(SUBJECT | {"key": "k"})) for _ in range(2))
    assert f"job {second}: it stays in the trash if job {first}" in scene.errors("bulk", "retry", "--all", "--dry-run")
    assert "skipping 1 job" in scene.errors("bulk", "retry", "--all", "--yes", "--wait")


def test_a_restore_with_a_reset_keeps_to_its_limit_and_prints_its_jobs(scenes: Callable[[str], Scene]) -> None:
    scene = scenes("")
    jobs = [key_taken(scene), *(refunded(scene) for _ in range(3))]
    done = scene.command("restore", "--where", "name=subject", "--afresh", "--limit", 2, "--rate", 100, "--yes", "-o", "id")
    assert (done.returncode, done.stdout.split(), done.stderr.count("can't restore")) == (0, jobs[1:3], 1)
    assert scene.command("bulk", "restore", "--all", "--afresh", "--idempotency-key", "k", "--yes").returncode == 2


def test_http_and_python_give_the_warnings_and_refusals(scenes: Callable[[str], Scene], caplog: pytest.LogCaptureFixture) -> None:
    scene = scenes("")
    failed(scene)
    plain = scene.node.call("bulk", {"action": "retry", "filter": "", "dry_run": True}, scene.board)
    assert not {"warnings", "refusals"} & plain.keys()
    caller = caller_of_refunded(scene)
    order = refunded(scene)
    with Client(scene.node.url(1), board=scene.board) as client:
        for answer in (client.preview_bulk("retry", ""), client.start_bulk("retry", "")):
            found = [(notice.uuid, notice.kind) for notice in answer.warnings + answer.refusals]
            assert (found[0], found[-1]) == ((caller, "compensated"), (order, "invalid_argument"))
    assert f"job {caller}: it will repeat the work" in caplog.text and f"job {order} is skipped" in caplog.text


def test_python_counts_the_notices_of_later_parts() -> None:
    parts = [{"kind": "copy", "more": more} for more in [*[0] * 9, 5] * 2] + [{"kind": "needed", "more": 0}]
    assert [notice["more"] for notice in _first_of_each_kind(parts)] == [*[0] * 9, 20, 0]
