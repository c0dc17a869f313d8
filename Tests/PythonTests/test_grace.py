"""The environment gives the grace period that a program or a command line leaves out."""

import argparse

import pytest
from jobboard import App, Worker
from jobboard._worker import command, worker

CASES = pytest.mark.parametrize(
    ("variable", "given", "seconds"), [("600s", None, 600), ("0s", None, 0), ("600s", 30, 30), ("", None, 30), ("soon", None, 30)]
)


@CASES
def test_a_worker_in_a_program(monkeypatch, variable, given, seconds):
    monkeypatch.setenv("JOBBOARD_WORK_DRAIN", variable)
    assert Worker(App(), **({"grace": given} if given else {}))._settings.grace == seconds


@CASES
def test_the_supervisor_that_kills_late_tasks(monkeypatch, variable, given, seconds):
    monkeypatch.setenv("JOBBOARD_WORK_DRAIN", variable)
    command.add_arguments(parser := argparse.ArgumentParser())
    options = parser.parse_args([f"--grace={given}"] if given else [])
    assert command.work(App, lambda: None, options, again=["worker"], supervise=lambda _, settings: settings.grace) == seconds


@pytest.mark.parametrize(("variable", "given", "warns"), [("1s", None, True), ("1s", 1, False), ("600s", None, False)])
def test_a_worker_warns_if_the_variable_has_shortened_its_grace(monkeypatch, caplog, variable, given, warns):
    monkeypatch.setenv("JOBBOARD_WORK_DRAIN", variable)
    monkeypatch.setattr(worker, "WorkerLoop", lambda _: argparse.Namespace(run=lambda: None))
    Worker(App(), **({"grace": given} if given else {})).run()
    assert ("JOBBOARD_WORK_DRAIN has shortened" in caplog.text) == warns
