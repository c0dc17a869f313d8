"""What a supervisor must not change for an app and its tasks: their files, programs, signals, cleanup and progress."""

import fcntl
import os
import shlex
import signal
import subprocess
import sys
import time

import pytest
import unruly
from jobboard._nodes import TIMEOUT, free_port, wait_for
from jobboard.testing import LocalCluster, TestBoard
from test_supervision import Site, needs_gil, site  # noqa: F401

# ruff: noqa: F811
long, proof = pytest.mark.long, pytest.mark.proof


def start_in_shell(site, line):
    """`line` has WORKER in place of the command."""
    line = line.replace("WORKER", f"exec {shlex.quote(sys.executable)} -m jobboard unruly --ttl 1h")
    with open(site.project.folder / "output", "a") as output:
        environment = os.environ | {unruly.MARKER: site.marker}
        site.worker = subprocess.Popen(["bash", "-c", line], cwd=site.project.folder, env=environment, stderr=output)
    site.project.processes.append(site.worker)


def test_the_supervisor_holds_nothing_that_a_django_app_opens(site):
    pytest.importorskip("django.tasks", reason="Django 6 needs Python 3.12")
    settings = """
        SECRET_KEY, INSTALLED_APPS = "test", ["metrics.Config", "jobboard.django"]
        TASKS = {"default": {"BACKEND": "jobboard.django.JobboardBackend", "QUEUES": []}}
    """
    app = f"""
        import atexit, fcntl, os, socket, threading, time
        from django.apps import AppConfig
        from django.tasks import task

        class Config(AppConfig):
            name = "metrics"

            def ready(self):
                self.server = socket.create_server(("127.0.0.1", {free_port()}))
                self.server.set_inheritable(True)
                self.lock = open("lock", "w")
                fcntl.flock(self.lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
                open("pid", "x").close()
                atexit.register(os.remove, "pid")
                threading.Thread(target=time.sleep, args=(3600,), daemon=True).start()

        @task
        def parent():
            return [len(os.listdir(f"/proc/{{os.getppid()}}/task")), open(f"/proc/{{os.getppid()}}/cmdline").read()]
    """
    site.project.write("settings.py", settings)
    site.project.write("metrics/__init__.py", app)
    site.project.write("manage.py", "from django.core.management import execute_from_command_line\nexecute_from_command_line()")
    job, options = site.post("metrics.parent"), ["--settings", "settings", "--board", site.client.board, "--until-idle", "0"]
    status, output = site.project.run("manage.py", "jobboard_worker", *options)
    assert status == 0, output
    threads, command = site.result(job)["return_value"]
    assert threads == 1 and "manage.py\0jobboard_worker" in command


@pytest.fixture(scope="module")
def secure():
    with LocalCluster(secure=True) as nodes:
        yield nodes


@pytest.mark.parametrize(
    "line",
    [
        "WORKER --token-file <(cat {token}) --tls-ca <(cat {ca})",
        pytest.param(
            "mkfifo ca; cat {ca} >ca & JOBBOARD_TLS_CA=ca JOBBOARD_TOKEN_FILE=/dev/stdin WORKER < <(cat {token})", marks=long
        ),
    ],
)
def test_credentials_from_pipes_reach_every_process(project, secure, request, line):
    with TestBoard(secure) as board:
        site = Site(project, board.client)
        request.addfinalizer(lambda: unruly.kill_all(site.marker))
        token = secure.add_token(board.name, "work", boards=[board.name])
        start_in_shell(site, line.format(token=token, ca=secure.tls_ca))
        # This takes the supervisor, a replacement and isolated processes.
        site.crash_beside_others("segfault", "SIGSEGV")


def test_a_pipe_without_a_token_gets_one_line(site):
    start_in_shell(site, "WORKER --token-file /dev/stdin < <(true)")
    assert site.worker.wait(TIMEOUT) == 2
    assert "token file /dev/stdin must contain" in site.project.output and site.project.output.count("\n") == 1


def test_tasks_get_the_descriptors_that_the_worker_was_given(site):
    site.project.write("given", "text")
    start_in_shell(site, "WORKER 42<given")
    assert [site.result(site.post(f"read_descriptor{kind}", number=42)) for kind in ("", ".isolated")] == ["text"] * 2


@pytest.mark.parametrize(("options", "survivors"), [((), 3), (("--max-jobs-per-process", "1"), 1)], ids=["exit", "replacement"])
def test_programs_outlive_a_clean_exit_but_only_detached_ones_a_replacement(site, options, survivors):
    job = site.post("leave_programs")
    site.start("--until-idle", "0", *options)
    assert site.worker.wait(TIMEOUT) == 0
    assert len(site.processes()) == survivors and (site.result(job) in site.processes()) == (not options)
    assert ("has left programs running" in site.project.output) == (not options)


@pytest.mark.parametrize(
    ("kind", "how"), [("", "kill"), pytest.param("", "interrupt", marks=long), pytest.param(".isolated", "raise", marks=long)]
)
def test_a_task_that_signals_its_own_process_stops_the_worker(site, kind, how):
    site.start()
    job = site.running(f"signal_itself{kind}", how=how, gate="gate")
    site.wait_for_log("stopping")
    site.open("gate")
    assert site.worker.wait(TIMEOUT) == 0
    site.result(job)
    assert "has signalled its own process" in site.project.output and "left programs" not in site.project.output


def assert_goes_on(site):
    # A worker that is stopping may still take the first.
    for _ in range(2):
        site.serving()
        site.let_pass(0.3)
    assert site.worker.poll() is None


@pytest.mark.parametrize("kind", [".isolated", pytest.param("", marks=long)])
def test_a_task_that_signals_its_process_group_does_not_stop_the_worker(site, kind):
    site.start()
    for how in ("killpg", "killpg by id", "kill", "kill by id"):
        assert site.result(site.post(f"signal_programs{kind}", how=how)) in (-signal.SIGTERM, -signal.SIGINT)
    assert_goes_on(site)


@long
def test_neither_a_signal_that_a_task_handles_nor_its_keyboard_interrupt_stops_the_worker(site):
    site.start()
    assert site.result(site.post("handle_own_signal.isolated")) == [signal.SIGTERM]
    site.result(site.post("interrupt_once"))
    assert_goes_on(site)
    assert "has raised KeyboardInterrupt" in site.project.output


@long
def test_a_program_that_outlives_its_coroutine_is_logged(site):
    site.start()
    site.assert_trashed(tidy := site.post("await_program.timed", tidily=True), "timeout of 1 s")
    timed, cancelled = site.post("await_program.timed"), site.post("await_program", shell=True)
    site.assert_trashed(timed, "timeout of 1 s")
    site.client.cancel(cancelled)
    for job in (timed, cancelled):
        site.wait_for_log(f"{job.uuid} was stopped, but its program")
    assert f"{tidy.uuid} was stopped" not in site.project.output


@long
@proof
def test_sigterm_from_outside_replaces_the_only_process_and_spares_its_tasks(site):
    site.start()
    jobs = [site.running(name, gate="gate") for name in ("work", "tidy.isolated")]
    for job in jobs:
        os.kill(site.pid(job), signal.SIGTERM)
    site.wait_for_log("stopping")
    site.open("gate")
    assert [site.result(job)["pid"] for job in jobs] == [site.pid(job) for job in jobs]
    assert site.serving() != site.pid(jobs[0])


@pytest.mark.parametrize("end", ["timeout", pytest.param("cancel", marks=[long, proof]), pytest.param("grace", marks=long)])
def test_isolated_tasks_and_their_programs_clean_up(site, end):
    site.start("--grace", "0")
    kind = ".timed.isolated" if end == "timeout" else ".isolated"
    thread, coroutine = jobs = [site.running(name + kind) for name in ("tidy", "ahang")]
    if end == "grace":
        site.worker.terminate()
        assert site.worker.wait(TIMEOUT) == 0
        assert {(job.state, job.failures) for job in map(site.client.get, jobs)} == {("UNCLAIMED", 0)}
    for job in jobs:
        if end == "timeout":
            site.assert_trashed(job, "timeout of 1 s")
        elif end == "cancel":
            site.client.cancel(job)
        site.wait_for_end(site.pid(job))
    wait_for(lambda: len(site.processes()) <= 2)
    assert site.pids(thread, "cleaned:True") and site.pids(coroutine, "cleaned") and (site.project.folder / "trapped").exists()


@long
def test_an_isolated_task_cleans_up_under_gevent(site):
    site.start(python=("-m", "gevent.monkey", "--module", "jobboard"))
    site.assert_trashed(job := site.post("tidy.timed.isolated"), "timeout of 1 s")
    assert site.pids(job, "cleaned:True")


@long
def test_the_program_of_a_thread_can_clean_up_after_the_grace_period(site):
    site.start("--grace", "0")
    site.running("tidy")
    site.worker.terminate()
    assert site.worker.wait(TIMEOUT) == 0
    assert (site.project.folder / "trapped").exists() and not site.processes()


def test_a_suspect_with_the_mark_of_0_3_0_runs_isolated_and_gets_time_to_notice_a_cancel(site):
    job = site.post("poll")
    site.client.extend(claim := site.client.claim(job), progress={"$crashes": 1, "progress": None})
    site.client.abandon(claim)
    site.start()
    assert site.pid(job) != site.serving()
    site.client.cancel(job)
    site.wait_for_end(site.pid(job))
    assert site.pids(job, "cleaned")


@long
def test_a_task_that_has_consumed_its_job_runs_to_its_end_in_isolation_or_with_the_gil(site):
    site.start("--grace", "0")
    isolated = site.running("consume_first.isolated", gate="gate")
    site.let_pass(2)
    with open(site.project.folder / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        blocker = site.running("consume_first", lock="lock")
        site.let_pass(4)
    site.open("gate")
    wait_for(lambda: site.pids(isolated, "finished") and site.pids(blocker, "finished"))


@long
@needs_gil
def test_a_cancelled_task_that_holds_the_gil_has_the_grace_period(site):
    site.start("--grace", "5")
    job, before = site.running("hold_gil"), time.monotonic()
    site.client.cancel(job)
    site.wait_for_end(site.pid(job))
    assert time.monotonic() - before >= 5
    site.wait_for_log("unresponsive when a job was cancelled")


@long
def test_a_job_that_keeps_losing_claims_is_the_only_one_in_all_processes(site):
    site.client.configure(first_backoff=0)
    suspect = site.post("work", gate="second")
    for _ in range(2):
        site.client.claim(suspect, lease=0.1)
        wait_for(lambda: site.client.get(suspect).state == "UNCLAIMED")
    held = site.client.claim(suspect, lease=3600)
    site.start("--processes", "2", "--concurrency", "1")
    site.wait_for_log("is serving", 2)
    earlier = site.running("work", gate="first")
    site.client.abandon(held)
    site.let_pass(1)
    assert not site.pids(suspect)
    site.open("first")
    assert site.pid(suspect) != site.result(earlier)["pid"]
    later = site.post("work")
    site.let_pass(1)
    assert not site.pids(later)
    site.open("second")
    site.result(later)


def test_a_crash_leaves_the_progress_and_the_checkpoint_to_the_task(site):
    site.start()
    jobs = [site.running("resume", checkpoint=checkpoint, gate="gate") for checkpoint in (None, "step", {"own": 1})]
    os.kill(crashed := site.pid(jobs[0]), signal.SIGKILL)
    wait_for(lambda: all(len(site.pids(job)) == 2 for job in jobs))
    plain, with_steps, with_checkpoint = map(site.client.get, jobs)
    assert plain.last_progress == with_steps.last_progress == {"row": 7} and with_checkpoint.checkpoint == {"own": 1}
    site.open("gate")
    results = [site.result(job) for job in jobs]
    assert [(each["last_progress"], each["checkpoint"]) for each in results] == [
        ({"row": 7}, each) for each in (None, 1, {"own": 1})
    ]
    assert len({crashed, site.serving(), *(each["pid"] for each in results)}) == 5
