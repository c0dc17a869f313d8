"""What Django's startup leaves in the process that becomes the supervisor."""

import os
import signal
import textwrap

import pytest
from jobboard._nodes import TIMEOUT, free_port, wait_for

pytest.importorskip("django.tasks", reason="Django 6 needs Python 3.12")
long = pytest.mark.long

SETTINGS = """
    import atexit, os, shutil, tempfile, threading, time
    SECRET_KEY, INSTALLED_APPS = "test", ["shop.Config", "jobboard.django"]
    TASKS = {"default": {"BACKEND": "jobboard.django.JobboardBackend", "QUEUES": []}}
    LOGGING = {
        "version": 1,
        "formatters": {"named": {"format": "%(jobboard_name)s %(message)s"}},
        "handlers": {"file": {"class": "logging.FileHandler", "filename": "log", "formatter": "named"}},
        "root": {"handlers": ["file"], "level": "INFO"},
    }
    if "SCRATCH" not in os.environ:
        os.environ["SCRATCH"] = tempfile.mkdtemp(prefix="scratch", dir=".")
        atexit.register(shutil.rmtree, os.environ["SCRATCH"])
    # As an exporter of traces has.
    threading.Thread(target=time.sleep, args=(3600,), daemon=True).start()
"""
APP = """
    import atexit, fcntl, logging.handlers, os, queue, socket, threading, time, weakref
    from django.apps import AppConfig
    from django.tasks import task

    class Config(AppConfig):
        name = "shop"

        def ready(self):
            logging.handlers.QueueListener(queue.Queue()).start()
            STARTUP

    @task
    def look():
        return [os.getpid(), os.path.isdir(os.environ["SCRATCH"])]
"""
THREAD = "threading.Thread(target=time.sleep, args=(3600,), daemon=True).start()"


def start(project, board, startup, *options):
    project.write("settings.py", SETTINGS)
    project.write("shop/__init__.py", textwrap.dedent(APP).replace("STARTUP", startup))
    return project.start("-m", "django", "jobboard_worker", "--settings", "settings", "--board", board, *options)


def look(client):
    return client.wait(client.post("shop.look"), TIMEOUT).result["return_value"]


@pytest.mark.parametrize(("startup", "options"), [("pass", ()), pytest.param(THREAD, ("--keep-django",), marks=long)])
def test_the_supervisor_keeps_logging_and_runs_atexit_at_its_exit(project, direct, startup, options):
    worker = start(project, direct.board, startup, *options)
    pid, has_scratch = look(direct)
    assert has_scratch
    os.kill(pid, signal.SIGKILL)
    wait_for(lambda: f"None worker process {pid} has ended" in (project.folder / "log").read_text())
    worker.terminate()
    assert worker.wait(TIMEOUT) == 0
    assert not list(project.folder.glob("scratch*")) and "has ended" not in project.output


@long
@pytest.mark.parametrize(
    ("startup", "reason"),
    [
        ("self.server = socket.create_server(('127.0.0.1', PORT))", "a listening socket"),
        ("self.lock = open('lock', 'w'); fcntl.flock(self.lock, fcntl.LOCK_EX)", "a file lock"),
        (THREAD, "a thread"),
        ("os.makedirs('leader', exist_ok=True); atexit.register(os.rmdir, 'leader')", "an atexit handler (rmdir)"),
        ("open('pid', 'x').close(); self.end = weakref.finalize(self, os.remove, 'pid')", "a second process"),
    ],
)
def test_the_supervisor_gives_up_what_a_worker_process_needs_and_says_so(project, direct, startup, reason):
    worker = start(project, direct.board, startup.replace("PORT", str(free_port())))
    look(direct)
    assert len(os.listdir(f"/proc/{worker.pid}/task")) == 1
    worker.terminate()
    assert worker.wait(TIMEOUT) == 0
    warning = (project.folder / "log").read_text().splitlines()[0]
    assert reason in warning and "--keep-django" in warning


@long
def test_a_mistake_in_the_tasks_is_reported_once(project, direct):
    project.write("shop/tasks.py", "1 / 0")
    assert start(project, direct.board, "pass").wait(TIMEOUT) == 1
    assert project.output.count("ZeroDivisionError") == 1


@long
def test_a_stop_is_not_lost_while_the_supervisor_gives_up_django(project, direct):
    startup = "open('pid', 'x').close(); atexit.register(os.kill, os.getpid(), 15); atexit.register(os.remove, 'pid')"
    assert start(project, direct.board, startup, "--until-idle", "0").wait(TIMEOUT) == -signal.SIGTERM


@long
@pytest.mark.parametrize(("options", "threads"), [((), 3), (("--drop-django",), 1)])
def test_a_thread_from_an_import_is_named_unless_the_supervisor_drops_django(project, direct, options, threads):
    worker = start(project, direct.board, "pass", *options)
    look(direct)
    assert len(os.listdir(f"/proc/{worker.pid}/task")) == threads
    assert ("(sleep)" in project.output and "--drop-django" in project.output) == (not options)
    worker.terminate()
    assert worker.wait(TIMEOUT) == 0
