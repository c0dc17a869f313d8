"""Feeds the transcripts that all libraries share to the worker's core. Tests/Conformance/README.md describes them."""

import heapq
import itertools
import json
import math
from contextlib import nullcontext
from datetime import datetime, timedelta, timezone
from pathlib import Path
from types import SimpleNamespace

import jobboard
import pytest
from jobboard import errors
from jobboard._core import calls
from jobboard._worker import outcomes
from jobboard._worker.actions import Activity, Work
from jobboard._worker.core import WorkerCore
from jobboard._worker.run import Run
from jobboard._worker.turns import Turn
from jobboard._worker.worker import WorkerLoop
from jobboard._workflows.context import Context
from jobboard.models import Job

FOLDER = Path(__file__).parents[1] / "Conformance/transcripts"
RAISED = {"error": RuntimeError("boom"), "reject": jobboard.Reject("boom"), "retry": jobboard.Retry(3)}


def entries_of(text):
    entries, is_own, was_own, start, times = [], True, False, 0, 0
    for number, line in enumerate(text.splitlines(), 1):
        word, _, rest = line.partition(" ")
        if word in ("if", "elif", "else"):
            is_own = not was_own and (word == "else" or rest.startswith("python:"))
            was_own |= is_own
        elif word == "end":
            is_own, was_own = True, False
        elif not is_own or not line or word == "#":
            continue
        elif word == "repeat":
            start, times = len(entries), int(rest)
        elif word == "done":
            entries[start:] *= times
        elif not word:
            entries[-1][2].append(line.strip())
        else:
            entries.append((number, line, []))
    return entries


def error_of(options, key):
    if options.get("reason") == "certificate":
        return errors.CertificateError("bad")
    details = {"code": options.get(key), "outcome": "not_applied", "key": options.get("key")}
    return errors.JobboardError.from_json(details) if key in options else None


class Player:
    """Stands in for the threads around a core, and for the client, and notes what they are asked for.

    It is a worker in a program's own process, as the other libraries' are, and its tasks are coroutines.
    """

    def __init__(self, slots=1, grace=30, tasks=1, name_bytes=4, until=None):
        self.app = jobboard.App()
        for index in range(int(tasks)):
            self.add_task(str(index).zfill(int(name_bytes)))
        self._worker = jobboard.Worker(self.app, concurrency=int(slots), grace=float(grace), until_idle=until and 0)
        self._worker._delays_unknown = until == "idle_in_test"
        self.core, self.now, self.timers, self.order = WorkerCore(self._worker._settings, 0), 0, [], itertools.count(1)
        self.handlers, self.origins, self.noted = {}, {}, []
        self.claim = self.report = self.gathering = self.planned = None
        self.has_started = self.has_exited = False
        self._cluster, self._transport = self, SimpleNamespace(run=lambda _: None)
        self.plan_tick(0)

    def add_task(self, name):
        self.app.task(name=name)(lambda: None)

    def after(self, seconds, event):
        heapq.heappush(self.timers, (self.now + seconds, next(self.order), event))

    def plan_tick(self, seconds):
        self.planned = planned = object()
        self.after(seconds, lambda: self.planned is planned and self.tick())

    def tick(self):
        activities = {work: Activity(began, False, True, False, False) for work, began in self.handlers.items()}
        self.step(self.core.tick, activities, 0, Turn.ALONE if self.core.turn_needs[0] else Turn.SHARED)
        self.plan_tick(self.core.next_tick - self.now)

    def step(self, event, *arguments):
        for action in event(*arguments, self.now):
            self.perform(action)

    def play(self, verb, jobs, options):
        end = self.now + (float(jobs[0]) if verb == "wait" else 0.005)
        self.tell(verb, jobs, options)
        while self.timers[0][0] <= end and not self.core.is_over:
            self.now, _, event = heapq.heappop(self.timers)
            event()
        if self.core.is_over and not self.has_exited:
            self.has_exited = True
            self.noted.append(f"exit error={self.core.error.code}" if self.core.error else "exit")
        self.now, noted, self.noted = end, self.noted, []
        return sorted(noted)

    def tell(self, verb, jobs, options):
        core, error = self.core, error_of(options, "error")
        if verb == "add_task":
            self.add_task(jobs[0])
        elif verb == "stop":
            core.stop(self.now + self._worker._settings.grace)
            self.plan_tick(0)
        elif verb == "claimed":
            assert self.claim, "no claim is in flight"
            self.claim, self.has_started = None, self.has_started or not error
            self.step(*(core.claim_failed, error, self.has_started) if error else (core.claimed, self.works(jobs, options)))
        elif verb == "reported":
            failed, self.report = dict.fromkeys(self.report, error) if error else {}, None
            core.names.explains(error_of(options, "claim_error"), core.names.in_report, self.now)
            given_up = [each for each in failed if not core.outbox.sends_again(each, error)]
            instead = [outcomes.instead(self, each, error, has_room=core.outbox.room_for_refused > 0) for each in given_up]
            if isinstance(error, calls.DENIED):
                self.step(core.fail, error)
            self.step(core.reported, failed, filter(None, instead), self.works(jobs, options))
        elif verb == "lost":
            self.step(core.lost, self.handler(jobs[0]).job)
        elif verb == "finished":
            for work in map(self.handler, jobs):
                ending = work.run._raised(RAISED[options["with"]]) if "with" in options else jobboard.Consume(work.job)
                self.step(core.finished, work, ending, self.handlers.pop(work))
        else:
            assert verb in ("worker", "wait")

    def handler(self, uuid):
        return next(work for work in self.handlers if work.job.uuid == uuid)

    def wall_clock(self, _=None):
        return datetime(2030, 1, 1, tzinfo=timezone.utc) + timedelta(seconds=self.now)

    def works(self, jobs, options):
        fields = {key: int(options.get(key, 0)) for key in ("failures", "max_failures", "lost_claims")}
        fields |= {"board": "b", "name": options.get("name", next(iter(self.app.tasks))), "owner": "w", "state": "CLAIMED"}
        if "overcome" in options:
            fields |= {"max_failures_is_default": True, "overcome_failures": int(options["overcome"])}
        if seconds := int(options.get("max_run", 0)):
            fields |= {"max_run_ms": seconds * 1000, "run_until": (self.wall_clock() + timedelta(seconds=seconds)).isoformat()}
        if (place := options.get("outcome")) == "checkpoint":
            fields["checkpoint"] = {"$steps": {}, "$outcome": {"result": 7}}
        elif place:
            fields["steps"] = [{"name": "$refused outcome", "kind": "value", "state": place, "value": {"result": 7}}]
        works = []
        for uuid in jobs:
            run = Run(self.app, Context(Job.from_json(fields | {"uuid": uuid, "fence": next(self.order)}), self, None))
            self.origins[run.job.fence] = options
            is_unknown = run.is_unknown and WorkerLoop._names(self) is not None
            works.append(Work(run.job, run, float(options.get("timeout", math.inf)), True, False, is_unknown))
        return works

    def perform(self, action):
        match action:
            case "claim", count, _, failures:
                self.after(calls.backoff(failures) if failures else 0, lambda: self.send_claim(count))
            case "report", endings, count:
                self.report, self.gathering = endings, None
                self.noted += [described(json.loads(ending._item)) for ending in endings]
                self.note_claim(count, self.core.names.in_report)
            case "gather", seconds:
                self.gathering = action
                self.after(seconds, lambda: self.gathering is action and self.step(self.core.gathered))
            case "start", work if work.run._handler is None:
                self.after(0, lambda: self.step(self.core.finished, work, work.run.call(None), math.inf))
            case "start", work:
                self.noted.append(f"start {work.job.uuid}")
                self.handlers[work] = self.now
            case "time_out", work:
                self.step(self.core.timed_out, work, work.run.timed_out(""))
            case "end", work:
                self.noted.append(f"interrupt {work.job.uuid}")
            case ("tick",):
                self.plan_tick(0)

    def send_claim(self, count):
        self.claim = count
        self.note_claim(count, self.core.names.in_claim)

    def note_claim(self, count, is_filtered):
        names = WorkerLoop._names(self) if is_filtered else None
        self.noted += [f"claim {count} names={len(names)}" if names else f"claim {count}"] if count else []

    def store(self, request, job):
        self.noted.append(f"{request} {job.uuid}")
        if error := error_of(self.origins[job.fence], request):
            raise error

    def extend(self, job, checkpoint):
        self.store("extend", job)

    def ending(self, _):
        return nullcontext()


def described(sent):
    words = ["fail" if sent.get("failure") else sent["action"], sent["uuid"], sent.get("unstarted") and "unstarted"]
    return " ".join(filter(None, [*words, sent.get("delay_ms") and f"delay={sent['delay_ms'] / 1000:g}"]))


@pytest.mark.parametrize("file", sorted(FOLDER.glob("*.txt")), ids=lambda file: file.stem)
def test_transcript(file, monkeypatch):
    for number, event, expected in entries_of(file.read_text()):
        verb, *words = event.split()
        options = dict(word.split("=") for word in words if "=" in word)
        if verb == "worker":
            player = Player(**options)
            monkeypatch.setattr(outcomes, "datetime", SimpleNamespace(now=player.wall_clock))
            monkeypatch.setattr(outcomes.workflows, "record_without_answer", lambda self, job, _: self.store("record", job))
        assert player.play(verb, [word for word in words if "=" not in word], options) == sorted(expected), f"line {number}"
