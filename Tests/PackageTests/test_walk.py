"""The walk of Docs/Install.md and Docs/Upgrading.md, with their commands, on three machines and the operator's own."""

import json
import unittest

from jobboard._nodes import wait_for
from machines import Network, blocks

PROGRAM = """#!/bin/sh -e
jobboard show "$JOBBOARD_JOB"
until test -e /srv/go; do sleep 0.05; done
"""


class WalkTests(unittest.TestCase):
    def test_three_machines(self):
        network = Network(self)
        machines = [network.machine(number) for number in (1, 2, 3)]
        first, own = machines[0], network.machine(4)
        install, create, start, use = blocks("Three machines")
        for machine in [*machines, own]:
            machine.run(install)
        own.run(create)
        for number, machine in enumerate(machines, 1):
            own.copy_to(machine, "access.json", "pki/ca.pem", f"pki/node-{number}.pem", f"pki/node-{number}.key")
        for machine in machines[:2]:
            machine.run(start)
        wait_for(lambda: first.unit("jobboard", "StatusText") == "Waiting for node 3", "the status names the missing node")
        first.run("jobboard check livez")
        self.assertEqual(first.attempt("jobboard check readyz").returncode, 2)
        disk = "jobboard check disk --nodes 10.0.0.1:7201 --timeout 1s --tls-ca pki/ca.pem --token-file ops.token"
        self.assertIn("node 3: unreachable", own.attempt(disk).stdout)
        machines[2].run(start)
        self.assertIn('{"width":640}', own.run(use))
        self.assertEqual(first.unit("jobboard", "StatusText"), "Serving")
        own.variables = {"JOBBOARD_TLS_CA": "/srv/pki/ca.pem", "JOBBOARD_TOKEN_FILE": "/srv/ops.token"}
        own.variables["JOBBOARD_CONFIG"] = "/etc/jobboard/cluster.json"

        # Nothing works without a token, and other users can't read the node's secrets.
        self.assertEqual(first.attempt("jobboard post stranger --config /etc/jobboard/cluster.json").returncode, 6)
        readable = first.run("cd /; runuser -u nobody -- find /etc/jobboard -type f -readable -printf '%f\\n' | sort")
        self.assertEqual(readable.split(), ["ca.pem", "cluster.json", "node-1.pem"])

        # The running nodes learn a token for the worker, and one for checks on their own machines.
        add, distribute, deliver = blocks("The worker's token")
        own.run(add + "jobboard tokens add checks --roles read --access-file access.json --file checks.token")
        for machine in machines:
            own.copy_to(machine, "access.json", "checks.token")
            machine.run(distribute)
            machine.variables = {"JOBBOARD_TOKEN_FILE": "/srv/checks.token"}
            machine.wait("journalctl --unit jobboard | grep 'reloaded the access file'")

        # On a node's machine, a worker needs only its token.
        (worker,) = blocks("A worker as a service")
        own.copy_to(first, "resize.token")
        first.run(deliver.splitlines()[0])
        first.run(worker.replace("jobboard post", "# jobboard post"))
        own.run("jobboard post resize --details '{\"width\":160}'")
        first.wait("journalctl --unit jobboard-worker@resize | grep 'resizing {.width.:160}'")
        first.run("systemctl disable --now jobboard-worker@resize")

        # Elsewhere it needs no cluster file.
        own.variables["JOBBOARD_NODES"] = "10.0.0.1:7201,10.0.0.2:7201"
        own.run("rm /etc/jobboard/cluster.json; cp pki/ca.pem .\n" + deliver + worker)
        own.wait("journalctl --unit jobboard-worker@resize | grep 'resizing {.width.:320}'")

        # A worker's program can use its token, and a restart lets its job finish.
        own.write("/etc/jobboard/workers/resize", PROGRAM)
        job = own.run("jobboard post resize --max-failures 1 -o id").strip()
        own.wait(f"journalctl --unit jobboard-worker@resize | grep '{job}.*CLAIMED'")
        own.run("systemctl restart --no-block jobboard-worker@resize")
        wait_for(lambda: own.unit("jobboard-worker@resize", "ActiveState") == "deactivating", "the worker drains")
        own.run("touch /srv/go")
        wait_for(lambda: own.unit("jobboard-worker@resize", "ActiveState") == "active", "the worker is back")
        shown = json.loads(own.run(f"jobboard show {job}"))
        self.assertEqual((shown["state"], shown["claims"]), ("COMPLETE", 1))

        # No post fails during a rolling upgrade.
        own.run("""systemd-run --unit load --working-directory /srv -p Type=exec \
            -E JOBBOARD_NODES -E JOBBOARD_TLS_CA -E JOBBOARD_TOKEN_FILE sh -ec \
            'until test -e stop; do jobboard post load -o id >>posted; done; touch done'""")
        (upgrade,) = blocks("Replacing the program", "Upgrading.md")
        for machine in machines:
            before = machine.unit("jobboard", "MainPID")
            machine.run(upgrade)
            self.assertNotEqual(machine.unit("jobboard", "MainPID"), before)
        own.wait("touch stop; test -e done")
        self.assertEqual(own.run("jobboard count --state UNCLAIMED"), own.run("wc -l <posted"))

        # A node comes back after a crash, and with its machine.
        first.run("systemctl kill --kill-whom main --signal KILL jobboard")
        wait_for(lambda: first.unit("jobboard", "NRestarts") == "1", "systemd restarts the node")
        machines[1].shut_down()
        machines[1].boot()
        first.wait("jobboard check lag && jobboard check disk && jobboard check backlog")
