"""The walk of Docs/Install.md, with the commands of that page, on three machines."""

import json
import shutil
import unittest

from machines import Network, blocks, eventually


class WalkTests(unittest.TestCase):
    def test_three_machines(self):
        network = Network(self)
        machines = [network.machine(number) for number in (1, 2, 3)]
        first = machines[0]
        install, secret, start, use = blocks("Three machines")
        for machine in machines:
            machine.run(install)
        first.run(secret)
        for machine in machines[1:]:
            shutil.copy(first.root / "srv/secret", machine.root / "srv")
        for machine in machines[:2]:
            machine.run(start)
        eventually("the status names the missing node", lambda: first.unit("jobboard", "StatusText") == "Waiting for node 3")
        first.run("jobboard check livez")
        self.assertEqual(first.attempt("jobboard check readyz").returncode, 2)
        self.assertIn("node 3: unreachable", first.attempt("jobboard check disk --nodes 10.0.0.1:7201 --timeout 1s").stdout)
        machines[2].run(start)
        self.assertIn('{"width":640}', machines[2].run(use))
        self.assertEqual(first.unit("jobboard", "StatusText"), "Serving")

        # A worker's restart lets its job finish.
        (worker,) = blocks("A worker as a service")
        first.run(worker)
        first.wait("journalctl --unit jobboard-worker@resize | grep 'resizing {.width.:320}'")
        first.write("/etc/jobboard/workers/resize", "#!/bin/sh\nuntil test -e /srv/go; do sleep 0.05; done\n")
        job = first.run("jobboard post resize --max-failures 1 -o id").strip()
        first.wait(f"jobboard show {job} | grep '\"state\":\"CLAIMED'")
        first.run("systemctl restart --no-block jobboard-worker@resize")
        eventually("the worker drains", lambda: first.unit("jobboard-worker@resize", "ActiveState") == "deactivating")
        first.run("touch /srv/go")
        eventually("the worker is back", lambda: first.unit("jobboard-worker@resize", "ActiveState") == "active")
        shown = json.loads(first.run(f"jobboard show {job}"))
        self.assertEqual((shown["state"], shown["claims"]), ("COMPLETE", 1))

        # No post fails during a rolling upgrade.
        first.run("""systemd-run --unit load --working-directory /srv -p Type=exec sh -ec \
            'until test -e stop; do jobboard post load -o id >>posted; done; touch done'""")
        (upgrade,) = blocks("Upgrading")
        for machine in machines:
            before = machine.unit("jobboard", "MainPID")
            machine.run(upgrade)
            self.assertNotEqual(machine.unit("jobboard", "MainPID"), before)
        first.wait("touch stop; test -e done")
        self.assertEqual(first.run("jobboard count --state UNCLAIMED"), first.run("wc -l <posted"))

        # A node comes back after a crash, and with its machine.
        first.run("systemctl kill --kill-whom main --signal KILL jobboard")
        eventually("systemd restarts the node", lambda: first.unit("jobboard", "NRestarts") == "1")
        machines[1].shut_down()
        machines[1].boot()
        first.wait("jobboard check lag && jobboard check disk && jobboard check backlog")
