"""A task can tell from its job whether another failure would trash it."""

import pytest
from jobboard import current
from workflow_support import STYLES, task


@STYLES
@pytest.mark.parametrize(("options", "runs"), [({}, 39), ({"max_failures": 20}, 20)])
def test_a_task_that_compares_its_failures_with_the_limit_finds_its_last_run(
    app, job_board, direct, caplog, style, options, runs
):
    is_last = []

    @task(app, style, **options)
    async def shipping(calls):
        job = current().job
        if job.failures >= 19:
            await calls.step("pack", int)
        count, limit = job.failures + 1, job.max_failures
        is_last.append({count >= limit, count == limit, count - job.overcome_failures >= limit})
        raise ConnectionError

    handle = shipping.post()
    job_board.run_until_idle(app)
    assert is_last == [{False}] * (runs - 1) + [{True}]
    assert (direct.get(handle).state, direct.get(handle).max_failures) == ("TRASHED", 20)
    assert caplog.text.count("this began as its last attempt") == (runs == 39)


@STYLES
def test_a_task_reads_the_failures_since_its_last_step_and_the_usual_limit(app, job_board, style):
    seen = []

    @task(app, style)
    async def shipping(calls):
        job = current().job
        if job.failures == 2:
            await calls.step("pack", int)
        seen.append((job.failures, job.max_failures))
        if job.failures - job.overcome_failures < 3:
            raise ConnectionError

    shipping.post()
    job_board.run_until_idle(app)
    assert seen == [(failures, 20) for failures in range(6)]
