"""OpenTelemetry and Sentry, with the real SDKs. Their state is global, so they run in other processes and write to files."""

import json

import pytest
from jobboard._nodes import TIMEOUT, wait_for

pytestmark = pytest.mark.long

TASKS = """
    import asyncio, contextlib, json, logging, os, signal, threading
    import jobboard, sentry_sdk
    from jobboard._worker import watch
    from opentelemetry import trace
    from opentelemetry.sdk.trace import TracerProvider
    from opentelemetry.sdk.trace.export import BatchSpanProcessor, SpanExporter
    from sentry_sdk.integrations.dedupe import DedupeIntegration
    from sentry_sdk.integrations.logging import LoggingIntegration

    def write(name, value):
        with open(name, "a") as file:
            file.write(json.dumps(value) + "\\n")

    class Exporter(SpanExporter):
        def export(self, spans):
            for span in spans:
                write("spans", json.loads(span.to_json()))

    class Transport(sentry_sdk.Transport):
        def capture_envelope(self, envelope):
            if event := envelope.get_event():
                write("events", event)

    provider = TracerProvider()
    # Only a flush exports.
    provider.add_span_processor(BatchSpanProcessor(Exporter(), schedule_delay_millis=3_600_000))
    trace.set_tracer_provider(provider)
    sentry_sdk.init(
        dsn="http://key@sentry.invalid/1",
        transport=Transport,
        auto_enabling_integrations=False,
        # Errors in the log become events, and Sentry doesn't hide a second report.
        integrations=[LoggingIntegration(event_level=logging.ERROR)],
        disabled_integrations=[DedupeIntegration()],
    )
    sentry_sdk.set_tag("region", "eu")
    # After a stall of a second, a job that times out would run again in another process.
    watch._BLOCKED = 3600
    app = jobboard.App()

    def act(what):
        uuid = jobboard.current().job.uuid
        sentry_sdk.add_breadcrumb(category="task", message=uuid)
        if what != "anonymous":
            sentry_sdk.set_user({"id": uuid})
        if what == "post":
            leaf.post()
            jobboard.current().post(leaf)
            app.client.post("leaf")
        elif what == "retry":
            if jobboard.current().job.claims == 1:
                raise jobboard.Retry(0)
        elif what == "sleep":
            jobboard.current().sleep("nap", 0)
        elif what == "counted":
            raise jobboard.Retry(failure=True) from KeyError()
        elif what == "reject":
            raise jobboard.Reject("no")
        elif what == "crash":
            os.kill(os.getpid(), signal.SIGKILL)
        elif what == "hang":
            write("hanging", uuid)
            threading.Event().wait()
        else:
            raise ValueError(what)

    @app.task
    def leaf():
        pass

    def charge(what):
        # Only its first attempt finds no file.
        if not os.path.exists(uuid := jobboard.current().job.uuid):
            write(uuid, "")
            act(what)
        raise KeyError

    def order(what, secret):
        run = jobboard.current()
        run.step("reserve", int)
        run.sleep("nap", 0)
        with contextlib.suppress(jobboard.errors.StepFailed):
            run.step("charge", lambda: charge(what), attempts=2, backoff=0)

    async def async_order(what, secret):
        run = jobboard.current()
        await run.astep("reserve", int)
        await run.asleep("nap", 0)
        with contextlib.suppress(jobboard.errors.StepFailed):
            await run.astep("charge", lambda: charge(what), attempts=2, backoff=0)

    app.task(order), app.task(async_order), app.task(name="isolated_order", isolated=True)(order)

    @app.task(batch=2)
    def pair(items):
        return [KeyError() if item["what"] == "fail" else None for item in items]

    def plain(what, secret):
        del secret
        act(what)

    async def coroutine(what, secret):
        del secret
        await asyncio.sleep(3600 if what == "hang" else 0)
        act(what)

    for name, function in {"thread": plain, "coroutine": coroutine, "isolated": plain}.items():
        app.task(name=name, isolated=name == "isolated")(function)
        app.task(name=f"limited-{name}", isolated=name == "isolated", timeout=0.5)(function)
"""
KINDS = ("thread", "coroutine", "isolated")
TRACE, PARENT = "a" * 32, "b" * 16
WORKER = ("-m", "jobboard", "tasks", "--concurrency", "1")


@pytest.fixture
def post(project, direct):
    project.write("tasks.py", TASKS)
    options = {"max_failures": 1, "traceparent": f"00-{TRACE}-{PARENT}-01"}
    return lambda name, what: direct.post(name, {"what": what, "secret": "hunter2"}, **options).uuid


def read(project, name):
    path = project.folder / name
    return [json.loads(line) for line in path.read_text().splitlines()] if path.exists() else []


def test_runs_are_spans_and_failures_are_events(project, post, direct):
    # These come first, since a process that is killed loses the spans of its earlier jobs.
    failures = {post("isolated", "crash"): "Crash"}
    failures |= {post(f"limited-{kind}", "hang"): "TimeoutError" for kind in reversed(KINDS)}
    known, anonymous, posters, retried = ([post(kind, what) for kind in KINDS] for what in ("fail", "anonymous", "post", "retry"))
    # Like a retry, a suspension is not an error.
    retried += [post(kind, "sleep") for kind in KINDS]
    failures |= dict.fromkeys(known + anonymous, "ValueError")
    stuck, rejected = list(failures)[3], post("thread", "reject")
    known.append(post("thread", "counted"))
    failures[known[-1]] = "KeyError"
    # It starts six processes that import both SDKs, which is slow on a busy machine.
    status, output = project.start(*WORKER, "--until-idle", "0").wait(3 * TIMEOUT), project.output
    assert status == 0 and "can't report" not in output and "opentelemetry" not in output, output

    spans = read(project, "spans")
    assert {(span["kind"], span["context"]["trace_id"]) for span in spans} == {("SpanKind.CONSUMER", f"0x{TRACE}")}
    leaves = [span["parent_id"] for span in spans if span["name"] == "process leaf"]
    runs = [(span["attributes"]["messaging.message.id"], span) for span in spans if span["name"] != "process leaf"]
    assert sorted(uuid for uuid, _ in runs) == sorted([*failures, *posters, *retried, *retried, rejected])
    for uuid, span in runs:
        assert (span["parent_id"], span["attributes"]["messaging.destination.name"]) == (f"0x{PARENT}", direct.board)
        assert span["attributes"].get("error.type") == failures.get(uuid)
        assert span["status"]["status_code"] == ("ERROR" if uuid in failures else "UNSET")
        assert leaves.count(span["context"]["span_id"]) == (3 if uuid in posters else 0)

    events = read(project, "events")
    assert sorted(event["tags"].get("jobboard.uuid", "") for event in events) == sorted(failures)
    for event in events:
        job = direct.get(event["tags"]["jobboard.uuid"])
        assert [event["tags"][tag] for tag in ("region", "jobboard.name", "jobboard.board")] == ["eu", job.name, job.board]
        assert event["exception"]["values"][-1]["type"] == failures[job.uuid]
        assert event["exception"]["values"][-1]["mechanism"]["handled"] is False
        assert event.get("user", {}).get("id") == (job.uuid if job.uuid in [*known, stuck] else None)
        crumbs = [crumb["message"] for crumb in event["breadcrumbs"]["values"] if crumb["category"] == "task"]
        assert crumbs == ([job.uuid] if job.uuid in [*known, *anonymous, stuck] else [])
        assert job.uuid != stuck or "in act" in event["extra"]["stack"]
        assert "hunter2" not in json.dumps(event)


def test_a_batch_is_a_span_with_links_and_a_failed_job_has_its_own(project, post, direct):
    project.write("program.py", "import jobboard, tasks\njobboard.Worker(tasks.app, until_idle=0).run()")
    direct.configure(first_backoff="1h", longest_backoff="1h")
    failed, _ = (direct.post("pair", {"what": what}, traceparent=f"00-{TRACE}-{PARENT}-01") for what in ("fail", "pass"))
    assert project.run("program.py")[0] == 0, project.output
    own, batch = read(project, "spans")
    assert (own["parent_id"], own["attributes"]["error.type"]) == (f"0x{PARENT}", "KeyError")
    assert (batch["parent_id"], batch["status"]["status_code"]) == (None, "UNSET")
    assert batch["attributes"]["messaging.batch.message_count"] == 2
    assert [link["context"]["span_id"] for link in batch["links"]] == [f"0x{PARENT}"]
    assert [event["tags"]["jobboard.uuid"] for event in read(project, "events")] == [failed.uuid]


def test_each_attempt_of_a_step_is_a_span_and_an_event(project, post):
    crashed = post("isolated_order", "crash")
    firsts = {crashed: "Crash", post("order", "fail"): "ValueError", post("async_order", "fail"): "ValueError"}
    status, output = project.start(*WORKER, "--until-idle", "0").wait(3 * TIMEOUT), project.output
    assert status == 0 and "can't report" not in output, output
    spans, events = read(project, "spans"), read(project, "events")
    jobs = {span["context"]["span_id"]: span["attributes"].get("messaging.message.id") for span in spans}
    for uuid, first in firsts.items():
        steps = [(span["name"], span["attributes"]) for span in spans if jobs.get(span["parent_id"]) == uuid]
        found = {(name, each["jobboard.attempt"]): each.get("error.type") for name, each in steps}
        # A process that is killed loses its spans.
        reserved = {} if uuid == crashed else {("reserve", 1): None}
        assert found == {**reserved, ("charge", 1): first, ("charge", 2): "KeyError"} and len(steps) == len(found)
        own = [event for event in events if event["tags"]["jobboard.uuid"] == uuid]
        reported = [(event["tags"]["jobboard.attempt"], event["exception"]["values"][-1]["type"]) for event in own]
        assert reported == [("1", first), ("2", "KeyError")]
        assert own[1]["exception"]["values"][-1]["stacktrace"]["frames"][-1]["function"] == "charge"


def test_a_run_that_outlasts_the_grace_period_is_exported(project, post):
    uuid = post("thread", "hang")
    worker = project.start(*WORKER, "--grace", "0")
    wait_for((project.folder / "hanging").exists)
    worker.terminate()
    wait_for(lambda: worker.poll() is not None)
    assert [span["attributes"]["messaging.message.id"] for span in read(project, "spans")] == [uuid]
    assert not read(project, "events")


def test_posts_carry_the_span_and_can_be_repeated_in_another(project, post):
    program = """
        import asyncio, uuid
        from tasks import app, jobboard, leaf, trace

        fixed, twice, firsts, twins = leaf.using(uuid=uuid.uuid4()), leaf.using(uuid=uuid.uuid4()), None, []
        prepared = jobboard.NewJob("leaf")
        for _ in range(2):
            with trace.get_tracer("test").start_as_current_span("request") as span:
                fresh = [leaf.post().job, asyncio.run(leaf.apost()).job, *app.client.post_many([prepared])]
                assert all(f"-{span.get_span_context().span_id:016x}-" in job.traceparent for job in fresh)
                assert leaf.using(traceparent=None).post().job.traceparent is None
                jobs = [fixed.post().job, *app.client.post_many([leaf.job(), prepared], idempotency_key="once")]
                firsts = firsts or jobs
                assert [(job.uuid, job.traceparent) for job in jobs] == [(job.uuid, job.traceparent) for job in firsts]
                twins.append(twice.job())
        assert [job.duplicate for job in app.client.post_many(twins)] == [False, True]
    """
    project.write("program.py", program)
    assert project.run("program.py") == (0, "")


def test_posts_are_spans_on_request(project, post, direct):
    program = """
        import asyncio, contextlib
        from tasks import app, jobboard, leaf, trace

        leaf.post()
        with trace.get_tracer("test").start_as_current_span("request"):
            asyncio.run(leaf.apost())
            app.client.post_many([jobboard.NewJob("other"), leaf.using(traceparent=None).job()])
            with contextlib.suppress(jobboard.errors.InvalidArgument):
                app.client.post("bad", max_failures=0)
    """
    project.write("program.py", program)
    assert project.run("program.py", JOBBOARD_SEND_SPANS="1") == (0, "")
    *sends, request = read(project, "spans")
    assert [span["name"] for span in sends] == ["send leaf", "send leaf", "send", "send bad"]
    assert [span["parent_id"] for span in sends] == [None, *[request["context"]["span_id"]] * 3]
    assert {span["kind"] for span in sends} == {"SpanKind.PRODUCER"} and sends[3]["status"]["status_code"] == "ERROR"
    *jobs, untraced = direct.jobs()
    assert [f"0x{job.traceparent.split('-')[2]}" for job in jobs] == [span["context"]["span_id"] for span in sends[:3]]
    assert untraced.traceparent is None and sends[0]["attributes"]["messaging.message.id"] == jobs[0].uuid


def test_a_broken_sampler_fails_no_job(project, post):
    program = """
        from unittest import mock
        from tasks import app, jobboard, leaf, provider

        provider.sampler = mock.Mock(**{"should_sample.side_effect": ValueError})
        handle = leaf.post()
        jobboard.Worker(app, until_idle=0).run()
        handle.result(0)
    """
    project.write("program.py", program)
    status, output = project.run("program.py")
    assert status == 0 and output.count("can't report") == 1, output


def test_other_programs_import_neither(project, job_board):
    program = """
        import sys, jobboard

        app = jobboard.App()
        app.task(name="fail", max_failures=1)(lambda: 1 / 0).post()
        jobboard.Worker(app, until_idle=0).run()
        sys.exit(any("sentry" in name or "opentelemetry" in name for name in sys.modules))
    """
    project.write("program.py", program)
    status, output = project.run("program.py")
    assert status == 0 and "ZeroDivisionError" in output, output
