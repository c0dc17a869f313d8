"""What the two interpreters of generated programs share: notes, gates and planned failures."""

import logging
import os
from collections import Counter
from concurrent.futures import Future
from contextlib import contextmanager

import jobboard
from jobboard.errors import StepFailed

_gates = {}
_tries = Counter()
_log = logging.Logger("program")
_log.addHandler(jobboard.LogHandler())


class Declined(Exception):
    pass


class Flaky(Exception):
    pass


#: What a program can catch.
FINAL = (StepFailed, TimeoutError, jobboard.JobFailed)


def open_gate(name, is_restored):
    _gates.pop(name).set_result(is_restored)


def seconds(ms):
    return None if ms is None else ms / 1000


def rotated(items, turn):
    return items[turn:] + items[:turn]


class Run:
    """What both interpreters share."""

    #: Which of `first`, `continue` and `version` it knows.
    calls = ("first", "continue", "version")

    def __init__(self, task, say):
        self.task, self.say, self.run = task, say, jobboard.current()

    def note(self, event, given, value=""):
        self.say(event=event, at=given["at"], uuid=self.run.job.uuid, fence=self.run.fence, value=value)

    def token(self, given):
        return f"{given['at']}@{self.run.fence}"

    def gate(self, given):
        gate = _gates[self.token(given)] = Future()
        self.note("held", given)
        return gate

    def child(self, details, given):
        options = {"key": given["key"]} if "key" in given else {}
        if "hook" in given:
            hook = {"at": given["hook"]} | ({"hold": True} if given.get("slow_hook") else {})
            options["on_trash"] = self.task.app.tasks["compensate"].job(**hook)
        return self.task.app.tasks[given.get("task", "program")].using(**options).job(**details)

    def post(self, given):
        self.task.post(**given["job"])
        self.note("effect", given)
        return self.token(given)

    def emit(self, given):
        """Returns whether it reports progress too."""
        self.note("emitted", given)
        self.run.emit(given["topic"], self.token(given))
        _log.info(self.token(given))
        return given["progress"]

    @contextmanager
    def unwinding(self, given):
        try:
            yield
        except BaseException as error:
            if "emits" in given and not isinstance(error, FINAL):
                self.run.emit("unwinding", self.token(given))
            raise

    def reply(self, given, request):
        if request is None:
            raise TimeoutError
        self.note("answering", given, reply := f"{request.value} {request.number} {self.token(given)}")
        return reply

    def current(self, instructions):
        is_old = os.environ.get("DRIVER_OLD_CODE") == "1"
        return [given.get("was", given) if is_old else given for given in instructions]

    def step_options(self, given):
        return {"keep_on": Declined, "attempts": given.get("attempts")}

    def children(self, given):
        """In this run's order, and by how much that is rotated."""
        turn = self.run.fence % len(given["jobs"]) if given.get("shuffle") else 0
        return rotated([self.child(details, given) for details in given["jobs"]], turn), turn

    def member(self, given):
        if given["do"] == "call":
            return jobboard.Call(self.child(given["job"], given), detach=given.get("detach", False))
        return jobboard.Sleep(seconds(given["ms"])) if given["do"] == "sleep" else jobboard.WaitFor(given["signal"])

    def after_first(self, given, index, value):
        winner = given["waits"][index]
        self.note("saw", winner, "slept" if winner["do"] == "sleep" else value)
        return str(index)

    def begin_step(self, given):
        if _tries[given["at"]] < given.get("flaky", 0):
            self.fail(given, "flaky")

    def fail(self, given, word):
        _tries[given["at"]] += 1
        self.note("tried", given, self.token(given))
        raise Flaky(f"{word} {self.token(given)}")

    def end_step(self, given):
        self.note("effect", given)
        if given.get("keep"):
            raise Declined(self.token(given))
        return self.token(given)

    def reject(self, given):
        self.note("rejected", given)
        raise jobboard.Reject("as planned")

    def after_outcome(self, given, outcome):
        """Returns the block that follows."""
        self.note("saw", given, outcome)
        return given["sides"][int(outcome)] if "sides" in given else []

    def after_error(self, given, error):
        if isinstance(error, StepFailed):
            self.note("saw", given, f"kept:{error.details['message']}")
        else:
            self.note("saw", given, "timed_out" if isinstance(error, TimeoutError) else "failed")
        if "catch" not in given:
            raise error
        return given["catch"]
