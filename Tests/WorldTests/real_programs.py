"""Real clients, file systems and name servers. Needs root; `Scripts/check-python world` runs it."""

import contextlib
import itertools
import os
import random
import shutil
import signal
import subprocess
import sys
import textwrap
import time
from pathlib import Path

import jobboard
import pytest
from jobboard import Consume, NewJob
from jobboard._nodes import TIMEOUT, wait_for
from jobboard.testing import LocalCluster, find_program
from selenium import webdriver

SECRET = {"insecure": True, "secret": "9f3c1b7e5a2d4c60818f0e6b7d5a3c21"}


def run(*command, **options):
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True, timeout=5 * TIMEOUT, **options)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def test_javas_http_client(client, tmp_path):
    (tmp_path / "Posts.java").write_text("""
        import java.net.http.*;
        public class Posts { public static void main(String[] arguments) throws Exception {
            var client = HttpClient.newHttpClient();
            var request = HttpRequest.newBuilder(java.net.URI.create(arguments[0])).timeout(java.time.Duration.ofSeconds(8))
                .header("Content-Type", "application/json").POST(HttpRequest.BodyPublishers.ofString("{\\"name\\":\\"x\\"}"));
            for (int i = 0; i < 20; i++) client.send(request.build(), HttpResponse.BodyHandlers.ofString());
        } }""")
    run("java", tmp_path / "Posts.java", f"{client.urls[0]}/v1/boards/{client.board}/jobs")
    assert client.count() == 20


@contextlib.contextmanager
def browser():
    options = webdriver.ChromeOptions()
    for argument in ("--headless=new", "--no-sandbox", "--disable-background-networking"):
        options.add_argument(argument)
    with webdriver.Chrome(options, webdriver.ChromeService(shutil.which("chromedriver"))) as driver:
        yield driver


def test_event_source_continues_across_a_repair(tmp_path):
    with LocalCluster(3) as cluster, browser() as driver:
        client = jobboard.Client(cluster.urls, "b", timeout=TIMEOUT)
        driver.get(cluster.urls[0] + "/v1/version")
        driver.execute_script("""
            window.seen = []; window.opened = 0; window.source = new EventSource('/v1/events?from=0');
            source.onopen = () => { opened += 1; };
            source.addEventListener('POSTED', (message) => seen.push(JSON.parse(message.data).name));""")
        client.post("before")
        wait_for(lambda: driver.execute_script("return seen.length"))
        # Without node 3, node 1 can't finish the repair of its lost folder.
        cluster.kill(1)
        client.post("during")
        cluster.kill(3)
        shutil.rmtree(cluster.folder / "n1")
        cluster._nodes.launch(1)
        wait_for(lambda: driver.execute_script("return opened") >= 2)
        cluster.start()
        client.post("after")
        wait_for(lambda: driver.execute_script("return seen") == ["before", "during", "after"])


@pytest.fixture
def mounted(tmp_path):
    folder = tmp_path / "disk"
    folder.mkdir()

    def mount(kind):
        if kind == "ramfs":
            run("mount", "-t", "ramfs", "none", folder)
        else:
            run("truncate", "-s", "600M", tmp_path / "image")
            run(f"/usr/sbin/mkfs.{kind}", "-q", tmp_path / "image")
            run("mount", "-o", "loop", tmp_path / "image", folder)
        return folder

    yield mount
    run("umount", "--lazy", folder)
    (tmp_path / "image").unlink(missing_ok=True)


@pytest.mark.parametrize("kind", ["btrfs", "xfs"])
def test_jobs_can_be_finished_on_a_full_copy_on_write_disk(shell, mounted, kind):
    disk, cluster = mounted(kind), shell.cluster(segment_bytes=64 << 20, log_level="warning")
    cluster.launch(1, "--data", disk / "data")
    client = jobboard.Client(cluster.url(), "b", timeout=TIMEOUT)
    client.post_many([NewJob("x")] * 3000)
    wait_for(lambda: sum(file.stat().st_size >= 64 << 20 for file in (disk / "data").iterdir() if file.name != "lock") >= 3)
    if kind == "xfs":
        run("cp", "-r", disk / "data", disk / "backup")
    for _ in range(3):
        subprocess.run(f"cat /dev/zero >>{disk}/filler; sync -f {disk}", shell=True, stderr=subprocess.DEVNULL)
    for round in range(3000):
        assert client.finish(map(Consume, client.claim_next())) == {}
        if round == 1500:
            cluster.check()
            cluster.kill()
            cluster.launch(1, "--data", disk / "data")
    assert client.status().complete == 3000


@pytest.mark.parametrize("frozen", ["leader", "follower"])
def test_a_disk_that_stalls_for_three_seconds_fails_no_call(shell, mounted, frozen):
    disk, cluster = mounted("ext4"), shell.cluster(["127.0.0.1"] * 3)
    cluster.launch(1, "--data", disk / "1")
    cluster.start()
    del shell.variables["JOBBOARD_NODES"]
    client = jobboard.Client(cluster.url(3), "b", timeout=TIMEOUT)
    client.post("first")
    shell("transfer-leader", 1 if frozen == "leader" else 2, "--config", "cluster.json")

    def post_for(seconds):
        times = [time.monotonic()]
        while times[-1] < times[0] + seconds:
            client.post("x")
            times.append(time.monotonic())
        return [later - earlier for earlier, later in itertools.pairwise(times)]

    waits = post_for(2)
    run("/usr/sbin/fsfreeze", "--freeze", disk)
    with subprocess.Popen(["sh", "-c", 'sleep 3; exec /usr/sbin/fsfreeze --unfreeze "$0"', disk]):
        waits += post_for(4)
    print(f"the longest wait for a post was {max(waits):.2f} s")
    assert max(waits) < 2.9
    cluster.check()
    stalled = jobboard.Client(cluster.url(1), "b", timeout=TIMEOUT)
    wait_for(lambda: len(list(stalled.jobs(fresh=False))) == len(waits) + 1)


def test_ramfs_is_not_full(shell, mounted):
    cluster = shell.cluster()
    cluster.launch(1, "--data", mounted("ramfs") / "data")
    jobboard.Client(cluster.url(), timeout=TIMEOUT).post("x")


def isolated(folder, hosts, script):
    """Runs a script with its own network, processes, /etc/hosts, and a name server that never answers."""
    (folder / "hosts").write_text(hosts)
    (folder / "resolv.conf").write_text("nameserver 127.0.0.1\noptions timeout:30 attempts:5\n")
    silent = "import signal, socket; s = socket.socket(type=socket.SOCK_DGRAM); s.bind(('127.0.0.1', 53)); signal.pause()"
    prologue = f"""
        set -e; ip link set lo up; mount --bind hosts /etc/hosts; mount --bind resolv.conf /etc/resolv.conf
        {sys.executable} -c "{silent}" &
        serve() {{ exec {find_program()} serve --config cluster.json --data n$1 --node "$@"; }}
        jobboard() {{ {find_program()} "$@" --config cluster.json; }}
    """
    environment = {"PATH": os.environ["PATH"] + ":/usr/sbin"}
    return run(
        "unshare", "-nmpf", "timeout", TIMEOUT, "bash", "-c", textwrap.dedent(prologue + script), cwd=folder, env=environment
    )


def test_a_silent_name_server_does_not_stop_a_majority(shell, tmp_path):
    shell.cluster(["127.0.0.1", "127.0.0.1", "third.test"], **SECRET)
    isolated(
        tmp_path,
        "127.0.0.3 third.test\n",
        """
        serve 1 2>log & serve 2 & second=$!; serve 3 & third=$!
        jobboard post a --timeout 30s
        : >hosts; kill -9 $third
        until grep -q 'DNS is slow or failing' log; do sleep 0.1; done
        kill -9 $second; wait $second || true; serve 2 &
        jobboard post b --timeout 15s
        """,
    )


def test_a_name_that_means_loopback_here_is_found(shell, tmp_path):
    shell.cluster(["n1", "n2", "n3"], **SECRET)
    output = isolated(tmp_path, "127.0.1.1 n1\n10.0.0.2 n2\n10.0.0.3 n3\n", "(serve 1 --check) || true")
    assert "WRONG n1" in output and "correct /etc/hosts" in output


def test_a_program_with_capabilities_starts(tmp_path):
    program = shutil.copy(find_program(), tmp_path)
    run("/usr/sbin/setcap", "cap_net_bind_service=+ep", program)
    # By its descriptor, since that user may not enter the folder.
    with open(program, "rb") as file:
        assert "OVERVIEW" in run(f"/proc/self/fd/{file.fileno()}", "serve", "--help", user="nobody", pass_fds=[file.fileno()])


def test_a_worker_as_process_1_reaps_orphans(shell, client):
    client.post_many([NewJob("x")] * 5)
    outer = shell.start("work", "--who", "w", "--", "sh", "-c", "setsid true & exit 0", prefix=["unshare", "-pf", "--kill-child"])
    wait_for(lambda: client.status().complete == 5)
    (worker,) = Path(f"/proc/{outer.pid}/task/{outer.pid}/children").read_text().split()
    wait_for(lambda: not "".join(file.read_text() for file in Path(f"/proc/{worker}/task").glob("*/children")))


@pytest.mark.timeout(1200)
def test_200_deploys_fail_no_job_and_complete_none_falsely(shell, client):
    dice = random.Random(1)
    script = 'trap "exit 0" TERM; sleep 0.03 & wait $!; echo "$JOBBOARD_JOB" >>finished'
    client.configure(keep_complete=100_000)
    client.post_many([NewJob("x", max_failures=1)] * 4000)
    for deploy in range(200):
        before, options = client.status().complete, ["--drain", "5s"] * (deploy % 4 == 0)
        worker = shell.start("work", "--who", "w", "-n", 4, *options, "--", "sh", "-c", script, stderr=subprocess.DEVNULL)
        wait_for(lambda least=before + dice.randint(1, 5): client.status().complete >= least)  # noqa: B008
        commands = " ".join(file.read_text() for file in Path(f"/proc/{worker.pid}/task").glob("*/children")).split()
        worker.terminate()
        # As systemd does, unless the unit asks for a drain.
        for pid in commands * (not options):
            with contextlib.suppress(ProcessLookupError):
                os.killpg(int(pid), signal.SIGTERM)
        assert worker.wait(TIMEOUT) == 0
    status, finished = client.status(), set((shell.folder / "finished").read_text().split())
    assert (status.trashed, status.claimed) == (0, 0) and {job.uuid for job in client.jobs(state="complete")} <= finished
