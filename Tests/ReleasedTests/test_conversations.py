"""What was asked of the last release gets the same answers today."""

import pytest
import wire
from Harness.cluster import Cluster, program
from releases import LAST, load
from steps import Conversation, marked_port


def long(name, size):
    return pytest.param(name, size, marks=pytest.mark.long)


@pytest.mark.parametrize(
    ("name", "size"), [("http", 1), ("clock", 1), long("commands", 1), long("security", 1), long("members", 4), long("copy", 2)]
)
def test_commands_and_requests(name, size):
    steps = load(LAST / f"{name}.json.xz")
    with Cluster(program(), size) as cluster:
        talk = Conversation.begin(cluster, steps)
        found = [line for step in steps for line in talk.check(step)]
    assert not found, "\n".join(found[:20])


def test_the_binary_protocol():
    with Cluster(program()) as cluster:
        assert wire.replay(load(LAST / "binary.json.xz"), marked_port(cluster)) == []
