"""The driver of the Python library. Tests/Conformance/README.md has its protocol."""

import asyncio
import dataclasses
import itertools
import json
import os
import queue
import signal
import sys
import threading
import time
from collections.abc import Mapping
from datetime import datetime

import jobboard
import program_run
import programs
from jobboard.errors import StepFailed

app = jobboard.App(sys.argv[1], timeout=int(os.environ.get("DRIVER_TIMEOUT_MS", 10_000)) / 1000)
printing, workers, exits = threading.Lock(), [], queue.SimpleQueue()
#: The fields of the library's models that HTTP calls something else.
DURATIONS = ("lease", "max_run", "every", "jitter", "duration")
EVENT_KEYS = {"posts": "in", "claims": "out"}


class Unmapped(Exception):
    pass


class Declined(Exception):
    pass


def say(**line):
    with printing:
        sys.stdout.write(json.dumps(line, default=plain) + "\n")
        sys.stdout.flush()


def plain(value):
    if isinstance(value, datetime):
        return value.isoformat()
    if isinstance(value, Mapping):
        return dict(value)
    fields = {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}
    if isinstance(value, jobboard.Event):
        return {EVENT_KEYS.get(name, name): each for name, each in fields.items()}
    return fields | {f"{name}_ms": round(fields[name] * 1000) for name in DURATIONS if fields.get(name) is not None}


def described(error):
    code = {Unmapped: "unmapped", TimeoutError: "timeout"}.get(type(error)) or getattr(error, "code", type(error).__name__)
    return {"code": code, "outcome": getattr(error, "outcome", "not_applied"), "message": str(error)}


def options(keys, known=jobboard.JobOptions):
    readers = {"book": lambda book: jobboard.Book(**book), "on_trash": new_job, "not_before": instant}
    mapped = {}
    for key, value in keys.items():
        if key not in ("name", "details"):
            if (name := key.removesuffix("_ms")) not in known.__annotations__:
                raise Unmapped(key)
            mapped[name] = value / 1000 if name != key else readers.get(key, lambda same: same)(value)
    return mapped


def instant(text):
    return datetime.fromisoformat(text.replace("Z", "+00:00"))


def new_job(job):
    if job["name"] == "report":
        return child(job)
    return jobboard.NewJob(job["name"], job.get("details"), **options(job))


def task_of(job):
    return app.tasks[job["name"]].using(**options(job))


def child(job):
    return task_of(job).job(**job.get("details", {}))


@app.task
def echo(value=None):
    return value


@app.task(key="report")
def report(value):
    pass


@app.task
def fail(how, times, delay_ms=0):
    if jobboard.current().job.claims > times:
        return "done"
    if how == "retry":
        raise jobboard.Retry(delay_ms / 1000)
    raise {"error": RuntimeError, "panic": SystemExit, "reject": jobboard.Reject}[how]("boom")


@app.task
async def hang(progress=None):
    run = jobboard.current()
    try:
        if progress is not None:
            await run.aprogress(progress)
        await asyncio.Event().wait()
    finally:
        say(event="stopped", uuid=run.job.uuid)


@app.task(timeout=1)
async def limited():
    await hang()


@app.task(batch=20, batch_wait=0.3)
async def bulk(items):
    uuids = [job.uuid for job in jobboard.current().jobs]
    say(event="batch", uuids=uuids)
    try:
        await asyncio.sleep(max(item.get("ms", 0) for item in items) / 1000)
    except asyncio.CancelledError:
        say(event="stopped", uuid=uuids[0])
        raise
    hows = [item.get("how") for item in items]
    for how, error in (("throw", RuntimeError), ("throw_reject", jobboard.Reject)):
        if how in hows:
            raise error("boom")
    errors = {"error": RuntimeError("boom"), "reject": jobboard.Reject("boom")}
    return [errors.get(item.get("how"), item.get("value")) for item in items]


app.task(name="bulk_slow", batch=20, batch_wait=60)(bulk.function)


@app.task
def pause(ms):
    time.sleep(ms / 1000)
    return ms


@app.task
async def block(ms):
    return pause(ms)


@app.task
def parents():
    return [parent.result for parent in jobboard.current().parents()]


@app.task
def follow(jobs):
    for job in jobs:
        jobboard.current().post(task_of(job), **job.get("details", {}))


@app.task
def checkpoint(value):
    run = jobboard.current()
    if run.checkpoint is None:
        run.save_checkpoint(value)
        raise RuntimeError("boom")
    return run.checkpoint


@app.task
def trace():
    return jobboard.current().job.traceparent


@app.task
def flow(program):
    return [carry_out(jobboard.current(), instruction) for instruction in program]


def carry_out(run, given):
    name = given.get("name")

    def work():
        say(event="step", uuid=run.job.uuid, name=name)
        if "error" in given:
            raise Declined(given["error"])
        return given.get("value")

    try:
        match given["do"]:
            case "step":
                return run.step(name, work, keep_on=Declined)
            case "sleep":
                return run.sleep(name, given["ms"] / 1000)
            case "wait":
                timeout = given["timeout_ms"] / 1000 if "timeout_ms" in given else None
                return run.wait_for(name, timeout, signal=given.get("signal"))
            case "call":
                return run.call(name, child(given["job"]), detach=given.get("detach", False))
            case "call_all":
                return run.call_all(name, [child(job) for job in given["jobs"]])
            case "fail" if run.job.failures < given["times"]:
                raise RuntimeError("boom")
    except StepFailed as error:
        return {"kept": error.details["message"]}
    except (TimeoutError, jobboard.JobFailed) as error:
        if not given.get("catch"):
            raise
        return {"timed_out" if isinstance(error, TimeoutError) else "failed": True}


def announce(run):
    say(event="started", uuid=run.job.uuid, fence=run.fence)
    yield


def work(who, concurrency, ttl_ms, grace_ms, quiet=False, aliases=()):
    if not quiet:
        app.middleware(announce)
    for name in aliases:
        app.task(name=name)(lambda value=None: value)
    workers.append(worker := jobboard.Worker(app, who=who, concurrency=concurrency, ttl=ttl_ms / 1000, grace=grace_ms / 1000))

    def run():
        try:
            worker.run()
            exits.put(0)
        except Exception as error:
            say(event="worker_failed", error=described(error))
            exits.put(1)

    threading.Thread(target=run).start()


def perform(op, **keys):
    client = app.client
    match op:
        case "post":
            return [{"uuid": job.uuid, "duplicate": job.duplicate} for job in client.post_many(map(new_job, keys["jobs"]))]
        case "get":
            return client.get(keys["uuid"])
        case "result":
            return app.handle(keys["uuid"]).result(keys["timeout_ms"] / 1000)
        case "cancel":
            client.cancel(keys["uuid"])
        case "signal" if "key" in keys:
            client.signal_by_key(keys["key"], keys["name"], keys.get("value"))
        case "signal":
            client.signal(keys["uuid"], keys["name"], keys.get("value"))
        case "schedule":
            client.set_schedule(keys["name"], new_job(keys.pop("job")), **options(keys, jobboard.ScheduleOptions))
        case "get_schedule":
            return client.schedule(keys["name"])
        case "unschedule":
            client.delete_schedule(keys["name"])
        case "watch":
            return list(itertools.islice(client.watch(keys["from"]), keys["count"]))
        case "duration":
            return jobboard.NewJob("any", delay=keys["text"]).fields["delay_ms"]
        case "calls":
            return programs.Interpreter.calls
        case "open":
            program_run.open_gate(keys["name"], keys["value"])
        case "work":
            work(**keys)
        case _:
            raise Unmapped(op)


def answer(request):
    number = request.pop("id")
    try:
        say(id=number, ok=perform(**request))
    except Exception as error:
        say(id=number, error=described(error))


def stop(*_):
    if workers:
        workers[0].stop()
    else:
        exits.put(0)


def read():
    # Not sys.stdin, whose lock would be held when the interpreter ends.
    with open(0, "rb", closefd=False) as lines:
        for line in lines:
            threading.Thread(target=answer, args=(json.loads(line),), daemon=True).start()
    stop()


def main():
    programs.define(app, say)
    if os.environ.get("DRIVER_TRACING"):
        # Not every environment has OpenTelemetry.
        import tracing

        tracing.define(app, say)
    signal.signal(signal.SIGTERM, stop)
    threading.Thread(target=read, daemon=True).start()
    while True:
        # Another thread may get the signal, and then only running Python code in this one calls its handler.
        try:
            status = exits.get(timeout=0.2)
        except queue.Empty:
            continue
        app.client.close()
        return status


if __name__ == "__main__":
    sys.exit(main())
