"""The transcripts name exactly the differences that are listed. Each library's own suite runs them."""

import re
from pathlib import Path

from Conformance.differences import BEHAVIOUR, DECISIONS

FOLDER = Path(__file__).parent


def test_each_difference_in_the_transcripts_is_listed_and_each_entry_is_shown():
    lines = [line for file in FOLDER.glob("transcripts/*.txt") for line in file.read_text().splitlines()]
    shown = {line.split(" ", 1)[1] for line in lines if line.startswith(("if ", "elif "))}
    assert shown == {f"{language}: {name}" for language, entries in DECISIONS.items() for name in entries}


def test_each_difference_in_behaviour_is_used_by_a_test():
    used = {name for file in FOLDER.glob("test_*.py") for name in re.findall(r'differs\([\w.]+, "(.+?)"\)', file.read_text())}
    assert used == {name for entries in BEHAVIOUR.values() for name in entries}
