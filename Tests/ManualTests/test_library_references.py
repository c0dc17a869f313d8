"""The Go and TypeScript references are made from the libraries' declarations and comments. `UPDATE_DOCS=1` rewrites them."""

import json
import os
import subprocess
from pathlib import Path

import pytest
from ManualTests.reference_page import Entry, Page, wrapped

ROOT = Path(__file__).resolve().parents[2]
GO = """# Go reference

Every exported name of the [Go library](Go.md), generated from its doc comments, so `go doc` shows the same. \
[Jobs](Jobs.md), [Flow](Flow.md) and [Workflows](Workflows.md) have the rules behind the options.

| to | see |
|---|---|
| write workflows and end runs | the [functions](#package-jobboard) that take a handler's context |
| declare and post jobs | [`Task`](#task), [`Option`](#option), [`JobHandle`](#jobhandle) |
| run them | [`Worker`](#worker), [`WorkerConfig`](#workerconfig), [`HandlerOption`](#handleroption) |
| ask a job, and follow its output | [`Request`](#request), [`Entry`](#entry), [`LogLine`](#logline), [`JobHandle`](#jobhandle) |
| connect, and manage a board | [`Client`](#client), [`Config`](#config), [`JobInfo`](#jobinfo) |
| handle errors | [`Error`](#error), [`Code`](#code), [`JobError`](#joberror) |
| post in a database transaction | [package `outbox`](#package-outbox) |
| test | [package `jobboardtest`](#package-jobboardtest) |"""
TYPESCRIPT = """# TypeScript reference

Every export of the [TypeScript library](TypeScript.md), generated from its doc comments, so your editor shows the same. \
[Jobs](Jobs.md), [Flow](Flow.md) and [Workflows](Workflows.md) have the rules behind the options. \
A name that ends with `?` is optional.

| to | see |
|---|---|
| connect, and manage a board | [`App`](#app), [`AppOptions`](#appoptions) |
| declare and post jobs | [`Task`](#task), [`TaskOptions`](#taskoptions), [`JobOptions`](#joboptions) |
| read them | [`JobHandle`](#jobhandle), [`Job`](#job) |
| run them | [`WorkOptions`](#workoptions), [`Handler`](#handler), [`Middleware`](#middleware) |
| write workflows | [`Run`](#run), [`Wait`](#wait) |
| talk to a job, and watch it | [`JobRequest`](#jobrequest), [`JobOutput`](#joboutput), [`JobLogger`](#joblogger) |
| handle errors | [`JobboardError`](#jobboarderror), [`Retry`](#retry), [`Reject`](#reject) |
| test | [`TestNode`](#testnode), [`TestBoard`](#testboard) |"""


def declarations(language: str) -> dict[str, list[Entry]]:
    return json.loads(subprocess.check_output([ROOT / f"Scripts/check-{language}", "declarations"]))


def go_page() -> str:
    module = (ROOT / "Clients/go/go.mod").read_text().split()[1]
    sections = []
    for name, entries in declarations("go").items():
        entries[0]["name"] = f"Package {name}"
        entries[0]["forms"][0]["code"] = f'import "{module}/{name}"'
        sections += [("" if name == "jobboard" else f"{name}.", entry) for entry in entries]
    return Page("go", sections).text(GO)


def typescript_page() -> str:
    modules = declarations("typescript")
    for name in modules.keys() - {"jobboard"}:
        for entry in modules[name]:
            entry["forms"][0]["doc"] += f" Import it from `{name}`."
    return Page("ts", [("", entry) for entries in modules.values() for entry in entries]).text(TYPESCRIPT)


@pytest.mark.parametrize("language", ["Go", "TypeScript"])
def test_a_reference_says_what_the_library_declares(language: str) -> None:
    path, text = ROOT / f"Docs/{language}Reference.md", go_page() if language == "Go" else typescript_page()
    if os.environ.get("UPDATE_DOCS") == "1":
        path.write_text(text, encoding="utf-8")
    assert path.read_text(encoding="utf-8") == text, "run 'UPDATE_DOCS=1 Scripts/check-python -k reference'"


@pytest.mark.parametrize(
    ("comment", "name", "complaint"),
    [("", "Post", "no doc comment"), ("See [Gone].", "Post", "not exported"), ("It posts.", "client", "several headings")],
)
def test_a_name_that_would_be_hard_to_look_up_is_refused(comment: str, name: str, complaint: str) -> None:
    member: Entry = {"name": name, "forms": [{"code": "", "doc": comment}]}
    entry: Entry = {"name": "Client", "forms": [{"code": "", "doc": "A client."}], "members": [member]}
    with pytest.raises(AssertionError, match=complaint):
        Page("go", [("", entry)]).text("")


def test_a_long_signature_is_broken_between_its_parameters() -> None:
    lines = ["step<A, B>(", "    work: Map<A, (a: A, b: B) => B>,", "    options?: { first: A; last: B },", "): Promise<B>"]
    code = "step<A, B>(work: Map<A, (a: A, b: B) => B>, options?: { first: A; last: B }): Promise<B>"
    assert wrapped(code).splitlines() == lines
