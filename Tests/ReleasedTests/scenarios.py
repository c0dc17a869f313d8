"""What the recorder asks a release, on a new cluster of one node. steps.py describes the form of a step.

Ids are fixed and durations are whole hours, so that no timer fires and nearly every byte of the answers is reproducible.
`varies` names the keys whose values are not. "<number>", "<string>" and "<any>" mean all such values, and "out"
the whole output.
"""

import json
import shlex

HOUR = 3_600_000
TRACE = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
LATER = "2099-01-01T00:00:00Z"
DETAILS = {"words": "grüß 😀", "big": 123456789012345678901234567890, "deep": [[{"a": None}]]}
STATUS = ["<number>", "address", "client_address", "state_digest", "version"]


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
    run(f"post newer --uuid {MISSING} --key later --on-conflict replace --delay 4h --details 2"),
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
]

ROUTES = [
    post("jobs", full_job(A)),
    post("jobs", full_job(A)),
    post("jobs", [{"name": "a", "uuid": B}, {"name": "b", "uuid": C}, {"name": "c", "uuid": D, "not_before": LATER}]),
    post("jobs", {"name": "once", "uuid": E}, headers={"Idempotency-Key": "once"}),
    post("jobs", {"name": "once", "uuid": E}, headers={"Idempotency-Key": "once"}),
    post("jobs", {"name": "twice", "uuid": F}, headers={"Idempotency-Key": "once"}),
    post("jobs", {"name": "other", "uuid": A}),
    post("jobs", {"name": "bad", "colour": "red"}),
    post("jobs", {"name": "bad"}, headers={"Content-Type": "text/plain"}),
    request("DELETE", "jobs"),
    get("/no-such-route"),
    get("jobs?state=UNCLAIMED&limit=2"),
    get("jobs?state=UNCLAIMED&limit=2&cursor={cursor}"),
    get("jobs?filter=name%5E%3Dfu&tag=a&priority=HIGH&fresh=false&min_position=1"),
    get(f"jobs/{A}"),
    get(f"jobs/{MISSING}"),
    get(f"/v1/jobs/{B}"),
    get(f"jobs/{A}/explain"),
    get(f"/v1/jobs/{C}/explain"),
    get("explain-claim?who=w1&name=a&priority=NORMAL"),
    post(f"jobs/{A}/claim", {"who": "w1"}),
    post(f"jobs/{B}/claim", {"who": "w1", "lease_ms": HOUR}),
    post(f"jobs/{B}/claim", {"who": "w2"}),
    get(f"jobs/{B}/owner"),
    post(f"jobs/{B}/extend", {"who": "w1", "fence": "{fence}", "lease_ms": 2 * HOUR, "progress": [50]}),
    post(f"jobs/{B}/extend", {"who": "w1", "fence": 99}),
    post(f"jobs/{B}/abandon", {"who": "w1", "failure": "disk full", "delay_ms": HOUR}),
    post(f"jobs/{B}/set", {"priority": "LOW", "not_before": LATER, "tags": ["x"], "max_failures": 3}),
    post("claim", {"who": "w2", "count": 1, "name": "b", "priorities": ["NORMAL"], "lease_ms": HOUR, "wait_ms": 1000}),
    post("claim", {"who": "w2", "name": "nothing"}),
    post(f"jobs/{C}/consume", {"who": "w2", "fence": "{fence}", "result": DETAILS, "post": [{"name": "next", "uuid": G}]}),
    get(f"jobs/{C}?wait_ms=1000"),
    post("/v1/claim", {"who": "w3", "boards": [{"board": "web", "weight": 2}], "lease_ms": HOUR}),
    post(f"jobs/{E}/force-release", {"reason": "stuck", "trash": True}),
    post(f"jobs/{E}/restore", {}),
    post(f"jobs/{E}/trash", {"who": "me", "reason": "unwanted"}),
    post(f"jobs/{E}/purge", {}),
    get(f"jobs/{E}/history"),
    get(f"/v1/jobs/{C}/history?limit=2"),
    post("/v1/sessions", {"who": "w4", "ttl_ms": HOUR}, varies=["token", "location"]),
    post(f"jobs/{G}/claim", {"who": "w4", "session": "{token}"}),
    request("PUT", "/v1/sessions/{token}"),
    request("PUT", "/v1/entities/worker/w4", {"session": "{token}", "board": "web", "details": {"cores": 8}}),
    get("/v1/sessions"),
    get("/v1/entities?board=web"),
    request("DELETE", "/v1/sessions/{token}"),
    request("PUT", "/v1/sessions/{token}", varies=["instance"]),
    post("pause", {"in": True, "out": True, "name": "a", "reason": "upkeep", "until": LATER}),
    post("jobs", {"name": "a", "uuid": H}),
    post("set", {"keep_complete": 5, "keep_complete_ms": HOUR, "keep_trashed_ms": HOUR, "longest_backoff_ms": 2 * HOUR}),
    get("/v1/boards/web"),
    post("resume", {"name": "a"}),
    get("/v1/boards?limit=10"),
    get("count?state=UNCLAIMED"),
    post("bulk", {"action": "set", "filter": "name=c", "changes": {"priority": "HIGH"}, "dry_run": True}),
    post("bulk", {"action": "set", "filter": "name=c", "changes": {"priority": "HIGH"}, "who": "me", "reason": "urgent"}),
    get("/v1/bulk/{id}", until="DONE"),
    get("/v1/bulk?board=web"),
    post("/v1/bulk/{id}/cancel", {}),
    get("/v1/events?from=1&limit=100"),
    get(f"events?from=a0.1&kinds=CLAIMED,CONSUMED&job={C}"),
    get("events?from=1", headers={"Accept": "application/x-ndjson"}, lines=3),
    get("/v1/events", headers={"Accept": "text/event-stream", "Last-Event-ID": "a0.2"}, lines=12),
    get("/livez"),
    get("/healthz"),
    get("/readyz"),
    get("/v1/cluster", varies=STATUS),
    get("/v1/cluster/nodes", varies=STATUS),
    get("/v1/version", varies=["version"]),
    get("/v1/whoami"),
    get("/errors/not_found", varies=["out"]),
    # interface.py records what these contain.
    get("/v1/metrics/recent", varies=["out"]),
    get("/metrics", varies=["out"]),
    get("/openapi.json", varies=["out"]),
    get("/", varies=["out"]),
    get("/console/app.js", varies=["out"]),
]

# Sent to the release's `jobboard gateway`, whose client makes the binary requests that no command makes.
THROUGH_GATEWAY = [
    post("jobs", {"name": "a", "uuid": H}),
    post("/v1/sessions", {"who": "w4", "ttl_ms": HOUR}),
    post("claim", {"who": "w4", "session": "{token}"}),
    request("PUT", "/v1/sessions/{token}"),
    request("PUT", "/v1/entities/worker/w4", {"session": "{token}", "board": "web", "details": {"cores": 8}}),
    get("/v1/sessions"),
    get("/v1/entities"),
    get(f"jobs/{H}?wait_ms=100"),
    request("DELETE", "/v1/sessions/{token}"),
    request("PUT", "/v1/sessions/{token}"),
]
