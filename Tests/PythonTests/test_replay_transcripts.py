"""Feeds the replay transcripts to the replay core alone. Tests/Conformance/transcripts/replay/README.md describes them."""

import json

import pytest
from jobboard import errors
from jobboard._core.steps import NewStep
from jobboard._replay.branch import Asking, Branch, digest_after
from jobboard._replay.history import STEPS
from jobboard._replay.mismatches import reason_of
from jobboard._replay.replay import Replay
from jobboard.models import Step
from replay_cases import DIFFERENCES, OWN, SHARED, child, claim, events, member, parsed, refusal, value_text

CASES = SHARED | DIFFERENCES | OWN


class Player:
    """Stands in for the handler's threads and for the cluster. Each event is a method that yields the core's answers."""

    def __init__(self, job, shows_deferrals):
        self.replay = Replay(job, {STEPS: {}})
        self.history = self.replay.history
        self.current = Branch(is_coroutine=False, is_handler=True, is_one_branch=True)
        self.branches = {}
        self.inner = set()
        self.shows_digests = False
        self.shows_marks = False
        self.shows_deferrals = shows_deferrals

    def play(self, line):
        verb, words, options = parsed(line)
        answers = []
        try:
            answers += getattr(self, f"on_{verb}")(*words, **options) or ()
        except errors.JobboardError as error:
            answers.append("hold" if reason_of(error) else refusal(error))
        answers += [f"warn {notice.subject}" for notice in self.replay.notices]
        self.replay.notices.clear()
        return sorted(answers)

    def on_digests(self):
        self.shows_digests = True

    def on_show(self, _):
        self.shows_marks = True

    def marks(self, marks):
        self.history.marks.note(marks)
        for name, value in marks if self.shows_marks else ():
            yield f"mark {name}" if value is True else f"mark $retry#parts:#calls value={','.join(value.values())}"

    def on_branch(self, name, kind="call"):
        new = Branch(is_coroutine=kind == "coroutine", is_handler=False, is_one_branch=kind != "thread")
        self.current = self.branches.setdefault(name, new)

    def note_place(self):
        if self.replay.later is not None and not self.branches:
            self.replay.later.note_alone()

    def on_step(self, name, inside=None):
        step = self.replay.step(name, self.current, bool(inside))
        if inside:
            self.inner.add(name)
        self.note_place()
        if step is not None:
            self.replay.end_step(name)
            yield f"replay {name}" + (" error=kept" if step.state == "failed" else value_text([step.value]))
        elif not inside and (gate := self.replay.gate(name)) is not None:
            self.replay.end_step(name)
            self.replay.block(gate)
            yield f"wait {name}"
        elif pause := self.replay.attempts.pending(name):
            self.replay.end_step(name)
            yield f"wait {pause}"
        else:
            self.replay.admit_result(name)
            yield from self.marks(self.replay.marks_before_step(name, bool(inside)))
            yield f"run {name}"

    def record(self, name, value):
        self.history.note_result(NewStep(name, value), "done")
        return f"record {name} value{value_text([value])}"

    def on_returned(self, name, value):
        yield self.record(name, json.loads(value))
        self.replay.end_step(name)

    def on_raised(self, name):
        if name in self.inner:
            yield from self.marks(self.replay.marks_of_inner(name))
        self.history.note_result(NewStep.error(name, "Declined", "no"), "failed")
        yield f"record {name} error"
        self.replay.end_step(name)

    def on_failed(self, name):
        attempts = self.replay.attempts
        attempts.note(name, new := attempts.new(name))
        yield f"record {new.name} attempt count={attempts.count(name)}"
        self.replay.end_step(name)

    def on_version(self, name):
        versions = self.replay.versions
        if versions.find(step := versions.ask(name)) is None:
            self.replay.admit_result(step)
            yield self.record(step, not versions.has_passed(self.current))
        yield f"replay {step}{value_text([self.replay.answer(step)])}"

    def on_sleep(self, name, ms):
        return self.wait(self.replay.sleep, name, int(ms))

    def on_wait_for(self, name, signal=None, ms=None):
        return self.wait(self.replay.signal, name, signal)

    def on_call(self, name, job):
        return self.wait(self.replay.child, name, child(job))

    def on_call_all(self, name, *jobs):
        return self.wait(self.replay.children, name, list(map(child, jobs)))

    def on_first(self, name, *members):
        return self.wait(self.replay.race, name, list(map(member, members)))

    def wait(self, request, *arguments):
        has_company = bool(self.branches)
        if (wait := request(Asking(self.current, has_company, may_defer=True), *arguments)) is None:
            if self.shows_deferrals:
                yield "defer"
            wait = request(Asking(self.current, has_company, may_defer=False), *arguments)
        self.note_place()
        if wait.new and self.replay.admit(wait):
            yield from self.send([wait])
        if wait.pending:
            self.replay.block(wait)
        yield " ".join(["wait", *wait.names]) if wait.pending else self.outcome(wait)

    def outcome(self, wait):
        text = " ".join(["replay", *wait.deciding])
        try:
            results = wait.results()
        except TimeoutError:
            return f"{text} error=timed_out"
        except errors.JobFailed:
            return f"{text} error=child_failed"
        return f"{text} index={results[0]}{value_text(results[1:])}" if wait.kind == "race" else text + value_text(results)

    def records(self, new):
        yield from self.marks(self.replay.marks_before_waits(new))
        for each in new:
            names = self.replay.asked if self.shows_digests else []
            after = [f"after={name}" for name in names if digest_after(name) == each.digest]
            yield " ".join(["record", each.name, each.kind, *after])

    def send(self, waits):
        for wait in waits:
            yield from self.records(new := wait.missing)
            self.history.note_sending(new)
            self.history.note_waits(new, is_race=wait.kind == "race")

    def on_busy(self):
        for gate in [wait for wait in self.replay.blocking if wait.kind == "gate" and not wait.pending]:
            self.replay.unblock(gate)
            self.current = self.replay.asked[gate.names[0]]
            yield from self.on_step(gate.names[0])
        yield from self.send(self.replay.start_early())

    def on_settled(self, name, state, value="null"):
        old = self.history.steps[name]
        is_in_race = any(wait.kind == "race" and name in wait.names for wait in self.replay.blocking)
        fields = {"name": name, "kind": old.kind, "signal": old.signal, "race": is_in_race or None}
        self.history.note_settled(Step.from_json(fields | {"state": state, "value": json.loads(value)}))
        for wait in [wait for wait in self.replay.blocking if not wait.pending]:
            self.replay.unblock(wait)
            yield self.outcome(wait)

    def on_idle(self):
        if self.replay.suspend() and self.replay.reason_to_hold():
            yield "hold"
        elif self.replay.awaited:
            yield from self.records([new for wait in self.replay.awaited for new in wait.missing])
            names, needs_all = self.replay.suspension()
            yield " ".join(["suspend", *(["any"] if not needs_all else ["all"] if len(names) > 1 else []), *names])

    def on_continue(self):
        yield "hold" if self.replay.reason_not_to_end(is_complete=False) else " ".join(["continue", *self.replay.restart()])

    def on_return(self):
        yield "hold" if self.replay.reason_not_to_end(is_complete=True) else "consume"


@pytest.mark.parametrize("title", CASES)
def test_the_replay_core_follows_the_transcript(title):
    player = Player(claim(CASES[title]), shows_deferrals=title in OWN)
    expected = events(CASES[title])
    assert [(line, player.play(line)) for line, _ in expected] == expected


def test_a_difference_replaces_a_shared_case_and_differs_from_it():
    assert SHARED and OWN
    assert [title for title, entries in DIFFERENCES.items() if SHARED.get(title, entries) == entries] == []
    assert OWN.keys() & SHARED.keys() == set()
