"""What jobboard adds to Django's tasks. Django is set up once in a process, so each test is a script."""

import re
import textwrap

import pytest

pytest.importorskip("django.tasks", reason="Django 6 needs Python 3.12")
pytestmark = pytest.mark.long

SETTINGS = """
    SECRET_KEY = "test"
    INSTALLED_APPS = ["jobboard.django", "shop"]
    DATABASES = {name: {"ENGINE": "django.db.backends.sqlite3", "NAME": f"{name}.db"} for name in ("default", "other")}
    TASKS = {
        "default": {"BACKEND": "jobboard.django.JobboardBackend", "QUEUES": ["default", "mail"]},
        "eager": {"BACKEND": "jobboard.django.JobboardBackend", "OPTIONS": {"ON_COMMIT": True, "CONVERT": True}},
        "now": {"BACKEND": "django.tasks.backends.immediate.ImmediateBackend"},
    }
"""
IMPORTS = """
import asyncio, contextlib, dataclasses, datetime, decimal, functools, io, logging, math, os, threading
import django, jobboard, pytest
django.setup()
from asgiref.sync import sync_to_async
from django import tasks
from django.db import connection, connections, transaction
from django.tasks import default_task_backend, signals
from django.tasks.exceptions import InvalidTask, TaskResultDoesNotExist
from django.utils import translation
from jobboard._worker.runners import Runners
from jobboard.django import task
"""
HELPERS = """
from jobboard.testing import TestBoard
board = TestBoard(os.environ["JOBBOARD_URL"]).__enter__()
finished = []
signals.task_finished.connect(lambda task_result, **_: finished.append(task_result), weak=False)

def run(*results):
    board.run_until_idle(default_task_backend.app)
    for result in results:
        result.refresh()
    return results[0] if len(results) == 1 else results

def outcome(result):
    return result.status, result.attempts, [error.exception_class for error in result.errors]
"""


@pytest.fixture
def check(project, job_board, monkeypatch):
    monkeypatch.setenv("DJANGO_SETTINGS_MODULE", "settings")
    project.write("settings.py", SETTINGS)
    project.write("shop/__init__.py", "")

    def run(script):
        project.write("script.py", IMPORTS + HELPERS + textwrap.dedent(script))
        status, output = project.run("script.py")
        assert status == 0, output

    return run


def test_retries_and_their_results(check):
    check("""
        charges = []

        @task(takes_context=True, retry_on=ConnectionError, backoff=0)
        def flaky(context):
            jobboard.current().step("charge", lambda: charges.append(1))
            if context.attempt < 3:
                raise ConnectionError
            return len(context.task_result.errors)

        assert outcome(result := run(flaky.enqueue())) == ("SUCCESSFUL", 3, [ConnectionError] * 2)
        assert (result.return_value, charges, [each.id for each in finished]) == (2, [1], [result.id])
        assert outcome(run(flaky.using(max_failures=2).enqueue())) == ("FAILED", 2, [ConnectionError] * 2)
        assert outcome(finished[-1]) == ("FAILED", 2, [ConnectionError] * 2) and len(finished) == 2

        @task(max_failures=3, backoff=0, reject_on=KeyError)
        async def fails(how):
            if how == "unstorable":
                return {1}
            if how == "counted":
                raise jobboard.Retry(0, failure=True) from OSError()
            raise {"listed": KeyError(), "rejected": jobboard.Reject("no"), "later": jobboard.Retry(3600, failure=True)}[how]

        results = run(*map(fails.enqueue, ["unstorable", "counted", "listed", "rejected", "later"]))
        assert list(map(outcome, results)) == [
            ("FAILED", 1, [TypeError]),
            ("FAILED", 3, [OSError] * 3),
            ("FAILED", 1, [KeyError]),
            ("FAILED", 1, [jobboard.Reject]),
            ("READY", 1, [jobboard.Retry]),
        ]
        assert len(finished) == 6

        @tasks.task(takes_context=True)
        def polls(context):
            if context.attempt == 1:
                raise jobboard.Retry(0)

        assert outcome(run(polls.enqueue())) == ("SUCCESSFUL", 2, [])
    """)


def test_options_of_jobs_and_commits(check):
    check("""
        @tasks.task
        def add(a=1, b=2):
            return a + b

        @task(queue_name="mail", timeout=60, tags=iter(["x"]))
        def send(follow_up=False):
            if follow_up:
                jobboard.current().post(send)

        first = add.using(key="k", group="g").enqueue(5)
        assert add.using(key="k").enqueue(6).id == first.id and add.client.get(first.id).group == "g"
        with pytest.raises(ZeroDivisionError), transaction.atomic():
            lost = add.using(on_commit=True).enqueue()
            1 / 0
        with transaction.atomic():
            kept, same = add.using(backend="eager").enqueue(7), add.using(on_commit=True, key="k").enqueue()
            last, promised = add.using(on_commit=True, after=[kept, same]).enqueue(), kept.id
            with transaction.atomic("other"):
                other = add.using(on_commit="other").enqueue()
                assert add.client.count() == 1
            assert other.enqueued_at and (kept.status, kept.args, kept.enqueued_at) == ("READY", [7], None)
        assert (kept.id, same.id, add.client.count()) == (promised, first.id, 4) and kept.enqueued_at
        assert set(add.client.get(last.id).after) == {kept.id, first.id}
        with pytest.raises(TaskResultDoesNotExist):
            lost.refresh()

        job = send.client.get(run(send.enqueue(True)).id)
        follow_up = send.client.get(job.follow_ups[0])
        assert (follow_up.state, follow_up.tags, follow_up.max_run, job.max_run) == ("COMPLETE", ("x",), None, None)

        def scheduled(name):
            return add.get_result(board.run_schedule(default_task_backend.app, name).uuid)

        add.schedule(every=3600).set(3, b=4)
        assert scheduled(add.module_path).return_value == 7
        add.client.set_schedule("plain", jobboard.NewJob(add.module_path, {"a": 10, "b": 20}), every=3600)
        assert scheduled("plain").return_value == 30
        for details in ({"args": [10], "b": 20}, {"args": "10"}, [10]):
            job = add.client.post(add.module_path, details)
            assert outcome(run(add.get_result(job.uuid))) == ("FAILED", 1, [jobboard.Reject])

        def plain():
            pass

        for unreachable in (tasks.task(plain), task(add.func, timeout=1)):
            with pytest.raises(InvalidTask):
                unreachable.enqueue()
        for option, text in (("timeout", "where add is defined"), ("grop", "unknown option")):
            with pytest.raises(TypeError, match=text):
                add.using(**{option: 1})
        assert send.using(backend="now", queue_name="default", key="k").enqueue().status == "SUCCESSFUL"

        if django.VERSION >= (6, 1):
            import pickle

            assert tasks.task(timeout=60)(plain).options == {"timeout": 60}
            assert pickle.loads(pickle.dumps(send.using(key="k"))) == send.using(key="k") != send
    """)


def test_conversion(check):
    check("""
        @dataclasses.dataclass
        class Bill:
            total: decimal.Decimal
            due: datetime.date

        @task(convert=True, takes_context=True)
        def bill(context: tasks.TaskContext, due: datetime.date, /, *items: decimal.Decimal, **more: decimal.Decimal) -> Bill:
            return Bill(sum([*items, *more.values()]), due + datetime.timedelta(1))

        @task
        def year(day: datetime.date):
            return day.year

        day, cent = datetime.date(2030, 1, 1), decimal.Decimal("0.01")
        result = run(bill.enqueue(day, cent, cent, tip=cent))
        assert result.return_value == finished[0].return_value == Bill(3 * cent, day.replace(day=2))
        assert result.args == ["2030-01-01", "0.01", "0.01"]
        with pytest.raises(jobboard.errors.InvalidArgument, match="due"):
            bill.enqueue("soon")
        misfit = run(bill.get_result(bill.client.post(bill.module_path, {"args": ["soon"]}).uuid))
        assert outcome(misfit) == ("FAILED", 1, [jobboard.Reject]) and "due" in misfit.errors[0].traceback

        with pytest.raises(TypeError, match="convert=True"):
            year.enqueue(day)
        result = year.using(backend="eager").enqueue(day)
        board.run_until_idle(tasks.task_backends["eager"].app)
        assert run(result).return_value == 2030
    """)


def test_hooks_coroutines_and_what_runs_share(check):
    check("""
        seen, loops, used = [], set(), []

        def register():
            @default_task_backend.app.on_post
            def stamp(post):
                post.details["tenant"] = "acme"

            @default_task_backend.app.middleware
            def watch(context):
                try:
                    yield
                except Exception as error:
                    seen.append((context.job.details["tenant"], type(error)))
                    raise

        thread = threading.Thread(target=register)
        thread.start()
        thread.join()

        @task
        def speak(language):
            before = translation.get_language()
            translation.activate(language)
            return before

        assert [result.return_value for result in run(speak.enqueue("de"), speak.enqueue("fr"))] == ["en-us"] * 2
        assert outcome(run(speak.enqueue())) == ("FAILED", 1, [TypeError]) and seen == [("acme", TypeError)]

        def query():
            connection.ensure_connection()
            used.append(connections["default"])

        @task
        async def reads():
            loops.add(asyncio.get_running_loop())
            await sync_to_async(query)()

        @task
        def hidden():
            return reads.func()

        assert {result.status for result in run(reads.enqueue(), reads.enqueue(), hidden.enqueue())} == {"SUCCESSFUL"}
        assert len(loops) == 1 and [each.connection for each in used] == [None] * 3

        # The timeout must not strike before Django has called the task.
        def activity(runners, work, real=Runners.activity):
            found = real(runners, work)
            return found._replace(began=math.inf) if work.timeout == 0.1 and not entered.is_set() else found

        entered, Runners.activity = threading.Event(), activity

        @task(timeout=0.1)
        async def slow():
            entered.set()
            await hangs.func(False)

        @task
        async def hangs(cancel):
            try:
                if cancel:
                    await asyncio.to_thread(hangs.client.cancel, jobboard.current().job.uuid)
                await asyncio.Event().wait()
            except asyncio.CancelledError:
                seen.append("cancelled")
                raise

        late, cancelled = run(slow.enqueue(), hangs.enqueue(True))
        assert outcome(late) == ("FAILED", 1, [TimeoutError]) and outcome(cancelled) == ("FAILED", 1, [jobboard.JobFailed])
        assert seen[1:] == ["cancelled"] * 2

        parent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"

        @task
        def forwards():
            return speak.client.get(speak.enqueue("de").id).traceparent

        assert run(forwards.using(traceparent=parent).enqueue()).return_value == parent
    """)


@pytest.mark.proof
def test_the_supervised_command(check, project, job_board):
    project.write("settings.py", SETTINGS + '    DEBUG, TASKS["default"]["QUEUES"] = True, []\n    import os; os.chdir("/")\n')
    project.write("manage.py", "from django.core.management import execute_from_command_line\nexecute_from_command_line()")
    project.write(
        "shop/tasks.py",
        """
        import logging, os, threading
        from jobboard.django import task

        @task
        def greet():
            logging.getLogger(__name__).info("hello")
            return os.getpid()

        @task(isolated=True)
        def alone():
            return os.getppid()

        @task(timeout=0.5)
        def hangs():
            threading.Event().wait()

        @task(isolated=True)
        def crashes():
            os._exit(9)
        """,
    )
    names = ("greet", "alone", "crashes", "hangs")
    jobs = {name: job_board.client.post(f"shop.tasks.{name}", max_failures=1) for name in names}
    options = ["--board", job_board.name, "--concurrency", "1", "--until-idle", "0"]
    status, output = project.run("manage.py", "jobboard_worker", *options)
    assert status == 0 and output.count("jobboard.W001") == 1, output
    assert f"INFO shop.tasks [shop.tasks.greet {jobs['greet'].uuid}]: hello" in output
    assert len(re.findall("greet state=SUCCESSFUL", output)) == 1
    greet, alone, crashes, hangs = map(job_board.client.get, jobs.values())
    assert greet.result["return_value"] == alone.result["return_value"] != project.processes[-1].pid
    assert (crashes.state, crashes.last_failure) == ("TRASHED", "the process exited with code 9")
    assert hangs.state == "TRASHED" and "in hangs" in hangs.last_failure and "TimeoutError" in hangs.last_failure


def test_constant_keys_dict_keys_and_the_text_of_a_failure(check):
    check("""
        @task(key="report")
        def report(user):
            raise LookupError(f"no user {user}\\nat all")

        first = report.enqueue(7)
        assert report.using(priority=9).enqueue(7).id == first.id
        with pytest.raises(jobboard.errors.Duplicate, match="constant key"):
            report.enqueue(8)
        with pytest.raises(jobboard.errors.InvalidArgument, match="key of type int"):
            report.enqueue({7: 20})
        assert outcome(run(first)) == ("FAILED", 1, [LookupError]) and first.errors[0].traceback.startswith("Traceback")
        assert report.client.get(first.id).last_failure.startswith("LookupError: no user 7\\nTraceback")
        assert jobboard.django.records._error("builtins.KeyError\\nTraceback").exception_class is KeyError
    """)
