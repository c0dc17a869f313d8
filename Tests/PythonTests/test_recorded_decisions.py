"""A job never gets an outcome that was recorded for other work, and never goes past a decision that its code doesn't make."""


import jobboard
import pytest
from jobboard import Call, NewJob, NewStep, Sleep, current
from jobboard._replay import room
from jobboard._replay.branch import Asking, Branch
from jobboard._replay.history import STEPS
from jobboard._replay.replay import Replay
from jobboard.errors import StepFailed
from replay_cases import claim
from support import HOUR
from workflow_support import STYLES, states, task, warnings

LONG_AGO = "2000-01-01T00:00:00Z"


class Shop:
    """Deploys one program after another as the task `order`, for one job."""

    def __init__(self, board, style="threads"):
        self._board = board
        self._style = style
        self.client = board.client
        self.client.configure(first_backoff=HOUR, longest_backoff=HOUR)
        self.job = self.client.post("order")
        self.effects = []

    def _app(self, program):
        app = jobboard.App()
        for name in "dhl", "ups":
            app.task(name=name)(lambda name=name, **details: f"{name} {details['id']}")
        program.__name__ = "order"
        task(app, self._style)(program)
        return app

    def work(self, name):
        return lambda: self.effects.append(name)

    def run(self, program):
        self._board.run_until_idle(self._app(program))
        return self.client.get(self.job)

    def resume(self, program):
        """For a job that waits for the signal "go"."""
        self.client.signal(self.job, "go")
        return self.run(program)

    def check(self, program):
        before = list(self.client.steps(self.job))
        reasons = [misfit.reason for misfit in jobboard.Worker(self._app(program)).check()]
        assert list(self.client.steps(self.job)) == before
        return reasons

    def hold(self, program):
        """Returns the reason, which the check must give too."""
        self.client.signal(self.job, "go")
        (foreseen,) = self.check(program)
        job = self.run(program)
        assert (job.held.reason, job.failures) == (foreseen, 0)
        assert foreseen.endswith(("or run 'jobboard accept'", "or run 'jobboard accept' to take this path too"))
        return foreseen

    def accept(self):
        """Records the step that `jobboard accept` adds."""

        async def accepting(calls):
            self.client.record(calls.run.job, [NewStep("$retry#accepted:1", True)])
            raise jobboard.Retry(HOUR)

        self.client.change(self.job, not_before=LONG_AGO)
        self.run(accepting)
        self.client.change(self.job, not_before=LONG_AGO)


@pytest.fixture(params=["threads", "asyncio"])
def shop(request, job_board):
    return Shop(job_board, request.param)


def ship(carrier, number, **more):
    return NewJob(carrier, {"id": number, **more})


def paying(shop, *, has_version, path=None):
    async def program(calls):
        is_new = await calls.version("by-card") if has_version else path == "card"
        await calls.step("card" if is_new else "bank", shop.work("card" if is_new else "bank"))
        await calls.wait_for("go")
        await calls.step("ship", shop.work("ship"))

    return program


def test_a_rollback_past_a_version_is_held(shop):
    shop.run(paying(shop, has_version=True))
    assert "version 'by-card' and recorded step 'card'" in shop.hold(paying(shop, has_version=False))
    assert shop.effects == ["card"]
    shop.accept()
    assert (shop.run(paying(shop, has_version=False)).state, shop.effects) == ("COMPLETE", ["card", "bank", "ship"])


def test_a_version_has_a_duration(shop):
    shop.run(paying(shop, has_version=True))
    assert {step.name: step.duration for step in shop.client.steps(shop.job)}["$version:by-card"] == 0.002


def test_a_version_and_its_old_path_can_be_deleted(shop):
    shop.run(paying(shop, has_version=True))
    assert shop.check(program := paying(shop, has_version=False, path="card")) == []
    assert (shop.resume(program).state, shop.effects) == ("COMPLETE", ["card", "ship"])


@pytest.mark.parametrize("ending", ["return", "continue"])
def test_old_code_does_not_end_a_job_on_the_new_path(shop, ending):
    async def old(calls):
        await calls.wait_for("go")
        return ending == "continue" and calls.run.continue_with()

    shop.run(paying(shop, has_version=True))
    assert "before it ends" in shop.hold(old)


def test_a_version_inside_a_step_holds_no_job(job_board):
    shop = Shop(job_board)

    async def program(calls):
        await calls.step("outer", lambda: calls.run.version("new") and calls.run.step("inner", int))
        await calls.wait_for("go")
        await calls.step("ship", int)

    shop.run(program)
    assert shop.resume(program).state == "COMPLETE"


def test_a_branch_does_not_mark_what_another_is_about_to_ask_for(shop):
    def branches(has_step):
        async def program(calls):
            await calls.together(*[calls.step("added", int)] if has_step else [], calls.wait_for("go"))

        return program

    shop.run(branches(False))
    assert shop.resume(branches(True)).state == "COMPLETE" and list(states(shop.client, shop.job)) == ["go", "added"]


def calling(kind, jobs):
    async def program(calls):
        if kind == "race":
            result = await calls.first("ship", *map(Call, jobs), Sleep(HOUR))
        else:
            result = await (calls.call("ship", *jobs) if kind == "single" else calls.call_all("ship", jobs))
        await calls.wait_for("go")
        return result

    return program


@pytest.mark.parametrize(
    ("kind", "old", "new"),
    [
        ("single", [ship("dhl", 1)], [ship("dhl", 2)]),
        ("race", [ship("dhl", 1)], [ship("ups", 1)]),
        ("list", [ship("dhl", 1), ship("dhl", 2)], [ship("dhl", 1), ship("dhl", 3)]),
    ],
)
def test_another_child_is_held_until_the_job_is_accepted(shop, kind, old, new, caplog):
    shop.run(calling(kind, old))
    assert "has called another task, or one with other arguments" in shop.hold(calling(kind, new))
    shop.accept()
    assert "dhl 1" in shop.run(calling(kind, new)).result and not warnings(caplog, "matches no recorded child")


def test_children_may_gain_an_argument_and_change_places(shop):
    shop.run(calling("list", [ship("dhl", 1), ship("dhl", 2)]))
    assert shop.resume(calling("list", [ship("dhl", 2, fast=False), ship("dhl", 1, fast=False)])).result == ["dhl 2", "dhl 1"]


def test_a_long_shuffled_list_with_a_new_argument_needs_no_search(monkeypatch):
    count = 1000
    asking = Asking(Branch(is_coroutine=False, is_handler=True, is_one_branch=True), False, False)
    lines = [(f'has all[{number}] child done job=dhl{{"id":{number}}} checked=yes', []) for number in range(count)]
    replay, comparisons = Replay(claim(lines), {STEPS: {}}), []
    real = jobboard._core.digests.Fingerprint.values
    monkeypatch.setattr("jobboard._core.digests.Fingerprint.values", lambda *each: comparisons.append(1) or real(*each))
    wait = replay.children(asking, "all", [ship("dhl", number, fast=True) for number in reversed(range(count))])
    assert wait.names == [f"all[{number}]" for number in reversed(range(count))] and len(comparisons) <= 2 * count


def test_a_mark_that_the_job_has_no_room_for_is_left_out(job_board, monkeypatch):
    monkeypatch.setattr(room, "_MAX_STEPS", 1)
    shop = Shop(job_board)

    async def program(calls):
        return await calls.call("ship", ship("dhl", 1))

    assert (shop.run(program).result, [step.name for step in shop.client.steps(shop.job)]) == ("dhl 1", ["ship"])


def test_a_list_that_was_empty_gets_no_child(shop):
    shop.run(calling("list", []))
    assert "as a call of no children" in shop.hold(calling("list", [ship("dhl", 1)]))


async def waiting(calls):
    await calls.wait_for("go")


def test_a_removed_wait_does_not_swallow_its_signal(shop):
    async def without_wait(calls):
        pass

    shop.run(waiting)
    assert "has taken the signal 'go'" in shop.hold(without_wait)


def test_a_step_after_a_removed_wait_does_not_hide_its_signal(shop):
    async def without_wait(calls):
        await calls.step("ship", int)
        await calls.sleep("nap", 0)

    shop.run(waiting)
    assert "has taken the signal 'go'" in shop.resume(without_wait).held.reason


@STYLES
def test_a_restore_takes_the_new_path_after_an_error_that_a_step_has_caught(app, job_board, direct, style):
    is_fixed = False

    def quote():
        with pytest.raises(StepFailed):
            current().step("discount", lambda: 1 / 0, reject_on=ZeroDivisionError)

    @task(app, style, max_failures=1)
    async def order(calls):
        await calls.blocking("quote", quote)
        assert is_fixed
        return await calls.version("tax")

    handle = order.post()
    job_board.run_until_idle(app)
    is_fixed = True
    direct.restore(handle)
    job_board.run_until_idle(app)
    assert handle.result(0) is True
