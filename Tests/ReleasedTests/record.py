"""Records a release: its conversations, its interface, stored clusters, a backup and unfinished work.

    Scripts/check-python run Tests/ReleasedTests/record.py PROGRAM COMMIT

PROGRAM is a build of COMMIT, with its jobboard-lab in the same folder. The records go to Releases/VERSION, which must not exist.
"""

import http.client
import re
import shutil
import subprocess
import sys
import tempfile
from contextlib import closing
from pathlib import Path

import interface
import record_languages
import record_programs
import record_restored
import record_single
import record_stopped
import record_stored
import record_unrecorded
import scenarios
import scenarios_attempts
import scenarios_http
import scenarios_races
import scenarios_results
import scenarios_workflows
import wire
from Harness.cluster import Cluster
from jobboard._nodes import free_port, is_ready, wait_for
from releases import RELEASES, full_hash, save, unpack
from steps import Conversation, marked_port

# Docs/Formats/Messages.md lists them.
REQUEST_TAGS = {*range(1, 14), 20, 21, 22, 30, 40, 50, 51, 60, 61, 70, 71, 72, 73, 80, 90, 100}
WAIT_FOR_END, CANCEL = 8, 10
# What each release since 0.3.0 has added.
LATER = [scenarios_results, scenarios_workflows, scenarios_races, scenarios_attempts]
CLIENT_COMMANDS = scenarios.CLIENT_COMMANDS + scenarios.FLOW_COMMANDS + [step for each in LATER for step in each.COMMANDS]
OTHER_COMMANDS = scenarios.OTHER_COMMANDS + [step for each in LATER for step in each.OTHER_COMMANDS]
# Each has a name, the number of nodes, and steps.
CONVERSATIONS = [
    ("commands", 1, CLIENT_COMMANDS + OTHER_COMMANDS),
    ("http", 1, scenarios_http.ROUTES + [step for each in LATER for step in each.ROUTES] + scenarios_attempts.HOLD),
    ("security", 1, scenarios.SECURITY + [step for each in LATER for step in each.ROLES]),
    ("members", 4, scenarios.MEMBERS),
    ("copy", 2, scenarios_results.COPY + scenarios_workflows.COPY),
    ("clock", 1, scenarios_attempts.CLOCK),
]
# No command sends these to a single node, or not in the same way twice. Each is a tag and a body.
SPELLED_OUT = [
    (7, b"\x04mail\x64"), (7, b"\x05empty\x64"),  # Wait 100 ms for a claimable job.
    (70, b"\x01\x01\x09"),  # Transfer the leadership of term 1 to an unknown node.
    (71, b"\x02\x00"),  # Raise the format to 2.
    (72, b"\x01\x00\x03\x01\x02\x03"),  # A dry run of making 1, 2 and 3 the voters.
    (80, b"\x00"),  # Ask who the caller is.
    (90, b"\x00\x01backup-1\x01\x00"), (90, b"\x00\x02backup-1\x00\x08"),  # Start a backup, and read 8 bytes.
    (90, b"\x00\x03backup-1"), (90, b"\x00\x04"),  # Close it, and report it as stored.
    (73, b"\x00\x03"), (73, b"\x00\x04"),  # Take a snapshot, and declare losses.
    (73, b"\x00\x05\x01\x01\x01\x02"),  # Acknowledge the loss of two positions of finished jobs.
]
# `serve` and `gateway` run in the conversations, and `demo` starts a cluster of its own.
NEED_NO_STEP = {"serve", "gateway", "demo"}
KEYS_OF_EVERY_CLUSTER = {"cluster", "nodes[].host", "nodes[].peer_port", "nodes[].client_port", "nodes[].http_port"}
# The keys that no conversation uses. The two kinds of secret exclude each other.
CLUSTER_FILES = [
    {"secret": "0123456789abcdef" * 4},
    {
        "secret_file": "secret", "http_hosts": ["jobs.example"], "http_origins": ["https://tools.example"], "data": "data",
        "insecure": True, "log_level": "warning", "heartbeat_ms": 100, "election_timeout_ms": 1000, "segment_bytes": 8 << 20,
        "journal_bytes": 1 << 20, "journal_days": 7, "memory_bytes": 64 << 20, "snapshot_bytes": 1 << 16,
        "finished_bytes": 1 << 20, "http_idle_ms": 120_000, "backlog_bytes": 1 << 30,
    },
]


def conversation(program, steps, size):
    with Cluster(program, size) as cluster:
        return list(map(Conversation.begin(cluster, steps).record, steps))


def tags(frames):
    return [int(frame["sent"][:2], 16) for frame in frames if "sent" in frame]


def binary_conversation(program):
    with Cluster(program) as cluster:
        proxy = wire.Proxy(marked_port(cluster))
        cluster.environment["JOBBOARD_NODES"] = proxy.address
        talk = Conversation(cluster, free_port())
        for step in CLIENT_COMMANDS:
            talk.perform(step)
        cluster.spawn(["gateway", "--port", talk.http_port], stderr=subprocess.DEVNULL)
        wait_for(lambda: is_ready(talk.http_port), "the gateway")
        later = scenarios_workflows.EXCHANGES + scenarios_races.WORKFLOWS + scenarios_attempts.ROUTES
        for step in scenarios_http.THROUGH_GATEWAY + later:
            talk.perform(step)
        # A wait whose HTTP client goes away is cancelled.
        waits = tags(proxy.frames).count(WAIT_FOR_END)
        with closing(http.client.HTTPConnection("127.0.0.1", talk.http_port)) as connection:
            connection.request("GET", f"/v1/boards/web/jobs/{scenarios.H}?wait_ms=50000")
            wait_for(lambda: tags(proxy.frames).count(WAIT_FOR_END) > waits, "the wait")
        wait_for(lambda: CANCEL in tags(proxy.frames), "the cancellation")
        wait_for(lambda: is_ready(talk.http_port), "the gateway's next request")
        requests = [bytes([tag, number, 0]) + body for number, (tag, body) in enumerate(SPELLED_OUT, 1)]
        proxy.ask([bytes.fromhex(proxy.frames[0]["sent"]), *requests])
        frames = list(proxy.frames)
    if proxy.errors:
        sys.exit(f"record.py: the binary conversation lacks frames: {proxy.errors[0]!r}")
    if missing := REQUEST_TAGS - set(tags(frames)):
        sys.exit(f"record.py: no step makes the requests with the tags {sorted(missing)}; add some to scenarios.py")
    return frames


def names(program):
    with Cluster(program, 3) as cluster:
        cluster.start()
        return {
            "commands": interface.commands(cluster), "cluster files": CLUSTER_FILES,
            "routes": sorted(interface.routes(cluster)), "metrics": sorted(interface.metrics(cluster)),
        }


def keys(settings, prefix=""):
    """The keys of a cluster file, as Docs/Configuration.md names them."""
    for key, value in settings.items():
        yield prefix + key
        if isinstance(value, dict):
            yield from keys(value, f"{key}.")
        elif key == "nodes":
            yield from (name for node in value for name in keys(node, "nodes[]."))


def without_steps(found, steps, sources):
    """Yields the routes, commands and cluster file keys that the scenarios lack."""
    asked = [" ".join(step["http"]).partition("?")[0] for step in steps if "http" in step]
    for route in {" ".join(fact.split()[:2]) for fact in found["routes"] if not fact.startswith("schema")}:
        if not any(re.fullmatch(re.sub(r"\{\w+\}", "[^/]+", route), request) for request in asked):
            yield route
    lines = [" ".join(step["run"]) + " " for step in steps if "run" in step]
    # Some commands work only in a script of `jobboard work`.
    lines += [call for line in lines if line.startswith("work ") for call in line.split("jobboard ")[1:]]
    commands = re.findall(r"^\| \[`([^`]+)`\]", "\n".join(read_lines(sources, "CommandReference")), re.MULTILINE)
    assert commands, "Docs/CommandReference.md lists no commands"
    yield from (name for name in set(commands) - NEED_NO_STEP if not any(line.startswith(f"{name} ") for line in lines))
    files = [*CLUSTER_FILES, *(step["serve"] for step in steps if "serve" in step)]
    documented = {match[1] for line in read_lines(sources, "Configuration") if (match := re.match(r"\| `([^`…]+)` \|", line))}
    yield from documented - KEYS_OF_EVERY_CLUSTER - {key for settings in files for key in keys(settings)}


def read_lines(sources, page):
    return (sources / f"Docs/{page}.md").read_text().splitlines()


def check_versions(version, sources):
    files = ("pyproject.toml", "*/__init__.py", "package.json", "jobboard/client.go")
    texts = [path.read_text() for name in files for path in sources.glob(f"Clients/*/{name}")]
    pattern = r'(?:[Vv]ersion(?:__)? = "|"version": "|jobboard[-\w]*==)([\d.]+)'
    found = {number for text in texts for number in re.findall(pattern, text)}
    if found != {version}:
        sys.exit(f"record.py: the program has the version {version}, but the packages in Clients name {sorted(found)}")


def output(*command, **options):
    return subprocess.run(command, stdout=subprocess.PIPE, check=True, **options).stdout


def record(program, sources, folder):
    found = names(program)
    steps = [step for _, _, steps in CONVERSATIONS for step in steps]
    if missing := sorted(without_steps(found, steps, sources)):
        sys.exit(f"record.py: no step uses {', '.join(missing)}; add some to scenarios.py")
    records = {
        "interface": found,
        "binary": binary_conversation(program),
        **{name: conversation(program, steps, size) for name, size, steps in CONVERSATIONS},
    }
    for name, value in records.items():
        save(folder / f"{name}.json.xz", value)
    record_stored.record(program, folder)
    record_restored.record(program, folder)
    record_single.record(program, folder)
    record_stopped.record(program, folder / "stopped")
    record_programs.record(program, sources / "Clients/python", folder / "programs")
    record_languages.record(program, sources, folder / "programs")
    record_unrecorded.record(program, sources, folder / "programs")


def main():
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    program = Path(sys.argv[1]).resolve()
    version = output(program, "--version", text=True).split()[1]
    if (RELEASES / version).exists():
        sys.exit(f"record.py: {version} is recorded already, and records never change")
    if not program.with_name("jobboard-lab").exists():
        sys.exit(f"record.py: {program.parent} lacks jobboard-lab, which has the Swift worker")
    commit = full_hash(sys.argv[2])
    with tempfile.TemporaryDirectory() as sources, tempfile.TemporaryDirectory() as folder:
        unpack(commit, Path(sources))
        check_versions(version, Path(sources))
        record(program, Path(sources), Path(folder))
        Path(folder, "commit").write_text(commit + "\n")
        shutil.copytree(folder, RELEASES / version)
    print(f"recorded {version} in {RELEASES / version}")


if __name__ == "__main__":
    main()
