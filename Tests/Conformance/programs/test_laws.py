"""Each check of a law can fail, and accepts the nearest history that keeps the laws."""

import pytest
from Conformance.programs.generator import DAY_MS, call, call_all, generate, parallel, reject, sleep, step, version, wait
from Conformance.programs.plan import Plan
from Conformance.programs.shrinker import shrink
from Conformance.programs.story import Story


def test_runs_must_agree():
    def story(second):
        return Story(wait("asked", signal="a")).saw("a/0").resume().saw(second)

    assert story("a/0").verdict == set()
    assert story("a/1").verdict == {"law 1 disagreement"}


@pytest.mark.parametrize(
    ("given", "own", "foreign"),
    [
        (step(), "p.0@1", "p.1@1"),
        (step(keep=True, catch=[]), "kept:p.0@1", "p.0@1"),
        (wait("asked", signal="a"), "a/0", "b/0"),
        (wait("asked", signal="a", timeout_ms=DAY_MS), "a/0", "timed_out"),
        (call(), "p.0.j", "p.1.j"),
        (call(task="echo"), "p.0.j", "p.0.was.j"),
        (call_all([[], []]), "p.0.j0,p.0.j1", "p.0.j1,p.0.j0"),
    ],
)
def test_an_outcome_must_belong_to_its_instruction(given, own, foreign):
    assert Story(given).saw(own).verdict == set()
    assert Story(given).saw(foreign).verdict == {"law 1 foreign"}


def test_a_sleep_of_a_day_must_not_end():
    assert Story(sleep(10)).saw("slept").verdict == set()
    assert Story(sleep(DAY_MS)).saw("slept").verdict == {"law 1 foreign"}


def test_only_a_kill_excuses_a_repeated_effect():
    def story():
        return Story(step()).line("effect").event("ABANDONED").claim(worker="another").did()

    assert story().kill().verdict == set()
    assert story().verdict == {"law 1 repeated"}


def test_a_job_is_trashed_only_by_its_program():
    assert Story(reject()).line("rejected").event("TRASHED").verdict == set()
    assert Story(step()).event("TRASHED").verdict == {"law 1 trashed"}


def test_a_version_is_false_exactly_for_jobs_that_had_passed_it():
    def story():
        return Story(version([step()], [step()]))

    assert story().saw("1").verdict == story().line("passed").did("p.0.s0.0").resume().saw("0").verdict == set()
    assert story().saw("0").verdict == story().line("passed").did("p.0.s0.0").resume().saw("1").verdict == {"law 1 version"}


@pytest.mark.parametrize(("answer", "verdict"), [("1", set()), ("0", {"law 1 version"})])
def test_an_error_inside_a_step_has_not_passed_a_version(answer, verdict):
    story = Story(step(body=[step(keep=True, catch=[])]), reject(once=True), version([], []))
    story.line("effect", "p.0.body.0").saw("kept:p.0.body.0@0", "p.0.body.0").did().line("rejected", "p.1").event("TRASHED")
    assert story.restore().saw("p.0@1").saw(answer, "p.2").verdict == verdict


@pytest.mark.parametrize(("answer", "verdict"), [("0", set()), ("1", {"law 1 version"})])
def test_a_recorded_version_stays(answer, verdict):
    assert Story(version([], [], removed=True, answer=False)).saw(answer).verdict == verdict


def test_a_wait_must_end_beside_a_step():
    assert Story({"do": "beside", "wait": sleep(1)}).line("gave_up", "p.0.b0.0").verdict == {"law 2 held up"}


def test_a_negative_sleep_must_end():
    assert Story(sleep(-5)).line("asked").event("TRASHED").verdict == {"law 2 negative"}


def test_the_loss_of_a_signal_must_be_visible():
    def story():
        return Story(wait("asked", signal="a")).signal("a/0").resume().saw("a/0").signal("a/1").event("CONSUMED")

    assert story().event("SIGNALS_LOST").warn("not received").verdict == set()
    assert story().event("SIGNALS_LOST").kill().verdict == set()
    assert story().warn("not received").verdict == {"law 3 lost"}
    assert story().event("SIGNALS_LOST").verdict == {"law 3 no warning"}


def test_a_signal_is_received_once():
    story = Story(wait("asked", signal="a"), wait("asked", signal="a")).signal("a/0").saw("a/0").saw("a/0", "p.1")
    assert story.verdict == {"law 3 received twice"}


def test_every_job_must_end():
    waiting, orphaned = Story(sleep(1)), Story(call(sleep(DAY_MS))).cancel()
    waiting.record.unfinished, orphaned.record.unfinished = ["p"], ["p.0.j"]
    assert (waiting.verdict, orphaned.verdict) == ({"law 4 stuck"}, {"law 6 stuck"})


def test_a_compensation_runs_once_and_sees_all():
    def story():
        return Story(step(), step(), hook=True).cancel().line("effect")

    assert story().compensate("p.0").verdict == set()
    assert story().verdict == {"law 5 count"}
    assert story().compensate("").verdict == {"law 5 unseen"}
    assert story().restore().did("p.1").compensate("p.0,p.1").verdict == {"law 5 later steps"}
    assert story().compensate("", after=60).verdict == {"law 5 unreported end"}
    assert story().kill().compensate("", after=60).verdict == set()


def test_a_cancel_excuses_no_step_but_a_kill_does():
    def story():
        return Story(step()).cancel().line("effect").restore().did()

    assert story().kill().verdict == set()
    assert story().verdict == {"law 5 repeated"}


def test_only_a_restore_repeats_a_step_that_has_failed_after_its_effect():
    def story():
        return Story(step(keep=True, catch=[])).line("effect")

    assert story().resume().cancel().restore().line("effect").verdict == set()
    assert story().resume().line("effect").verdict == {"law 1 repeated"}


def test_a_late_step_runs_again_but_never_beside_the_next_run():
    def story():
        return Story(step(), step()).did().cancel().line("effect", "p.1")

    late = {"fence": 0, "step": "p.1"}
    assert story().event("RECORDED_LATE", **late).restore().did("p.1").verdict == set()
    assert story().event("RECORDED_LATE", **late).restore().saw("p.1@0", "p.1").verdict == {"law 5 skipped"}
    assert story().restore().event("RECORDED_LATE", **late).did("p.1").verdict == {"law 5 repeated"}


def test_a_step_that_the_harness_has_held_too_long_is_excused():
    def late(**keys):
        return Story(step(), step(hold=True), **keys).did().cancel().line("held_too_long", "p.1").line("effect", "p.1")

    assert late().restore().did("p.1").verdict == set()
    assert late(hook=True).compensate("p.0", after=60).verdict == set()
    assert late().restore().did().verdict == {"law 5 repeated"}


def test_a_child_is_cancelled_only_when_no_job_waits_for_it():
    def cancelled(story):
        return story.event("TRASHED", "p.0.j", failure="cancelled").verdict

    assert cancelled(Story(call()).cancel()) == set()
    assert cancelled(Story(call()).event("CONSUMED")) == {"law 6 cancelled"}
    assert cancelled(Story(call(detach=True)).cancel()) == cancelled(Story(call(key="k")).cancel()) == {"law 6 cancelled"}


def test_a_restore_reopens_a_cancelled_child():
    assert Story(call()).saw("failed").cancel().restore().saw("p.0.j").verdict == set()
    assert Story(call()).cancel().restore().saw("failed").verdict == {"law 6 cancelled child", "rule 8 not reopened"}


def test_a_restore_reopens_an_unhandled_timeout():
    def story():
        return Story(wait("restored", signal="a", timeout_ms=1)).saw("timed_out").event("TRASHED").restore()

    assert story().saw("a/0").verdict == set()
    assert story().saw("timed_out").verdict == {"rule 8 not reopened"}


def test_a_restore_does_not_reopen_a_handled_failure():
    def story():
        return Story(call(reject(once=True), catch=[step()])).saw("failed")

    assert story().cancel().restore().saw("p.0.j").verdict == set()
    assert story().did("p.0.catch.0").cancel().restore().saw("p.0.j").verdict == {"law 6 handled", "rule 8 both"}


def test_a_restore_repeats_no_child_that_has_succeeded():
    story = Story(call(step())).claim("p.0.j").did("p.0.j.0").event("CONSUMED", "p.0.j").cancel().restore()
    assert story.claim("p.0.j").did("p.0.j.0").verdict == {"law 6 repeated"}


@pytest.mark.parametrize(
    ("limit", "is_default", "verdict"), [(20, True, set()), (20, None, {"law 7 unmarked"}), (None, None, set())]
)
def test_a_childs_default_limit_must_count_from_its_last_step(limit, is_default, verdict):
    limits = {"max_run": None, "max_failures": limit, "is_default": is_default}
    assert Story(call()).note("limits", at="p.0.j", failures=0, **limits).verdict == verdict


def test_a_seed_gives_one_program_with_only_what_its_runtimes_know():
    def kinds(*features):
        programs = [generate(seed, frozenset(features)) for seed in range(300)]
        assert programs == [generate(seed, frozenset(features)) for seed in range(300)]
        return {place.given["do"] for program in programs for place in Plan(program, "p").places.values()}

    optional = {"race", "first", "continue", "version"}
    assert kinds(*optional) - kinds() == optional


def test_programs_have_all_their_keys():
    features = frozenset({"first", "continue", "version", "rollback", "stop"})
    keys = {key for seed in range(300) for place in Plan(generate(seed, features), "p").places.values() for key in place.given}
    assert keys >= {"flaky", "broken", "keep", "rethrow", "was", "renamed", "old", "stop", "slow_hook", "together", "after_post"}
    assert keys >= {"added", "removed", "answer", "shared", "extra", "task", "body"}


def test_the_shrinker_keeps_only_what_the_fault_needs():
    program = {"body": [step(), call(sleep(1), parallel([step()], [sleep(-5), step()])), wait("asked")], "hook": True}
    assert shrink(program, lambda candidates: [each for each in candidates if "-5" in str(each)]) == {"body": [sleep(-5)]}
