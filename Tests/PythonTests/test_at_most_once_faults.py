"""Tasks that must not start twice, while real processes die, stop and freeze."""

import contextlib
import os
import signal

import pytest
import test_supervision
import unruly
from jobboard._nodes import TIMEOUT

pytestmark = pytest.mark.long
site = test_supervision.site
NAMES = ["work.once", "awork.once", "work.once.isolated"]


def running(site, names=NAMES, gate="gate"):
    """Without a limit of failures, so that only the option keeps them from running again."""
    jobs = [site.client.post(name, {"gate": gate}) for name in names]
    for job in jobs:
        site.pid(job)
    return jobs


def signal_all(site, number):
    for pid in site.processes():
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


def assert_unknown(site, jobs):
    for job in jobs:
        job = site.client.wait(job, TIMEOUT)
        assert job.state == "TRASHED" and job.last_failure.startswith("outcome unknown: "), job.last_failure


def assert_only_a_restore_runs_them(site, jobs):
    site.open("gate")
    site.serving()
    assert_unknown(site, jobs)
    assert [len(site.pids(job)) for job in jobs] == [1] * len(jobs)
    for job in jobs:
        site.client.restore(job)
    assert [(site.client.wait(job, TIMEOUT).state, len(site.pids(job))) for job in jobs] == [("COMPLETE", 2)] * len(jobs)


@pytest.mark.parametrize("fault", ["killed", "stopped", "frozen"])
def test_a_worker_that_does_not_finish_leaves_an_unknown_outcome(site, fault):
    site.start(*(["--grace", "0.2"] if fault == "stopped" else ["--ttl", "4"]))
    jobs = running(site)
    if fault == "stopped":
        site.worker.terminate()
    else:
        signal_all(site, signal.SIGKILL if fault == "killed" else signal.SIGSTOP)
    assert_unknown(site, jobs)
    if fault == "frozen":
        # Its tasks finish, but too late.
        site.open("gate")
        signal_all(site, signal.SIGCONT)
        site.worker.terminate()
    site.worker.wait(TIMEOUT)
    site.start()
    assert_only_a_restore_runs_them(site, jobs)


@pytest.mark.parametrize("name", ["work.once", "work.once.isolated"])
def test_a_crash_does_not_make_it_run_again_alone(site, name):
    site.start()
    jobs = running(site, [name, "awork.once"] if name == "work.once" else [name])
    os.kill(site.pid(jobs[0]), signal.SIGSEGV)
    assert_unknown(site, jobs)
    assert_only_a_restore_runs_them(site, jobs)


def test_a_killed_leader_costs_no_outcome_and_the_next_one_knows_the_claim(project, replicated_job_board):
    site = test_supervision.Site(project, replicated_job_board.client)
    try:
        site.start("--grace", "0.2")
        finishing, interrupted = running(site, gate="early"), running(site, ["work.once"])
        busy = [site.client.post("work.once", {"seconds": 0.02}) for _ in range(40)]
        replicated_job_board.kill_leader()
        site.open("early")
        for job in finishing + busy:
            site.result(job)
            assert len(site.pids(job)) == 1
        site.worker.terminate()
        site.worker.wait(TIMEOUT)
        site.start()
        assert_only_a_restore_runs_them(site, interrupted)
    finally:
        unruly.kill_all(site.marker)
        print(project.output)
