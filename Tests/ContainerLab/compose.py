"""The image under Docker, alone and in Compose, with the commands of Docs/Install.md."""

import re

import images
from machines import PROJECT, make_bridge, until
from manual import blocks
from measuring import Load

BUILD, ONE_NODE, THREE_NODES = blocks("Install", "Containers")[0].splitlines()
POST = """curl -s --fail-with-body --json '{"name": "resize"}' 127.0.0.1:7301/v1/boards/default/jobs"""


def await_health(machine, count):
    until(lambda: len(machine.run("docker ps -q --filter health=healthy").split()) == count, "healthy containers")


def one_node(machine):
    machine.run(f"cd {PROJECT}; {BUILD}")
    node = machine.spawn(ONE_NODE.partition("#")[0])
    await_health(machine, 1)
    machine.run(POST)
    assert "JOBBOARD_HTTP_HOSTS" in machine.run(f"! {POST} -H 'Host: queue:7301'")
    machine.run("docker stop $(docker ps -q)")
    assert node.wait() == 0

    machine.run(ONE_NODE.replace("run", "run -d --name queue -e JOBBOARD_HTTP_HOSTS=queue", 1))
    await_health(machine, 1)
    machine.run(f"{POST} -H 'Host: queue:7301'")
    assert len(machine.run("docker exec queue jobboard list -o id").split()) == 2
    machine.run("docker stop queue")


def wrong_owners(machine):
    for options, user in (("-v /var/lib/of-root:/var/lib/jobboard", 10001), ("--user 1234", 1234)):
        message = machine.run(f"! docker run --rm {options} jobboard:local 2>&1")
        assert re.search(rf"chown .*{user}", message), message


def three_nodes(machine):
    compose = f"cd {PROJECT}; " + THREE_NODES.partition(" up")[0]
    machine.run(f"cd {PROJECT}; {THREE_NODES}")
    await_health(machine, 3)
    load = Load(machine, url=",".join(f"http://127.0.0.1:730{node}" for node in (1, 2, 3)))
    with load.step("Compose: killing each node in turn", may_fail=["bare"]):
        for node in (1, 2, 3):
            machine.run(f"{compose} kill node{node}; {compose} start node{node}")
            await_health(machine, 3)
    with load.step("Compose: down and up", may_fail=["library", "bare"]):
        machine.run(f"{compose} down; {THREE_NODES}")
    load.finish()


if __name__ == "__main__":
    make_bridge()
    docker = images.build()
    for step in (one_node, wrong_owners, three_nodes):
        step(docker)
