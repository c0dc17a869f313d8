"""The manual's language tabs are parts of the programs in `programs`, which run here against a real node.

A part begins at the comment `tab NAME`, and ends at the next one or at the comment `end`. Parts of one name are joined.
To copy them into the pages, run `UPDATE_DOCS=1 Scripts/check-python Tests/ManualTests`.
"""

import os
import re
import subprocess
import sys
from collections import defaultdict
from datetime import datetime, timedelta
from pathlib import Path
from textwrap import dedent
from typing import Any

import pytest
from Conformance import driver
from Harness.backups import Board
from jobboard._nodes import wait_for

PROGRAMS = Path(__file__).parent / "programs"
#: Each tab's label, the language of its fence, and its program.
LANGUAGES = {
    "Python": ("python", PROGRAMS / "python/tasks.py"),
    "TypeScript": ("ts", PROGRAMS / "typescript/tabs.ts"),
    "Go": ("go", PROGRAMS / "go/main.go"),
    "Swift": ("swift", PROGRAMS / "swift/ManualTabs.swift"),
    "Shell": ("sh", PROGRAMS / "shell/tabs.sh"),
}
#: The tab groups of each page, in order.
PAGES = {
    "Jobs": ["worker", "post", "delay", "retries", "batch", "key", "cancel"],
    "Flow": ["group", "policy", "schedule", "after"],
    "Workflows": ["steps", "signal", "children"],
    "Recipes": ["follow-up"],
}


def tabs(language: str) -> dict[str, str]:
    # The manual leaves out Go's error checks.
    source = re.sub(r"(?m)^\t+check\(err\)\n", "", LANGUAGES[language][1].read_text())
    _, *pieces = re.split(r"(?m)^[ \t]*(?:#|//) (?:tab (\S+)|end)\n", source)
    found: dict[str, str] = defaultdict(str)
    for name, code in zip(pieces[::2], pieces[1::2], strict=True):
        found[name] += dedent(code)
    return {name: code.strip().replace("\n\n\n", "\n\n") for name, code in found.items() if name}


def tab_group(name: str) -> str:
    code = {label: tabs(label).get(name) for label in LANGUAGES}
    blocks = [f"{label}:\n\n```{fence}\n{code[label]}\n```" for label, (fence, _) in LANGUAGES.items() if code[label]]
    return "\n\n".join(["<!-- tabs -->", *blocks, "<!-- /tabs -->"])


@pytest.mark.parametrize("page", PAGES)
def test_a_page_shows_the_code_of_the_programs(page: str) -> None:
    path = driver.ROOT / f"Docs/{page}.md"
    start, *rest = re.split(r"(?s)<!-- tabs -->.*?<!-- /tabs -->", path.read_text())
    expected = start + "".join(tab_group(name) + prose for name, prose in zip(PAGES[page], rest, strict=True))
    if os.environ.get("UPDATE_DOCS"):
        path.write_text(expected)
    assert path.read_text() == expected, "edit the programs, and run this with UPDATE_DOCS=1"


def command(language: str, role: str, node: Board) -> list[Any]:
    """Building a conformance driver builds that language's program too."""
    source = LANGUAGES[language][1]
    match language:
        case "Python" if role == "work":
            return [Path(sys.executable).with_name("jobboard-worker"), "tasks:app"]
        case "Python":
            return [sys.executable, source]
        case "TypeScript":
            built = driver.BUILT / "typescript/out" / source.relative_to(driver.ROOT).with_suffix(".js")
            return [*driver.command("typescript")[:-1], built, role]
        case "Go":
            return [driver.command("go")[0].with_name("tabs"), role]
        case "Swift":
            return [Path(driver.command("swift")[0]).with_name("ManualTabs"), node.addresses, role]
    return ["sh", source, role]


def start(language: str, role: str, node: Board, **streams: Any) -> subprocess.Popen[str]:
    program, *arguments = command(language, role, node)
    paths = {"PATH": f"{Path(node.program).parent}:{os.environ['PATH']}", "PYTHONPATH": str(PROGRAMS / "python")}
    return node.spawn(arguments, program, driver.addresses(node) | paths | {"TMPDIR": str(node.folder)}, **streams)


def posted(node: Board) -> list[Any]:
    """In posting order, and without the job that the schedule posts if the test runs at its time."""
    return sorted((job for job in node.jobs() if not job.get("schedule")), key=lambda job: job["position"])


@pytest.mark.parametrize("language", LANGUAGES)
def test_the_tabs_do_what_the_pages_say(language: str) -> None:
    with Board().start() as node:
        node.succeed("post", "order", "--details", '{"id":7}', "--key", "order:7")
        node.succeed("post", "album", "--details", '{"files":["a.png","b.png"]}')
        node.succeed("post", "upload", "--details", '{"file":"new.png"}')
        poster = start(language, "post", node, stdout=subprocess.PIPE)
        # An earlier worker could free the key between its two posts.
        wait_for(lambda: poster.poll() is not None or len(posted(node)) >= 8, "the posts")
        assert poster.poll() is None
        order, album, upload, delayed, retried, keyed, grouped, plain = posted(node)
        # The worker's first claim gets both.
        texts = [node.ask("post", "index", "--details", '"a"', "--priority", "very_high")[0] for _ in range(2)]
        worker = start(language, "work", node)
        wait_for(lambda: worker.poll() is not None or (poster.poll() is not None and not node.ask("list")), "an empty board")
        assert (worker.poll(), poster.poll()) == (None, 0)
        worker.terminate()
        worker.wait()

        def result(uuid: str) -> Any:
            return node.ask("show", uuid)[0]["result"]

        assert poster.communicate()[0].splitlines()[0] == "small-cat.png"
        created, due = (datetime.fromisoformat(delayed[field].rstrip("Z")) for field in ("created_on", "not_before"))
        assert (due - created, delayed["priority"]) == (timedelta(hours=1), "HIGH")
        assert (delayed["state"], delayed["last_failure"]) == ("TRASHED", "cancelled")
        assert (retried["max_failures"], retried["max_run_ms"]) == (5, 600_000)
        assert (keyed["key"], grouped["group"]) == ("cat", "customer:7")
        policy = node.ask("group", "show", "customer:7")[0]["policy"]
        assert (policy["running"], policy["rates"]) == (2, [{"count": 30, "per_ms": 60_000, "burst": None}])
        (schedule,) = node.ask("schedule", "list")
        assert (schedule["cron"], schedule["tz"]) == ("0 2 * * *", "Europe/Berlin")
        assert node.ask("schedule", "run", "nightly")[0]["name"] == "resize"
        (dependant,) = (job for job in posted(node) if job.get("parents"))
        assert (dependant["parents"], result(dependant["uuid"])) == ([plain["uuid"]], "small-cat.png")

        steps = node.ask("steps", order["uuid"])
        assert [step["name"] for step in steps] == ["charge", "approval", "cool-off"]
        assert (steps[0]["value"].strip(), result(order["uuid"])) == ("receipt-7", "ann")
        assert result(album["uuid"]) == ["small-a.png", "small-b.png"]
        assert [result(job["uuid"]) for job in texts] == [0, 1]
        (follow_up,) = node.ask("show", upload["uuid"])[0]["follow_ups"]
        assert result(follow_up) == "small-new.png"
