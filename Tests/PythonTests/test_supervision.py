"""What jobboard-worker does about tasks that hang, crash, leak or outlast it, in real processes."""

import fcntl
import sys
from pathlib import Path
from uuid import uuid4

import pytest
import unruly
from jobboard import NewJob
from jobboard._nodes import TIMEOUT, free_port, wait_for
from jobboard.testing import LocalCluster, TestBoard

long = pytest.mark.long
needs_gil = pytest.mark.skipif(not getattr(sys, "_is_gil_enabled", lambda: True)(), reason="no task can stop the other threads")


class Site:
    """A worker for the tasks of unruly.py. Jobs have max_failures=1, so that any blame trashes them."""

    def __init__(self, project, client):
        self.project, self.client, self.marker = project, client, uuid4().hex
        project.write("unruly.py", Path(unruly.__file__).read_text())

    def start(self, *options, app="unruly", python=("-m", "jobboard")):
        self.worker = self.project.start(*python, app, "--ttl", "1h", *options, **{unruly.MARKER: self.marker})

    def post(self, name, **details):
        return self.client.post(name, details, max_failures=1)

    def running(self, name, **details):
        """Returns the job once it has begun."""
        self.pid(job := self.post(name, **details))
        return job

    def pids(self, job, event="began"):
        return [note.pid for note in unruly.notes(self.project.folder) if note[:2] == (job.uuid, event)]

    def pid(self, job):
        """The process of its first run."""
        return wait_for(lambda: self.pids(job), job)[0]

    def open(self, gate):
        self.project.write(gate, "")

    def result(self, job):
        job = self.client.wait(job, TIMEOUT)
        assert (job.state, job.failures, job.lost_claims) == ("COMPLETE", 0, 0), job.last_failure
        return job.result

    def serving(self):
        """The process that takes the next job."""
        return self.result(self.post("work"))["pid"]

    def assert_trashed(self, job, *causes):
        job = self.client.wait(job, TIMEOUT)
        assert job.state == "TRASHED" and all(cause in job.last_failure for cause in causes), job.last_failure

    def processes(self):
        return unruly.processes(self.marker)

    def wait_for_end(self, pid):
        wait_for(lambda: pid not in self.processes(), f"the end of process {pid}")

    def wait_for_log(self, text, count=1):
        wait_for(lambda: self.project.output.count(text) >= count, text)

    def let_pass(self, seconds):
        """By the cluster's clock."""
        client = self.client.using(board=f"{self.client.board}-clock")
        client.post("tick", delay=seconds)
        client.consume(*client.claim_next(wait=TIMEOUT))

    def crash_beside_others(self, name, *causes, **details):
        gate, later = uuid4().hex, uuid4().hex
        healthy = [self.running("work", gate=later, progress={"row": 7}), self.running("awork", gate=later)]
        culprit = self.running(name, gate=gate, **details)
        self.open(gate)
        self.assert_trashed(culprit, *causes)
        self.open(later)
        results = [self.result(job) for job in healthy]
        assert results[0]["last_progress"] == {"row": 7}
        assert len({self.pid(job) for job in [culprit, *healthy]}) == 1
        assert len({self.pids(job)[-1] for job in [culprit, *healthy]}) == 3


@pytest.fixture
def site(project, direct):
    yield (site := Site(project, direct))
    unruly.kill_all(site.marker)
    print(project.output)


@long
def test_a_hung_thread_costs_its_process_but_not_the_jobs_beside_it(site):
    site.start("--grace", "1")
    cases = [
        ("hang.timed", lambda job: site.assert_trashed(job, "timeout of 1 s", "in hang", "ours.recv(1)")),
        ("hang", site.client.cancel),
        ("hang", lambda job: site.client.release(job, "stuck", trash=True)),
    ]
    for count, (name, end) in enumerate(cases, 2):
        beside = site.running("work", gate=(gate := uuid4().hex))
        old = site.pid(hung := site.running(name))
        end(hung)
        site.wait_for_log("is serving", count)
        assert site.serving() != old
        site.open(gate)
        assert site.result(beside)["pid"] == old
        site.wait_for_end(old)


@long
@pytest.mark.parametrize("end", ["replaced", "stopped"])
def test_compensation_starts_once_the_process_of_a_cancelled_thread_is_killed(site, end):
    site.start("--grace", "1")
    site.running("work", gate="gate")
    old = site.pid(hung := site.client.post("hang", on_trash=NewJob("refund")))
    site.client.cancel(hung)
    site.wait_for_log("is serving", 2)
    hook = site.client.get(site.client.get(hung).on_trash_job)
    assert [each.reason for each in site.client.explain(hook).reasons][:1] == ["cancelled_run"]
    if end == "replaced":
        site.open("gate")
    else:
        site.worker.terminate()
    [refund] = site.client.claim_next(name="refund", wait=TIMEOUT)
    assert old not in site.processes() and refund.last_modified < hook.not_before


def test_a_coroutine_is_cancelled_in_its_process(site):
    # After a stall of a second, a job that times out would run again in another process.
    site.project.write("patient.py", "from jobboard._worker import watch\nfrom unruly import app\nwatch._BLOCKED = 3600")
    site.start(app="patient")
    site.assert_trashed(timed := site.post("ahang.timed"), "timeout of 1 s", "in ahang")
    site.client.cancel(cancelled := site.running("ahang"))
    wait_for(lambda: site.pids(cancelled, "cleaned"))
    assert site.pids(timed, "cleaned") == [site.serving()]


@long
def test_only_the_coroutine_that_blocks_the_loop_fails(site):
    site.start()
    beside = site.running("awork", gate="gate")
    site.assert_trashed(blocker := site.post("block_loop.timed"), "timeout of 1 s", "in block_loop")
    site.wait_for_end(site.pid(blocker))
    site.open("gate")
    site.result(beside)


@long
def test_a_blocker_runs_alone_once_it_has_made_another_coroutine_late(site):
    late, blocker = site.post("awork.timed", gate="gate"), site.post("block_loop")
    site.start()
    site.pid(blocker)
    site.open("gate")
    site.result(late)
    wait_for(lambda: len(site.pids(blocker)) == 2)
    assert site.result(site.post("awork"))["pid"] not in site.pids(blocker)


@long
def test_a_coroutine_that_a_blocked_loop_keeps_from_starting_does_not_fail(site):
    site.start()
    blocked = site.pid(site.post("block_loop"))
    assert site.result(site.client.post("awork.timed", max_failures=1, max_run=16))["pid"] != blocked
    site.wait_for_end(blocked)


@long
def test_a_task_that_holds_the_gil_keeps_its_claim_until_its_timeout(site):
    site.start("--ttl", "4")
    with open(site.project.folder / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        job = site.running("hold_gil", lock="lock")
        site.let_pass(6)
    site.result(job)
    assert site.client.get(job).claims == 1
    site.assert_trashed(site.post("hold_gil.timed"), "exceeded its timeout", "in hold_gil")
    beside = site.running("work", gate="gate")
    site.assert_trashed(site.post("hold_gil.timed"), "exceeded its timeout", "in hold_gil")
    site.open("gate")
    site.result(beside)


@long
@needs_gil
def test_a_timeout_in_a_process_that_stood_still_counts_only_when_it_recurs_alone(site):
    site.start()
    site.running("work", gate="gate")
    site.assert_trashed(job := site.post("stall.timed"), "exceeded its timeout", "in stall")
    assert any(job.uuid in line and "will run alone" in line for line in site.project.output.splitlines())


def test_only_the_job_that_segfaults_is_trashed(site):
    site.start()
    site.crash_beside_others("segfault", "SIGSEGV", "in segfault")


@long
@pytest.mark.proof
def test_a_task_that_exits_is_a_crash_whatever_its_code(site):
    site.start()
    for code in (0, 2):
        site.crash_beside_others("leave", f"exited with code {code}", code=code)
    assert site.worker.poll() is None


@long
def test_isolated_tasks_end_at_once_and_harm_no_other(site):
    site.start()
    beside = site.running("work", gate="gate")
    first, second = (site.result(site.post(name))["pid"] for name in ("work.isolated", "awork.isolated"))
    assert first == second != site.pid(beside)
    site.assert_trashed(crash := site.post("segfault.isolated"), "SIGSEGV", "in segfault")
    assert site.pids(crash) == [first]
    before = site.processes()
    for name in ("spawn", "ahang"):
        site.assert_trashed(site.post(f"{name}.timed.isolated"), "timeout of 1 s", f"in {name}")
        assert site.processes() == before
    site.client.cancel(job := site.running("hold_gil.isolated"))
    site.wait_for_end(site.pid(job))
    site.open("gate")
    assert site.result(beside)["pid"] == site.pid(beside)


@long
@pytest.mark.proof
def test_an_isolated_task_may_change_its_arguments(site):
    site.start()
    site.result(site.post("extend_argument.isolated", settings={}))


@long
@pytest.mark.proof
def test_a_slow_import_does_not_use_up_the_time_of_an_isolated_job(site):
    source = """
        import os, time
        from jobboard._worker import isolation, processes
        from unruly import app
        isolation._SLOW_START = 0.5
        if processes.role().name == isolation.ROLE:
            print("importing", flush=True)
            while not os.path.exists("gate"):
                time.sleep(0.02)
    """
    site.project.write("slow.py", source)
    site.start(app="slow")
    job = site.client.post("work.isolated", max_failures=1, max_run=60)
    wait_for(lambda: sum(event.event == "CLAIMED" for event in site.client.history(job).events) > 1)
    site.open("gate")
    site.result(job)
    assert site.project.output.count("importing") == 1


@long
def test_a_process_is_replaced_after_its_number_of_jobs(site):
    jobs = [site.post("work") for _ in range(7)]
    site.start("--max-jobs-per-process", "3", "--until-idle", "0")
    assert site.worker.wait(TIMEOUT) == 0
    pids = [site.result(job)["pid"] for job in jobs]
    assert sorted(map(pids.count, set(pids))) == [1, 3, 3]


@long
def test_a_process_is_replaced_once_it_is_too_large(site):
    site.start("--max-memory", f"{unruly.LEAK_MIB}M")
    for suffix in ("", ".isolated"):
        small, large = (site.result(site.post(name + suffix))["pid"] for name in ("work", "leak"))
        assert small == large
        site.wait_for_end(large)


@long
@pytest.mark.parametrize("names", [["spawn", "spawn.isolated"], ["aspawn"], ["spawn", "hold_gil"]], ids="+".join)
def test_after_the_grace_period_work_ends_before_its_job_returns(site, names):
    site.start("--grace", "0.2")
    jobs = [site.running(name) for name in names]
    site.worker.terminate()
    wait_for(lambda: site.client.count("unclaimed"))
    assert site.processes() <= {site.worker.pid}
    assert site.worker.wait(TIMEOUT) == 0
    assert {(job.state, job.failures, job.lost_claims) for job in map(site.client.get, jobs)} == {("UNCLAIMED", 0, 0)}


def test_no_process_outlives_a_killed_supervisor(site):
    site.start()
    site.running("hold_gil.isolated"), site.running("hold_gil")
    assert len(site.processes()) == 3
    site.worker.kill()
    wait_for(lambda: not site.processes())


@long
def test_the_oldest_of_too_many_draining_processes_is_killed(site):
    site.start("--grace", "1")
    jobs = []
    for count in range(1, 6):
        site.wait_for_log("is serving", count)
        jobs.append(site.running("work", gate="gate"))
        site.client.cancel(site.running("hang"))
    site.wait_for_log("is serving", 6)
    assert [site.pid(job) in site.processes() for job in jobs] == [False, True, True, True, True]
    site.open("gate")
    assert [site.result(job)["pid"] == site.pid(job) for job in jobs] == [False, True, True, True, True]


@long
def test_an_app_that_binds_a_port_at_import_works_with_one_process(site):
    address = ("127.0.0.1", free_port())
    site.project.write("bound.py", f"import socket\nfrom unruly import app\nserver = socket.create_server({address})")
    beside = site.client.post("work", {"seconds": 1}, max_lost_claims=3)
    culprit = site.client.post("segfault", max_lost_claims=3)
    site.start(app="bound")
    site.assert_trashed(culprit, "SIGSEGV", "in segfault")
    site.result(beside)
    site.assert_trashed(site.post("work.isolated"), "no process could be started")
    site.assert_trashed(hung := site.post("hang.timed"), "timeout of 1 s")
    assert site.serving() != site.pid(hung)


@long
def test_a_crash_and_a_timeout_under_gevent(site):
    site.start(python=("-m", "gevent.monkey", "--module", "jobboard"))
    beside = site.running("work", gate="gate")
    site.assert_trashed(site.post("segfault"), "SIGSEGV", "in segfault")
    site.open("gate")
    site.result(beside)
    for name in ("hang.timed", "hang.timed.isolated"):
        site.assert_trashed(site.post(name), "timeout of 1 s", "in hang")


@long
def test_the_role_work_is_enough(project):
    with LocalCluster(secure=True) as nodes, TestBoard(nodes) as board:
        site = Site(project, board.client)
        site.start("--token-file", nodes.add_token("worker", "work", boards=[board.name], who_prefix="shop-"))
        site.crash_beside_others("segfault", "SIGSEGV", "in segfault")
