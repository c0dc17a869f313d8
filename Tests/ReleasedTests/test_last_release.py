"""The programs in the last release's README, guides and examples run unchanged, and its libraries work with today's nodes."""

import os
import re
import signal
import subprocess
import sys
from contextlib import contextmanager, suppress
from pathlib import Path

import pytest
from Conformance.board import Board
from Conformance.driver import Driver
from Harness.cluster import Cluster, program
from Harness.suites import run_pytest
from jobboard._nodes import TIMEOUT, wait_for
from last_release import build_swift, compile_swift, unpack_whole, unpack_with_todays_libraries
from record_languages import drivers, suspend
from releases import LAST, load
from stored_languages import finish
from toolchains import output

pytestmark = pytest.mark.long

#: The release's own tests that take their programs from its pages and examples.
OF_PAGES = [
    "ManualTests/test_concepts.py",
    "ManualTests/test_front_page.py",
    "ManualTests/test_tabs.py::test_the_tabs_do_what_the_pages_say",
    "ManualTests/test_workflow_recipes.py",
    "PythonTests/test_framework_recipes.py",
    "PythonTests/test_strict_examples.py",
    "FlowTests/test_erasure_recipe.py",
    "FlowTests/test_test_clock.py::test_the_example_runs_a_year_of_a_subscription",
]
#: A file that starts with its name, the commands that use it, and what they print.
EXAMPLE = r"```python\n(# (\w+\.py)\n[^`]*)```\s*```sh\n([^`]*)```\s*This prints `([^`]*)`"
#: What Django's guide leaves to the reader, between its settings and its other examples.
DJANGO_PROJECT = """
import django.conf
DATABASES = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}}
django.conf.settings.configure(INSTALLED_APPS=INSTALLED_APPS, TASKS=TASKS, DATABASES=DATABASES)
django.setup()
import jobboard.django
from datetime import date
from decimal import Decimal
from types import SimpleNamespace
from django.db import transaction

Order = SimpleNamespace(objects=SimpleNamespace(create=lambda: SimpleNamespace(id=8)))
def charge(order_id): print("charge", order_id)
@jobboard.django.task(queue_name="mail")
def archive(order_id): print("archive", order_id)
@jobboard.django.task
def clean_up(days): ...
"""


@pytest.fixture(scope="module")
def tree(tmp_path_factory):
    return unpack_with_todays_libraries(tmp_path_factory.mktemp("programs"))


@pytest.fixture(scope="module")
def released(tmp_path_factory):
    """The release's own drivers. Swift's is part of its jobboard-lab, which JOBBOARD_RELEASED_LAB may name."""
    lab = Path(os.environ.get("JOBBOARD_RELEASED_LAB", "missing"))
    return drivers(lab, unpack_whole(tmp_path_factory.mktemp("release")))


@contextmanager
def running(*command, folder=None, **variables):
    """Afterwards it ends the command, with everything that it has left in the background."""
    variables["PATH"] = os.pathsep.join([str(Path(sys.executable).parent), os.environ["PATH"]])
    process = subprocess.Popen(command, cwd=folder, env=os.environ | variables, start_new_session=True)
    try:
        yield process
    finally:
        with suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()


def finished(client, job, worker):
    def has_ended():
        assert worker.poll() is None
        return (now := client.get(job)).state in ("COMPLETE", "TRASHED") and now

    return wait_for(has_ended, "the job's end")


def test_the_tabs_recipes_and_examples(tree, tmp_path):
    build_swift(tree / "Tests/ManualTests/programs/swift/ManualTabs.swift", tmp_path / "ManualTabs")
    # The release's tests look for that program beside the lab.
    variables = {"JOBBOARD_LAB": str(tmp_path / "jobboard-lab")}
    outcomes = run_pytest(["-m", "not proof", *(f"Tests/{each}" for each in OF_PAGES)], tree, variables, tmp_path)
    assert {f"Tests/{each}".partition("::")[0] for each in OF_PAGES} == {test.partition("::")[0] for test in outcomes}
    assert {test: text for test, (outcome, text) in outcomes.items() if outcome != "passed"} == {}


def test_the_python_guide(tree, job_board, tmp_path, capfd):
    examples = re.findall(EXAMPLE, (tree / "Docs/Python.md").read_text())
    assert examples
    for text, name, commands, printed in examples:
        (tmp_path / name).write_text(text)
        with running("bash", "-ec", commands, folder=tmp_path) as shell:
            assert shell.wait(TIMEOUT) == 0
        assert capfd.readouterr().out == f"{printed}\n"


@pytest.mark.usefixtures("job_board")
def test_the_taskflow_guide(tree, capfd):
    text = re.search(r"```python\n(.*?)```", (tree / "Docs/TaskFlow.md").read_text(), re.DOTALL)[1]
    text, count = re.subn(r"127\.0\.0\.1:7301", os.environ["JOBBOARD_URL"].partition("://")[2], text)
    assert count == 1
    with running(sys.executable, "-c", text) as example:
        assert example.wait(TIMEOUT) == 0
    assert capfd.readouterr().out == "resize CLAIMED\n"


def test_the_django_guide(tree, tmp_path, capfd):
    pytest.importorskip("django")
    settings, *examples = re.findall(r"```python\n(.*?)```", (tree / "Docs/Django.md").read_text(), re.DOTALL)
    # The guide's invoice is a stub, but must return what its annotation says.
    examples = [text.replace("-> Decimal: ...", "-> Decimal: return Decimal(1)") for text in examples]
    work = "from shop import *; ship.using(queue_name='mail').enqueue(9)\n"
    work += "jobboard.Worker(default_task_backend.app, until_idle=2).run()"
    with Cluster(program()) as cluster:
        settings = settings.replace("node1:7301,node2:7301,node3:7301", cluster.start().url())
        (tmp_path / "shop.py").write_text("\n".join(["INSTALLED_APPS = []", settings, DJANGO_PROJECT, *examples]))
        with running(sys.executable, "-c", work, folder=tmp_path) as project:
            assert project.wait(TIMEOUT) == 0
    assert sorted(capfd.readouterr().out.splitlines()) == ["archive 7", "archive 9", "charge 9"]


def test_the_python_worker_without_a_library(tree, job_board):
    client = job_board.client
    with running(sys.executable, tree / "Examples/Workers/worker.py", "ada", client.urls[0], client.board) as worker:
        job = finished(client, client.post("resize", {"width": 640}), worker)
    assert (job.state, job.result) == ("COMPLETE", {"ok": True})


def test_the_shell_worker_without_a_library(tree, job_board):
    client = job_board.client
    command = ["bash", tree / "Examples/Workers/worker.sh", "ada", "grep", "-q", "640"]
    with running(*command, JOBBOARD_HTTP=client.urls[0], JOBBOARD_BOARD=client.board) as worker:
        good, bad = (finished(client, client.post("resize", {"width": width}, max_failures=1), worker) for width in (640, 0))
    assert (good.state, bad.state, bad.last_failure) == ("COMPLETE", "TRASHED", "exit code 1")


@pytest.mark.parametrize("module", ["Examples/Go", "Tests/GoTests/manual"])
def test_the_go_guide_and_example(tree, module):
    assert "--- PASS" in output("go", "test", "-v", "-count=1", "-skip=Renamed", "./...", folder=tree / module)


def test_the_typescript_guide_and_example(tree):
    output(tree / "Scripts/check-typescript", "build")
    tests = sorted(tree.glob(".build-clients/typescript/out/Examples/TypeScript/*.test.js"))
    assert tests
    output("node", "--test", *tests, folder=tree)


def test_the_swift_examples(tree, tmp_path):
    compile_swift("-typecheck", tree / "Examples/Subscription/Subscription.swift")
    compile_swift("-typecheck", tree / "Examples/Thumbnails/Sources/Thumbnails/Thumbnails.swift")
    hello = build_swift(tree / "Examples/HelloJobboard/Sources/HelloJobboard/HelloJobboard.swift", tmp_path / "hello")
    with Cluster(program()) as cluster:
        assert cluster.start().succeed(cluster.addresses, program=hello).stdout.count("is COMPLETE") == 3


@pytest.mark.parametrize("is_finalized", [False, True], ids=["before finalizing", "after finalizing"])
@pytest.mark.parametrize("language", ["python", "typescript", "go", *["swift"] * ("JOBBOARD_RELEASED_LAB" in os.environ)])
def test_a_released_library_finishes_workflows_and_begins_others(released, language, is_finalized):
    expected = load(LAST / "programs/languages.expected.json.xz")
    with Cluster.stored(program(), LAST / "programs/languages.tar.xz") as cluster:
        cluster.start()
        if is_finalized:
            cluster.succeed("upgrade", "finalize", "--yes")
        ends = finish(cluster, lambda board: Driver(language, board, **released[language]), expected["waiting"])
        assert ends == expected["finished"]
        with Driver(language, Board(cluster), **released[language], DRIVER_STRICT="1") as worker:
            begun = suspend(worker.work())
        assert {name: each["run"] for name, each in begun.items()} == {name: expected["waiting"][name]["run"] for name in begun}
