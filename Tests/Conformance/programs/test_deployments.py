"""Each check of a deployment can fail, and accepts the nearest history that keeps rule 3."""

import pytest
from Conformance.programs.generator import DAY_MS, call, call_all, first, sleep, step, version, wait
from Conformance.programs.plan import Plan
from Conformance.programs.story import Story

HELD = {"rule 3 held"}


def test_code_that_does_not_fit_holds_the_job():
    def story():
        return Story(step(was=sleep(1)), step()).line("asked", "p.0.was").deploy()

    assert story().roll_back().saw("slept", "p.0.was").did("p.1").verdict == set()
    assert story().verdict == story().roll_back(held=[]).verdict == {"rule 3 not held"}
    assert story().line("effect").roll_back().verdict == {"rule 3 effect"}
    assert story().event("TRASHED").verdict == {"law 1 trashed", "rule 3 trashed"}


def test_code_that_fits_holds_no_job():
    assert Story(step(was=sleep(1))).deploy().did().verdict == set()
    assert Story(step(was=sleep(1))).deploy().roll_back().verdict == HELD
    assert Story(step()).deploy().roll_back().verdict == HELD


def test_a_job_may_wait_for_the_rollback_but_is_held_only_by_the_other_code():
    def story():
        return Story(step(was=sleep(1)), wait("rolled back")).deploy()

    assert story().did().roll_back(held=[], awaits=True).roll_forward().verdict == set()
    assert story().roll_back(held=[], awaits=True).roll_forward().verdict == HELD
    assert story().did().roll_back(held=[]).verdict == HELD


def test_a_job_must_end_once_its_code_is_back():
    story = Story(step(was=sleep(1))).deploy().did().roll_back(held=[], awaits=True).roll_forward()
    story.record.unfinished = ["p"]
    assert story.verdict == {"law 4 stuck"}


@pytest.mark.parametrize("change", [step(added=True), step(removed=True), call(extra=True)])
def test_a_harmless_change_holds_no_job_in_either_direction(change):
    def story():
        return Story(change | {"fits": True}, wait("rolled back")).line("asked").deploy().line("asked")

    assert story().roll_back(held=[], awaits=True).verdict == set()
    assert story().roll_back(awaits=True).verdict == story().roll_back(held=[], awaits=True).roll_forward().verdict == HELD


def test_only_one_code_goes_past_a_replaced_child():
    def story():
        return Story(call(was=call())).deploy().saw("p.0.j").beside()

    assert story().line("asked", "p.0.was").roll_back().verdict == set()
    assert story().saw("p.0.was.j", "p.0.was").verdict == {"rule 3 went on"}
    assert story().saw("p.0.j", "p.0.was").verdict == {"law 1 foreign", "rule 3 went on"}


def test_a_changed_race_holds_only_the_jobs_that_have_not_passed_it():
    def story(new=(2, 0, 1)):
        return Story(first(wait("asked", signal="a"), sleep(DAY_MS), sleep(0), old=[0, 1], new=new)).line("asked", "p.0.was")

    def passed(**keys):
        return story(**keys).saw("a/0", "p.0.w.0").saw("0", "p.0.was").did("p.0.s0.0").deploy()

    assert story().deploy().roll_back().verdict == passed().saw("a/0", "p.0.w.0").saw("1").verdict == set()
    assert story().deploy().verdict == {"rule 3 not held"}
    assert passed().roll_back().verdict == HELD
    assert passed().saw("slept", "p.0.w.2").verdict == {"rule 3 passed race"}
    assert passed(new=[2, 1]).roll_back().verdict == set()
    assert passed(new=[2, 1]).verdict == {"rule 3 not held"}


def test_a_job_takes_one_path_of_a_version():
    def story():
        shared = step(shared="load")
        return Story(version([shared, step()], [shared, step(flaky=1)], added=True)).deploy().saw("1").did("p.0.load").beside()

    assert story().did("p.0.s0.1").verdict == story().claim(worker="new").did("p.0.s1.1").verdict == set()
    for event in ("effect", "tried"):
        assert story().did("p.0.s0.1").resume().claim(worker="new").line(event, "p.0.s1.1").verdict == {"rule 3 both paths"}


def test_only_a_kill_excuses_an_unrecorded_step_on_the_other_path():
    def story():
        killed = Story(version([step()], [step()], added=True)).line("passed").line("effect", "p.0.s0.0").event("ABANDONED")
        return killed.claim(worker="new").saw("1").did("p.0.s1.0")

    assert story().kill().verdict == set()
    assert story().verdict == {"rule 3 both paths"}


def test_a_version_holds_only_the_old_code_and_only_on_the_new_path():
    def story(answer):
        return Story(version([], [], added=True), wait("rolled back")).line("passed").deploy().saw(answer)

    assert story("1").roll_back(held=[], awaits=True).roll_forward().verdict == set()
    assert story("0").roll_back(held=[], awaits=True).roll_forward().verdict == story("1").roll_back().verdict == HELD


@pytest.mark.parametrize(("answer", "verdict"), [(False, set()), (True, HELD)])
def test_deleting_a_version_holds_only_the_jobs_on_its_old_path(answer, verdict):
    assert Story(version([], [], removed=True, answer=answer)).saw(str(int(answer))).deploy().roll_back().verdict == verdict


def test_a_version_that_comes_back_holds_only_the_jobs_that_have_passed_it_without_an_answer():
    def rolled_back(story):
        return story.deploy().line("passed").roll_back(held=[], awaits=True).roll_forward().verdict

    program = version([], [], removed=True), wait("rolled back")
    assert rolled_back(Story(*program)) == set()
    assert rolled_back(Story(*program).saw("1")) == HELD
    assert Story(*program).deploy().line("passed").roll_back().verdict == HELD


def test_a_list_that_was_empty_gets_no_child_after_the_job_has_gone_on():
    def story():
        return Story(call_all([[]], was=call_all([])), step()).saw("", "p.0.was")

    assert story().deploy().claim("p.0.j0").line("began", "p.0.j0").verdict == set()
    assert story().did("p.1").deploy().roll_back().verdict == set()
    assert story().did("p.1").deploy().claim("p.0.j0").line("began", "p.0.j0").verdict == {"rule 3 late child"}


def test_the_signal_of_a_removed_wait_does_not_vanish():
    def story():
        return Story(wait("changed", signal="a", removed=True), wait("changed")).line("asked").event("SUSPENDED").signal("a/0")

    assert story().deploy().roll_back().saw("a/0").event("CONSUMED").verdict == set()
    assert story().deploy().event("CONSUMED").event("SIGNALS_LOST").warn("not received").verdict == {"rule 3 vanished"}
    assert story().claim().saw("a/0").deploy().roll_back().verdict == set()
    assert story().claim().saw("a/0").line("asked", "p.1").deploy().roll_back().verdict == HELD


def test_each_code_gets_its_own_instruction():
    def codes(given):
        (new,) = Plan({"body": [given]}, "p").details["body"]
        return new["was"], new

    old, new = codes(version([sleep(1)], [step()], added=True))
    assert (old["do"], old["body"], new["do"]) == ("block", new["sides"][0], "version")
    old, new = codes(version([sleep(1)], [step()], removed=True))
    assert (old["do"], new["do"], new["body"]) == ("version", "block", old["sides"][1])
    old, new = codes(call(extra=True))
    assert new["job"] == old["job"] | {"extra": True} != old["job"]
