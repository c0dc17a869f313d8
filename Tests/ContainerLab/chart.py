"""The Helm chart, with workers and backups, through dead machines, lost volumes, changes of members and a restore."""

import time
from datetime import datetime

from kubernetes import ZONE, get
from machines import until
from manual import runbook
from operating import BOTH, Operator

VALUES = {
    "networkPolicy": {"enabled": True},
    "worker": {"enabled": True, "tokenSecret": "worker-token", "run": ["cat"], "replicas": 2},
    "backup": {"enabled": True, "tokenSecret": "backup-token", "storage": {"className": "network"}},
}


def run_a_job(operator):
    operator.await_health()
    operator.type('jobboard wait "$(jobboard post resize -o id)" --for 3m')


def install(operator):
    operator.install_chart("jobboard:local", VALUES)
    operator.type("kubectl -n $ns delete secret backup-token", *runbook("The chart's options"))
    operator.connect()
    assert len({get(f"node {operator.machine(pod).name}")["metadata"]["labels"][ZONE] for pod in range(3)}) == 3
    run_a_job(operator)


def drain(operator):
    begin, end = runbook("Draining a machine")
    with operator.load.step("a drain"):
        operator.lead_from(1)
        first, second = operator.machine(1).name, operator.machine(2).name
        operator.type(begin, machine=first)
        assert "disruption budget" in operator.type(f"! {begin.strip()} --timeout 10s; kubectl uncordon $machine", machine=second)
        operator.type(end, machine=first)


def roll_beside_a_dead_machine(operator):
    with operator.load.step("the leader's machine dies", may_fail=BOTH):
        operator.lead_from(0)
        (machine,) = operator.power_off(0)
        until(lambda: operator.type("jobboard status", check=False), "the port forward")
    # For two minutes, a connection that reuses the port of an unanswered one can still be tracked to the dead pod.
    with operator.load.step("a rollout with one machine dead", may_fail=["bare"]):
        last = operator.pod(2)["metadata"]["uid"]
        # Longer than a node's own time to stop.
        assert operator.type(runbook("Restarting")[0].strip() + " --timeout 100s", check=False) is None
        held = operator.pod(2)["metadata"]
        assert held["uid"] == last and held["deletionTimestamp"]
        operator.type("kubectl -n $ns logs $name-2 | grep 'wait for node 1'")
    with operator.load.step("replacing the lost machine, and the rest of the rollout", may_fail=["bare"]):
        operator.type(*runbook("A lost machine"), *runbook("A lost volume"), machine=machine.name, pod="$name-0")
        assert operator.pod(2)["metadata"]["uid"] != last


def lose_a_volume(operator):
    with operator.load.step("a lost volume"):
        operator.lead_from(1)
        operator.type(*runbook("A lost volume"), pod="$name-1")


def grow(operator):
    operator.kubernetes.add_machine()
    operator.grow_and_shrink()


def restore(operator):
    def latest_backup():
        jobs = [job["status"] for job in get(f"-n {operator.namespace} jobs")["items"] if job["status"].get("succeeded")]
        return max((datetime.fromisoformat(job["startTime"]).timestamp() for job in jobs), default=0)

    with operator.load.step("the CronJob's backup"):
        start = time.time()
        operator.type("helm upgrade $release $chart -n $ns --reuse-values --set 'backup.schedule=* * * * *'")
        until(lambda: latest_backup() >= int(start), "a backup")
        taken = latest_backup()
        operator.type(*runbook("Fetching a backup"))
    operator.load.check()
    _, stop, _, *rest = runbook("Restoring a cluster")
    with operator.load.step("restoring that backup with one machine dead", may_fail=BOTH):
        operator.give_up(*operator.power_off(0), 0)
        operator.type(stop, *rest, file="jobs.backup")
    run_a_job(operator)
    operator.load.finish(before=taken)


def restart_all_to_upgrade(operator):
    """Only the commands, since the data is new. ContainerTests/test_rollout.py has older data."""
    with operator.load.step("restarting all pods with --upgrade", may_fail=BOTH):
        operator.type(*runbook("Upgrading older data"), image="jobboard:local")
        operator.await_health()


def uninstall(operator):
    operator.type("helm uninstall $release -n $ns; kubectl -n $ns wait --for=delete pod --all --timeout 3m")


if __name__ == "__main__":
    with Operator(runbook("Before a runbook")[1]) as operator:
        for step in (install, drain, roll_beside_a_dead_machine, lose_a_volume, grow, restart_all_to_upgrade, restore, uninstall):
            step(operator)
