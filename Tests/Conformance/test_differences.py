"""The transcripts name exactly the differences that are listed. Each library's own suite runs them."""

import re
from pathlib import Path

from Conformance.differences import BEHAVIOUR, DECISIONS, REPLAY

FOLDER = Path(__file__).parent
REPLAYS = FOLDER / "transcripts/replay"


def cases_in(pattern):
    """The file, the difference that it names (if any), the title and the lines of each replay case."""
    case = re.compile(r"^(?:# differs: (.+)\n)?case (.+)\n((?:.+\n)+)", re.MULTILINE)
    return [(file, *found) for file in REPLAYS.glob(pattern) for found in case.findall(file.read_text())]


def test_each_difference_in_the_transcripts_is_listed_and_each_entry_is_shown():
    lines = [line for file in FOLDER.glob("transcripts/*.txt") for line in file.read_text().splitlines()]
    shown = {line.split(" ", 1)[1] for line in lines if line.startswith(("if ", "elif "))}
    assert shown == {f"{language}: {name}" for language, entries in DECISIONS.items() for name in entries}


def test_each_difference_in_behaviour_is_used_by_a_test():
    used = {name for file in FOLDER.glob("test_*.py") for name in re.findall(r'differs\([\w.]+, "(.+?)"\)', file.read_text())}
    assert used == {name for entries in BEHAVIOUR.values() for name in entries}


def test_each_replay_case_that_replaces_a_shared_one_names_a_listed_difference():
    """Each library's runner checks that its core follows such a case, and that the shared one is another."""
    shared = {title for _, _, title, _ in cases_in("*.txt")}
    own = cases_in("*/*.txt")
    assert [title for _, name, title, _ in own if bool(name) != (title in shared)] == []
    shown = {(file.parent.name, name) for file, name, _, _ in own if name}
    assert shown == {(language, name) for language, entries in REPLAY.items() for name in entries}


def test_no_replay_case_repeats_a_shared_one():
    shared = [lines for _, _, _, lines in cases_in("*.txt")]
    assert len(set(shared)) == len(shared)
    assert [title for _, _, title, lines in cases_in("*/*.txt") if lines in shared] == []
