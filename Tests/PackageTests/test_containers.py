"""The cluster files of the compose file and the manifests, run as their containers would run them, without an engine."""

import json
import unittest

import yaml
from machines import ROOT, Network, blocks, ip

START = """
systemd-run --unit container --uid jobboard -p ProtectSystem=strict -p StateDirectory=jobboard \
    -E JOBBOARD_CONFIG=/etc/jobboard/cluster.json -E JOBBOARD_NODE=auto -E JOBBOARD_DATA=/var/lib/jobboard jobboard serve
"""


class ContainerTests(unittest.TestCase):
    def run_cluster(self, text):
        """As with a container's name server, no name resolves when the nodes start."""
        cluster = json.loads(text)
        hosts = [node["host"] for node in cluster["nodes"]]
        network = Network(self)
        machines = [network.machine(number, host.split(".")[0]) for number, host in enumerate(hosts, 1)]
        for machine in machines:
            machine.write("/etc/hosts", "127.0.0.1 localhost\n")
            machine.write("/etc/jobboard/cluster.json", text)
            machine.write(cluster["secret_file"], "0123456789abcdefghijklmnopqrstuvwxyzABCDEF\n")
            machine.run(blocks("Tarball")[0].replace("jobboard demo", "systemd-sysusers"))
            machine.run(f"chown root:jobboard {cluster['secret_file']}; chmod 440 {cluster['secret_file']}" + START)
            machine.wait("jobboard check livez")

        def resolve(addresses):
            for machine in machines:
                machine.write("/etc/hosts", "".join(f"10.0.0.{a} {host}\n" for a, host in zip(addresses, hosts, strict=True)))

        resolve([1, 2, 3])
        for machine in machines:
            machine.wait("jobboard check readyz")
        self.check_datagrams(machines[0])
        machines[1].run("jobboard post before")

        # Node 3 comes back at another address.
        ip("-n", machines[2].namespace, "address", "flush", "dev", "eth0")
        ip("-n", machines[2].namespace, "address", "add", "10.0.0.9/24", "dev", "eth0")
        resolve([1, 2, 9])
        machines[2].run("systemctl restart container; journalctl --sync; journalctl --unit container | grep 'node stopped'")
        machines[2].wait("jobboard check readyz && jobboard check lag")
        self.assertEqual(machines[2].run("jobboard count"), "1\n")
        self.check_datagrams(machines[0])

    def check_datagrams(self, machine):
        # Each read causes a heartbeat. After 20 that come by TCP alone, datagrams count as lost.
        machine.run("jobboard transfer-leader 1; for _ in {1..50}; do jobboard count; done")
        statuses = [json.loads(line)["status"] for line in machine.run("jobboard status").splitlines()]
        self.assertEqual([member["datagrams"] for status in statuses for member in status["members"]], [True] * 9)

    def test_compose(self):
        self.run_cluster((ROOT / "Deploy/docker/cluster.json").read_text())

    def test_kubernetes(self):
        self.run_cluster(next(yaml.safe_load_all((ROOT / "Deploy/kubernetes/jobboard.yaml").read_text()))["data"]["cluster.json"])
