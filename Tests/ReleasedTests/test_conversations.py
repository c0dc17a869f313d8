"""What was asked of the last release gets the same answers today."""

import json

import pytest
import wire
from Harness.cluster import Cluster, program
from releases import LAST, load
from scenarios import C
from steps import Conversation, marked_port

#: The start of a job in a binary answer, up to its tags. It lacks its length and a byte of its flags.
FOLLOW_UP = (
    r"{}\\x00\\x00\\x00\\x80\\x80\\x{}\\x02\\x00\\x02\\x00\\x00\\x00\\x00\\x00\\x00@\\x00\\x80\\x00\\x00\\x00\\x00\\x00\\x00"
    r"\\x07\\x07default\\x04next\\x00<now+0h><now+0h>\\x0f\\x00\\x00"
)
#: What the changelog asks of users: a key is replaced under its own name, and a filter asks for cancelled jobs.
MIGRATED = {
    '"post", "newer"': '"post", "later"',
    "name=root": "name=root failure~cancelled",
    # The same in the binary protocol's requests, and in its answers.
    b"\x05newer".hex(): b"\x05later".hex(),
    b"\x01\x03\x04root".hex(): b"\x02\x03\x04root\x0c\tcancelled".hex(),
    r"\\x01\\x03\\x04root": r"\\x02\\x03\\x04root\\x0c\\tcancelled",
    # A failed step now adds an event, which would shift all later positions. So the order's step succeeds instead.
    '"kind": "error", "value": {"type": "Declined"}}, {': '"kind": "value", "value": {"type": "Kept"}}, {',
    '"--keep-error", "card", "--", "false"], "exit": 10, "error": "failed", "out": []': (
        '"--json", "card", "--", "echo", "[2]"], "exit": 0, "error": null, "out": [[2]]'
    ),
    '"state": "failed", "value": {"type": "CommandFailed", "message": "<string>"}': '"state": "done", "value": [2]',
    b"\x04card\x01+".hex(): b"\x04card\x00+".hex(),
    # A follow-up now inherits its poster's tag. The command declines that, and the binary answers have it.
    r'"--post", "{\"name\": \"next\"': r'"--post", "{\"inherit\": false, \"name\": \"next\"',
    FOLLOW_UP.format("H", "80"): FOLLOW_UP.format("K", "81") + r"\\x01\\x01b",
}
#: The scenario of attempts comes last. Its job now has its step's error as its last failure.
LAST_FAILURES = {'"$attempt:card#1", "kind": "attempt"': "Down", '"card", "kind": "error"': "Declined", '/continue"': None}


def migrated(steps):
    text = json.dumps(steps)
    for old, new in MIGRATED.items():
        text = text.replace(old, new)
    steps = json.loads(text)
    failure = None
    for step in steps:
        line = json.dumps(step)
        if "/v1/boards/orders/" in line or '"/v1/claim"' in line:
            step.update(json.loads(line.replace('"failed", "value": {"type": "Declined"}', '"done", "value": {"type": "Kept"}')))
        if "/v1/boards/attempts/" in line:
            failure = next((kind for text, kind in LAST_FAILURES.items() if text in line), failure)
        if failure:
            step.update(json.loads(line.replace('"last_failure": null', f'"last_failure": "step \'card\': {failure}"')))
        # As in `board copy`, a delay keeps workers from a listed job until it is in the trash.
        if f"wait {C} --board csv" in line.replace('", "', " "):
            step["out"][0]["not_before"] = "<any>"
    return steps


def long(name, size):
    return pytest.param(name, size, marks=pytest.mark.long)


@pytest.mark.parametrize(
    ("name", "size"), [("http", 1), ("clock", 1), long("commands", 1), long("security", 1), long("members", 4), long("copy", 2)]
)
def test_commands_and_requests(name, size):
    steps = migrated(load(LAST / f"{name}.json.xz"))
    with Cluster(program(), size) as cluster:
        talk = Conversation.begin(cluster, steps)
        found = [line for step in steps for line in talk.check(step)]
    assert not found, "\n".join(found[:20])


def test_the_binary_protocol():
    frames = migrated(load(LAST / "binary.json.xz"))
    # Answers with the order's step, or with positions after a failed attempt, are compared only by their kinds. The conversations
    # over HTTP and of the command line compare their content.
    attempt = next(index for index, frame in enumerate(frames) if b"$attempt:".hex() in frame.get("sent", ""))
    for index, frame in enumerate(frames):
        answer = frame.get("answer", {})
        body = answer.get("body", "")
        if "CommandFailed" in body or (index > attempt and ("attempts" in body or "position" in answer)):
            frame["answer"] = {"tag": answer["tag"], "number": answer["number"]}
    with Cluster(program()) as cluster:
        assert wire.replay(frames, marked_port(cluster)) == []
