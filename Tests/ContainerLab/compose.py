"""The image under Docker, alone and in Compose, with the commands of Docs/Install.md."""

import re

import images
from machines import PROJECT, make_bridge, until
from manual import blocks
from measuring import Load

ONE_NODE, THREE_NODES, CLIENT = blocks("Install", "Containers")
BUILD, RUN, *COPY = ONE_NODE.splitlines()
SECURE_ONE, SECURE_THREE = blocks("Install", "An older volume")[0].splitlines()
COMPOSE = f"cd {PROJECT}; {THREE_NODES.splitlines()[0]}; "
FILES = PROJECT / "jobboard-client"
POST = """curl -s --fail-with-body --json '{"name": "resize"}' 127.0.0.1:7301/v1/boards/default/jobs"""


def await_health(machine, count):
    until(lambda: len(machine.run("docker ps -q --filter health=healthy").split()) == count, "healthy containers")


def check_secure(machine):
    """The machine's own program is a copy from the image."""
    machine.run(f"! {POST}")
    machine.run(f"cd {PROJECT}; PATH=/var/lib/bin:$PATH; {CLIENT}")


def one_node(machine):
    machine.run(f"cd {PROJECT}; {ONE_NODE} docker cp jobboard:/usr/local/bin /var/lib")
    check_secure(machine)
    await_health(machine, 1)
    machine.run("docker exec jobboard jobboard tokens add shop --roles post; docker stop jobboard")
    assert machine.run("docker wait jobboard; docker rm jobboard").split()[0] == "0"

    machine.run(RUN.replace("run", "run -e JOBBOARD_HTTP_HOSTS=queue", 1))
    await_health(machine, 1)
    machine.run(POST.replace("127.0.0.1", "https://queue") + f" --resolve queue:7301:127.0.0.1 --cacert {FILES}/ca.pem"
                f" -H @<(sed 's/^/Authorization: Bearer /' {FILES}/admin.token)")
    assert len(machine.run("docker exec jobboard jobboard list -o id").split()) == 2
    machine.run("docker rm -f jobboard; docker volume rm jobboard")


def older_volumes(machine):
    machine.run(f"{RUN} serve --config /etc/jobboard/insecure.json")
    await_health(machine, 1)
    machine.run(f"docker rm -f jobboard; {RUN}")
    await_health(machine, 1)
    machine.run("\n".join([f"cd {PROJECT}", POST, SECURE_ONE, *COPY]))
    check_secure(machine)
    machine.run("docker rm -f jobboard")

    machine.run(f"{COMPOSE} docker compose run --rm secret secret new --file /var/lib/jobboard-secret/secret")
    machine.run(f"{COMPOSE} docker compose up -d")
    await_health(machine, 3)
    machine.run(f"{COMPOSE} {POST}; {SECURE_THREE}; {THREE_NODES}")
    check_secure(machine)
    machine.run(f"{COMPOSE} docker compose down --volumes")


def wrong_owners(machine):
    for options, user in (("-v /var/lib/of-root:/var/lib/jobboard", 10001), ("--user 1234", 1234)):
        message = machine.run(f"! docker run --rm {options} jobboard:local 2>&1")
        assert re.search(rf"chown .*{user}", message), message


def three_nodes(machine):
    compose = f"{COMPOSE} docker compose"
    machine.run(f"cd {PROJECT}; {THREE_NODES}")
    check_secure(machine)
    await_health(machine, 3)
    machine.run(f"{compose} run --rm secret tokens add shop --roles post")
    for port in (7201, 7202, 7203):
        machine.run(f"cd {PROJECT}; PATH=/var/lib/bin:$PATH; {CLIENT.replace('7201', str(port))}")
    load = Load(machine, url=",".join(f"https://127.0.0.1:730{node}" for node in (1, 2, 3)), tls_ca=FILES / "ca.pem",
                token_file=FILES / "admin.token")
    with load.step("Compose: killing each node in turn", may_fail=["bare"]):
        for node in (1, 2, 3):
            machine.run(f"{compose} kill node{node}; {compose} start node{node}")
            await_health(machine, 3)
    with load.step("Compose: down and up", may_fail=["library", "bare"]):
        machine.run(f"{compose} down; docker compose up -d")
    load.finish()


if __name__ == "__main__":
    make_bridge()
    docker = images.build()
    for step in (one_node, wrong_owners, older_volumes, three_nodes):
        step(docker)
