"""The parts of commands that people paste from messages."""

import re
import subprocess

import pytest
from jobboard._core.values import shell_option

HIDDEN = ["-\u200b'%s\\n!", "a\u00a01", "\u202e\ufe0f", "\u3164"]


@pytest.mark.parametrize("value", ["card", "a-$(echo b)`echo c`", "Ann's é", "a[0]#2", "-x", *HIDDEN])
def test_a_shell_reads_the_same_bytes_from_visible_text(value):
    option = shell_option("--from-step", value)
    assert re.fullmatch("[ -~é]+", option)
    words = subprocess.run(["sh", "-c", f"printf '%s|' {option}"], check=True, capture_output=True).stdout
    assert words.decode() == f"--from-step{'=' if value.startswith('-') else '|'}{value}|"
