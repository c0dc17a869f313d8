"""Octavia's own controller and programs. Scripts/check-python runs it, in an environment that has Octavia."""

import os
import re
import signal
import subprocess
import sys
import sysconfig
import textwrap
from pathlib import Path

import jobboard
import pytest
from jobboard._nodes import TIMEOUT, wait_for
from jobboard.testing import LocalCluster

PROGRAMS = Path(sys.executable).parent
CONTROLLER = """
    import sys, time
    from taskflow import task
    from taskflow.patterns import linear_flow

    class Slow(task.Task):
        def execute(self, secret):
            with open("runs", "a") as runs:
                runs.write(secret)
            time.sleep(9)

    def flow():
        return linear_flow.Flow("slow").add(Slow())

    def controller():
        from taskflow_jobboard.octavia import allow_driver
        allow_driver()
        from octavia.common import config
        config.init(["--config-file", "octavia.conf"])
        from octavia.controller.worker.v2 import controller_worker
        return controller_worker.ControllerWorker().services_controller
"""


@pytest.fixture
def folder(cluster, tmp_path):
    (tmp_path / "octavia.conf").write_text(
        textwrap.dedent(f"""
            [DEFAULT]
            transport_url = fake://
            [oslo_messaging]
            topic = octavia_prov
            [task_flow]
            jobboard_backend_namespace = {tmp_path.name}
            persistence_connection = sqlite:///{tmp_path}/taskflow.db
            jobboard_enabled = True
            jobboard_backend_driver = jobboard_taskflow_driver
            jobboard_backend_hosts = 127.0.0.1
            jobboard_backend_port = {cluster.urls[0].rpartition(":")[2]}
            jobboard_expiration_time = 3
        """)
    )
    (tmp_path / "slow.py").write_text(textwrap.dedent(CONTROLLER))
    upgrade = run(tmp_path, "jobboard-octavia", "octavia-db-manage", "--config-file", "octavia.conf", "upgrade_persistence")
    assert upgrade.returncode == 0, upgrade
    return tmp_path


def run(folder, program, *arguments):
    return subprocess.run([PROGRAMS / program, *arguments], cwd=folder, capture_output=True, text=True, timeout=2 * TIMEOUT)


def test_the_launcher_makes_octavia_accept_the_driver(folder):
    command = [PROGRAMS / "jobboard-octavia", "octavia-worker", "--config-file", "octavia.conf"]
    worker = subprocess.Popen(command, cwd=folder, start_new_session=True)
    try:
        wait_for(lambda: [entity for entity in jobboard.Client(board=folder.name).entities() if entity.kind == "conductor"])
    finally:
        os.killpg(worker.pid, signal.SIGKILL)
        worker.wait()
    unknown = run(folder, "jobboard-octavia", "pip")
    assert unknown.returncode == 2 and "octavia-worker" in unknown.stderr


def test_the_driver_reads_its_credentials_from_the_configuration(folder):
    with LocalCluster(secure=True) as nodes:
        token_file = nodes.add_token("octavia", "read,post,work", boards=folder.name)
        settings = re.sub(r"(?<=_port = )\d+", nodes.urls[0].rpartition(":")[2], (folder / "octavia.conf").read_text())
        (folder / "octavia.conf").write_text(f"{settings}jobboard_tls_ca = {nodes.tls_ca}\njobboard_token_file = {token_file}\n")
        conductor = subprocess.Popen([sys.executable, "-c", "import slow; slow.controller().run_conductor('a')"], cwd=folder)
        try:
            poster = run(folder, "python", "-c", "import slow; slow.controller().run_poster(slow.flow, store={'secret': 'x'})")
            assert poster.returncode == 0, poster
            assert (folder / "runs").read_text() == "x"
        finally:
            conductor.kill()
            conductor.wait()


def test_the_patch_applies():
    patch = Path(__file__).resolve().parents[2] / "Clients/taskflow/octavia.patch"
    subprocess.run(["patch", "--dry-run", "-p1", "-i", patch], cwd=sysconfig.get_path("purelib"), check=True)


def test_a_task_three_times_as_long_as_the_time_to_live_runs_once(folder):
    code = "import slow; slow.controller().run_conductor('{}')"
    conductors = [subprocess.Popen([sys.executable, "-c", code.format(name)], cwd=folder) for name in ("a", "b")]
    try:
        client = jobboard.Client(board=folder.name)
        wait_for(lambda: len(list(client.entities())) == 2)
        poster = run(folder, "python", "-c", "import slow; slow.controller().run_poster(slow.flow, store={'secret': 'x'})")
        assert poster.returncode == 0, poster
        assert (folder / "runs").read_text() == "x"
        assert [event.event for event in client.events(0).events] == ["POSTED", "CLAIMED", "CONSUMED"]
    finally:
        for conductor in conductors:
            conductor.kill()
            conductor.wait()
