"""The plain manifest: from 0.6.0's, with its program, to today's; changes of members; and a lost quorum."""

import json

import yaml
from machines import LAB, PROJECT, until
from manual import blocks, runbook
from operating import BOTH, HOME, Operator

MANIFEST = "Deploy/kubernetes/jobboard.yaml"


def edit(size):
    objects = list(yaml.safe_load_all((PROJECT / MANIFEST).read_text()))
    for each in objects:
        if each["kind"] == "StatefulSet":
            each["spec"]["replicas"] = size
        elif "cluster.json" in each.get("data", {}):
            file = json.loads(each["data"]["cluster.json"])
            first = file["nodes"][0]
            file["nodes"] = [{**first, "id": pod + 1, "host": first["host"].replace("-0.", f"-{pod}.")} for pod in range(size)]
            each["data"]["cluster.json"] = json.dumps(file)
    (HOME / "jobboard.yaml").write_text(yaml.safe_dump_all(objects))
    return "kubectl apply -f jobboard.yaml"


def install(operator):
    create, *secret = runbook("Installing with kubectl")
    operator.type(f"cd {LAB}/released; sed -i s/jobboard:local/jobboard:0.6.0/ {MANIFEST}", create)
    operator.restrict()
    operator.type(*secret, f"cp {MANIFEST} .")
    operator.connect()


def refuse_to_upgrade(operator):
    with operator.load.step("0.6.0: a dead machine, and no upgrade", may_fail=BOTH):
        operator.lead_from(0)
        (machine,) = operator.power_off(0)
        until(lambda: operator.type("jobboard status", check=False), "the port forward")
        assert operator.type(*runbook("Upgrading"), check=False) is None
        assert "jobboard:0.6.0" in operator.type("kubectl -n $ns get statefulset -o wide")
        machine.boot()
        operator.type("kubectl -n $ns rollout status statefulset/$name")
        operator.await_health()


def upgrade(operator):
    with operator.load.step("upgrading from 0.6.0"):
        operator.type(*runbook("Upgrading"))
        operator.await_health()
        operator.type(*blocks("Upgrading", "Finalizing"))
        assert '"format":7' in operator.type("jobboard status -o jsonl")


def restart(operator):
    with operator.load.step("a rollout"):
        operator.type(*runbook("Restarting"))


def move(operator):
    operator.type("""kubectl create namespace copy
        kubectl -n copy create secret generic jobboard --from-file=access.json
        sed 's/namespace: "jobboard"/namespace: copy/; s/replicas: 3/replicas: 1/' Deploy/kubernetes/* | kubectl apply -f -""")
    until(lambda: operator.type("kubectl -n copy logs jobboard-0 | grep 'another namespace'", check=False), "the copy's refusal")
    operator.type("kubectl delete namespace copy --wait=false")


def lose_the_quorum(operator):
    with operator.load.step("restoring after two lost machines", may_fail=BOTH):
        # Only the leader is sure to have every acknowledged write.
        operator.lead_from(0)
        for ordinal, machine in enumerate(operator.power_off(1, 2), 1):
            operator.give_up(machine, ordinal)
        operator.type(*runbook("Restoring a cluster")[1:], pod="$name-0", file="$pod.backup")
    operator.load.finish()


if __name__ == "__main__":
    with Operator(runbook("Before a runbook")[0]) as operator:
        for step in (install, refuse_to_upgrade, upgrade, restart):
            step(operator)
        operator.grow_and_shrink(edit)
        move(operator)
        lose_the_quorum(operator)
        operator.type("kubectl wait --for=delete namespace/copy --timeout 6m")
