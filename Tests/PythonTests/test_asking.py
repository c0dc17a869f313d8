"""Posts with a signal, requests and their answers."""

import asyncio
from concurrent.futures import ThreadPoolExecutor

import jobboard
import pytest
from jobboard import NewJob, errors
from jobboard._nodes import TIMEOUT, wait_for
from support import working
from workflow_support import STYLES, states, task, warnings


def successor(job):
    return list(job.follow(with_end=True))[-1].successor


@STYLES
def test_a_successor_gets_the_signals_that_come_as_a_job_ends(app, job_board, caplog, style):
    @task(app, style, key="chat")
    async def chat(calls):
        said = []
        while request := await calls.next_request("say", timeout=0):
            said.append((request.number, request.value))
        if said == [(1, "a")]:
            await calls.step("late", lambda: [chat.post_with_signal("say", each).uuid for each in "bc"])
        return said

    job = chat.post_with_signal("say", "a")
    job_board.run_until_idle(app)
    assert job.result(0) == [[1, "a"]] and app.handle(successor(job)).result(0) == [[1, "b"], [2, "c"]]
    assert not warnings(caplog, "signals were not received")


def test_a_signal_that_has_settled_a_wait_in_vain_goes_to_the_successor(app, job_board, direct, caplog):
    @app.task(key="chat")
    async def chat():
        run = jobboard.current()
        if (said := await run.await_for("say")) == "first":
            left = asyncio.create_task(run.await_for("say"))
            await run.astep("work", lambda: asyncio.to_thread(wait_for, lambda: "say#2" in states(direct, run.job)))
            left.cancel()
            await run.astep("late", lambda: chat.apost_with_signal("say", "second"))
        return said

    job = asyncio.run(chat.apost_with_signal("say", "first"))
    job_board.run_until_idle(app)
    assert (job.result(0), app.handle(successor(job)).result(0)) == ("first", "second")
    assert not warnings(caplog, "signals were not received")


def test_a_signal_that_earlier_code_has_received_starts_no_successor(app, job_board):
    @app.task(key="chat")
    def chat():
        if not is_changed:
            jobboard.current().wait_for("say")
        jobboard.current().wait_for("end")

    job = chat.post_with_signal("say")
    for is_changed in False, True:
        if is_changed:
            job.signal("end")
        job_board.run_until_idle(app)
    assert job.result(0) is None and successor(job) is None


def test_a_repeated_post_has_one_signal_and_a_bad_one_none(app, client, direct):
    first, again = (client.post_with_signal(NewJob("chat", [1], key="k"), "say", 1, idempotency_key=direct.board) for _ in "12")
    other = client.post_with_signal(NewJob("chat", key="k"), "say", 2)
    assert (first.details, first.duplicate, other.duplicate) == ([1], False, True) and first.uuid == again.uuid == other.uuid
    constant = app.task(name="chat", key="k")(lambda room: None)
    for job, value, words in [
        (NewJob("chat", key="k"), "x" * 70_000, "at most 65536 bytes"),
        (NewJob("chat", key="k", on_conflict="replace"), 3, "on_conflict"),
        (constant.job("lobby"), 3, "its key is constant"),
        (constant, 3, "takes a NewJob"),
    ]:
        with pytest.raises(ValueError, match=words):
            client.post_with_signal(job, "say", value)
    assert [each.value for each in direct.get(first).signals] == [1, 2]


@STYLES
def test_each_request_gets_one_answer_or_learns_why_not(app, direct, style):
    @task(app, style, key="chat", on_conflict="same")
    async def chat(calls, total=0):
        prefix = "" if style == "threads" else "a"

        async def reply(method, value):
            if (result := getattr(request, prefix + method)(value)) is not None:
                await result

        while (request := await calls.next_request("add")).value != "end":
            if request.value == "continue":
                await reply("answer", "continuing")
                calls.run.continue_with(total=total)
            elif isinstance(request.value, int):
                total += request.value
                with pytest.raises(errors.TooLarge, match="an answer must be at most 65536 bytes"):
                    await reply("answer", "x" * 70_000)
                await reply("answer", [request.number, total])
                with pytest.raises(errors.InvalidArgument, match="answered or refused already"):
                    await reply("refuse", "twice")
            else:
                await reply("refuse", "not a number")

    with working(app):
        assert chat.post_and_ask("add", 1) == [1, 1]
        job = chat.post_with_signal("add", 2)
        assert job.ask("add", 3, idempotency_key=job.uuid) == job.ask("add", 3, idempotency_key=job.uuid) == [3, 6]
        assert [name for name in states(direct, job) if name.startswith("$answer")] == ["$answer:add", "$answer:add#3"]
        with pytest.raises(errors.RequestRefused, match="has refused the request 'add': not a number") as raised:
            direct.ask_by_key("chat", "add", "four")
        assert raised.value.reason == "not a number"
        assert asyncio.run(job.aask("add", "continue")) == "continuing"
        assert asyncio.run(chat.apost_and_ask("add", 4)) == [1, 10] and direct.answer(job.uuid).value == [3, 6]
        with pytest.raises(errors.Unanswered, match="without answering"):
            job.ask("add", "end")
    with pytest.raises(errors.Unclaimable):
        job.ask("add", 5)


def test_an_asker_resumes_after_its_timeout_and_hears_of_a_cancel(app, job_board, client, direct):
    name = "é" * 125

    @app.task
    def flow():
        def approve():
            request.answer("approved")
            tries.append(1)
            return 1 / (len(tries) - 1)

        request = jobboard.current().next_request(name)
        jobboard.current().step("approve", approve)
        jobboard.current().sleep("rest", "1h")

    tries, job = [], flow.post()
    with pytest.raises(TimeoutError, match="ask again with idempotency_key='") as raised:
        client.ask(job, name, timeout=0.01)
    job_board.run_until_idle(app)
    assert client.ask(job, name, idempotency_key=str(raised.value).split("'")[-2]) == "approved" and len(tries) == 2
    with ThreadPoolExecutor(1) as thread:
        asking = thread.submit(client.ask, job, name, timeout=TIMEOUT)
        wait_for(lambda: direct.get(job).signals)
        job.cancel()
        with pytest.raises(errors.Unanswered, match="is in the trash"):
            asking.result()


def test_a_check_of_a_deployment_neither_answers_nor_emits(app, job_board, direct):
    @app.task
    def flow():
        run = jobboard.current()
        while request := run.next_request("say"):
            run.emit("heard", request.value)
            request.answer(request.value)

    job = flow.post()
    assert job_board.ask(app, job, "say", 1) == 1
    with pytest.raises(TimeoutError):
        job.ask("say", 2, idempotency_key=job.uuid, timeout=0)
    assert jobboard.Worker(app).check() == []
    assert job_board.emitted(job, "heard") == [1] and direct.answer(job.uuid).state == "pending"


def test_a_step_s_failure_keeps_its_innermost_frames_until_the_job_is_large(app, job_board, direct):
    def ping(depth):
        return pong(depth - 1) if depth else int("x" * 5000)

    def pong(depth):
        return ping(depth)

    @app.task
    def flow(size):
        run = jobboard.current()
        for name in "ab":
            run.step(name, lambda: "x" * size)
        run.step("parse", lambda: ping(50), backoff="1h")

    small, large = flow.post(0), flow.post(600_000)
    job_board.run_until_idle(app)
    stack = (found := direct.get(small)).steps[-1].value["stack"]
    assert 3000 < len(stack) <= 4096 and "in ping" in stack and stack.splitlines()[-1].startswith("ValueError: ")
    assert found.last_failure.startswith("step 'parse': ValueError: ") and found.last_failure.endswith(stack)
    assert (found.failures, found.step_failures) == (0, 1) and "stack" not in direct.get(large).steps[-1].value
    with pytest.raises(TimeoutError, match=r"\(failures: 1\): step 'parse': ValueError"):
        small.result(0)
