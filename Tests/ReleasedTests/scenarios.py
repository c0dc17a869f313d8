"""What the recorder asks a release, on a new cluster of one node. steps.py describes the form of a step.

Ids are fixed and durations are whole hours, so that no timer fires and nearly every byte of the answers is reproducible.
`varies` names the keys whose values are not; "key?" may also be null. "<number>", "<string>" and "<any>" mean all such values,
and "out" the whole output.
"""

import json
import shlex

HOUR = 3_600_000
TRACE = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
LATER = "2099-01-01T00:00:00Z"
DETAILS = {"words": "grüß 😀", "big": 123456789012345678901234567890, "deep": [[{"a": None}]]}
STATUS = ["<number>", "address", "client_address", "http_address", "state_digest", "version", "history", "finished_since?"]
# A later version starts its clusters at a later format.
FORMATS = ["address", "version", "format", "old_format", "newest_format", "folder_format", "can_go_back_to?"]
# As rare as a schedule can be. Its next run depends on the date, and is null until the leader has planned it.
LEAP_DAY, NEXT_RUN = "0 0 29 2 *", ["next?"]
SUCCESS = '"exit": 0'


def uuid(number):
    return f"00000000-0000-4000-8000-{number:012}"


A, B, C, D, E, F, G, H, MISSING = map(uuid, range(1, 10))


def run(line, **more):
    return {"run": shlex.split(line), **more}


def request(method, path, body=None, **more):
    path = path if path.startswith("/") else f"/v1/boards/web/{path}"
    return {"http": [method, path], **({} if body is None else {"body": body}), **more}


def get(path, **more):
    return request("GET", path, **more)


def post(path, body, **more):
    return request("POST", path, body, **more)


def full_job(job):
    return {
        "name": "full", "uuid": job, "details": DETAILS, "priority": "HIGH", "key": f"key-{job}", "key_for_ms": 5 * HOUR,
        "on_conflict": "refuse", "book": {"uuid": MISSING, "name": "ledger"}, "delay_ms": 2 * HOUR, "expires_after_ms": 9 * HOUR,
        "lease_ms": 3 * HOUR, "max_failures": 7, "max_lost_claims": 4, "tags": ["a", "b:1"], "traceparent": TRACE,
    }


def job_lines(*jobs):
    return "".join(json.dumps(job) + "\n" for job in jobs)


CLIENT_COMMANDS = [
    run(f"post resize --uuid {A} --details '{json.dumps(DETAILS)}' --book {MISSING}:ledger --key k --key-until claimed --tag a"
        " --priority high --expires-after 9h --lease 3h --max-failures 7 --max-lost-claims 4"),
    run(f"post later --uuid {B} --not-before {LATER} --key later -o json"),
    run(f"post later --uuid {B} --not-before {LATER} --key later -o id"),
    run(f"post other --uuid {B}"),
    run(f"post later --uuid {MISSING} --key later --on-conflict replace --delay 4h --details 2"),
    run("post --from - -o jsonl", stdin=job_lines(full_job(C), {"name": "a", "uuid": D}, {"name": "b", "uuid": E})),
    run(f"post once --uuid {F} --board mail --idempotency-key once"),
    run(f"post once --uuid {F} --board mail --idempotency-key once"),
    run(f"post twice --uuid {G} --board mail --idempotency-key once"),
    run("post bad --priority urgent"),
    run("list"),
    run("list 'name^=re tag=a' --state unclaimed --limit 1 --stale -o json"),
    run("list", variables={"JOBBOARD_BOARD": "mail", "JOBBOARD_OUTPUT": "id"}),
    run(f"show {C}"),
    run(f"show {MISSING}"),
    run("count"),
    run("count --state unclaimed -o json"),
    run(f"explain {C}"),
    run(f"explain {E}"),
    run("explain-claim --who w1 --name resize --priority high"),
    run("explain-claim --who w1 --name full"),
    run(f"claim {C} --who w1"),
    run(f"claim {A} --who w1"),
    run(f"claim {A} --who w2"),
    run(f"owner {A}"),
    run(f"owner {A} -o json"),
    run(f"extend {A} --who w1 --fence {{fence}} --lease 2h --progress '[50]'"),
    run(f"extend {A} --who w2"),
    run(f"extend {A} --who w1 --fence 99"),
    run(f"abandon {A} --who w1 --failure 'disk full' --delay 1h"),
    run(f"abandon {A} --who w1"),
    run(f"set {A} --now --priority very-high --tag b --max-failures 9"),
    run("claim --next --who w2 --count 2 --lease 1h --wait 1s"),
    run("claim --next --who w2 --name nothing"),
    run(f"consume {A} --who w2 --result '{{\"ok\":true}}' --post '{json.dumps({'name': 'next', 'uuid': G})}'"),
    run(f"show {A}"),
    run(f"release {D} --reason stuck --yes"),
    run(f"restore {D}"),
    run(f"trash {D} --who me --reason unwanted"),
    run(f"restore {D}"),
    run(f"trash {D} --who me"),
    run(f"purge {D} --yes"),
    run(f"history {A}"),
    run(f"history {D} --limit 2 -o json"),
    run("board pause mail --in --out --reason upkeep --for 6h"),
    run(f"post spam --uuid {H} --board mail"),
    run(f"explain {F} --board mail"),
    run("board set mail --keep-complete 5 --keep-complete-bytes 100000 --keep-complete-for 7d --keep-trashed-for 30d"
        " --first-backoff 1h --longest-backoff 2h --yes"),
    run("board show mail"),
    run("board resume mail"),
    run("board list"),
    run("bulk trash name=b --dry-run"),
    run("bulk trash name=b --reason tidy --who me --limit 10 --yes"),
    run("bulk list", until="DONE"),
    run("bulk cancel {id}"),
    run("bulk cancel 999"),
    run("watch --all-boards --from 1", lines=25),
    run("watch name=resize --from a0.1", lines=3),
    run("status --digest -o json", varies=STATUS),
    run("list --all-boards --newest --state unclaimed,complete"),
    run(f"wait {A} --for 1h"),
    run(f"set {C} --delay 3h"),
    run("count name=next"),
    run("bulk set name=next --delay 2h --dry-run"),
    run("bulk retry name=b --dry-run"),
    run("bulk restore name=b --dry-run"),
    run("bulk purge name=b --dry-run"),
    run("upgrade status -o json", varies=FORMATS),
    run("upgrade finalize --yes -o json", varies=FORMATS),
]


def flow(line, **more):
    return run(f"{line} --board flow", **more)


FLOW_COMMANDS = [
    run("board set flow --max-jobs 50 --retry-order last --yes"),
    flow("group set 'customer:*' --running 1 --weight 2 --order fifo --max-jobs 2 --yes"),
    flow("group set api --rate 1/2h --burst 1 --reset --yes"),
    flow(f"post first --uuid {A} --group customer:1"),
    flow(f"post second --uuid {B} --group customer:1"),
    flow(f"post third --uuid {MISSING} --group customer:1"),
    flow(f"post call --uuid {C} --group api"),
    flow(f"post call --uuid {D} --group api"),
    flow(f"post deploy --uuid {E} --after {A} --after {B}"),
    flow(f"post report --uuid {F} --after-group customer:1 --after-failed wait"),
    flow(f"post orphan --uuid {G} --after {MISSING}"),
    flow(f"post save --uuid {H} --key save --on-conflict extend_delay --delay 2h --max-delay 3h"),
    flow("claim --next --who w1 --count 9 --lease 1h"),
    flow(f"claim {B} --who w1"),
    flow(f"claim {E} --who w1"),
    *(flow(f"explain {job}") for job in (B, D, E, F)),
    flow("group list"),
    flow("group list --policies"),
    flow("group show api"),
    flow("list group=customer:1"),
    flow(f"trash {B} --who me"),
    flow(f"show {E}"),
    flow(f"restore {B} --with-dependants"),
    flow(f"consume {A} --who w1"),
    flow(f"show {E}"),
    flow("group delete api --yes"),
    flow("group delete api --yes"),
    flow(f"schedule set leap --cron '{LEAP_DAY}' --tz Asia/Tokyo --overlap queue-one --catch-up none --jitter 1h --name backup"
         " --details 7 --priority low --group nightly --tag a --expires-after 9h --lease 3h --max-failures 7 --max-lost-claims 4"
         " --yes", varies=NEXT_RUN),
    flow("schedule set poll --every 90s --dry-run", varies=["<string>"]),
    flow("schedule next leap --count 2", varies=["<string>"]),
    flow("schedule pause leap --yes"),
    flow("schedule list"),
    flow("schedule resume leap --yes", varies=NEXT_RUN),
    flow("schedule show leap", varies=NEXT_RUN),
    run("board show flow"),
    flow("schedule run missing --yes"),
    flow("schedule delete leap --yes"),
    flow("schedule show leap"),
]

# These depend on timing or need no node, so they are not part of the binary conversation.
OTHER_COMMANDS = [
    run("work --who w3 --board mail --until-idle 500ms -- sh -c"
        " 'echo $JOBBOARD_JOB $JOBBOARD_NAME $JOBBOARD_FENCE $JOBBOARD_BOARD $JOBBOARD_WHO ${JOBBOARD_NODES%:*}'"),
    post("/v1/sessions", {"who": "w4", "ttl_ms": HOUR}, varies=["token", "location", "session"]),
    request("PUT", "/v1/entities/worker/w4", {"session": "{token}", "details": [1]}, varies=["session"]),
    run("sessions", varies=["session"]),
    run("entities", varies=["session"]),
    run(f"log dump n1 --all --job {A}", varies=["index"]),
    run("log verify n1 -o json", varies=["<number>", "<string>"]),
    run("log diff n1 n1 -o json", varies=["<number>", "<string>"]),
    run("log verify missing"),
    run("secret new", varies=["<string>"]),
    run("bench --jobs 5 --concurrency 1 --warm-up 0 --json", varies=["<any>"]),
    run("no-such-command"),
    run(f"schedule set leap --cron '{LEAP_DAY}' --board manual --yes", varies=NEXT_RUN),
    run("schedule run leap --board manual --yes", varies=["uuid"]),
    run("post --from - --board csv --skip 1 --encoding utf-8 -o id", stdin=f"name,uuid,priority\nold,{A},low\nnew,{B},high\n"),
    run("post --from - --board csv --keep-state -o id", stdin=json.dumps([{"name": "gone", "uuid": C, "state": "TRASHED"}])),
    run(f"wait {C} --board csv"),
    run(f"wait {B} --board csv --for 10ms"),
    run("work --who w3 --board csv --board mail --name new --drain 1h --log-format json --until-idle 500ms -- echo done"),
    run("check livez --config cluster.json --node 1", varies=["<string>"]),
    run("check readyz --config cluster.json --node auto", varies=["<string>"]),
    run("check backlog --board flow --warning 1 --critical 100", varies=["<string>"]),
    run("check backlog --board flow --warning 50 --critical 100 --warning-age 1h --critical-age 2h", varies=["<string>"]),
    run("check lag --warning 1000 --critical 2000", varies=["<string>"]),
    run("check disk", varies=["<string>"]),
    run("backup create jobs.backup --from 1 --rate 1GB --full-log -o json", varies=["<number>", "<string>"]),
    run("backup folder.backup --data n1 --committed-only -o json", varies=["<number>", "<string>"]),
    run("backup inspect jobs.backup -o json", varies=["<number>", "<string>"]),
    run("backup verify jobs.backup -o json", varies=["<number>", "<string>"]),
    run("backup verify cluster.json"),
    run("restore-backup jobs.backup --config cluster.json --node 1 --data restored --until 20", varies=["<string>"]),
    run("restore-backup jobs.backup --config cluster.json --node 1 --data n1"),
    run("upgrade data --config cluster.json missing"),
    run("completion bash", varies=["out"]),
]

TLS = {"ca_file": "pki/ca.pem", "cert_file": "pki/node-{node}.pem", "key_file": "pki/node-{node}.key"}
ACCESS, TRUST = "--access-file access.json", {"tls_ca": "pki/ca.pem"}
SECURITY_METRICS = [
    "access_file_digest gauge", "access_refused_total counter", "certificate_expiry_seconds gauge", "plain_connections gauge",
    "http_failed_handshakes_total counter", "http_plain_requests_total counter", "security_reload_failed gauge",
]
BEARER = {**TRUST, "headers": {"Authorization": "Bearer {token}"}}


def serve(*nodes, **settings):
    return {"serve": {"nodes": [{"id": node} for node in nodes], **settings}}


def acting(principal, line, **more):
    return run(f"{line} --tls-ca pki/ca.pem --token-file {principal}.token", **more)


# This and the next conversation start their nodes themselves.
SECURITY = [
    run("certs ca --dir pki --valid-for 30d", varies=["out"]),
    run("certs node --dir pki --config cluster.json --node 1 --host localhost --valid-for 9d", varies=["out"]),
    run("certs gateway --dir pki --out gateway --host jobs.example", varies=["out"]),
    run(f"tokens add ops --roles admin --file ops.token {ACCESS}"),
    run(f"tokens add mailer --roles post,work --boards web --who-prefix mailer- --file mailer.token {ACCESS}"),
    run(f"tokens add support --roles cancel --file support.token {ACCESS}"),
    run(f"tokens add planner --roles schedule --boards web --file planner.token {ACCESS}"),
    run(f"tokens add approver --roles signal --file approver.token {ACCESS}"),
    # From here on, the tokens and the access file are those of the release.
    {"files": ["access.json", "ops.token", "support.token", "planner.token", "approver.token", "mailer.token"]},
    run(f"tokens add guest --roles read --valid-for 5h {ACCESS}", varies=["<string>"]),
    run(f"tokens list {ACCESS}", varies=["id"]),
    run(f"tokens revoke guest --id {{id}} --yes {ACCESS}", varies=["id"]),
    {"serve": {
        "nodes": [{"id": 1, "listen": "127.0.0.1"}], "tls": TLS | {"peers": "require", "clients": "require"},
        "access_file": "access.json",
    }},
    acting("mailer", f"post mail --uuid {A} --board web"),
    acting("mailer", f"post mail --uuid {A} --board other"),
    acting("mailer", "list --board web"),
    acting("mailer", f"claim {A} --who stranger --board web"),
    acting("mailer", f"claim {A} --who mailer-1 --lease 1h --board web"),
    acting("ops", "list --board web"),
    acting("ops", "status -o json", varies=["<number>", "<string>", "state_digest?", "finished_since?"]),
    run("count", variables={"JOBBOARD_TLS_CA": "pki/ca.pem", "JOBBOARD_TOKEN_FILE": "ops.token"}),
    run("count --tls-ca pki/ca.pem"),
    get("/v1/whoami", **BEARER),
    get("/v1/whoami", **TRUST),
    get("jobs", **BEARER),
    post(f"jobs/{A}/consume", {"who": "mailer-1"}, **BEARER),
    post("/v1/login", {"token": "{token}"}, **TRUST),
    post("/v1/logout", {}, **TRUST),
    get("/readyz"),
    {"files": ["ops.token"]},
    *(get("/metrics", until=f"# TYPE jobboard_{name}", varies=["out"], **BEARER) for name in SECURITY_METRICS),
]

# Who leads, and how far each node is, depend on timing. A change is refused until the nodes have connected.
NODES = ["client_address", "role", "connected?", "lag?", "silence_ms?", "version?"]
MEMBERS = [
    serve(1),
    run(f"post kept --uuid {A}"),
    run("members add 2 --yes"),
    serve(1, 2, 3),
    run("members add 2 3 --dry-run -o json", until=SUCCESS),
    run("members add 2 3 --yes -o json", until=SUCCESS),
    run("members list -o json", until='"phase": "stable"', varies=NODES),
    run("members cancel --yes -o json", until=SUCCESS),
    run("transfer-leader 2 -o json", until=SUCCESS, varies=["old_leader", "term", "gap_ms"]),
    serve(1, 2, 3, 4),
    run("members replace 3 4 --yes -o json", until=SUCCESS),
    serve(1, 2, 4),
    run("members remove 2 4 --yes -o json", until=SUCCESS),
    serve(1),
    run(f"show {A}"),
]
