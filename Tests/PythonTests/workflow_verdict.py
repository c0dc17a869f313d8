"""Judges a run of workflow_soak.py by its plan, the tasks' notes and the jobs' final states."""

from collections import defaultdict
from dataclasses import dataclass, field
from functools import cached_property
from itertools import pairwise


@dataclass
class Record:
    #: Pairs of a task's name and its arguments.
    plan: list
    notes: list = field(default_factory=list)
    #: All that the cluster has, with children and `on_trash` jobs.
    jobs: list = field(default_factory=list)
    #: Of the workers that weren't killed.
    exit_codes: list = field(default_factory=list)
    left: set = field(default_factory=set)

    @cached_property
    def calls(self):
        """The calls of each step's function, in the order of their claims. Only the last can have been recorded."""
        calls = defaultdict(list)
        for note in sorted((note for note in self.notes if note.event == "ran"), key=lambda note: note.fence):
            calls[note.key, note.step].append(note)
        return dict(calls)

    @cached_property
    def given(self):
        """The values that each step has returned to its task, in any run."""
        given = defaultdict(set)
        for note in self.notes:
            if note.event == "got":
                given[note.key, note.step].add(note.value)
        return dict(given)

    @cached_property
    def repeats(self):
        """Each call that another followed, with its excuse: "killed", "lost" or None."""
        killed = {note.worker: note.time for note in self.notes if note.event == "killed"}
        lost = {(note.uuid, note.fence) for note in self.notes if note.event == "lost"}

        def excuse(call, following):
            if call.fence == following.fence:
                return None
            if killed.get(call.worker, following.time) < following.time:
                return "killed"
            return "lost" if (call.uuid, call.fence) in lost else None

        return [(call, excuse(call, following)) for calls in self.calls.values() for call, following in pairwise(calls)]

    def handovers(self, giver, taker):
        """How often a worker of one version ran the step after one that the other version had recorded."""
        return sum(
            [self._last(arguments["key"], step, "worker")[:3] for step in steps] == [giver, taker]
            for name, arguments in self.plan if name == "shared" for steps in pairwise("abcde")
        )

    def problems(self):
        yield from self._problems_of_steps()
        yield from self._problems_of_jobs()
        yield from (f"a worker exited with code {code}" for code in self.exit_codes if code)
        yield from (f"a process is left: {pid}" for pid in self.left)

    def _last(self, key, step, what="value"):
        return getattr(self.calls[key, step][-1], what) if (key, step) in self.calls else "never ran"

    def _problems_of_steps(self):
        for (key, step), values in self.given.items():
            if len(values) > 1:
                yield f"the step {step} of {key} gave different values: {values}"
            elif (key, step) in self.calls and values != {self._last(key, step)}:
                yield f"the step {step} of {key} ran again after it was recorded"
        for call, excuse in self.repeats:
            if not excuse:
                yield f"the step {call.step} of {call.key} ran again, though {call.worker} was alive and had its claim"

    def _expected(self):
        """For each job: its key, and its result, or None if it must be trashed."""
        last = self._last
        for name, arguments in self.plan:
            key = arguments["key"]
            if name == "shared":
                yield key, [last(key, step) for step in "abcde"]
            elif name == "doomed":
                yield from [(key, None), (f"{key}/part", None)]
                yield f"{key}/undo", [last(f"{key}/undo", "undo"), [last(key, "charge")]]
            else:
                parts = {child: last(child, "work") for child in (f"{key}/{index}" for index in range(arguments["parts"]))}
                sleeper = [last(f"{key}/sleeper", step) for step in ("before", "after")]
                yield from [*parts.items(), (f"{key}/sleeper", sleeper)]
                yield key, {
                    "first": last(key, "first"), "votes": [f"{key} 1", f"{key} 2", "timed out"],
                    "late": key if self.given.get((key, "late")) == {key} else "timed out",
                    "parts": list(parts.values()), "sleeper": sleeper, "last": last(key, "last"),
                }

    def _problems_of_jobs(self):
        jobs, uuids, expected = {job.uuid: job for job in self.jobs}, defaultdict(set), dict(self._expected())
        for note in self.notes:
            uuids[note.key].add(note.uuid)
        if len(jobs) != len(expected):
            yield f"there are {len(jobs)} jobs instead of {len(expected)}"
        for key, result in expected.items():
            if len(uuids[key]) != 1 or (job := jobs.get(min(uuids[key]))) is None:
                yield f"{key} did not run as one job that still exists: {uuids[key] or 'it never ran'}"
            elif result is None:
                if job.state != "TRASHED" or f"as planned: {key}" not in (job.last_failure or ""):
                    yield f"{key} is not trashed as planned: {job.uuid} is {job.state}: {job.last_failure}"
            elif (job.state, job.result) != ("COMPLETE", result):
                yield f"{key} should give {result}: {job.uuid} is {job.state}: {job.last_failure or job.result}"
        for name, arguments in self.plan:
            if name == "order" and (key := f"{arguments['key']}/sleeper", "after") in self.calls:
                slept = self.calls[key, "after"][0].time - self._last(key, "before", "time")
                # Log time may run a quarter faster than the clock.
                if slept < 0.75 * arguments["seconds"]:
                    yield f"{key} slept for {slept:.2f} s instead of {arguments['seconds']}"
