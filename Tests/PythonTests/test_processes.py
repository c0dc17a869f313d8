"""The command jobboard-worker, forks, green threads and the pytest plugin, each in real processes."""

import os
import re
import signal
import subprocess

import pytest
from Harness.cluster import in_time
from jobboard._nodes import TIMEOUT, wait_for
from jobboard.errors import Unavailable
from jobboard.testing import LocalCluster
from support import refusing_url

WORKER = ("-m", "jobboard")
TASKS = """
    import os, pathlib, time
    import jobboard

    app = jobboard.App()

    @app.task
    def hold():
        pathlib.Path(f"started-{os.getpid()}").touch()
        while not os.path.exists("release"):
            time.sleep(0.01)
        return os.getpid()
"""


@pytest.fixture
def tasks(project, job_board):
    project.write("tasks.py", TASKS)
    return project


def started(project, besides=None):
    """Waits until a process runs the task, and returns its id."""
    return wait_for(lambda: {int(file.name.partition("-")[2]) for file in project.folder.glob("started-*")} - {besides}).pop()


@pytest.mark.parametrize("target", ["tasks:app", "tasks", "./tasks.py"])
def test_the_app_is_found_however_it_is_written(tasks, direct, target):
    tasks.write("release", "")
    job = direct.using(board=f"{direct.board}-b").post("hold")
    assert tasks.run(*WORKER, target, "--board", f"{direct.board}:3", "--board", job.board, "--until-idle", "0")[0] == 0
    assert direct.get(job).state == "COMPLETE"


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("missing:app", "no module named 'missing'"),
        ("tasks:other", "use tasks:app"),
        ("tasks --concurrency 0", "concurrency must be at least 1"),
        ("tasks --ttl 0", "ttl must be between"),
        ("tasks --until-idle soon", "is not a duration"),
        ("tasks --board a:0", "weight of 1 to 1000"),
        ("tasks --url ftp://a --processes 2", "is not a node's URL"),
        ("tasks --who " + "x" * 300, "255"),
    ],
)
def test_bad_arguments_get_one_line(tasks, arguments, message):
    status, output = tasks.run(*WORKER, *arguments.split())
    assert status == 2 and message in output and output.count("\n") == 1, output


def test_no_cluster_with_until_idle_exits_with_5(project):
    def gives_up(seconds):
        project.write("tasks.py", TASKS.replace("App()", f"App(timeout={seconds})"))
        status, output = project.run(*WORKER, "tasks", "--url", url, "--until-idle", "1s")
        assert status == 5 and output.startswith(f"jobboard-worker: no node answered within {seconds} s"), output
        return output.endswith(f" s ({url}: connection refused)\n") and output.count("\n") == 1

    with refusing_url() as url:
        in_time(gives_up, "the refused connection is named")


@pytest.mark.parametrize("processes", ["1", "2"])
def test_sigterm_lets_a_job_finish(tasks, direct, processes):
    job = direct.post("hold")
    worker = tasks.start(*WORKER, "tasks", "--processes", processes, "--ttl", "1h")
    started(tasks)
    worker.terminate()
    wait_for(lambda: "stopping" in tasks.output)
    tasks.write("release", "")
    assert worker.wait(TIMEOUT) == 0
    assert direct.get(job).state == "COMPLETE"
    wait_for(lambda: not list(direct.entities()))


def test_a_second_interrupt_abandons_the_job(tasks, direct):
    job = direct.post("hold")
    worker = tasks.start(*WORKER, "tasks", "--grace", "1h", "--ttl", "1h")
    started(tasks)
    worker.send_signal(signal.SIGINT)
    wait_for(lambda: "stopping" in tasks.output)
    worker.send_signal(signal.SIGINT)
    assert worker.wait(TIMEOUT) == 0
    wait_for(lambda: direct.get(job).state == "UNCLAIMED")
    job = direct.get(job)
    assert (job.failures, job.lost_claims) == (0, 0)


def test_a_killed_process_is_replaced_and_its_job_runs_again(tasks, direct):
    def pids():
        return {entity.details["pid"] for entity in direct.entities()}

    def two_without(pid):
        return wait_for(lambda: len(found := pids()) == 2 and pid not in found and found)

    # Expiry is the subject. On a slow machine, sessions of living processes expire too, which changes nothing below.
    direct.configure(first_backoff=0)
    job = direct.post("hold", max_lost_claims=100)
    parent = tasks.start(*WORKER, "tasks", "--processes", "2", "--ttl", "2")
    os.kill(victim := started(tasks), signal.SIGKILL)
    started(tasks, besides=victim)
    tasks.write("release", "")
    assert direct.wait(job, TIMEOUT).result not in (None, victim)
    os.kill(stopped := two_without(victim).pop(), signal.SIGTERM)
    two_without(stopped)
    parent.kill()
    wait_for(lambda: not pids())


@pytest.mark.long
def test_a_process_that_a_task_forks_can_be_terminated(project, direct):
    project.write(
        "tasks.py",
        """
        import multiprocessing, time
        import jobboard

        app = jobboard.App()

        def spin(started):
            started.set()
            deadline = time.monotonic() + 10
            while time.monotonic() < deadline:
                pass

        @app.task
        def fork(wait):
            context = multiprocessing.get_context("fork")
            started = context.Event()
            child = context.Process(target=spin, args=(started,))
            child.start()
            if wait:
                started.wait()
            child.terminate()
            child.join()
            return child.exitcode
        """,
    )
    jobs = [direct.post("fork", {"wait": wait}) for wait in (True, False)]
    assert project.run(*WORKER, "tasks", "--until-idle", "0")[0] == 0
    assert [direct.get(job).result for job in jobs] == [-signal.SIGTERM] * 2


@pytest.mark.long
@pytest.mark.proof
def test_child_processes_keep_the_patching_of_their_parent(project, direct):
    project.write("tasks.py", "import jobboard, socket\napp = jobboard.App()\napp.task(name='t')(lambda: str(socket.socket))")
    job = direct.post("t")
    status, output = project.run("-m", "gevent.monkey", "--module", "jobboard", "tasks", "--processes", "2", "--until-idle", "0")
    assert status == 0 and "gevent" in direct.get(job).result, output


@pytest.mark.long
@pytest.mark.proof
@pytest.mark.parametrize(
    ("command", "first_line"),
    [
        (WORKER, "from gevent import monkey; monkey.patch_all()"),
        (("-c", "import eventlet; eventlet.monkey_patch(); import jobboard.__main__"), ""),
    ],
)
def test_patching_in_the_app_or_in_the_command(project, direct, command, first_line):
    app = "import jobboard, socket\napp = jobboard.App()\napp.task(name='t')(lambda: str(socket.socket))"
    project.write("tasks.py", f"{first_line}\n{app}")
    job = direct.post("t")
    status, output = project.run(*command, "tasks", "--until-idle", "0")
    assert status == 0 and re.search("gevent|eventlet", direct.get(job).result), output


def test_an_unhandled_sighup_ends_the_worker_and_blames_no_job(tasks, direct):
    job = direct.post("hold")
    worker = tasks.start(*WORKER, "tasks", "--ttl", "1h")
    started(tasks)
    worker.send_signal(signal.SIGHUP)
    assert worker.wait(TIMEOUT) == 128 + signal.SIGHUP
    job = direct.get(job)
    assert (job.state, job.failures, job.last_progress) == ("UNCLAIMED", 0, None)


@pytest.mark.long
def test_a_forked_child_shares_neither_connections_nor_claims(project, direct):
    project.write(
        "forks.py",
        """
        import asyncio, os, sys, warnings
        import jobboard

        warnings.simplefilter("ignore", DeprecationWarning)
        client, other = jobboard.Client(), jobboard.AsyncClient()
        client.post("parent"), client.post("child")
        asyncio.run(other.count())
        with client.session() as session:
            (claim,) = session.claim_next(name="parent")
            child = os.fork()
            for number in range(100):
                assert client.post("x", [child, number]).details == [child, number]
            assert asyncio.run(other.post("x", child)).details == child
            if not child:
                assert not session.holds(claim)
                (own,) = session.claim_next(name="child")
                assert own.session != claim.session and own.owner != claim.owner
                sys.exit()
            assert os.waitpid(child, 0)[1] == 0
            assert session.holds(claim) and client.count("claimed") == 1
            client.consume(claim)
        """,
    )
    assert project.run("forks.py") == (0, "")
    assert direct.count() == 203


@pytest.mark.long
@pytest.mark.parametrize("patch", ["import eventlet; eventlet.monkey_patch()", "from gevent import monkey; monkey.patch_all()"])
def test_green_threads(project, direct, patch):
    project.write(
        "green.py",
        f"""
        {patch}
        import sys, threading
        import jobboard
        from jobboard._cli import main
        from jobboard._core import calls, sessions
        from jobboard._nodes import TIMEOUT, wait_for

        app, everyone = jobboard.App(), threading.Barrier(20)
        sessions.Pause = lambda _: calls.Pause(0.1)

        @app.task
        def meet(number):
            everyone.wait(TIMEOUT)
            # Heartbeats are answered while another thread waits for a job.
            ledger = jobboard.current()._state.session._keeper.get().state.ledger
            wait_for(lambda before=ledger.expires: ledger.expires > before)
            return app.client.using(board=app.client.board + "-b").post("echo", jobboard.current().job.details).details["number"]

        handles = [meet.post(number) for number in range(20)]
        status = main(["__main__", "--concurrency", "21", "--ttl", "1h", "--until-idle", "0"])
        assert [handle.result(0) for handle in handles] == list(range(20))
        sys.exit(status)
        """,
    )
    status, output = project.run("green.py")
    assert status == 0 and "WARNING" not in output, output


def test_the_plugin_gives_each_test_its_own_board(project):
    project.write(
        "test_user.py",
        """
        import jobboard, pytest

        app = jobboard.App(board="production", urls="production.invalid")

        @app.task(board="other")
        def double(number):
            return 2 * number

        @pytest.mark.parametrize("number", [1, 2])
        def test_double(job_board, number):
            handle = double.post(number)
            job_board.run_until_idle(app)
            assert handle.result(0) == 2 * number and job_board.client.status().complete == 1
        """,
    )
    status, output = project.run("-m", "pytest", "-q")
    assert status == 0 and "2 passed" in output, output


def test_a_local_cluster_uses_the_program_and_ends_the_processes_that_it_is_given():
    with LocalCluster() as cluster:
        cluster.kill(1)
        cluster.program = "false"
        with pytest.raises(Unavailable, match="node 1 exited with 1"):
            cluster.start()
        cluster.processes[1] = given = subprocess.Popen(["sleep", "3600"])
    assert given.returncode == -signal.SIGKILL
