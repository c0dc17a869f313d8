"""More scenarios, for what 0.6.0 added: attempts, holds, last claims, searches of details, more checks, and the test clock."""

from typing import Any

from scenarios import HOUR, get, post, run, uuid
from scenarios_races import CHARGE, KNOWS_RACES, OWN

CARD, ONCE, LARGE, SLEEPER = map(uuid, range(41, 45))
KNOWS_ATTEMPTS = {"headers": KNOWS_RACES["headers"] | {"Jobboard-Steps-Version": "3"}}
AT = "/v1/boards/attempts"

COMMANDS = [
    run(f"""post mail --uuid {LARGE} --board found --details '{{"order": 4711, "text": "{"a" * 2000}"}}'"""),
    run("list details.order=4711 --board found"),
    run("count running>=1h --board found"),
]
OTHER_COMMANDS = [run(f"check {name} --format json", until='"exit": 0', varies=["out"]) for name in ("memory", "details")]


def act(job: str, action: str, body: dict[str, Any], **more: object) -> dict[str, Any]:
    return post(f"{AT}/jobs/{job}/{action}", body, **more)


def record(*steps: dict[str, Any], **fields: object) -> dict[str, Any]:
    return act(CARD, "record", {"who": "w1", "strict": True, "steps": steps, **fields})


# These also go through `jobboard gateway`, for the binary conversation.
ROUTES = [
    post(f"{AT}/set", {"first_backoff_ms": HOUR, "longest_backoff_ms": HOUR}, varies=["bytes"]),
    post(f"{AT}/jobs", [{"name": "card", "uuid": CARD}, {"name": "once", "uuid": ONCE}]),
    act(CARD, "claim", OWN, **KNOWS_ATTEMPTS),
    record(CHARGE | {"duration_ms": 12}),
    record({"name": "$attempt:card#1", "kind": "attempt", "attempt_of": "card", "value": {"type": "Down"}, "delay_ms": HOUR}),
    record({"name": "card", "kind": "error", "value": {"type": "Declined"}}),
    record({"name": "invoice", "value": 1}, handled=["card"]),
    get(f"{AT}/jobs/{CARD}/steps"),
    act(CARD, "abandon", {"who": "w1"}),
    act(CARD, "claim", OWN, **KNOWS_RACES),
    act(CARD, "claim", OWN, **KNOWS_ATTEMPTS),
    act(CARD, "continue", {"who": "w1", "details": 2, "strict": True}),
    act(ONCE, "claim", OWN),
    act(ONCE, "extend", OWN | {"fence": "{fence}", "at_most_once": True}),
    act(ONCE, "abandon", {"who": "w1", "failure": "broke"}),
]
# The pause of a hold has a jitter, which the binary conversation can't mask.
HOLD = [act(CARD, "claim", OWN, **KNOWS_ATTEMPTS), record(hold="the code has changed") | {"varies": ["not_before"]}]
ROLES: list[dict[str, Any]] = []

CLOCK = [
    {"serve": {"nodes": [{"id": 1}]}, "options": ["--test-clock"]},
    run(f"post sleeper --uuid {SLEEPER} --delay 2h"),
    run("clock now", varies=["out"]),
    run("clock advance 1h", varies=["out"]),
    post("/v1/clock/advance", {"by_ms": 2 * HOUR}, varies=["<number>", "<string>"]),
    run(f"claim {SLEEPER} --who w1 --lease 1h", varies=["<string>"]),
]
