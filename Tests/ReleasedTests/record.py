"""Records the conversations and the interface of a release.

    python3 Tests/ReleasedTests/record.py PROGRAM FOLDER
"""

import http.client
import re
import subprocess
import sys
from contextlib import closing
from pathlib import Path

import interface
import scenarios
import wire
from cluster import Cluster, free_port, is_ready, wait_for
from matching import masked
from releases import save
from steps import Conversation

# Docs/Formats/Messages.md lists them.
REQUEST_TAGS = {*range(1, 14), 20, 21, 22, 30, 40, 50, 51, 60, 61}
WAIT_FOR_END, CANCEL = 8, 10
# Only the Swift library sends these, so they are spelled out: tag, number, envelope, board, milliseconds.
WAITS_FOR_CLAIMABLE = [b"\x07\x01\x00\x04mail\x64", b"\x07\x02\x00\x05empty\x64"]
FIELDS = {"content-type", "location", "allow", "idempotency-replayed", "jobboard-read"}
# Every key of Docs/Configuration.md besides `cluster` and `nodes`. The two kinds of secret exclude each other.
CLUSTER_FILES = [
    {"secret": "0123456789abcdef" * 4},
    {
        "secret_file": "secret", "http_hosts": ["jobs.example"], "http_origins": ["https://tools.example"], "data": "data",
        "insecure": True, "log_level": "warning", "heartbeat_ms": 100, "election_timeout_ms": 1000, "segment_bytes": 8 << 20,
        "journal_bytes": 1 << 20, "journal_days": 7, "memory_bytes": 64 << 20, "snapshot_bytes": 1 << 16,
    },
]


def conversation(program, steps):
    recorded = []
    with Cluster(program) as cluster:
        talk = Conversation(cluster.start())
        for step in steps:
            answer, varies = talk.perform(step), step.get("varies", [])
            if "fields" in answer:
                answer["fields"] = masked({name: value for name, value in answer["fields"].items() if name in FIELDS}, varies)
            # The pause before a browser reconnects is random.
            output = ["<string>" if str(item).startswith("retry:") else item for item in masked(answer.pop("out"), varies)]
            recorded.append({key: step[key] for key in step if key != "varies"} | answer)
            if "out" not in varies:
                recorded[-1]["out"] = output
    return recorded


def tags(frames):
    return [int(frame["sent"][:2], 16) for frame in frames if "sent" in frame]


def binary_conversation(program):
    with Cluster(program) as cluster:
        proxy = wire.Proxy(cluster.start().nodes[1]["client_port"])
        cluster.environment["JOBBOARD_NODES"] = proxy.address
        talk = Conversation(cluster, free_port())
        for step in scenarios.CLIENT_COMMANDS:
            talk.perform(step)
        cluster.spawn(["gateway", "--port", talk.http_port], stderr=subprocess.DEVNULL)
        wait_for("the gateway", lambda: is_ready(talk.http_port))
        for step in scenarios.THROUGH_GATEWAY:
            talk.perform(step)
        # A wait whose HTTP client goes away is cancelled.
        waits = tags(proxy.frames).count(WAIT_FOR_END)
        with closing(http.client.HTTPConnection("127.0.0.1", talk.http_port)) as connection:
            connection.request("GET", f"/v1/boards/web/jobs/{scenarios.H}?wait_ms=50000")
            wait_for("the wait", lambda: tags(proxy.frames).count(WAIT_FOR_END) > waits)
        wait_for("the cancellation", lambda: CANCEL in tags(proxy.frames))
        wait_for("the gateway's next request", lambda: is_ready(talk.http_port))
        proxy.ask([bytes.fromhex(proxy.frames[0]["sent"]), *WAITS_FOR_CLAIMABLE])
        frames = list(proxy.frames)
    if missing := REQUEST_TAGS - set(tags(frames)):
        sys.exit(f"record.py: no step makes the requests with the tags {sorted(missing)}; add some to scenarios.py")
    return frames


def names(program):
    with Cluster(program, 3) as cluster:
        cluster.start()
        found = {
            "commands": interface.commands(cluster), "cluster files": CLUSTER_FILES,
            "routes": sorted(interface.routes(cluster)), "metrics": sorted(interface.metrics(cluster)),
        }
    asked = [" ".join(step["http"]).partition("?")[0] for step in scenarios.ROUTES]
    for route in {" ".join(fact.split()[:2]) for fact in found["routes"] if not fact.startswith("schema")}:
        if not any(re.fullmatch(re.sub(r"\{\w+\}", "[^/]+", route), request) for request in asked):
            sys.exit(f"record.py: no step asks for {route}; add one to scenarios.py")
    return found


def main():
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    program, folder = sys.argv[1], Path(sys.argv[2])
    records = {
        "commands": conversation(program, scenarios.CLIENT_COMMANDS + scenarios.OTHER_COMMANDS),
        "http": conversation(program, scenarios.ROUTES),
        "binary": binary_conversation(program),
        "interface": names(program),
    }
    folder.mkdir(parents=True, exist_ok=True)
    for name, record in records.items():
        save(folder / f"{name}.json.xz", record)


if __name__ == "__main__":
    main()
