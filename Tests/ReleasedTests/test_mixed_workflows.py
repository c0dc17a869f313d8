"""Today's Python workers beside those of 0.3.0 and 0.4.0, and on a cluster that is not finalized."""

import os
import subprocess
import sys

import jobboard
import pytest
from Harness.cluster import Cluster, program
from jobboard import NewJob, errors
from jobboard._nodes import TIMEOUT
from jobboard.testing import LocalCluster
from releases import RELEASES, ROOT, commit_of

pytestmark = pytest.mark.long
#: Each run does two more steps, one of which has a name that only a checkpoint can hold.
RELAY = """
import jobboard

app = jobboard.App()

def work(name):
    print(name, jobboard.__version__)
    return [name, jobboard.__version__]

@app.task
def relay():
    run = jobboard.current()
    turn, results = run.checkpoint or 0, []
    for number in range(turn + 1):
        results += [run.step(name, lambda: work(name)) for name in (f"a{number}", f"b{number}\\x7f")]
    run.save_checkpoint(turn + 1)
    if turn < 3:
        raise jobboard.Retry(3600)
    return results

jobboard.Worker(app, until_idle=0).run()
"""
ORDER = """
import jobboard

app = jobboard.App()

@app.task
def pack(number):
    return number

@app.task
def order(is_race):
    run, results = jobboard.current(), []
    if is_race:
        run.first("race", jobboard.Sleep(0))
    for number in range(4):
        results.append(run.step(f"step{number}", lambda: jobboard.__version__))
        results += run.call_all(f"pack{number}", [pack.job(1), pack.job(2)])
        results.append(run.wait_for("go"))
    return results

jobboard.Worker(app, until_idle=0.5).run()
"""


def libraries(release, folder):
    """The folders of a release's package and of today's, by version."""
    commit = commit_of(release)
    archive = subprocess.run(["git", "-C", ROOT, "archive", f"{commit}:Clients/python"], capture_output=True, check=False)
    if archive.returncode:
        pytest.skip(f"this clone lacks release {release}")
    subprocess.run(["tar", "-xC", folder], input=archive.stdout, check=True)
    return {release: folder, jobboard.__version__: ROOT / "Clients/python"}


@pytest.mark.parametrize("turns", [["0.4.0", jobboard.__version__] * 2, [jobboard.__version__, "0.4.0"] * 2])
def test_workers_of_0_4_0_and_of_today_resume_each_others_waits(tmp_path, turns):
    folders = libraries("0.4.0", tmp_path)
    with LocalCluster() as cluster, jobboard.Client(cluster.urls, "orders", timeout=TIMEOUT) as client:

        def work_until(version, is_done):
            variables = os.environ | {"JOBBOARD_URL": cluster.urls[0], "JOBBOARD_BOARD": "orders"}
            for _ in range(5):
                subprocess.run([sys.executable, "-c", ORDER], cwd=folders[version], env=variables, check=True)
                if is_done():
                    return
            pytest.fail(f"a worker of {version} doesn't get further")

        def waits(job, count):
            return sum(step.kind == "signal" for step in client.steps(job)) == count

        job = client.post("order", {"is_race": False})
        for number, version in enumerate(turns):
            work_until(version, lambda number=number: waits(job, number + 1))
            client.signal(job, "go", number)
        work_until(turns[0], lambda: client.get(job).state == "COMPLETE")
        assert client.get(job).result == [each for number, version in enumerate(turns) for each in (version, 1, 2, number)]

        raced = client.post("order", {"is_race": True})
        work_until(jobboard.__version__, lambda: waits(raced, 1))
        client.signal(raced, "go")
        work_until("0.4.0", lambda: "needs_newer_worker" in [each.reason for each in client.explain(raced).reasons])
        work_until(jobboard.__version__, lambda: waits(raced, 2))
        assert client.get(raced).failures == 0


def test_workers_of_0_3_0_and_of_today_take_turns_without_repeating_a_step(tmp_path):
    folders = libraries("0.3.0", tmp_path)
    turns = [jobboard.__version__, "0.3.0"] * 2
    with LocalCluster() as cluster, jobboard.Client(cluster.urls, "relay", timeout=TIMEOUT) as client:
        job, lines = client.post("relay"), []
        for version in turns:
            client.change(job, not_before="2001-01-01T00:00:00Z")
            variables = os.environ | {"JOBBOARD_URL": cluster.urls[0], "JOBBOARD_BOARD": "relay"}
            command = [sys.executable, "-c", RELAY]
            lines += subprocess.check_output(command, cwd=folders[version], env=variables, text=True).splitlines()
        expected = [[name, version] for turn, version in enumerate(turns) for name in (f"a{turn}", f"b{turn}\x7f")]
        assert [line.split() for line in lines] == client.get(job).result == expected
        assert [step.name for step in client.steps(job)] == ["a0", "a2"]


def test_before_format_4_steps_use_the_checkpoint_and_waits_fail_until_the_cluster_is_finalized():
    with Cluster.stored(program(), RELEASES / "0.3.0/compacted.tar.xz") as cluster:
        app, calls = jobboard.App("fresh", urls=cluster.start().url(1), timeout=TIMEOUT), []

        @app.task(backoff=3600)
        def flow():
            run = jobboard.current()
            run.step("old", lambda: calls.append("old"))
            run.sleep("nap", 0)
            run.step("new", lambda: calls.append("new"))

        client, handle = app.client, flow.post()
        jobboard.Worker(app, until_idle=0).run()
        job = client.get(handle)
        assert (job.checkpoint, job.failures) == ({"$steps": {"old": None}}, 1) and "a sleep needs format 4" in job.last_failure
        hooked = NewJob("a", on_trash=NewJob("b"))
        for call in lambda: handle.signal("go"), lambda: client.post_many([hooked]), lambda: client.restore(job, afresh=True):
            with pytest.raises(errors.Unsupported):
                call()
        with pytest.raises(errors.TooLarge, match="262144"):
            client.post("a", "x" * 300_000)

        assert cluster.run(["upgrade", "finalize", "--yes"]).returncode == 0
        client.change(job, not_before="2001-01-01T00:00:00Z")
        jobboard.Worker(app, until_idle=0).run()
        assert (handle.result(0), calls, [step.name for step in client.steps(job)]) == (None, ["old", "new"], ["nap", "new"])
