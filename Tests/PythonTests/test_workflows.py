"""Jobs that sleep, wait for signals and call children, against a real node."""

import contextlib
import datetime

import jobboard
import pytest
from jobboard import NewJob, current, errors
from jobboard._nodes import TIMEOUT, wait_for
from jobboard._replay import room
from jobboard._worker import outcomes
from support import HOUR, working
from workflow_support import states


def test_an_order_waits_for_approval_sleeps_and_calls_its_children(app, job_board, direct):
    charged = []
    pack = app.task(name="pack")(lambda item: item * 10)
    label = app.task(name="label", board="printer")(lambda id: f"label {id} from {current().job.called_by.uuid}")

    @app.task
    def order(id):
        run = current()
        run.step("charge", lambda: charged.append(id))
        answer = run.wait_for("approval", timeout="3d")
        run.sleep("cool-off", "1h")
        packed = run.call_all("pack", (pack.job(item) for item in answer["items"]))
        return packed, run.call_all("none", []), run.call("label", label.job(id)), run.job.claims

    handle = order.post(7)
    job_board.run_until_idle(app)
    job = direct.get(handle)
    assert (job.state, job.suspended.step.name, direct.status().suspended) == ("UNCLAIMED", "approval", 1)
    assert job.suspended.step.until - job.suspended.since == datetime.timedelta(days=3)
    assert ("signal", job.suspended.since) in [(each.reason, each.since) for each in direct.explain(job).reasons]
    with pytest.raises(TimeoutError, match="waiting for its step 'approval'"):
        handle.result(0)
    handle.signal("approval", {"items": [1, 2]})
    job_board.run_until_idle(app, skip_sleeps=True)
    assert handle.result(0) == [[10, 20], [], f"label 7 from {handle.uuid}", 1]
    assert (charged, handle.job.failures) == ([7], 0)
    assert list(states(direct, handle)) == ["charge", "approval", "cool-off", "pack[0]", "pack[1]", "label"]
    assert [step.child.board for step in direct.steps(handle) if step.name == "label"] == [label.client.board] != [direct.board]
    with pytest.raises(errors.Unclaimable):
        handle.signal("approval")


def test_sleeps_and_timeouts_end_by_the_cluster_s_clock_and_a_late_signal_changes_nothing(app, direct):
    @app.task
    def impatient():
        run = current()
        run.sleep("short", 0.02)
        run.sleep("past", until="2001-01-01T00:00:00Z")
        try:
            answer = run.wait_for("answer", timeout=0.02)
        except TimeoutError:
            answer = "too late"
        run.step("send", lambda: direct.signal(run.job, "answer", "yes").uuid)
        run.sleep("again", 0)
        return answer

    with working(app):
        assert impatient.post().result(TIMEOUT) == "too late"


@pytest.mark.parametrize("is_early", [False, True])
def test_a_loop_receives_each_signal_once_and_in_order(app, job_board, direct, is_early):
    runs = []

    @app.task(key="cart")
    def cart():
        runs.append(1)
        return list(iter(lambda: current().wait_for("next", signal="item"), None))

    handle = cart.post()
    for value in "a", "b", None:
        is_early or job_board.run_until_idle(app)
        direct.signal_by_key("cart", "item", value)
    job_board.run_until_idle(app)
    assert (handle.result(0), list(states(direct, handle))) == (["a", "b"], ["next", "next#2", "next#3"])
    assert len(runs) == (1 if is_early else 4)


def test_a_test_can_let_a_wait_time_out_which_trashes_the_job_unless_it_is_caught(app, job_board):
    task = app.task(name="t")(lambda limit: current().wait_for("go", limit))
    late, answered, unlimited = task.post("3d"), task.post("3d"), task.post(None)
    answered.signal("go", 1)
    job_board.run_until_idle(app, skip_timeouts=True)
    with pytest.raises(jobboard.JobFailed, match="TimeoutError: the signal 'go' has not come"):
        late.result(0)
    assert (late.job.claims, answered.result(0), job_board.client.get(unlimited).suspended.count) == (1, 1, 1)


def test_a_failed_child_fails_its_parent_after_the_others_and_a_restore_calls_only_it_again(app, job_board, direct):
    calls, broken = [], {1, 2}

    @app.task(max_failures=1)
    def part(number):
        calls.append(number)
        return 1 / (number not in broken)

    handle = app.task(name="whole")(lambda: current().call_all("part", map(part.job, range(4)))).post()
    job_board.run_until_idle(app)
    with pytest.raises(jobboard.JobFailed, match=r"'part\[1\]' is in the trash: ZeroDivisionError"):
        handle.result(0)
    broken.clear()
    direct.restore(handle)
    job_board.run_until_idle(app)
    assert (handle.result(0), calls) == ([1, 1, 1, 1], [0, 1, 2, 3, 1, 2])


def test_cancels_reach_children_unless_they_are_detached_and_parents_can_catch_them(app, job_board, direct):
    @app.task
    def parent(detach):
        try:
            current().call("child", NewJob("later", delay=HOUR), detach=detach)
        except jobboard.JobCancelled as error:
            return error.details["uuid"]

    handles = [parent.post(False), parent.post(True), parent.post(False)]
    job_board.run_until_idle(app)
    tied, detached, cancelled = (direct.get(handle).steps[0].child.uuid for handle in handles)
    handles[1].cancel(), handles[0].cancel(), direct.cancel(cancelled)
    wait_for(lambda: direct.get(tied).state == "TRASHED")
    job_board.run_until_idle(app)
    assert (direct.get(detached).state, handles[2].result(0)) == ("UNCLAIMED", cancelled)


def test_large_values_pass_through_details_steps_children_and_results(app, job_board, direct):
    echo = app.task(name="echo")(lambda text: text)

    @app.task
    def large(text):
        run = current()
        kept = run.step("keep", lambda: text)
        results = run.call_all("echo", [echo.job(text), echo.job("small"), echo.job(text.upper()), echo.job(text)])
        assert results == [kept, "small", kept.upper(), kept] and run.job.steps[1].referenced
        return kept

    handle = large.post(text := "x" * 900_000)
    job_board.run_until_idle(app)
    assert (handle.result(0), handle.job.failures) == (text, 0)


def test_results_of_children_are_converted(job_board):
    pytest.importorskip("pydantic")
    app = jobboard.App(convert=True)

    @app.task
    def day() -> datetime.date:
        return datetime.date(2030, 1, 2)

    handle = app.task(name="year")(lambda: current().call("day", day.job()).year).post()
    job_board.run_until_idle(app)
    assert handle.result(0) == 2030


def test_more_children_than_one_request_takes_are_posted_before_the_job_is_suspended(app, job_board, direct):
    jobs = [NewJob("later", delay=HOUR)] * 1001
    handle = app.task(name="t")(lambda: current().call_all("all", jobs)).post()
    job_board.run_until_idle(app)
    assert (direct.count(), direct.get(handle).suspended.count) == (1002, 1000)


def test_children_beyond_a_quota_are_called_in_parts_and_a_pause_postpones_their_parent(app, job_board, monkeypatch, caplog):
    monkeypatch.setattr(outcomes, "_POSTPONEMENT", 0.05)
    part = app.task(name="part", board="small")(lambda number: number)
    part.client.configure(max_jobs=3)
    part.client.pause(posts=True, claims=False)
    handle = app.task(name="t")(lambda: current().call_all("part", map(part.job, range(8)))).post()
    with working(app):
        wait_for(lambda: "is postponed" in caplog.text)
        part.client.resume()
        assert handle.result(TIMEOUT) == list(range(8))
    assert (handle.job.failures, handle.job.claims) == (0, 1)


def test_compensation_gets_the_arguments_and_the_steps_and_a_restore_must_then_choose(app, job_board, direct):
    calls, refunds = [], []

    @app.task
    def refund(id, note=None):
        (parent,) = current().parents()
        refunds.append((id, note, {step.name: step.value for step in parent.steps}, parent.last_failure))

    @app.task(on_trash=refund)
    def order(id, note=None):
        current().step("reserve", lambda: calls.append("reserve"))
        current().step("charge", lambda: calls.append("charge") or "paid")
        if not refunds:
            raise jobboard.Reject("sold out")

    handle = order.post(7, note="gift")
    job_board.run_until_idle(app)
    assert refunds == [(7, "gift", {"reserve": None, "charge": "paid"}, "sold out")]
    assert direct.get(direct.get(handle).on_trash_job).name == "refund"
    with pytest.raises(errors.InvalidArgument):
        direct.restore(handle)
    direct.restore(handle, from_step="charge")
    job_board.run_until_idle(app)
    assert (handle.result(0), calls) == (None, ["reserve", "charge", "charge"])
    assert order.schedule(every=HOUR).set(8).job["on_trash"]["details"] == {"id": 8}
    with pytest.raises(TypeError, match=r"refund\(\): .*'other'"):
        app.task(name="misfit", on_trash=refund)(lambda other: None).post(1)


@pytest.mark.parametrize("how", ["finally", "returns", "raises", "goes on", "middleware"])
def test_nothing_that_a_task_does_while_it_unwinds_counts(app, job_board, direct, how, caplog):
    calls = []
    follow_up = app.task(name="follow-up")(lambda: calls.append("follow-up"))
    if how == "middleware":
        app.middleware(lambda _: contextlib.suppress(BaseException))

    @app.task
    def careless():
        run = current()
        run.post(follow_up)
        try:
            with contextlib.suppress(Exception):
                return run.wait_for("go")
        except BaseException:
            if how == "raises":
                raise ValueError from None
            if how == "goes on":
                run.call("wrong", follow_up.job())
            if how != "returns":
                raise
            return "wrong"
        finally:
            if how == "finally":
                run.step("clean", lambda: calls.append("clean"))

    handle = careless.post()
    job_board.run_until_idle(app)
    assert (states(direct, handle), calls) == ({"go": "pending"}, [])
    handle.signal("go", "right")
    job_board.run_until_idle(app)
    assert (handle.result(0), handle.job.failures, calls) == ("right", 0, ["clean"] * (how == "finally") + ["follow-up"])
    assert "ERROR" not in {record.levelname for record in caplog.records}


def test_a_mistake_with_a_wait_trashes_the_job_at_once(app, job_board):
    child = app.task(name="child")(lambda: None)
    mistakes = {
        "'a' is used twice": lambda run: [run.step("a", int), run.sleep("a", 1)],
        "'b' is used twice": lambda run: [run.sleep("b", 0), run.step("b", int)],
        "'c' is used twice": lambda run: [run.call("c", child.job()) for _ in range(2)],
        "can't wait inside the step 'a'": lambda run: run.step("a", lambda: run.sleep("b", 1)),
        "needs a duration or until": lambda run: run.sleep("a"),
        "either timeout or until": lambda run: run.wait_for("a", 1, until="2030-01-01T00:00:00Z"),
        "is not a duration": lambda run: run.sleep("a", "soon"),
        "1 to 255 bytes": lambda run: run.wait_for("a\n"),
        "a call takes a name and a job": lambda run: run.call("a", child),
        "call_all takes a list of NewJob": lambda run: run.call_all("a", [child]),
        "has room for 10000 steps": lambda run: run.call_all("a", [NewJob("never")] * 10_001),
        "the cluster refused what the job waits for": lambda run: run.sleep("a", until="tomorrow-ish"),
    }
    task = app.task(name="t")(lambda text: mistakes[text](current()))
    handles = {text: task.post(text) for text in mistakes}
    job_board.run_until_idle(app)
    for text, handle in handles.items():
        with pytest.raises(jobboard.JobFailed, match=text):
            handle.result(0)
        assert handle.job.claims == 1
    assert job_board.client.count() == 0


def test_a_step_beyond_the_last_that_fits_is_refused_before_its_work(app, job_board, monkeypatch):
    monkeypatch.setattr(room, "_MAX_STEPS", 3)
    calls = []

    @app.task
    def endless():
        for number in range(9):
            current().step(f"step {number}", lambda: calls.append(1))

    handle = endless.post()
    job_board.run_until_idle(app)
    with pytest.raises(jobboard.JobFailed, match="'step 3' was not started: a job has room for 3 steps"):
        handle.result(0)
    assert len(calls) == 3


@pytest.mark.long
def test_supervised_processes_and_isolated_tasks_are_suspended_too(project, direct):
    project.write(
        "tasks.py",
        """
        import asyncio, jobboard

        app = jobboard.App()
        double = app.task(name="double")(lambda number: 2 * number)

        def plain():
            run = jobboard.current()
            return [run.call("child", double.job(run.step("one", lambda: 1))), run.wait_for("go")]

        async def coroutine():
            run = jobboard.current()
            return await asyncio.gather(run.acall("child", double.job(await run.astep("one", lambda: 1))), run.await_for("go"))

        for function in plain, coroutine:
            app.task(function)
            app.task(name=f"isolated {function.__name__}", isolated=True)(function)
        """,
    )
    jobs = [direct.post(name) for name in ("plain", "coroutine", "isolated plain", "isolated coroutine")]
    worker = project.start("-m", "jobboard", "tasks", "--processes", "2", "--concurrency", "1", "--ttl", "1h")
    for job in jobs:
        wait_for(lambda job=job: states(direct, job) == {"one": "done", "child": "done", "go": "pending"})
        direct.signal(job, "go", job.name)
    ends = [direct.wait(job, TIMEOUT) for job in jobs]
    assert [(job.result, job.claims, job.failures) for job in ends] == [([2, job.name], 1, 0) for job in jobs]
    worker.terminate()
    assert worker.wait(TIMEOUT) == 0 and "Traceback" not in project.output
