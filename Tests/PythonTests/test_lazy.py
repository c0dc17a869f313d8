"""The parts of a run that are made at their first use."""

import threading
from concurrent.futures import ThreadPoolExecutor

import jobboard
from jobboard._nodes import TIMEOUT
from jobboard._tasks.lazy import Lazy
from jobboard._worker.run import Run


def test_two_threads_that_make_a_part_get_the_same():
    both = threading.Barrier(2)

    class Owner:
        @Lazy
        def part(self):
            both.wait(TIMEOUT)
            return object()

    owner = Owner()
    with ThreadPoolExecutor(2) as pool:
        assert set(pool.map(lambda _: owner.part, range(2))) == {owner.part}


def test_a_plain_job_makes_no_part_of_a_workflow(direct):
    app = jobboard.App()
    app.task(name="plain")(lambda: None)
    direct.post("plain")
    with direct.session() as session:
        context = jobboard.Context(session.claim_next()[0], direct, session)
        assert isinstance(Run(app, context).call(None), jobboard.Consume)
    assert not {"_steps", "_workflow", "checkpoint", "threads", "tasks"} & {*vars(context), *vars(context._state)}
