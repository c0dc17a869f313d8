"""More scenarios, for what 0.4.0 added: workflows, exchanges and the archive."""

import json

from scenarios import BEARER, DETAILS, HOUR, LATER, LEAP_DAY, MISSING, NEXT_RUN, acting, get, job_lines, post, request, run, uuid
from scenarios_results import bulk_ends, old

ORDER, FIRST, SECOND, SCRIPT, PLAIN, OTHER = map(uuid, range(21, 27))
SEES_STEPS = {"headers": {"Jobboard-Steps": "1"}}
MINIMAL = {"headers": {"Prefer": "return=minimal"}}


def orders(line, **more):
    return run(f"{line} --board orders", **more)


def step(kind, line, **more):
    return run(f"step {kind} --board orders --job {ORDER} --who w1 --fence {{fence}} {line}", **more)


def claim(job):
    return orders(f"claim {job} --who w1 --lease 1h")


PACK = job_lines({"name": "pack", "uuid": FIRST}, {"name": "pack", "uuid": SECOND, "details": 2})

COMMANDS = [
    orders(f"post order --uuid {ORDER} --key order-7 --on-trash refund --on-trash-details 7"),
    claim(ORDER),
    orders(f"abandon {ORDER} --who w1 --unstarted"),
    claim(ORDER),
    step("run", "charge -- echo paid"),
    step("run", "charge -- echo twice"),
    step("run", "--json count -- echo [1]"),
    step("run", "--keep-error card -- false"),
    step("wait", "approval --signal decision --for 3h"),
    claim(ORDER),
    orders(f"explain {ORDER}"),
    orders("list waits_for=decision"),
    run("board show orders"),
    run("board list"),
    orders(f"signal {ORDER} decision --value '{json.dumps(DETAILS)}'"),
    *[orders("signal --key order-7 paid --idempotency-key payment")] * 2,
    orders("signal --key unknown paid"),
    claim(ORDER),
    step("wait", "approval --signal decision --for 3h"),
    step("call-all", "pack --from - --child-board packing --detach", stdin=PACK),
    run("claim --next --count 2 --who w1 --lease 1h --board packing"),
    *(run(f"consume {job} --who w1 --result 1 --board packing") for job in (FIRST, SECOND)),
    claim(ORDER),
    step("call-all", "pack --from - --child-board packing --detach", stdin=PACK),
    step("sleep", "cool-off 2h"),
    orders(f"steps {ORDER}"),
    orders("list --with-steps"),
    orders(f"history {ORDER}"),
    orders(f"cancel {ORDER}"),
    orders(f"signal {ORDER} late"),
    orders(f"restore {ORDER}"),
    orders(f"restore {ORDER} --keep-steps"),
    orders(f"cancel {ORDER} -o id"),
    orders(f"restore {ORDER} --from-step count"),
    orders(f"steps {ORDER} -o id"),
    orders(f"cancel {ORDER} -o id"),
    orders(f"restore {ORDER} --afresh"),
    orders("list name=refund"),
    orders(f"schedule set leap --cron '{LEAP_DAY}' --on-trash alert --on-trash-details 1 --yes", varies=NEXT_RUN),
    run("list --stored name=pack --board packing"),
    run("bulk purge state=complete --limit 1 --yes --board packing"),
    bulk_ends("state=COMPLETE"),
    run("list --stored --board packing -o id"),
]

# Like those in scenarios.py, these are not part of the binary conversation.
OTHER_COMMANDS = [
    claim(ORDER),
    step("sleep", "over --until 2001-01-01T00:00:00Z"),
    step("wait", "missed --until 2001-01-01T00:00:00Z"),
    step("call", "label print --details 1 --priority high --group printers --tag a --expires-after 9h --lease 3h --max-run 5h"
         " --max-failures 7 --max-lost-claims 4 --on-trash alert --on-trash-details 2 --key label --child-board labels --detach"),
    run("list --board labels", varies=["uuid"]),
    run(f"post script --uuid {SCRIPT} --board scripts"),
    run(f"signal {SCRIPT} early --value 1 --board scripts"),
    run("work --who w3 --board scripts --until-idle 500ms -- sh -c 'cat $JOBBOARD_JOB_FILE'", varies=["session"]),
    run("post row --from - --as-details --priority low --board exports", stdin="key,priority\nk,7\n"),
    run("post row --from - --details '{\"size\":1}' --board exports", stdin=job_lines({"file": "a.png"})),
    run("list --board exports", varies=["uuid"]),
    run("erase-purged --dry-run"),
    run("erase-purged --yes -o json", varies=["through_position"]),
    run("declare-lost --dry-run"),
    run("declare-lost --yes -o json"),
    run("check quorum --config cluster.json --node 1 --format json", varies=["summary"]),
    run("backup create small.backup --no-archive -o json", varies=["<number>", "<string>"]),
    run("restore-backup jobs.backup --config cluster.json --node 1 --data bare --no-archive", varies=["<string>"]),
    run("serve --config cluster.json --node 1 --data bare --allow-host jobs.example --check", varies=["out"]),
    run("retire-generation 1885660012345678 n1 --dry-run", varies=["out"]),
    run("retire-generation 1885660012345678 n1 --yes", varies=["out"]),
    run("bench --jobs 5 --concurrency 1 --warm-up 0 --beside waiting --json", varies=["<any>"]),
]

AT = "/v1/boards/orders"
JOB = f"{AT}/jobs/{ORDER}"
OWN = {"who": "w1", "lease_ms": HOUR}


def exchange(*operations, sequence=None, **more):
    numbered = {"sequence": {"session": "{session}", **sequence}} if sequence else {}
    return post("/v1/exchange", {"who": "w1", "board": "shared", "operations": operations, **numbered}, **more)


ONCE = {"action": "post", "job": {"name": "once", "uuid": SCRIPT}}
# These also go through `jobboard gateway`, for the binary conversation.
EXCHANGES = [
    exchange(
        {"action": "post", "job": {"name": "plain", "uuid": PLAIN, "details": DETAILS}},
        {"action": "post", "jobs": [{"name": "keyed", "uuid": FIRST, "key": "k"}, {"name": "bad", "uuid": SECOND}]},
        {"action": "claim", "uuid": PLAIN, "lease_ms": HOUR},
        {"action": "claim_next", "boards": [{"board": "shared"}], "count": 2, "lease_ms": HOUR},
        {"action": "claim_next", "board": "empty", "name": "a", "priorities": ["HIGH"]},
        {"action": "extend", "uuid": PLAIN, "lease_ms": 2 * HOUR, "progress": 1, "checkpoint": 2},
        {"action": "consume", "uuid": PLAIN, "result": 7, "post": [{"name": "next", "uuid": OTHER}]},
        {"action": "record", "uuid": FIRST, "steps": [{"name": "charge", "value": 1}]},
        {"action": "signal", "key": "k", "name": "paid", "value": 2},
        {"action": "abandon", "uuid": FIRST, "failure": "broke", "delay_ms": HOUR, "return": "job"},
        {"action": "trash", "uuid": SECOND, "reason": "unwanted"},
        **SEES_STEPS,
    ),
    *[exchange({"action": "claim_next", "lease_ms": HOUR}, headers={"Idempotency-Key": "exchange"})] * 2,
    post("/v1/exchange/sessions", None, varies=["session", "location"]),
    exchange(ONCE, sequence={"number": 1, "acknowledged": 0, "retry": False}),
    exchange(ONCE, sequence={"number": 1, "acknowledged": 0, "retry": True}),
    request("DELETE", "/v1/exchange/sessions/{session}"),
    exchange(ONCE, sequence={"number": 2, "acknowledged": 1, "retry": True}),
]

ROUTES = [
    post(f"{AT}/jobs", {"name": "order", "uuid": ORDER, "key": "order-7", "on_trash": {"name": "refund", "details": 7}}),
    post(f"{JOB}/claim", OWN, **SEES_STEPS),
    post(f"{JOB}/abandon", {"who": "w1", "unstarted": True}),
    post(f"{AT}/claim", OWN, **SEES_STEPS),
    post(f"{JOB}/record", {"who": "w1", "fence": "{fence}", "steps": [{"name": "charge", "value": DETAILS}]}, **MINIMAL),
    post(f"{JOB}/record", {"who": "w1", "child_board": "packing", "suspend": {"all": ["approval", "pack"]}, "steps": [
        {"name": "card", "kind": "error", "value": {"type": "Declined"}}, {"name": "scan", "kind": "unstored"},
        {"name": "cool-off", "kind": "sleep", "delay_ms": 2 * HOUR}, {"name": "far", "kind": "sleep", "until": LATER},
        {"name": "approval", "kind": "signal", "signal": "decision", "timeout_ms": 3 * HOUR},
        {"name": "pack", "kind": "child", "job": {"name": "pack", "uuid": FIRST}, "detach": True},
    ]}),
    get(f"{JOB}/explain"),
    get(f"{AT}/jobs?filter=waits_for%3Ddecision"),
    get(AT),
    *[post(f"{JOB}/signal", {"name": "decision", "value": 1}, headers={"Idempotency-Key": "decision"})] * 2,
    post(f"{AT}/signal", {"key": "order-7", "name": "paid"}),
    post("/v1/boards/packing/claim", OWN),
    post(f"/v1/boards/packing/jobs/{FIRST}/consume", {"who": "w1", "result": 8}, **MINIMAL),
    post(f"{JOB}/claim", OWN),
    post("/v1/claim", {**OWN, "boards": [{"board": "orders"}]}, **SEES_STEPS),
    post(f"{JOB}/record", {"who": "w1", "suspend": {"any": ["cool-off", "far"]}}),
    get(f"{JOB}/steps?limit=2"),
    get(f"{JOB}/steps?cursor={{cursor}}"),
    get(f"{JOB}/history"),
    post(f"{JOB}/cancel", {}),
    post(f"{JOB}/restore", {}),
    post(f"{JOB}/restore-steps", {"keep_steps": True, "with_dependants": True}),
    post(f"{JOB}/cancel", {}),
    post(f"{JOB}/restore-steps", {"from_step": "card"}),
    get(JOB),
    post(f"{JOB}/cancel", {}),
    post(f"{JOB}/restore-steps", {"afresh": True}),
    post(f"{AT}/jobs", {"name": "plain", "uuid": PLAIN}, **MINIMAL),
    get("/v1/boards/packing/jobs?stored=true"),
    *EXCHANGES,
    # In the binary conversation, these answers would have the wording of their errors.
    exchange({"action": "consume", "uuid": MISSING}, {"action": "post", "job": {"colour": "red"}}, ONCE),
    exchange(),
]

# These follow scenarios.SECURITY, which makes the tokens.
ROLES = [
    acting("mailer", f"post order --uuid {ORDER} --details 1 --board web"),
    acting("mailer", f"signal {ORDER} paid --board web"),
    acting("approver", f"signal {ORDER} paid --board web"),
    acting("approver", f"steps {ORDER} --board web"),
    {"files": ["approver.token"]},
    get("/v1/whoami", **BEARER),
    exchange(ONCE, {"action": "signal", "board": "web", "uuid": ORDER, "name": "paid"}, **BEARER),
]

# These follow scenarios_results.COPY.
COPY = [
    old(f"post order --uuid {ORDER} --on-trash refund"),
    old(f"claim {ORDER} --who w1 --lease 1h"),
    old(f"step wait approval --until {LATER} --job {ORDER} --who w1 --fence {{fence}}"),
    run("board copy name=order --board mail --from-config old.json --yes -o json"),
    run(f"show {ORDER} --board mail"),
]
