"""Types the commands of Docs/Concepts.md into one shell."""

import os
import re
from pathlib import Path

from Harness.backups import Board

PAGE = Path(__file__).parents[2] / "Docs/Concepts.md"
# The reader sleeps until ann has the job, and later until its backoff is over. A busy machine may need longer.
PRELUDE = """
exec 2>&1
export JOBBOARD_OUTPUT=table JOBBOARD_LOG_LEVEL=error
awaited=claimed
sleep() {
    until [ "$(jobboard explain "$id" -o json | jq -r .verdict)" = $awaited ]; do command sleep 0.05; done
    awaited=ready
}
"""


def comparable(lines: list[str]) -> list[list[str]]:
    """The words of each line, without the ids, times and ages that differ between runs."""
    varying = r"[-0-9a-f]{36}|\S+T\S+Z|(\d+(ms|s|m) )+(?=old|left)|(?<=ran )[^,]+|(?<=session )\d+"
    return [re.sub(varying, "", line).split() for line in lines]


def test_the_commands_print_what_the_page_shows() -> None:
    commands, shown = [], []
    for block in re.findall(r"(?s)```sh\n(.*?)```", PAGE.read_text()):
        for line in block.splitlines():
            is_output = block.startswith("$ ") and not line.startswith("$ ")
            (shown if is_output else commands).append(line.removeprefix("$ "))
    # On a busy machine, ann's session could expire before she is killed.
    script = PRELUDE + "\n".join(commands).replace("--lease 2s", "--lease 10s")
    with Board().start() as node:
        variables = {"PATH": f"{Path(node.program).parent}:{os.environ['PATH']}", "TMPDIR": str(node.folder)}
        printed = node.succeed("-c", script, program="sh", variables=variables).stdout
    assert shown and comparable(printed.splitlines()) == comparable(shown)
