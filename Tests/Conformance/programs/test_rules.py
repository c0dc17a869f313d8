"""Each check of a rule can fail, and accepts the nearest history that keeps the rules."""

import pytest
from Conformance.programs.generator import CHAIN, call, parallel, post, reject, sleep, step
from Conformance.programs.story import Story


def test_an_order_is_not_both_shipped_and_refunded():
    def story():
        return Story(step(flaky=1, catch=[step()], rethrow=True)).tried()

    assert story().resume().did().verdict == set()
    assert story().did("p.0.catch.0").resume().did().verdict == {"rule 1 both"}


@pytest.mark.parametrize(("times", "verdict"), [(1, {"rule 1 early error"}), (2, set()), (3, {"rule 2 attempts"})])
def test_the_handler_gets_the_error_of_the_last_attempt(times, verdict):
    assert Story(step(flaky=9, attempts=2, catch=[])).tried(times).saw("kept:flaky p.0@0").verdict == verdict


def test_attempts_start_again_after_a_restore_and_a_kill_may_lose_one():
    def story():
        return Story(step(broken=True, attempts=1)).tried()

    assert story().saw("kept:broken p.0@0").event("TRASHED").restore().tried().verdict == set()
    assert story().event("ABANDONED").claim(worker="new").tried().kill().verdict == set()
    assert story().event("ABANDONED").claim(worker="new").tried().verdict == {"rule 2 attempts"}


def test_no_job_fails():
    def failed(story):
        return story.event("FAILED", failure="boom").verdict

    assert failed(Story(step(broken=True, attempts=1)).tried().saw("kept:broken p.0@0")) == {"rule 1 failure"}
    assert failed(Story(step(flaky=1)).tried()) == {"rule 2 failure"}
    assert failed(Story(sleep(1, was=step())).deploy()) == {"rule 3 failure"}
    assert failed(Story(step())) == {"rule 4 failure"}
    assert failed(Story(step()).claim(worker="judge")) == set()


@pytest.mark.parametrize(("steps", "verdict"), [(1, set()), (1 + CHAIN, {"rule 4 went on"})])
def test_a_stopping_worker_does_not_go_on(steps, verdict):
    story = Story(*[step()] * (1 + CHAIN)).note("held_at_stop", at="p.0", fence=0)
    for index in range(1 + CHAIN):
        (story.event("ABANDONED").claim(worker="new") if index == steps else story).did(f"p.{index}")
    assert story.verdict == verdict


def test_a_step_after_a_plain_post_trashes_the_job():
    def story():
        return Story(post(plain=True), step(after_post=True)).line("effect").event("ABANDONED").claim().line("effect")

    assert story().event("TRASHED").verdict == set()
    assert story().did("p.1").verdict == {"rule 5 went on"}
    assert Story(post(plain=True)).line("effect").event("TRASHED").verdict == {"law 1 trashed"}


def test_a_post_is_made_once():
    def story(ending):
        return Story(post()).event(ending).claim("one").line("began", "p.0.j")

    assert story("SUSPENDED").verdict == story("ABANDONED").kill().claim("two").line("began", "p.0.j").verdict == set()
    assert story("SUSPENDED").claim("two").line("began", "p.0.j").verdict == {"rule 6 posts"}


def test_limits_follow_the_code():
    def verdict(event, failures=0, max_run=None):
        return Story().event(event).note("limits", at="p", failures=failures, max_run=max_run).verdict

    assert verdict("CONTINUED") == verdict("SUSPENDED", failures=1) == set()
    assert verdict("CONTINUED", failures=1) == {"rule 7 counts"}
    assert verdict("SUSPENDED", max_run=1000) == {"rule 7 timeout"}


def test_a_restore_does_not_ship_a_refunded_order():
    def story():
        order = step(broken=True, attempts=1, catch=[step()], rethrow=True)
        return Story(order).tried().saw("kept:broken p.0@0").did("p.0.catch.0").event("TRASHED")

    assert story().note("refused").restore().saw("kept:broken p.0@0").event("TRASHED").verdict == set()
    assert story().note("accepted").verdict == {"rule 8 not refused"}
    assert story().note("refused").restore().did().verdict == {"law 6 handled", "rule 8 both"}


def test_one_restore_reopens_all_that_failed_side_by_side():
    def story():
        return Story(parallel(*[[call(reject(once=True))]] * 2)).saw("failed", "p.0.b0.0").event("TRASHED")

    def restored():
        return story().note("gathered").note("accepted").restore().saw("p.0.b0.0.j", "p.0.b0.0")

    assert restored().saw("p.0.b1.0.j", "p.0.b1.0").verdict == story().note("refused").verdict == set()
    assert restored().saw("failed", "p.0.b1.0").verdict == {"rule 8 not reopened"}
    assert story().note("gathered").note("refused").verdict == {"rule 8 refused"}


def test_a_child_is_compensated_before_its_next_try():
    def story():
        retried = Story(call(reject(), hook=True, catch=[call()])).event("SUSPENDED")
        return retried.claim("p.0.j").line("rejected", "p.0.j.0").event("TRASHED", "p.0.j")

    def compensated(story):
        return story.claim("p.0.hook").line("compensated", "p.0.hook").event("CONSUMED", "p.0.hook")

    assert compensated(story()).claim("p.0.catch.0.j").verdict == set()
    assert compensated(story().claim("p.0.catch.0.j")).verdict == {"rule 9 too early"}
    assert story().verdict == {"law 5 count"}


@pytest.mark.parametrize(("fence", "verdict"), [(2, set()), (1, {"law 5 skipped"})])
def test_a_compensated_child_starts_afresh(fence, verdict):
    story = Story(call(step(), reject(), hook=True)).event("SUSPENDED").claim("p.0.j").did("p.0.j.0")
    story.line("rejected", "p.0.j.1").event("TRASHED", "p.0.j")
    story.claim("p.0.hook").line("compensated", "p.0.hook").event("CONSUMED", "p.0.hook").event("RESTORED", "p.0.j")
    assert story.claim("p.0.j").line("effect", "p.0.j.0").saw(f"p.0.j.0@{fence}", "p.0.j.0").verdict == verdict


@pytest.mark.parametrize(("state", "verdict"), [("done", set()), ("failed", {"rule 9 late result"})])
def test_a_compensation_sees_a_child_that_finished_despite_the_cancel(state, verdict):
    story = Story(call(step(hold=True, cancel=True)), hook=True).event("SUSPENDED").claim("p.0.j").cancel()
    story.event("TRASHED", "p.0.j", failure="cancelled").line("effect", "p.0.j.0")
    assert story.compensate("p.0").line("undoes", "p.hook", f"p.0={state}").verdict == verdict


def test_a_compensation_may_see_the_error_of_a_step_that_succeeds_after_a_restore():
    story = Story(step(broken=True, attempts=1), hook=True).tried().saw("kept:broken p.0@0").event("TRASHED")
    assert story.compensate("p.0").restore().did().verdict == set()
