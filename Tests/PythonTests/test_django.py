import os
import re

import pytest
from jobboard._nodes import wait_for

pytest.importorskip("django.tasks", reason="Django 6 needs Python 3.12")

SETTINGS = """
    import os
    SECRET_KEY = "test"
    INSTALLED_APPS = ["jobboard.django"]
    DATABASES = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}}
    TASKS = {"default": {"BACKEND": "jobboard.django.JobboardBackend", "QUEUES": [os.environ["JOBBOARD_BOARD"]]}}
"""


@pytest.fixture
def site(project, job_board, monkeypatch):
    monkeypatch.setenv("DJANGO_SETTINGS_MODULE", "mysite.settings")
    project.write("mysite/settings.py", SETTINGS)
    return project


@pytest.mark.long
def test_djangos_tests_of_its_immediate_backend(site):
    site.write("mysite/settings.py", SETTINGS.replace('os.environ["JOBBOARD_BOARD"]', ""))
    site.write(
        "suite.py",
        """
        import os, sys
        import django
        from django.core.management import call_command
        from django.tasks.backends import immediate
        from jobboard.django import JobboardBackend
        from jobboard.testing import TestBoard

        class Draining(JobboardBackend):
            def enqueue(self, task, args, kwargs):
                with TestBoard(os.environ["JOBBOARD_URL"]) as board:
                    result = super().enqueue(task, args, kwargs)
                    board.run_until_idle(self.app)
                    result.refresh()
                return result

        immediate.ImmediateBackend = Draining
        sys.path.insert(0, os.environ["DJANGO_TESTS"])
        django.setup()
        call_command("test", "tasks.test_immediate_backend")
        """,
    )
    assert os.path.isdir(os.environ.get("DJANGO_TESTS", "")), "Scripts/check-python fetches Django's tests"
    _, output = site.run("suite.py")
    # These demand that results and delays are not supported.
    expected = {"test_cannot_get_result", "test_cannot_refresh_result", "test_cannot_pass_run_after"}
    # Django 6.0 has 19 tests.
    assert re.search("Ran (19|20) tests", output), output
    assert set(re.findall(r"^(?:FAIL|ERROR): (\w+)", output, re.MULTILINE)) == expected, output


def test_the_worker_runs_only_tasks_and_results_can_be_read(site, direct):
    site.write("outsider.py", "open('imported', 'w')")
    site.write(
        "mysite/jobs.py",
        """
        import os
        from django.tasks import task

        @task(queue_name=os.environ["JOBBOARD_BOARD"])
        def divide(a, b):
            return a / b
        """,
    )
    site.write(
        "check.py",
        """
        import datetime, subprocess, sys
        import django
        django.setup()
        from django.tasks import default_task_backend
        from django.tasks.exceptions import TaskResultDoesNotExist
        from django.utils import timezone
        from mysite.jobs import divide

        good, bad = divide.using(priority=7).enqueue(6, b=3), divide.enqueue(1, 0)
        later = divide.using(run_after=timezone.now() + datetime.timedelta(hours=1)).enqueue(1, 1)
        client = default_task_backend.app.client
        client.abandon(client.claim(good.id), unstarted=True)
        subprocess.run([sys.executable, "-m", "django", "jobboard_worker", "--processes", "2", "--until-idle", "0"], check=True)
        good, bad, later = (divide.get_result(result.id) for result in (good, bad, later))
        assert (good.return_value, good.args, good.kwargs, good.task.priority, good.attempts) == (2, [6], {"b": 3}, 7, 1)
        assert (bad.status, bad.errors[0].exception_class, bad.attempts) == ("FAILED", ZeroDivisionError, 1)
        assert (later.status, later.attempts) == ("READY", 0) and later.task.run_after
        for missing in ("123", "0192f0c1-2f7a-4c3e-9d7b-5a1e0b6c4d21"):
            try:
                default_task_backend.get_result(missing)
            except TaskResultDoesNotExist:
                continue
            sys.exit(1)
        """,
    )
    others = [direct.post(name, {"args": ["touch imported"]}) for name in ("os.system", "outsider.run", "mysite.jobs.os", "x")]
    status, output = site.run("check.py")
    assert status == 0, output
    assert [direct.get(job).state for job in others] == ["UNCLAIMED"] * 4 and not (site.folder / "imported").exists()
    (good,) = direct.jobs(state="complete")
    assert good.priority == "HIGH"

    direct.configure(keep_complete=1)
    direct.consume(direct.claim(direct.post("newer")))
    wait_for(lambda: good not in direct.jobs(state="complete"))
    read = f"import django; django.setup(); from mysite.jobs import divide; print(divide.get_result('{good.uuid}').return_value)"
    assert site.run("-c", read) == (0, "2.0\n")
