"""More scenarios, for what 0.3.0 added: finished jobs, parents, cancel, time limits, checkpoints, and copies of boards."""

import json

from scenarios import BEARER, DETAILS, HOUR, LEAP_DAY, MISSING, NEXT_RUN, A, B, C, D, E, F, G, H, acting, get, post, run, serve


def results(line, **more):
    return run(f"{line} --board results", **more)


def bulk_ends(selection):
    return run("bulk list", until=f'"filter": "{selection}", "changes": null, "state": "DONE"')


# With one complete job in memory, A is only on disk once B is consumed.
COMMANDS = [
    run("board set results --keep-complete 1 --yes"),
    results(f"post import --uuid {A} --details '{json.dumps(DETAILS)}' --max-run 5h"),
    results(f"claim {A} --who w1 --lease 1h"),
    results(f"extend {A} --who w1 --lease 9h --checkpoint '{{\"row\":5000}}'"),
    results(f"abandon {A} --who w1"),
    results("claim --next --who w2 --lease 1h"),
    results(f"consume {A} --who w2 --result 7"),
    results(f"show {A} --stored"),
    results(f"post part --uuid {B} --group parts --details 2"),
    results(f"claim {B} --who w1 --lease 1h"),
    results(f"consume {B} --who w1 --result 8 --post '{json.dumps({'name': 'next', 'uuid': C})}'"),
    results(f"show {A}"),
    results(f"show {MISSING} --stored"),
    results(f"post sum --uuid {D} --after {A} --after-group parts"),
    results(f"parents {D}"),
    results(f"parents {C} -o json"),
    results(f"parents {MISSING}"),
    results(f"dependants {B}"),
    results(f"dependants {A} -o id"),
    results(f"purge {A} --yes"),
    results(f"show {A}"),
    results(f"parents {D}"),
    results(f"post root --uuid {E}"),
    results(f"post leaf --uuid {F} --after {E}"),
    results(f"claim {E} --who w1 --lease 1h"),
    results(f"cancel {E} --idempotency-key stop"),
    results(f"cancel {E}"),
    results(f"cancel {B}"),
    results(f"consume {E} --who w1"),
    results(f"show {F}"),
    results(f"restore {E} --with-dependants"),
    results(f"trash {E} --who me"),
    results("bulk restore 'name=root failure~cancelled' --with-dependants --dry-run"),
    results("bulk retry 'name=root failure~cancelled' --with-dependants --yes"),
    bulk_ends("name=root failure~cancelled"),
    results(f"show {F}"),
    run("post --from - row --board rows -o id", stdin=f"uuid,max_run_ms,file\n{G},{HOUR},a.png\n{H},{HOUR},b.png\n"),
    run(f"claim {G} --who w1 --lease 1h --board rows"),
    run("bulk cancel-jobs name=row --dry-run --board rows"),
    run("bulk cancel-jobs name=row --who me --yes --board rows"),
    bulk_ends("name=row"),
    run("list --state trashed --board rows"),
    results(f"schedule set limited --cron '{LEAP_DAY}' --max-run 2h --yes", varies=NEXT_RUN),
]

# Like those in scenarios.py, these are not part of the binary conversation.
OTHER_COMMANDS = [
    run(f"post resume --uuid {A} --board variables --group night"),
    run(f"claim {A} --who w1 --board variables"),
    run(f"extend {A} --who w1 --progress 50 --checkpoint '[1]' --board variables"),
    run(f"abandon {A} --who w1 --failure broke --delay 0s --board variables"),
    run("work --who w3 --board variables --until-idle 500ms -- sh -c"
        " 'echo $JOBBOARD_CLAIMS $JOBBOARD_FAILURES $JOBBOARD_GROUP $JOBBOARD_LAST_PROGRESS $JOBBOARD_CHECKPOINT'"),
    run("restore-backup jobs.backup --config cluster.json --node 1 --data earlier --log-time now --above 7", varies=["<string>"]),
    run("resume-node restored"),
]

AT = "/v1/boards/results"
OWN = {"who": "w1", "lease_ms": HOUR}
PARTS = [B, H]

ROUTES = [
    post(f"{AT}/set", {"keep_complete": 1}),
    post(f"{AT}/jobs", {"name": "import", "uuid": A, "details": DETAILS, "max_run_ms": 5 * HOUR}),
    post(f"{AT}/jobs/{A}/claim", OWN),
    post(f"{AT}/jobs/{A}/extend", {"who": "w1", "lease_ms": 9 * HOUR, "checkpoint": {"row": 5000}}),
    post(f"{AT}/jobs/{A}/abandon", {"who": "w1"}),
    post(f"{AT}/claim", OWN),
    get(f"{AT}/jobs/{A}"),
    post(f"{AT}/jobs/{A}/consume", {"who": "w1", "result": 7}),
    get(f"{AT}/jobs/{A}/stored"),
    get(f"{AT}/jobs/{MISSING}/stored"),
    post(f"{AT}/jobs", [{"name": "part", "uuid": part, "group": "parts"} for part in PARTS]),
    post(f"{AT}/claim", {**OWN, "count": 2}),
    post(f"{AT}/jobs/{PARTS[0]}/consume", {"who": "w1", "result": 8}),
    post(f"{AT}/jobs/{PARTS[1]}/consume", {"who": "w1", "result": 9, "post": [{"name": "next", "uuid": C}]}),
    get(f"{AT}/jobs/{A}"),
    post(f"{AT}/jobs", {"name": "sum", "uuid": D, "after": [A], "after_group": "parts"}),
    post(f"{AT}/jobs", {"name": "sum", "uuid": G, "after_group": "unknown"}),
    get(f"{AT}/jobs/{D}/parents?limit=1", varies=["cursor"]),
    get(f"{AT}/jobs/{D}/parents?cursor={{cursor}}"),
    get(f"{AT}/jobs/{C}/parents"),
    get(f"{AT}/jobs/{PARTS[1]}/dependants"),
    post(f"{AT}/jobs/{A}/purge", {}),
    get(f"{AT}/jobs/{D}/parents"),
    post(f"{AT}/jobs", [{"name": "root", "uuid": E}, {"name": "leaf", "uuid": F, "after": [E]}]),
    post(f"{AT}/jobs/{E}/claim", OWN),
    post(f"{AT}/jobs/{E}/cancel", {}, headers={"Idempotency-Key": "stop"}),
    post(f"{AT}/jobs/{E}/cancel", {}, headers={"Idempotency-Key": "stop"}),
    post(f"{AT}/jobs/{PARTS[1]}/cancel", {}),
    post(f"{AT}/jobs/{E}/extend", OWN),
    post(f"{AT}/bulk", {"action": "restore", "filter": "name=root failure~cancelled", "with_dependants": True}),
    get("/v1/bulk/{id}", until="DONE"),
    get(f"{AT}/jobs/{F}"),
    post(f"{AT}/bulk", {"action": "cancel", "filter": "name=sum", "dry_run": True}),
    post(f"{AT}/bulk", {"action": "cancel", "filter": "name=sum"}),
    get("/v1/bulk/{id}", until="DONE"),
    get(f"{AT}/jobs/{G}/history"),
    post(f"{AT}/schedules/leap/set", {"cron": LEAP_DAY, "job": {"name": "backup", "max_run_ms": HOUR}}, varies=NEXT_RUN),
    post(f"{AT}/schedules/leap/run", {}, varies=["uuid"]),
    post(f"{AT}/jobs/{{uuid}}/claim", OWN, varies=["uuid"]),
    post(f"{AT}/jobs/{{uuid}}/consume", {"who": "w1"}, varies=["uuid"]),
    get(f"{AT}/schedules/leap", varies=[*NEXT_RUN, "uuid", "job"]),
    get("/v1/boards", headers={"Jobboard-Cluster": "unreadable"}),
]

# These follow scenarios.SECURITY, which makes the tokens.
ROLES = [
    acting("mailer", f"post mail --uuid {B} --details 1 --after {A} --board web"),
    acting("mailer", f"claim {B} --who mailer-1 --lease 1h --board web"),
    acting("mailer", f"parents {B} --board web"),
    acting("mailer", f"cancel {B} --board web"),
    acting("support", f"cancel {B} --board web"),
    acting("support", "list --board web"),
    acting("planner", f"schedule set leap --cron '{LEAP_DAY}' --board web --yes", varies=NEXT_RUN),
    acting("planner", "post mail --board web"),
    {"files": ["support.token"]},
    get("/v1/whoami", **BEARER),
]


def old(line, **more):
    return run(f"{line} --board mail --config old.json", **more)


# Node 2 is a cluster of its own.
COPY = [
    serve(1),
    {"beside": 2, "file": "old.json"},
    run("board set mail --max-jobs 50 --yes --config old.json"),
    old("group set 'customer:*' --running 2 --yes"),
    old(f"schedule set leap --cron '{LEAP_DAY}' --yes", varies=NEXT_RUN),
    old(f"post first --uuid {A} --group customer:1 --details 1 --max-run 2h"),
    old(f"post second --uuid {B} --after {A}"),
    old(f"post failed --uuid {C}"),
    old(f"trash {C} --who me --reason unwanted"),
    run("board copy --all-boards --from-config old.json --dry-run -o json"),
    run("board copy state=trashed --board mail --from-config old.json --yes -o id"),
    run("board copy --all-boards --from-config old.json --yes -o json"),
    run("board copy --all-boards --from-config old.json --yes -o json"),
    run("list --state unclaimed,trashed --board mail"),
    run("board show mail"),
    run("group list --policies --board mail"),
    run("schedule list --board mail", varies=NEXT_RUN),
]
