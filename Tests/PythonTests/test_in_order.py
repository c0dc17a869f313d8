"""Workers that empty one board before the next."""

import json

import jobboard
import pytest
from jobboard import NewJob, Worker
from jobboard.errors import InvalidArgument, Unsupported


@pytest.fixture
def boards(job_board):
    return [job_board.client_for(name) for name in ("urgent", "usual", "bulk")]


def fill(boards, count):
    for rank, client in reversed(list(enumerate(boards))):
        client.post_many(NewJob("note", {"rank": rank}, priority="high" if rank else "low") for _ in range(count))
    return [client.board for client in boards]


def test_a_claim_fills_up_from_the_later_boards(boards, client):
    names = fill(boards, 2)
    assert [job.details["rank"] for job in client.claim_next(5, boards=names, in_order=True)] == [0, 0, 1, 1, 2]


def test_short_tasks_of_a_later_board_never_overtake_an_urgent_job(boards):
    app, ranks = jobboard.App(), []

    @app.task
    def note(rank):
        ranks.append(rank)
        if len(ranks) == 140:
            boards[0].post("note", {"rank": 0})

    Worker(app, fill(boards, 50), in_order=True, concurrency=1, until_idle=0).run()
    assert ranks == [0] * 50 + [1] * 50 + [2] * 40 + [0] + [2] * 10


@pytest.mark.long
def test_the_command_keeps_the_order(boards, project):
    project.write("tasks.py", "import jobboard\napp = jobboard.App()\napp.task(name='note')(lambda rank: print('rank', rank))")
    command = ["-m", "jobboard", "tasks", "--in-order", "--concurrency=1", "--until-idle=0"]
    status, output = project.run(*command, "--board", ",".join(fill(boards, 8)))
    ranks = [line[-1] for line in output.splitlines() if line.startswith("rank")]
    assert (status, "".join(ranks)) == (0, "0" * 8 + "1" * 8 + "2" * 8), output
    status, output = project.run(*command, "--board", "urgent:3,bulk")
    assert status == 2 and "--in-order needs boards without weights" in output


@pytest.mark.parametrize("options", [{}, {"boards": {"a": 1, "b": 1}}, {"boards": {"a", "b"}}, {"boards": ["a"], "prefetch": 1}])
def test_what_has_no_order_is_refused(options):
    with pytest.raises(InvalidArgument, match="in_order"):
        Worker(jobboard.App(), in_order=True, **options)


def test_an_older_node_stops_the_worker_unless_it_has_one_board(boards, proxy, monkeypatch):
    error = {"code": "invalid_argument", "message": "unknown key", "key": "in_order", "outcome": "not_applied"}
    proxy.refuses = lambda body: (400, json.dumps({"error": error}).encode()) if b"in_order" in body else None
    monkeypatch.setattr(jobboard.App, "_redirect", None)
    app, names = jobboard.App(urls=proxy.url), fill(boards, 1)
    app.task(name="note")(lambda rank: None)
    with pytest.raises(Unsupported, match="older than format 6"):
        Worker(app, names, in_order=True).run()
    Worker(app, names[:1], in_order=True, until_idle=0).run()
    assert [client.count() for client in boards] == [0, 1, 1]
