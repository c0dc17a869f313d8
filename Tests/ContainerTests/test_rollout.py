"""A StatefulSet's rollout from the last release on data that is too old, with the chart's own commands, hook and probe.

Scripts/upgrade-test runs these tests.
"""

import json
import tarfile
from collections.abc import Iterator
from pathlib import Path

import pytest
from chart import ROOT, find, template
from Harness.cluster import released_program
from jobboard._nodes import wait_for
from release import Release

pytestmark = [pytest.mark.long, pytest.mark.skipif(not released_program(), reason="JOBBOARD_RELEASED names no program")]

PODS = ["jobboard-0", "jobboard-1", "jobboard-2"]
OLD, NEW = "jobboard:released", "jobboard:local"
# A busy machine must not cause elections.
SETTINGS = {"election_timeout_ms": 3000, "segment_bytes": 8 << 20, "journal_days": 36500}
STORED = {"clusterName": "released", "nodeIds": [1, 3, 4]}


class StatefulSet:
    """Does what the controller and the kubelet do with the pods."""

    def __init__(self, release: Release) -> None:
        self.release, self.processes, self.objects = release, {}, {}

    def create(self, pod: str) -> None:
        self.objects[pod] = self.release.objects
        with (self.release.folder / f"{pod}.log").open("w") as log:
            self.processes[pod] = self.release.start("StatefulSet", pod, stdout=log, stderr=log)

    def container(self, pod: str) -> dict:
        return template(find(self.objects[pod], "StatefulSet"))["spec"]["containers"][0]

    def delete(self, *pods: str) -> None:
        """A pod's hook runs in the pod's own image."""
        newest, hooks = self.release.objects, []
        for pod in pods:
            if self.processes[pod].poll() is None:
                self.release.objects = self.objects[pod]
                command = self.container(pod)["lifecycle"]["preStop"]["exec"]["command"]
                hooks.append(self.release.start("StatefulSet", pod, command))
        self.release.objects = newest
        wait_for(lambda: all(hook.poll() is not None for hook in hooks), "the hooks")
        for pod in pods:
            self.processes[pod].terminate()
        for pod in pods:
            self.processes[pod].wait()

    def is_ready(self, pod: str) -> bool:
        url = f"http://127.0.0.{11 + PODS.index(pod)}:7301{self.container(pod)['readinessProbe']['httpGet']['path']}"
        return self.release.spawn("kubelet", ["curl", "-sfo", "/dev/null", url], {}).wait() == 0

    def create_all(self) -> None:
        assert find(self.release.objects, "StatefulSet")["spec"]["podManagementPolicy"] == "Parallel"
        for pod in PODS:
            self.create(pod)
        wait_for(lambda: all(map(self.is_ready, PODS)), "all pods to be ready")

    def roll_out(self, **values: object) -> str | None:
        """Replaces the outdated pods, from the last. Returns the one whose container has exited, if any."""
        self.release.upgrade(**values)
        wanted = template(find(self.release.objects, "StatefulSet"))
        for pod in reversed(PODS):
            if template(find(self.objects[pod], "StatefulSet")) != wanted:
                self.delete(pod)
                self.create(pod)
            wait_for(lambda pod=pod: self.processes[pod].poll() is not None or self.is_ready(pod), f"{pod} to be ready")
            if self.processes[pod].poll() is not None:
                return pod
        return None

    def check(self, data_format: int) -> None:
        assert json.loads(self.release.ask("upgrade", "status", "-o", "json"))["format"] == data_format
        assert "meanwhile" in self.release.ask("list", "--board", "rollout")


@pytest.fixture
def stopped(tmp_path: Path) -> Iterator[StatefulSet]:
    """A cluster of format 5, after a rollout of this version."""
    with Release(STORED | {"image": OLD, "dnsCacheSeconds": 0, "settings": SETTINGS}) as release:
        (tmp_path / "jobboard").symlink_to(released_program())
        release.images[OLD] = tmp_path
        with tarfile.open(ROOT / "Tests/ReleasedTests/Releases/0.5.0/upgraded.tar.xz") as files:
            files.extraction_filter = getattr(tarfile, "data_filter", None)
            files.extractall(release.folder / "stored")
        for node, pod in zip(STORED["nodeIds"], PODS, strict=True):
            (release.folder / pod / "var/lib/jobboard").mkdir(parents=True)
            (release.folder / f"stored/n{node}").rename(release.folder / pod / "var/lib/jobboard/data")
        release.connect()
        pods = StatefulSet(release)
        pods.create_all()

        assert pods.roll_out(image=NEW) == PODS[-1] and pods.processes[PODS[-1]].returncode == 2
        (line,) = (release.folder / f"{PODS[-1]}.log").read_text().splitlines()
        assert "has format 5" in line and "upgrade finalize" in line and "--upgrade" in line
        assert release.ask("post", "meanwhile", "--board", "rollout")
        wait_for(lambda: all(map(pods.is_ready, PODS[:-1])), "the other pods to be ready")
        yield pods


def test_a_stopped_rollout_goes_on_once_the_last_release_has_finalized(stopped: StatefulSet) -> None:
    assert stopped.roll_out(image=OLD) is None
    wait_for(lambda: stopped.release.ask("upgrade", "finalize", "--yes"), "finalizing")
    assert stopped.roll_out(image=NEW) is None
    stopped.check(6)


def test_all_pods_upgrade_together(stopped: StatefulSet) -> None:
    # The hooks stop waiting when the Service of the ready pods has no address, but DNS works.
    with (stopped.release.folder / "hosts").open("a") as hosts:
        hosts.write("127.0.0.2 kubernetes.default.svc\n")
    stopped.delete(*PODS)
    stopped.release.upgrade(upgrade=True)
    stopped.create_all()
    stopped.check(7)
