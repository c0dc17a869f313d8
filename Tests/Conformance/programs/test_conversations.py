"""Each check of output, logs, requests and posted signals can fail, and accepts the nearest history that keeps the laws."""

from Conformance.programs.generator import generate, parallel, sleep, step, wait
from Conformance.programs.plan import Plan
from Conformance.programs.story import Story
from Conformance.programs.talking import talking


def test_a_value_outside_steps_stands_once():
    def story():
        return Story(sleep(1, emits=True)).emitted().logged().line("asked").resume().emitted().saw("slept").event("CONSUMED")

    assert story().value("p.0.e@0").verdict == story().value("p.0.e@0").void().value("p.0.e@2").verdict == set()
    assert story().value("p.0.e@0").value("p.0.e@2").verdict == {"law 8 doubled"}
    assert story().verdict == story().value("p.0.e@0").void().verdict == {"law 8 missing"}
    assert story().value("p.0.e@0", step="p.0").verdict == {"law 8 misplaced"}
    assert story().value("p.0.e@0").value("p.0@0", topic="unwinding").verdict == {"law 8 unwound"}


def test_a_step_has_the_values_of_its_recorded_attempt_in_their_order():
    def story(outcome, *values):
        story = Story(step(streams=True, flaky=1, attempts=1, catch=[])).tried().saw(outcome)
        for value in values:
            story.value(f"p.0.opening.{value}", step="p.0")
        return story

    assert story("p.0@1", "0@1", "1@1").verdict == story("kept:flaky p.0@1", "0@1").void("p.0").verdict == set()
    assert story("p.0@1", "1@1", "0@1").verdict == {"law 8 order"}
    assert story("p.0@1", "0@1").verdict == {"law 8 missing"}
    assert story("p.0@1", "0@0", "1@1").verdict == story("kept:flaky p.0@1", "0@1").verdict == {"law 8 not void"}


def test_only_a_step_that_one_code_lacks_may_emit_after_later_ones():
    def verdict(**change):
        story = Story(step(streams=True, **change), sleep(1, emits=True)).value("p.1.e@0")
        return story.value("p.0.opening.0@2", step="p.0").value("p.0.opening.1@2", step="p.0").verdict

    assert verdict() == {"law 8 order"}
    assert verdict(added=True) == verdict(removed=True) == set()


def test_only_a_replay_logs_nothing():
    def story(event):
        return Story(step(emits=True, flaky=1)).emitted().logged().line(event, value="p.0@0").resume().emitted()

    for event in ("saw", "tried"):
        assert story(event).verdict == set()
        assert story(event).logged().verdict == {"law 9 replayed"}
    assert Story(step(emits=True)).emitted().logged().event("ABANDONED").kill().claim().emitted().logged().verdict == set()
    assert Story(step(emits=True)).emitted().resume().verdict == {"law 9 silent"}
    assert Story(step(emits=True)).emitted().logged().logged().verdict == {"law 9 doubled"}


def test_a_line_may_be_missing_only_while_a_native_race_has_a_loser():
    def verdict(*ended):
        race = {"do": "race", "waits": [sleep(1), sleep(1)], "sides": [[], []]}
        story = Story(race, sleep(1, emits=True)).line("asked", "p.0.w.0").line("asked", "p.0.w.1")
        for at in ended:
            story.saw("slept", at)
        return story.line("emitted", "p.1.e").resume().verdict

    assert verdict("p.0.w.0") == set()
    assert verdict("p.0.w.0", "p.0.w.1") == {"law 9 silent"}


def test_a_suspended_job_keeps_its_last_progress():
    def story(found):
        story = Story(sleep(1, emits=True), sleep(1)).line("began", "p").emitted().logged().line("asked")
        return story.resume().line("began", "p", "p.0.e@0").emitted().resume().line("began", "p", found)

    assert story("p.0.e@0").verdict == set()
    assert story("p.0.e@2").verdict == story("").verdict == {"law 9 progress"}


def test_a_request_gets_its_first_answer_or_its_asker_is_told():
    def story(reply, state, value=None):
        story = Story(wait("asked", name="a", request=reply)).note("signalled", at="p.0", uuid="p", value="a/0", request="r")
        story.record.answers["r"] = {"state": state, "job": "p", "value": value}
        return story.line("answering", value="a/0 1 first").saw("a/0").resume().line("answering", value="a/0 1 second").verdict

    assert story("answer", "answered", "a/0 1 first") == story("ignore", "unanswered") == set()
    assert story("answer", "answered", "a/0 1 second") == {"law 10 other answer"}
    assert story("answer", "unanswered") == story("refuse", "answered", "a/0 1 first") == {"law 10 lost answer"}
    assert story("ignore", "pending") == {"law 10 untold"}


def test_a_timeout_takes_no_number():
    def story(number):
        waits = [wait("asked", name="a", request="ignore", timeout_ms=1, catch=[])] * 2
        return Story(*waits).saw("timed_out").line("answering", "p.1", f"a/0 {number} p.1@0")

    assert story(1).verdict == set()
    assert story(2).verdict == {"law 10 number"}


def test_a_posted_signal_is_received_once_and_in_order():
    def story(*received):
        story = Story(wait("early", signal="a"), chat=True)
        story.note("posted", uuid="p", value="a/0").note("posted", uuid="p", value="a/1")
        for number, value in enumerate(received):
            story.claim(f"successor {number}").saw(value)
        return story.verdict

    assert story("a/0", "a/1") == set()
    assert story("a/0") == {"law 11 lost"}
    assert story("a/0", "a/1", "a/1") == {"law 11 doubled"}
    assert story("a/1", "a/0") == {"law 11 order"}


def test_branches_emit_outside_steps_only_where_every_worker_counts_alike():
    def topics(*features):
        program = {"body": [parallel([step()] * 9, [step()] * 9)]}
        plans = [Plan(talking(program | {"seed": seed}, frozenset(features)), "p") for seed in range(40)]
        places = [place for plan in plans for place in plan.places.values()]
        return {place.topic for place in places if place.given["do"] == "emit" and place.is_in_branch and not place.steps}

    assert topics("shared topics") == set()
    assert topics("one runtime") == {"p.0.b0", "p.0.b1"}
    assert topics("one runtime", "shared topics") == {"main", "p.0.b0", "p.0.b1"}


def test_programs_have_all_replies_and_chats():
    programs = [talking(generate(seed, frozenset()), frozenset()) for seed in range(100)]
    replies = {place.given.get("request") for program in programs for place in Plan(program, "p").places.values()}
    assert replies == {None, "answer", "refuse", "ignore"} and any("chat" in program for program in programs)
