"""Each of the judge's checks can fail, and accepts the nearest history that keeps the laws."""

import pytest
from Conformance.programs.generator import DAY_MS, call, call_all, generate, parallel, reject, sleep, step, wait
from Conformance.programs.plan import Plan
from Conformance.programs.shrinker import shrink
from Conformance.programs.story import Story


def test_runs_must_agree():
    def story(second):
        return Story(wait("asked", signal="a")).saw("a/0").resume().saw(second)

    assert story("a/0").verdict == set()
    assert story("a/1").verdict == {(1, "disagreement")}


@pytest.mark.parametrize(
    ("given", "own", "foreign"),
    [
        (step(), "p.0@1", "p.1@1"),
        (step(keep=True, catch=[]), "kept:p.0@1", "p.0@1"),
        (wait("asked", signal="a"), "a/0", "b/0"),
        (wait("asked", signal="a", timeout_ms=DAY_MS), "a/0", "timed_out"),
        (call(), "p.0.j", "p.1.j"),
        (call_all([[], []]), "p.0.j0,p.0.j1", "p.0.j1,p.0.j0"),
    ],
)
def test_an_outcome_must_belong_to_its_instruction(given, own, foreign):
    assert Story(given).saw(own).verdict == set()
    assert Story(given).saw(foreign).verdict == {(1, "foreign")}


def test_a_sleep_of_a_day_must_not_end():
    assert Story(sleep(10)).saw("slept").verdict == set()
    assert Story(sleep(DAY_MS)).saw("slept").verdict == {(1, "foreign")}


def test_only_identical_waits_may_swap_and_only_with_a_warning():
    def story(**keys):
        twins = parallel(*([wait("asked", name="a", signal="a", **keys)] for _ in range(2)))
        return Story(twins).saw("a/0", "p.0.b0.0").resume().saw("a/1", "p.0.b0.0")

    assert story(identical=True).warn("ambiguous").verdict == set()
    assert story(identical=True).verdict == story().warn("ambiguous").verdict == {(1, "disagreement")}


def test_only_a_kill_excuses_a_repeated_effect():
    def story():
        return Story(step()).line("effect").event("ABANDONED").claim(worker="another").did()

    assert story().kill().verdict == set()
    assert story().verdict == {(1, "repeated")}


def test_a_job_is_trashed_only_by_its_program():
    assert Story(reject()).line("rejected").event("TRASHED").verdict == set()
    assert Story(step()).event("TRASHED").verdict == {(1, "trashed")}


def test_a_version_is_false_exactly_for_jobs_that_had_passed_it():
    def story():
        return Story({"do": "version", "sides": [[step()], [step()]]})

    assert story().saw("1").verdict == story().line("passed").did("p.0.s0.0").resume().saw("0").verdict == set()
    assert story().saw("0").verdict == story().line("passed").did("p.0.s0.0").resume().saw("1").verdict == {(1, "version")}


def test_a_wait_must_end_beside_a_step():
    assert Story({"do": "beside", "wait": sleep(1)}).line("gave_up", "p.0.b0.0").verdict == {(2, "held up")}


def test_a_negative_sleep_must_end():
    assert Story(sleep(-5)).line("asked").event("TRASHED").verdict == {(2, "negative")}


def test_the_loss_of_a_signal_must_be_visible():
    def story(**keys):
        return Story(wait("asked", signal="a"), **keys).signal("a/0").resume().saw("a/0").signal("a/1").event("CONSUMED")

    assert story().event("SIGNALS_LOST").warn("not received").verdict == set()
    assert story().event("SIGNALS_LOST").kill().verdict == set()
    assert story().warn("not received").verdict == {(3, "lost")}
    assert story().event("SIGNALS_LOST").verdict == {(3, "no warning")}
    # The worker can't know of a signal that came after its claim.
    assert story(format=4).verdict == set()


def test_a_signal_is_received_once():
    story = Story(wait("asked", signal="a"), wait("asked", signal="a")).signal("a/0").saw("a/0").saw("a/0", "p.1")
    assert story.verdict == {(3, "received twice")}


def test_every_job_must_end():
    waiting, orphaned = Story(sleep(1)), Story(call(sleep(DAY_MS))).cancel()
    waiting.record.unfinished, orphaned.record.unfinished = ["p"], ["p.0.j"]
    assert (waiting.verdict, orphaned.verdict) == ({(4, "stuck")}, {(6, "stuck")})


def test_a_compensation_runs_once_and_sees_all():
    def story(**keys):
        return Story(step(), step(), hook=True, **keys).cancel().line("effect")

    assert story().compensate("p.0").verdict == story(format=4).compensate("").verdict == set()
    assert story().verdict == {(5, "count")}
    assert story().compensate("").verdict == {(5, "unseen")}
    assert story().restore().did("p.1").compensate("p.0,p.1").verdict == {(5, "later steps")}
    assert story().compensate("", after=60).verdict == {(5, "unreported end")}
    assert story().kill().compensate("", after=60).verdict == set()


def test_a_cancelled_step_may_go_unrecorded_only_if_it_is_the_first():
    assert Story(step()).cancel().line("effect").restore().did().verdict == set()
    assert Story(step(), step()).did().cancel().line("effect", "p.1").restore().did("p.1").verdict == {(5, "repeated")}


def test_a_late_step_runs_again_but_never_beside_the_next_run():
    def story():
        return Story(step(), step()).did().cancel().line("effect", "p.1")

    late = {"fence": 0, "step": "p.1"}
    assert story().event("RECORDED_LATE", **late).restore().did("p.1").verdict == set()
    assert story().event("RECORDED_LATE", **late).restore().saw("p.1@0", "p.1").verdict == {(5, "skipped")}
    assert story().restore().event("RECORDED_LATE", **late).did("p.1").verdict == {(5, "repeated")}


def test_a_step_that_the_harness_has_held_too_long_is_excused():
    def late(**keys):
        return Story(step(), step(hold=True), **keys).did().cancel().line("held_too_long", "p.1").line("effect", "p.1")

    assert late().restore().did("p.1").verdict == set()
    assert late(hook=True).compensate("p.0", after=60).verdict == set()
    assert late().restore().did().verdict == {(5, "repeated")}


def test_a_child_is_cancelled_only_when_no_job_waits_for_it():
    def cancelled(story):
        return story.event("TRASHED", "p.0.j", failure="cancelled").verdict

    assert cancelled(Story(call()).cancel()) == set()
    assert cancelled(Story(call()).event("CONSUMED")) == {(6, "cancelled")}
    assert cancelled(Story(call(detach=True)).cancel()) == cancelled(Story(call(key="k")).cancel()) == {(6, "cancelled")}


def test_a_restore_reopens_a_cancelled_child():
    assert Story(call()).saw("failed").cancel().restore().saw("p.0.j").verdict == set()
    assert Story(call()).cancel().restore().saw("failed").verdict == {(6, "cancelled child")}


def test_a_restore_reopens_an_unhandled_timeout():
    def story():
        return Story(wait("restored", signal="a", timeout_ms=1)).saw("timed_out").event("TRASHED").restore()

    assert story().saw("a/0").verdict == set()
    assert story().saw("timed_out").verdict == {(6, "not reopened")}


def test_a_restore_does_not_reopen_a_handled_failure():
    def story():
        return Story(call(reject(once=True), catch=[step()])).saw("failed")

    assert story().cancel().restore().saw("p.0.j").verdict == set()
    assert story().did("p.0.catch.0").cancel().restore().saw("p.0.j").verdict == {(6, "handled")}


@pytest.mark.parametrize(("between", "verdict"), [([], set()), (["asked"], {(6, "handled")})])
def test_a_job_that_rejects_right_after_its_steps_may_not_have_handled_the_failure(between, verdict):
    story = Story(call(reject(once=True), catch=[step()]), sleep(1), reject(once=True)).saw("failed").did("p.0.catch.0")
    for event in between:
        story.line(event, "p.1")
    assert story.line("rejected", "p.2").event("TRASHED").restore().saw("p.0.j").verdict == verdict


def test_a_restore_repeats_no_child_that_has_succeeded():
    story = Story(call(step())).claim("p.0.j").did("p.0.j.0").event("CONSUMED", "p.0.j").cancel().restore()
    assert story.claim("p.0.j").did("p.0.j.0").verdict == {(6, "repeated")}


def test_a_job_that_makes_progress_must_live():
    story = Story(step())
    for _ in range(19):
        story.event("FAILED").claim()
    assert story.event("TRASHED").verdict == {(7, "worn out")}


def test_a_seed_gives_one_program_with_only_what_its_runtimes_know():
    def kinds(*features):
        programs = [generate(seed, frozenset(features)) for seed in range(300)]
        assert programs == [generate(seed, frozenset(features)) for seed in range(300)]
        return {place.given["do"] for program in programs for place in Plan(program, "p").places.values()}

    optional = {"race", "first", "continue", "version"}
    assert kinds(*optional) - kinds() == optional


def test_the_shrinker_keeps_only_what_the_fault_needs():
    program = {"body": [step(), call(sleep(1), parallel([step()], [sleep(-5), step()])), wait("asked")], "hook": True}
    assert shrink(program, lambda candidates: [each for each in candidates if "-5" in str(each)]) == {"body": [sleep(-5)]}
