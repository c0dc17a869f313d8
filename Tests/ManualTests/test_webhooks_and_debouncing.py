"""Types the manual's webhook service and its advice on debouncing."""

import os
import re
from pathlib import Path

from Harness.backups import Board
from jobboard._nodes import wait_for

DOCS = Path(__file__).parents[2] / "Docs"
#: An endpoint is a file, and is dead while that is missing.
DELIVER = '[ -e "$JOBBOARD_GROUP" ] && cat >>"$JOBBOARD_GROUP"'


def blocks(page: str, heading: str) -> list[str]:
    section = (DOCS / page).read_text().split(f"# {heading}\n")[1].split("\n## ")[0]
    return re.findall(r"(?s)```sh\n(.*?)```", section)


def shell(node: Board, **variables: str) -> dict[str, str]:
    return {"PATH": f"{Path(node.program).parent}:{os.environ['PATH']}", "TMPDIR": str(node.folder), **variables}


def type_in(node: Board, commands: str, **variables: str) -> None:
    node.succeed("-ec", commands, program="sh", variables=shell(node, **variables))


def test_a_dead_endpoint_is_paused_and_replayed_in_order() -> None:
    start, post, pause, replay = blocks("Flow.md", "Example: a webhook service")
    *policies, work = start.splitlines()
    # Ten attempts would take minutes.
    post = post.replace("--max-failures 10", "--max-failures 1")
    with Board().start() as node:
        dead, alive = node.folder / "endpoint:7", node.folder / "endpoint:8"
        (node.folder / "deliver.sh").write_text(DELIVER)
        alive.touch()
        type_in(node, "\n".join(policies))
        node.spawn(["-c", f"exec {work.removesuffix('&')}"], "sh", shell(node))
        for event in "12":
            type_in(node, post, event=event)
        wait_for(lambda: node.ask("group", "show", dead.name)[0]["trashed"] == 2, "the trash")

        type_in(node, pause)
        type_in(node, post, event="3")
        type_in(node, post.replace(dead.name, alive.name), event="4")
        wait_for(lambda: alive.read_text().strip() == "4", "the other endpoint's webhook")
        (waiting,) = node.ask("list", f"group={dead.name}")
        assert (waiting["details"], waiting["claims"]) == (3, 0)

        dead.touch()
        type_in(node, replay)
        wait_for(lambda: not node.ask("list"), "the replay")
        assert "".join(dead.read_text().split()) == "123"


def test_debouncing_delivers_the_last_details() -> None:
    # The delay must outlast the posts on a busy machine.
    post = blocks("Jobs.md", "Unique keys")[-1].replace("5s", "1h")
    with Board().start() as node:

        def post_and_claim(*texts: str) -> dict[str, object]:
            for text in texts:
                type_in(node, post, text=text)
            (job,) = node.ask("list", "state=unclaimed")
            node.succeed("set", job["uuid"], "--now")
            return node.ask("claim", job["uuid"], "--who", "w1", "--lease", "1h")[0]

        first = post_and_claim("1", "2")
        type_in(node, post, text="3")
        node.succeed("abandon", first["uuid"], "--who", "w1", "--failure", "boom")
        assert (first["details"], post_and_claim("4")["details"]) == (2, 4)
        assert node.ask("show", first["uuid"])[0]["last_failure"] == "superseded"
