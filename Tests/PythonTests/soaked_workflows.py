"""The tasks of workflow_soak.py, which the last release's package runs too. They leave notes in the worker's folder.

Each call of a step's function makes a new token. A task returns what its steps gave it, so the result says which calls count.
"""

import json
import os
import random
import time
from collections import namedtuple
from contextlib import contextmanager
from uuid import uuid4

import jobboard

#: `event`: "ran" when a step's function is called, "got" when a step returns, "lost" when it finds its claim gone,
#: and "killed" before the soak kills a worker. `key` names a job by its place in the plan.
Note = namedtuple("Note", "event worker key step value uuid fence time", defaults=[None] * 6)
#: The variable with a worker's name, which starts with "old" or "new".
WORKER = "SOAK_WORKER"
app = jobboard.App("flows")
task = app.task(max_failures=1)


def write(folder, note):
    with open(os.path.join(folder, "notes"), "ab", buffering=0) as file:
        file.write(f"{json.dumps(note)}\n".encode())


def notes(folder):
    """Oldest first."""
    return [Note(*json.loads(line)) for line in (folder / "notes").read_text().splitlines()]


def note(event, key, name, value=None):
    job = jobboard.current().job
    write(".", Note(event, os.environ[WORKER], key, name, value, job.uuid, job.fence, time.monotonic()))
    return value


@contextmanager
def noting_loss(key, name):
    try:
        yield
    except Exception:
        if jobboard.current().lost:
            note("lost", key, name)
        raise


def step(key, name):
    def work():
        token = note("ran", key, name, uuid4().hex[:12])
        # So that kills find running steps.
        time.sleep(random.choice([0, 0, 0.01, 0.05]))
        return token

    with noting_loss(key, name):
        return note("got", key, name, jobboard.current().step(name, work))


def wait(key, name, signal, timeout=None):
    try:
        value = jobboard.current().wait_for(signal, timeout=timeout)
    except TimeoutError:
        value = "timed out"
    return note("got", key, name, value)


@task
def shared(key, sleeps):
    """Old and new workers take turns on it."""
    tokens = []
    for name in "abcde":
        if sleeps and name == "d":
            jobboard.current().sleep("nap", 0.2)
        began = time.monotonic()
        tokens.append(step(key, name))
        # Only after a step that wasn't replayed, so that the job makes progress.
        if time.monotonic() - began > 0.01 and random.random() < 0.5:
            raise jobboard.Retry(0)
    return tokens


@task
def sleeper(key, seconds):
    before = step(key, "before")
    jobboard.current().sleep("nap", seconds)
    return [before, step(key, "after")]


@task
def part(key, fails):
    token = step(key, "work")
    if fails:
        raise jobboard.Reject(f"as planned: {key}")
    return token


@task
def order(key, seconds, parts):
    """It is sent two votes, so the third wait must time out. The signal `late` races with its timeout."""
    run = jobboard.current()
    result = {"first": step(key, "first"), "votes": [wait(key, "vote 1", "vote"), wait(key, "vote 2", "vote")]}
    result["late"] = wait(key, "late", "late", seconds)
    result["parts"] = run.call_all("parts", [part.job(f"{key}/{index}", False) for index in range(parts)])
    result["sleeper"] = run.call("sleeper", sleeper.job(f"{key}/sleeper", seconds))
    result["votes"].append(wait(key, "vote 3", "vote", 0.1))
    return result | {"last": step(key, "last")}


@task
def undo(key):
    (trashed,) = jobboard.current().parents()
    return [step(f"{key}/undo", "undo"), [each.value for each in trashed.steps if each.name == "charge"]]


@app.task(max_failures=1, on_trash=undo)
def doomed(key):
    step(key, "charge")
    try:
        jobboard.current().call("part", part.job(f"{key}/part", True))
    except jobboard.errors.JobFailed as error:
        if f"as planned: {key}/part" in str(error):
            raise jobboard.Reject(f"as planned: {key}") from error
