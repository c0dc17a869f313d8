"""How Scripts/sweeps and CI choose what to run."""

import re
import runpy
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

import pytest

ROOT = Path(__file__).parents[2]
sweeps = SimpleNamespace(**runpy.run_path(str(ROOT / "Scripts/sweeps")))


def collected(*options):
    command = [sys.executable, "-m", "pytest", "--collect-only", *options]
    return re.findall(r".*::.*", subprocess.check_output(command, cwd=ROOT, text=True))


@pytest.mark.long
def test_a_rotation_has_each_long_test_once_and_the_others_at_least_every_fourth_turn():
    def tests(markers, *options):
        return set(collected("-m", markers, *options, "Tests/ReleasedTests", "Tests/SecurityTests"))

    whole, long = tests("not proof"), tests("long and not proof")
    rotated = {test for test in long if not re.search(r"test_stored\.py::.*_opens?_whole$", test)}
    turns = [tests("not proof", f"--rotation={number}/4") for number in range(1, 5)]
    assert len(long - rotated) >= 3
    costly = {test for test in whole - long if "SecurityTests" in test}
    assert all(each - rotated - costly == whole - rotated - costly and each & rotated for each in turns)
    assert sorted(test for each in turns for test in each & costly) == sorted(costly) and all(each & costly for each in turns)
    assert sorted(test for each in turns for test in each & rotated) == sorted(rotated)
    assert max(len(each & rotated) for each in turns) < len(rotated) * 3 / 5


@pytest.mark.long
def test_the_slices_have_each_python_sweep_once():
    whole, slices = collected("-m", "proof"), [collected(*sweeps.python_options(number, 2)) for number in (1, 2)]
    assert len(whole) > 20 and sorted(slices[0] + slices[1]) == sorted(whole) and len(slices[0]) - len(slices[1]) in (0, 1)


def test_every_swift_target_with_sweeps_is_sliced():
    assert sweeps.swift_targets() >= {"BoardRulesTests", "EventLogTests", "SimulationTests", "WireFormatTests"}


def test_commits_choose_every_slice_and_new_seeds(monkeypatch, tmp_path):
    def git(*words):
        subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@example.com", *words], check=True, cwd=tmp_path)

    monkeypatch.setitem(sweeps.choice_of.__globals__, "ROOT", tmp_path)
    git("init", "--quiet")
    for number in range(300):
        (tmp_path / "file").write_text(str(number))
        git("add", "file")
        git("commit", "--quiet", "--no-gpg-sign", "--message", "change")
    slices, seeds = zip(*(sweeps.choice_of(f"HEAD~{number}") for number in range(300)), strict=True)
    assert set(slices) == {(number + 1, sweeps.SLICES) for number in range(sweeps.SLICES)} and len(set(seeds)) == 300
    git("commit", "--quiet", "--no-gpg-sign", "--amend", "--message", "reworded")
    assert sweeps.choice_of("HEAD") == (slices[0], seeds[0])


@pytest.mark.parametrize("options", ["--slice 0/5", "--slice 6/5", "--slice 2", "--seed x", "--commit no-such-commit"])
def test_a_bad_choice_is_refused(options):
    done = subprocess.run([ROOT / "Scripts/sweeps", *options.split()], capture_output=True, text=True)
    assert done.returncode == 2 and f"'{options.split()[1]}'" in done.stderr.splitlines()[-1]
