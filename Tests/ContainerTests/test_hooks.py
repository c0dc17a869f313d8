"""The decisions of the chart's start.sh and stop.sh, with stand-ins for the programs that they call."""

import subprocess

import pytest
from chart import CHART, cluster_file, render

# Each check takes its exit code from the next line of standard input.
STAND_INS = """
jobboard() { read -r code; echo "check $code"; return "$code"; }
getent() { case " $NAMES " in *" $2 "*) ;; *) return 2 ;; esac; }
sleep() { printf '%s ' "$1"; }
"""
ALL_NAMES = "ready kubernetes.default.svc"


@pytest.mark.parametrize(("codes", "names", "pauses"), [
    ("0", ALL_NAMES, "5"),
    ("1", ALL_NAMES, "5"),
    pytest.param("323200", ALL_NAMES, "5 2 2 30", id="the new cluster file is not for this pod"),
    pytest.param("33", ALL_NAMES, "5", id="the image of 0.3.0 has no such check"),
    ("222222200", ALL_NAMES, "5 2 2 2 2 2 2 2 30"),
    pytest.param("20200", ALL_NAMES, "5 2 30 2 30", id="the other node fails again"),
    pytest.param("222222200", "kubernetes.default.svc", "5 2 2 2 2 2", id="all pods are being deleted"),
    pytest.param("222222200", "", "5 2 2 2 2 2 2 2 30", id="DNS is down"),
])
def test_a_pod_waits_while_the_quorum_needs_it(codes, names, pauses):
    script = STAND_INS + (CHART / "files/stop.sh").read_text().replace(">>/proc/1/fd/2", ">&2")
    done = subprocess.run(["/bin/sh", "-c", script, "stop.sh", "ready", "30"], input="\n".join(codes) + "\n",
                          env={"NAMES": names}, capture_output=True, text=True, check=True)
    assert done.stdout.strip() == pauses
    assert done.stderr == "check 2\n" * codes.count("20")


def test_a_pod_refuses_the_cluster_file_of_another_namespace(tmp_path):
    (tmp_path / "cluster.json").write_text(cluster_file(render({})))
    script = "hostname() { echo jobboard-1; }\n" + (CHART / "files/start.sh").read_text()
    done = subprocess.run(["/bin/sh", "-c", script], env={"JOBBOARD_CONFIG": tmp_path / "cluster.json", "POD_NAMESPACE": "copy"},
                          capture_output=True, text=True, check=False)
    assert done.returncode == 2 and "--namespace copy" in done.stderr
