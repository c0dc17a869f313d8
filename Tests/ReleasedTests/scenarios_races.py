"""More scenarios, for what 0.5.0 added: races, continuing, cancelled runs, claims by several names, and a limit in bytes."""

from typing import Any

from scenarios import BEARER, DETAILS, HOUR, LATER, LEAP_DAY, NEXT_RUN, acting, get, post, run, uuid
from scenarios_workflows import MINIMAL, SEES_STEPS

RACE, LOSER, LOOP, SAGA, ONE, TWO, THREE, LARGE, SCRIPT = map(uuid, range(31, 40))
KNOWS_RACES = {"headers": SEES_STEPS["headers"] | {"Jobboard-Steps-Version": "2"}}
AT = "/v1/boards/races"
OWN = {"who": "w1", "lease_ms": HOUR}
CHARGE, LABEL = {"name": "charge", "value": 1}, {"name": "label", "value": 2}
DEFAULT_LIMIT = {"max_failures": 2, "max_failures_is_default": True}

COMMANDS = [
    run("board set small --max-bytes 1000 --yes"),
    run(f"post large --uuid {LARGE} --board small --details '\"{'a' * 1000}\"'"),
    run("board show small"),
]

# `jobboard work` runs this three times: it continues, waits for its child, and ends.
FLOW = """set -e
jobboard() { "{program}" "$@"; }
case $JOBBOARD_NAME.$(cat) in
    part.*) ;;
    *.1) jobboard step continue-with --details 2 ;;
    *) jobboard step version by-mail; jobboard step first reply signal:refusal sleep:3h call:part ;;
esac"""

# Like those in scenarios.py, these are not part of the binary conversation.
OTHER_COMMANDS = [
    run(f"post flow --uuid {SCRIPT} --details 1 --board loops"),
    run(f"work --who w3 --board loops --until-idle 500ms -- sh -c '{FLOW}'"),
    run(f"steps {SCRIPT} --board loops", varies=["uuid"]),
    run(f"history {SCRIPT} --board loops"),
    run("board set orders --max-bytes 1GB --yes", varies=["bytes"]),
    run("check archive --format json", until='"exit": 0', varies=["summary"]),
    run("acknowledge-loss --dry-run -o json"),
    run("acknowledge-loss --yes -o json"),
]


def act(job: str, action: str, body: dict[str, Any] | None = None, **more: object) -> dict[str, Any]:
    return post(f"{AT}/jobs/{job}/{action}", body or {}, **more)


def claim(job: str) -> dict[str, Any]:
    return act(job, "claim", OWN, **KNOWS_RACES)


def record(job: str, *steps: dict[str, Any], **fields: object) -> dict[str, Any]:
    return act(job, "record", {"who": "w1", "steps": steps, **fields})


def exchange(*operations: dict[str, Any]) -> dict[str, Any]:
    return post("/v1/exchange", {"who": "w1", "board": "races", "operations": operations}, **KNOWS_RACES)


# These also go through `jobboard gateway`, for the binary conversation. That can't wait for a child's cancellation, so the
# loser is detached.
WORKFLOWS = [
    post(f"{AT}/jobs", {"name": "race", "uuid": RACE, **DEFAULT_LIMIT}),
    claim(RACE),
    act(RACE, "abandon", {"who": "w1", "failure": "broke", "delay_ms": 0}),
    claim(RACE),
    record(RACE, CHARGE, {"name": "$version:tax", "value": True}),
    record(
        RACE,
        {"name": "approval", "kind": "signal", "digest": "fedcba9876543210"},
        {"name": "nap", "kind": "sleep", "until": LATER},
        {"name": "pack", "kind": "child", "job": {"name": "pack", "uuid": LOSER}, "detach": True},
        child_board="losers",
        first=True,
        suspend={"any": ["approval", "nap", "pack"]},
    ),
    act(RACE, "signal", {"name": "approval", "value": DETAILS}),
    post(f"{AT}/claim", OWN, **SEES_STEPS),
    get(f"{AT}/jobs/{RACE}/explain"),
    post(f"{AT}/claim", OWN, **KNOWS_RACES),
    get(f"{AT}/jobs/{RACE}/steps?settled_after=2"),
    record(RACE, {"name": "receipt", "kind": "signal", "until": "2001-01-01T00:00:00Z"}),
    record(RACE, unhandled=["receipt"]),
    act(RACE, "trash", {"who": "w1", "reason": "gave up"}),
    get(f"{AT}/jobs/{RACE}/steps"),
    act(RACE, "restore"),
    get(f"{AT}/jobs/{RACE}/history"),
    act(RACE, "cancel"),

    post(f"{AT}/jobs", {"name": "loop", "uuid": LOOP, "details": 1}),
    claim(LOOP),
    record(LOOP, {"name": "item", "kind": "signal"}),
    act(LOOP, "signal", {"name": "item", "value": 1}),
    act(LOOP, "continue", {"who": "w1", "details": 2, "unread": ["item"]}),
    claim(LOOP),
    act(LOOP, "continue", {"who": "w1", "fence": "{fence}", "details": 3}, **MINIMAL),
    exchange(
        {"action": "claim", "uuid": LOOP, "lease_ms": HOUR},
        {"action": "continue", "uuid": LOOP, "details": 4},
        {"action": "claim_next", "names": ["loop", "other"], "lease_ms": HOUR},
        {"action": "consume", "uuid": LOOP},
    ),
    get(f"{AT}/jobs/{LOOP}"),

    post(f"{AT}/jobs", {"name": "saga", "uuid": SAGA}),
    claim(SAGA),
    record(SAGA, CHARGE),
    act(SAGA, "cancel"),
    act(SAGA, "wind-up", {"who": "w1", "fence": "{fence}", "steps": [LABEL]}),
    act(SAGA, "wind-up", {"who": "w1", "ended": True}, **MINIMAL),
    act(SAGA, "wind-up", {"who": "w1", "ended": True}),
    get(f"{AT}/jobs/{SAGA}/steps"),
    get(f"{AT}/jobs/{SAGA}/history"),

    post(f"{AT}/jobs", [{"name": name, "uuid": job} for name, job in (("one", ONE), ("two", TWO), ("three", THREE))]),
    post(f"{AT}/claim", {**OWN, "count": 9, "names": ["three", "one"]}),
]

ROUTES = [
    *WORKFLOWS,
    post("/v1/claim", {**OWN, "boards": [{"board": "races"}], "names": ["two", "other"]}, **KNOWS_RACES),
    get(f"{AT}/events?from=1&kinds=CONTINUED,RECORDED_LATE,SIGNALS_LOST", varies=["cursor", "failure"]),
    post(f"{AT}/set", {"max_bytes": 1}, varies=["bytes"]),
    post(f"{AT}/jobs", {"name": "refused"}),
    post(f"{AT}/schedules/leap/set", {"cron": LEAP_DAY, "job": {"name": "report", **DEFAULT_LIMIT}}, varies=NEXT_RUN),
]

OWNERS_CALLS = [
    post(f"jobs/{LOOP}/continue", {"who": "mailer-1"}, **BEARER),
    post(f"jobs/{LOOP}/wind-up", {"who": "mailer-1", "ended": True}, **BEARER),
]
# These follow scenarios.SECURITY, which makes the tokens.
ROLES = [
    acting("mailer", f"post loop --uuid {LOOP} --board web"),
    acting("mailer", f"claim {LOOP} --who mailer-1 --lease 1h --board web"),
    acting("mailer", "board set web --max-bytes 1GB --yes"),
    {"files": ["approver.token"]},
    *OWNERS_CALLS,
    {"files": ["mailer.token"]},
    *OWNERS_CALLS,
]
