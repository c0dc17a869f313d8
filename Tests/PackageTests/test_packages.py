"""Each package on a machine of its own, installed as Docs/Install.md says."""

import subprocess
import sys
import unittest

from machines import DIST, Network, blocks, dist

FIRST_JOB = """
jobboard post resize --details '{"width":640}' >/dev/null
jobboard work --who me --until-idle 100ms -- cat
"""


class FileTests(unittest.TestCase):
    def test_checksums_cover_all_packages(self):
        checked = subprocess.check_output(["sha256sum", "--check", "SHA256SUMS"], cwd=DIST, text=True)
        self.assertEqual(checked.count(": OK"), 3)

    def test_lintian_finds_nothing(self):
        result = subprocess.run(["lintian", "--allow-root", dist("*.deb")], capture_output=True, text=True)
        self.assertEqual((result.returncode, result.stdout), (0, ""))

    def test_wheel_metadata_is_valid(self):
        subprocess.run([sys.executable, "-m", "twine", "check", "--strict", dist("*.whl")], check=True, capture_output=True)

    def test_the_program_needs_no_newer_libraries_than_rhel_9_has(self):
        # auditwheel derives the tag from the versions of the program's symbols in glibc, libstdc++ and libgcc.
        self.assertIn("manylinux_2_34_", dist("*.whl").name)

    def test_completions_complete(self):
        def script(name):
            return subprocess.check_output(["tar", "-xOzf", dist("*.tar.gz"), "--wildcards", f"*/{name}"], text=True)

        fish = script("jobboard.fish") + "\ncomplete --do-complete 'jobboard transfer-'"
        self.assertIn("transfer-leader", subprocess.check_output(["fish", "--no-config"], input=fish, text=True))
        fish = script("jobboard.fish") + "\ncomplete --do-complete 'jobboard serve --config SHA'"
        self.assertIn("SHA256SUMS", subprocess.check_output(["fish", "--no-config"], input=fish, text=True, cwd=DIST))
        bash = script("completions/jobboard") + """
            COMP_WORDS=(jobboard check re) COMP_CWORD=2 COMP_LINE='jobboard check re'
            _jobboard jobboard re check 2>/dev/null; echo "${COMPREPLY[@]}"
            """
        self.assertEqual(subprocess.check_output(["bash"], input=bash, text=True), "readyz\n")
        subprocess.run(["zsh", "-n"], input=script("_jobboard"), text=True, check=True)


class InstallationTests(unittest.TestCase):
    def setUp(self):
        self.machine = Network(self).machine(1)
        self.assertNotEqual(self.machine.attempt("command -v swift || command -v jobboard").returncode, 0)

    def test_debian_package_installs_serves_and_purges(self):
        run = self.machine.run
        install, start = blocks("Debian package")
        self.assertIn("GOOD", run(install).splitlines()[-1])
        self.assertEqual(self.machine.unit("jobboard", "ActiveState"), "inactive")
        run(start)
        self.assertIn('{"width":640}', run(FIRST_JOB))
        run(blocks("A worker as a service")[0])
        self.machine.wait("journalctl --unit jobboard-worker@resize | grep 'resizing {.width.:320}'")
        run("jobboard post kept; test -f /usr/share/man/man1/jobboard-board-pause.1.gz")
        self.machine.wait("systemctl reload jobboard; journalctl --unit jobboard | grep 'reloaded the log level'")
        self.assertNotIn("thread priority", run("journalctl"))
        process = self.machine.unit("jobboard", "MainPID")
        run("apt-get install --reinstall ./*.deb")
        self.assertEqual(self.machine.unit("jobboard", "MainPID"), process, "an upgrade must not restart the node")
        run("apt-get remove jobboard; test ! -e /usr/bin/jobboard")
        self.assertEqual(self.machine.unit("jobboard", "ActiveState"), "inactive")
        run("apt-get purge jobboard; test ! -e /etc/default/jobboard")
        self.assertEqual(run("find /etc/systemd /usr /lib/ -name '*jobboard*'"), "")
        run("apt-get install ./*.deb; systemctl start jobboard")
        self.assertIn('"name":"kept"', run("jobboard list"))

    def test_units_are_valid_and_hardened(self):
        self.machine.run("apt-get install ./*.deb")
        for unit in ("jobboard.service", "jobboard@1.service", "jobboard-worker@resize.service"):
            self.assertEqual(self.machine.run(f"systemd-analyze verify --man=no {unit} 2>&1"), "")
            print(self.machine.run(f"systemd-analyze security --threshold=19 {unit} | tail -n 1"), end="", file=sys.stderr)

    def test_a_wrong_cluster_file_fails_the_start_for_good(self):
        self.machine.run("apt-get install ./*.deb; echo '{}' >/etc/jobboard/cluster.json")
        self.assertNotEqual(self.machine.attempt("systemctl start jobboard").returncode, 0)
        self.assertEqual([self.machine.unit("jobboard", key) for key in ("SubState", "ExecMainStatus")], ["failed", "2"])

    def test_reads_prefer_a_node_at_the_default_address_to_the_installed_cluster(self):
        run = self.machine.run
        run("""
            apt-get install ./*.deb
            sed 's/single/installed/; s/": 7/": 8/g' /usr/share/jobboard/single-node.json >/etc/jobboard/cluster.json
            systemctl start jobboard
            jobboard post one --config /etc/jobboard/cluster.json""")
        self.assertEqual(self.machine.attempt("jobboard post two").returncode, 2)
        self.assertIn('"cluster":"installed"', run("jobboard status"))
        run("systemd-run --working-directory /srv jobboard serve")
        self.machine.wait("jobboard check readyz --http 127.0.0.1:7301")
        self.assertEqual(run("jobboard count"), "0\n")

    def test_three_instances_share_a_machine(self):
        self.machine.run("""
            apt-get install ./*.deb
            cp /usr/share/jobboard/cluster.example.json /etc/jobboard/cluster.json
            systemctl start jobboard@{1,2,3}""")
        self.machine.wait("jobboard check lag")
        self.machine.run("test -f /var/lib/jobboard-3/superblock")

    def test_tarball_runs_the_demo_and_the_service(self):
        install, service = blocks("Tarball")
        self.assertIn("GOOD", self.machine.run(install).splitlines()[-1])
        self.assertIn('{"width":640}', self.machine.run(service + FIRST_JOB))

    def test_wheel_runs_the_demo(self):
        (install,) = blocks("Python wheel")
        output = self.machine.run("python3 -m venv env; . env/bin/activate; export PIP_NO_INDEX=1\n" + install)
        self.assertIn("GOOD", output.splitlines()[-1])
        found = self.machine.run("env/bin/python -c 'import jobboard_server; print(jobboard_server.path())'")
        self.assertEqual(found, "/srv/env/bin/jobboard\n")
