"""The cluster files of the compose file and the manifests, run as their containers would run them, without an engine."""

import json
import shutil
import unittest

import yaml
from machines import ROOT, Network, blocks, ip

START = """
systemd-run --unit container --uid jobboard -p ProtectSystem=strict -p StateDirectory=jobboard \
    -E JOBBOARD_CONFIG=/etc/jobboard/cluster.json -E JOBBOARD_NODE=auto -E JOBBOARD_DATA=/var/lib/jobboard jobboard serve
"""

# As the kubelet mounts and updates a Secret: each file is a link through ..data, which is replaced at once.
MOUNT = """
mkdir -p /etc/jobboard-secret && cd /etc/jobboard-secret
version=$(mktemp -u ..XXXXXX)
install -D -m 440 -g jobboard -t "$version" /srv/secret/*
ln -s "$version" ..new && mv -T ..new ..data
for file in ..data/*; do test -L "${file#*/}" || ln -s "$file"; done
"""


class ContainerTests(unittest.TestCase):
    def run_cluster(self, text, give_secrets):
        """As with a container's name server, no name resolves when the nodes start."""
        cluster = json.loads(text)
        hosts = [node["host"] for node in cluster["nodes"]]
        network = Network(self)
        machines = [network.machine(number, host.split(".")[0]) for number, host in enumerate(hosts, 1)]
        for machine in machines:
            machine.write("/etc/hosts", "127.0.0.1 localhost\n")
            machine.write("/etc/jobboard/cluster.json", text)
            machine.run(blocks("Tarball")[0].replace("jobboard demo", "systemd-sysusers"))
        give_secrets(cluster, machines)
        for machine in machines:
            machine.run(START)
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
        return machines

    def check_datagrams(self, machine):
        # Each read causes a heartbeat. After 20 that come by TCP alone, datagrams count as lost.
        machine.run("jobboard transfer-leader 1; for _ in {1..50}; do jobboard count; done")
        statuses = [json.loads(line)["status"] for line in machine.run("jobboard status").splitlines()]
        self.assertEqual([member["datagrams"] for status in statuses for member in status["members"]], [True] * 9)

    def test_compose_with_older_volumes(self):
        def give_secrets(cluster, machines):
            for machine in machines:
                machine.write(cluster["secret_file"], "0123456789abcdefghijklmnopqrstuvwxyzABCDEF\n")
                machine.run(f"chown root:jobboard {cluster['secret_file']}; chmod 440 {cluster['secret_file']}")

        self.run_cluster((ROOT / "Deploy/docker/cluster-insecure.json").read_text(), give_secrets)

    def test_kubernetes(self):
        def give_secrets(cluster, machines):
            first = machines[0]
            shutil.copy(ROOT / "Tests/ContainerTests/kubectl", first.root / "usr/local/bin")
            first.write("/srv/configmap", json.dumps(cluster))
            first.run("".join(blocks("Installing with kubectl", "Kubernetes.md")) + "tar -cf given.tar secret ops.token")
            for machine in machines[1:]:
                first.copy_to(machine, "given.tar")
            for machine in machines:
                machine.run("tar -xf given.tar" + MOUNT)
                machine.variables = {"JOBBOARD_CONFIG": "/etc/jobboard/cluster.json", "JOBBOARD_TOKEN_FILE": "/srv/ops.token"}

        manifests = yaml.safe_load_all((ROOT / "Deploy/kubernetes/jobboard.yaml").read_text())
        config = next(each for each in manifests if "cluster.json" in each.get("data", {}))
        first = self.run_cluster(config["data"]["cluster.json"], give_secrets)[0]
        first.run("""echo 10.0.0.2 jobboard.jobboard >>/etc/hosts
            jobboard post by-service --nodes jobboard.jobboard:7201 --tls-ca secret/ca.pem""")
        self.assertEqual(first.attempt("env -u JOBBOARD_TOKEN_FILE jobboard count").returncode, 6)
        # The kubelet's probes, and the console through a forwarded port.
        first.run("""echo 127.0.0.1 localhost >>/etc/hosts
            for url in http://10.0.0.2:7301/{livez,readyz} https://localhost:7301/; do
                SSL_CERT_FILE=secret/ca.pem python3 -c 'import sys, urllib.request as http; http.urlopen(sys.argv[1])' "$url"
            done""")

        # An update of the Secret reaches the running node.
        first.run("jobboard tokens add late --roles read --access-file access.json --file late.token\n"
                  + blocks("Installing with kubectl", "Kubernetes.md")[-1] + MOUNT)
        first.wait("journalctl --unit container | grep 'reloaded the access file'")
