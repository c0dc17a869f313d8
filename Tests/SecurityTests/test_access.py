import json
import re

import pytest
from jobboard._nodes import wait_for

# The roles besides admin that may use each operation. Other tests cover login and logout.
OPEN = "isLive isHealthy isReady getDocument explainError getConsole getConsoleFile logOut"
ROLES = {
    "read post work cancel schedule signal": "getCaller getVersion exchange openExchangeSession closeExchangeSession",
    "read work": "getJob findJob getOwner explainClaim listParents listSteps",
    "read cancel": "listBulk getBulk",
    "read schedule": "listSchedules getSchedule listScheduleTimes",
    "cancel": "cancelJob",
    "signal": "signalJob signalByKey",
    "schedule": "setSchedule pauseSchedule resumeSchedule runSchedule deleteSchedule",
    "post": "postJobs",
    "work": "claimJob claimNext claimFromBoards finishJobs extendClaim abandonJob consumeJob trashJob openSession keepSession "
    "closeSession registerEntity recordSteps continueJob windUpRun emitOutput",
    "read": "listJobs countJobs getBoard listBoards explainJob findExplanation getHistory findHistory listDependants "
    "watchEvents watchAllEvents listSessions listEntities getCluster getNodes getMetrics getRecentMetrics listGroups "
    "listGroupPolicies getStoredJob listStoredJobs followJob getAnswer",
    # A post with a signal needs two roles.
    "": "postWithSignal restoreJob purgeJob setJob releaseJob pauseBoard resumeBoard setBoard startBulk cancelBulk "
    "setGroupPolicy deleteGroupPolicy pauseGroup resumeGroup restoreJobWithDependants restoreSteps",
}
NO_BOARD = {"getCaller", "getVersion", "openSession", "keepSession", "closeSession", "registerEntity"}
# An exchange has a refusal for each operation instead.
NO_BOARD |= {"exchange", "openExchangeSession", "closeExchangeSession"}
# These name no board, and are confined to those of the caller.
OWN_BOARDS = {"listBulk", "getBulk", "cancelBulk", "listEntities"}
UUID = "0192f0c1-0000-7000-8000-000000000001"
PATH = {
    "board": "matrix",
    "id": UUID,
    "token": "0" * 32,
    "operation": "1",
    "code": "forbidden",
    "kind": "k",
    "name": "n",
    "file": "x",
    "schedule": "s",
}
BODIES = {
    "exchange": {"operations": [{"action": "claim_next", "who": "w", "board": "nothing"}]},
    "postJobs": {"name": "a"},
    "trashJob": {"who": "w", "fence": 1},
    "openSession": {"who": "w", "ttl_ms": 1000},
    "recordSteps": {"who": "w", "steps": [{"name": "a"}]},
    "continueJob": {"who": "w"},
    "windUpRun": {"who": "w", "ended": True},
    "emitOutput": {"who": "w", "first": 0},
    "postWithSignal": {"job": {"name": "a"}, "name": "s"},
    "signalJob": {"name": "s"},
    "signalByKey": {"key": "none", "name": "s"},
    "restoreSteps": {"afresh": True},
    "setJob": {"priority": "LOW"},
    "setBoard": {"reset": True},
    "releaseJob": {"reason": "r"},
    "pauseBoard": {},
    "setGroupPolicy": {"pattern": "g"},
    "deleteGroupPolicy": {"pattern": "g"},
    "pauseGroup": {"group": "g"},
    "resumeGroup": {"group": "g"},
    "setSchedule": {"cron": "@yearly", "job": {"name": "a"}},
    "resumeBoard": {},
    "startBulk": {"action": "purge", "filter": ""},
    "claimFromBoards": {"who": "w", "boards": [{"board": "matrix"}]},
    "finishJobs": {"who": "w", "jobs": [{"board": "matrix", "uuid": UUID, "fence": 1, "action": "consume"}]},
    "registerEntity": {"session": PATH["token"]},
}


@pytest.mark.long
def test_each_route_with_each_role_without_a_token_and_for_another_board(cluster):
    allowed = {operation: roles.split() for roles, operations in ROLES.items() for operation in operations.split()}
    roles = ("read", "post", "work", "cancel", "schedule", "signal")
    tokens = {role: cluster.token(role, "--roles", role) for role in roles} | {"admin": cluster.admin}
    elsewhere = cluster.known_token("elsewhere", "--roles", "admin", "--boards", "other")
    # Reads name a job that a worker may see. Writes name one that doesn't exist, so that they change nothing.
    held = cluster.ask("/v1/boards/matrix/jobs", cluster.admin, {"name": "a"}).json["uuid"]
    cluster.ask(f"/v1/boards/matrix/jobs/{held}/claim", cluster.admin, {"who": "w", "lease_ms": 3_600_000})
    paths = cluster.ask("/openapi.json").json["paths"]
    routes = [(path, method, route) for path, methods in paths.items() for method, route in methods.items()]
    assert {route["operationId"] for *_, route in routes} == {*allowed, *OPEN.split(), "logIn"}
    for path, method, route in routes:
        operation = route["operationId"]
        body = BODIES.get(operation, {"who": "w"}) if "requestBody" in route else None

        def refusal(token, path=path, method=method, body=body):
            url = path.format(**PATH | ({"id": held} if method == "get" else {}))
            url += {"schedule-times": "?every_ms=1000", "answer": "?request=r"}.get(path.rpartition("/")[2], "")
            response = cluster.ask(url, token, body, method=method.upper(), node=2)
            assert response.status != 400 and response.status < 500, (path, response.text)
            return response.status if response.status in (401, 403) else None

        if operation in OPEN.split():
            assert refusal(None) is None, operation
        elif operation != "logIn":
            assert refusal(None) == refusal("jbt_wrong") == 401, operation
            assert refusal(elsewhere) == (None if operation in NO_BOARD | OWN_BOARDS else 403), operation
            for role, token in tokens.items():
                assert refusal(token) == (None if role in [*allowed[operation], "admin"] else 403), (operation, role)


def test_a_forbidden_operation_refuses_only_itself_as_it_would_alone(cluster):
    poster = cluster.token("sender", "--roles", "post", "--boards", "mixed")
    worker = cluster.known_token("runner", "--roles", "work", "--boards", "mixed", "--who-prefix", "runner-")
    job = {"name": "a", "key": "k"}
    cluster.ask("/v1/boards/mixed/jobs", cluster.admin, job | {"details": "private"})
    requests = [("mixed/jobs", job), ("other/jobs", job), ("mixed/claim", {"who": "w"}), ("mixed/claim", {"who": "runner-1"})]
    operations = [
        {"board": path.split("/")[0]} | ({"action": "post", "job": body} if body is job else {"action": "claim_next", **body})
        for path, body in requests
    ]
    for token, allowed in ((poster, 0), (worker, 3)):
        answer = cluster.ask("/v1/exchange", token, {"operations": operations}, node=2)
        assert ("private" in answer.text) == (token == worker)
        for index, ((path, body), outcome) in enumerate(zip(requests, answer.json["outcomes"], strict=True)):
            if index == allowed:
                assert len(outcome.get("posted") or outcome["jobs"]) == 1
            else:
                alone = cluster.ask(f"/v1/boards/{path}", token, body, node=2)
                assert alone.status == 403 and outcome == {"error": alone.json["error"]}


def test_posters_and_workers_see_only_their_own(cluster):
    cluster.token("shop", "--roles", "post", "--boards", "mail")
    cluster.known_token("mailer", "--roles", "work", "--boards", "mail", "--who-prefix", "mailer-")
    shop, mailer, admin = ([*cluster.acting(name), "--board", "mail"] for name in ("shop", "mailer", "admin"))
    job = cluster.output("post", "a", "--key", "k", "--details", '"private"', "-o", "id", *admin).strip()
    duplicate = cluster.output("post", "a", "--key", "k", *shop)
    assert job in duplicate and "private" not in duplicate
    assert "does not hold" in cluster.output("show", job, *mailer, status=6)
    assert "without a fence" in cluster.output("trash", job, "--who", "mailer-1", *mailer, status=6)
    assert 'must start with "mailer-"' in cluster.output("claim", job, "--who", "other", *mailer, status=6)
    cluster.output("claim", job, "--who", "mailer-1", "--lease", "1h", *mailer)
    assert "private" in cluster.output("show", job, *mailer)
    # The gateway's own role, read, must not show through.
    token = (cluster.folder / "shop.token").read_text()
    assert cluster.ask("/v1/boards/mail/jobs", token, {"name": "a", "key": "k"}).json["details"] is None


def test_a_replayed_answer_does_not_show_a_later_result(cluster):
    token = cluster.known_token("replayer", "--roles", "post,work")
    posting, key = ("/v1/boards/replay/jobs", token, {"name": "a", "lease_ms": 3_600_000}), {"Idempotency-Key": "k"}
    path = "/v1/boards/replay/jobs/" + cluster.ask(*posting, headers=key).json["uuid"]
    claiming = (f"{path}/claim", token, {"who": "w"})
    cluster.ask(*claiming, headers=key)
    cluster.ask(f"{path}/abandon", token, {"who": "w"})
    cluster.ask(f"{path}/claim", cluster.admin, {"who": "boss"})
    assert cluster.ask(f"{path}/consume", cluster.admin, {"who": "boss", "result": "private"}).status == 200
    for replay in (cluster.ask(*posting, headers=key), cluster.ask(*claiming, headers=key)):
        assert replay.headers["Idempotency-Replayed"] and "private" not in replay.text


def test_a_replayed_post_does_not_show_the_details_that_replaced_its_own(cluster):
    token, path, key = cluster.known_token("repeater", "--roles", "post"), "/v1/boards/again/jobs", {"Idempotency-Key": "k"}
    job = {"name": "a", "key": "k", "details": "own"}
    assert [cluster.ask(path, token, job, headers=key).json["details"] for _ in range(2)] == ["own", "own"]
    cluster.ask(path, cluster.admin, job | {"details": "private", "on_conflict": "replace"})
    replay = cluster.ask(path, token, job, headers=key)
    assert replay.headers["Idempotency-Replayed"] and replay.json["details"] is None
    options = ["--key", "k", "--details", '"own"', "--idempotency-key", "k", "--board", "again", *cluster.acting("repeater")]
    output = cluster.output("post", "a", *options)
    assert replay.json["uuid"] in output and "private" not in output


def test_a_boards_admin_follows_and_cancels_only_its_own_bulk_operations(cluster):
    token, acting = cluster.known_token("sweeper", "--roles", "admin", "--boards", "swept"), cluster.acting("sweeper")

    def start(board):
        cluster.ask(f"/v1/boards/{board}/jobs", cluster.admin, [{"name": "a"}] * 300)
        return cluster.ask(f"/v1/boards/{board}/bulk", cluster.admin, {"action": "trash", "filter": "", "rate": 1}).json["id"]

    own, other = start("swept"), start("unswept")
    assert [operation["id"] for operation in cluster.ask("/v1/bulk", token).json["operations"]] == [own]
    assert cluster.output("bulk", "list", "-o", "id", *acting).split() == [str(own)]
    assert cluster.ask(f"/v1/bulk/{other}", token).status == cluster.ask(f"/v1/bulk/{other}/cancel", token, {}).status == 404
    cluster.output("bulk", "cancel", other, *acting, status=3)
    assert cluster.ask(f"/v1/bulk/{other}", cluster.admin).json["state"] == "RUNNING"
    assert cluster.ask(f"/v1/bulk/{own}/cancel", token, {}).json["state"] == "CANCELLED"
    assert "DONE" in cluster.output("bulk", "trash", "name=a", "--board", "swept", "--yes", "--wait", *acting)
    cluster.output("bulk", "cancel", other, *cluster.acting("admin"))


def test_keeping_states_is_refused_before_anything_is_posted(cluster):
    cluster.known_token("mover", "--roles", "post")
    (cluster.folder / "moved.jsonl").write_text('{"name": "a", "state": "TRASHED"}')
    cluster.output("post", "--from", "moved.jsonl", "--keep-state", "--board", "moved", *cluster.acting("mover"), status=6)
    assert cluster.ask("/v1/boards/moved/count", cluster.admin).json["count"] == 0
    (cluster.folder / "moved.jsonl").write_text('{"name": "a", "state": "UNCLAIMED"}')
    cluster.output("post", "--from", "moved.jsonl", "--keep-state", "--board", "moved", *cluster.acting("mover"))


def test_a_reader_of_one_board_sees_only_its_workers(cluster):
    token = cluster.known_token("team", "--roles", "read", "--boards", "ours")
    session = cluster.ask("/v1/sessions", cluster.admin, {"who": "w", "ttl_ms": 600_000}).json["token"]
    for name, board in {"ours": {"board": "ours"}, "theirs": {"board": "theirs"}, "anyones": {}}.items():
        assert cluster.ask(f"/v1/entities/worker/{name}", cluster.admin, {"session": session} | board, method="PUT").status == 200
    for query, options in (("", []), ("?board=ours", ["--board", "ours"])):
        assert [entity["name"] for entity in cluster.ask(f"/v1/entities{query}", token).json["entities"]] == ["ours"]
        assert cluster.output("entities", "-o", "id", *options, *cluster.acting("team")).split() == ["ours"]
    assert "anyones" in cluster.ask("/v1/entities?board=ours", cluster.admin).text
    cluster.ask(f"/v1/sessions/{session}", cluster.admin, method="DELETE")


def test_strangers_get_no_facts_in_headers(cluster):
    answers = [cluster.ask("/livez", plain=True), cluster.ask("/v1/boards"), cluster.ask("/v1/boards", cluster.admin)]
    assert ["Jobboard-Position" in answer.headers for answer in answers] == [False, False, True]


def test_a_request_for_several_boards_is_refused_as_a_whole(cluster):
    token = cluster.known_token("half", "--roles", "work", "--boards", "one")
    cluster.ask("/v1/boards/one/jobs", cluster.admin, {"name": "a"})
    assert cluster.ask("/v1/claim", token, {"who": "w", "boards": [{"board": "one"}, {"board": "two"}]}).status == 403
    assert cluster.ask("/v1/boards/one/count?state=CLAIMED", cluster.admin).json["count"] == 0


def test_idempotency_keys_belong_to_their_principal_and_survive_a_new_token(cluster):
    def post(token):
        return cluster.ask("/v1/boards/keys/jobs", token, {"name": "a"}, headers={"Idempotency-Key": "k"}).json["uuid"]

    first, other = (post(cluster.known_token(name, "--roles", "post")) for name in ("first", "other"))
    old = json.loads(cluster.output("tokens", "list", "--access-file", "access.json", "-o", "json"))
    new = cluster.known_token("first")
    cluster.revoke("first", "--id", next(row["id"] for row in old if row["name"] == "first"))
    assert first != other and post(new) == first
    assert first in cluster.output("post", "a", "--board", "keys", "--idempotency-key", "k", *cluster.acting("first"))


def test_a_backup_needs_admin_and_is_logged_once(cluster):
    cluster.known_token("onlooker", "--roles", "read,post,work")
    assert "take backups" in cluster.output("backup", "jobs.backup", *cluster.acting("onlooker"), status=6)
    cluster.output("backup", "jobs.backup", "--from", 2, *cluster.acting("admin"))
    wait_for(lambda: cluster.log(2).count('action="take backups"') == 1)


def test_administrative_requests_are_logged_and_tokens_are_not(cluster):
    cluster.ask("/v1/boards/audited/set", cluster.admin, {"reset": True})
    wait_for(lambda: re.search("administrative request.*audited.*principal=admin", "".join(map(cluster.log, (1, 2, 3)))))
    assert "jbt_" not in "".join(map(cluster.log, (1, 2, 3))) + (cluster.folder / "access.json").read_text()
    assert cluster.admin not in cluster.output("status", "--tls-ca", "pki/ca.pem", "--token-file", cluster.admin, status=2)


def test_the_log_has_the_verb_and_the_name_of_each_change(cluster):
    verbs = ("pause", "resume", "run", "delete")
    changes = [
        ("schedules/nightly/set", {"cron": "@yearly", "job": {"name": "a"}}, "set schedules", "schedule=nightly"),
        *((f"schedules/nightly/{verb}", {}, f"{verb} schedules", "schedule=nightly") for verb in verbs),
        *((f"groups/{verb}", {"pattern": "g"}, f"{verb} group policies", "group=g") for verb in ("set", "delete")),
        *((f"groups/{verb}", {"group": "g"}, f"{verb} groups", "group=g") for verb in ("pause", "resume")),
        ("pause", {"name": "a"}, "pause boards", "job.name=a"),
    ]
    for path, body, action, name in changes:
        cluster.ask(f"/v1/boards/verbs/{path}", cluster.admin, body)
        line = f'action="{action}" board=verbs .*{name}'
        wait_for(lambda line=line: re.search(line, "".join(map(cluster.log, (1, 2, 3)))), line)


@pytest.mark.parametrize(
    ("arguments", "cause"),
    [
        (["new"], "--roles is required"),
        (["new", "--roles", "read", "--valid-for", "365"], "needs a unit"),
        (["new", "--roles", "write"], "unknown role 'write'"),
        (["a b", "--roles", "read"], "the name must be"),
        (["new", "--roles", "read", "--boards", ""], "list 1 to 1024 boards"),
        (["admin", "--roles", "read"], "exists with other roles"),
        (["new", "--roles", "read", "--file", "admin.token"], "File exists"),
    ],
)
@pytest.mark.long
def test_a_refused_addition_changes_nothing(cluster, arguments, cause):
    before = (cluster.folder / "access.json").read_bytes()
    assert cause in cluster.output("tokens", "add", *arguments, "--access-file", "access.json", status=2)
    assert (cluster.folder / "access.json").read_bytes() == before


def test_a_bad_access_file_leaves_the_old_one_in_force(cluster):
    path = cluster.folder / "access.json"
    good = path.read_text()
    path.write_text(good[:-10])
    wait_for(lambda: "can't reload the access file" in cluster.log())
    assert [cluster.ask("/v1/boards", token).status for token in (cluster.admin, None)] == [200, 401]
    assert "can't be reloaded" in cluster.output("status", "-o", "table", *cluster.acting("admin"))
    path.write_text(good)
