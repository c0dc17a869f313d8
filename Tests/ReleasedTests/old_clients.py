"""Runs a release's own Go and TypeScript tests on today's libraries, for old_suites.py.

The release's files get copies of today's libraries, in which the release's tests replace today's. A test that uses private
names may no longer compile. That must not hide the tests of the public API, so each is a failure of its own.
"""

import json
import re
import shutil
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path

from releases import ROOT, unpack
from toolchains import TOOLS, attempt, output, share_tools

#: For each test's id, its outcome and the text of its failure or skip.
Outcomes = dict[str, tuple[str, str]]

GO, TYPESCRIPT = "Clients/go", "Clients/typescript"
BUILT = ".build-clients/typescript"
REPORTER = Path(__file__).resolve().parent / "Injected/report_outcomes.mjs"


def provide_libraries(tree: Path, commit: str) -> None:
    """Of the release's tests, this adds only what its Scripts/check-typescript needs to build the manual and the driver."""
    share_tools(tree)
    shutil.rmtree(tree / "Clients", ignore_errors=True)
    shutil.copytree(ROOT / GO, tree / GO, ignore=shutil.ignore_patterns("*_test.go"))
    shutil.copytree(ROOT / TYPESCRIPT, tree / TYPESCRIPT, ignore=shutil.ignore_patterns("test", "dist", "node_modules"))
    unpack(commit, tree, *(f"{TYPESCRIPT}/{name}" for name in ("README.md", "test/tsconfig.json", "test/manual.d.ts")))


def go_outcomes(module: Path, prefix: str, logs: Path) -> Outcomes:
    """A package that fails although none of its tests does, as when they don't compile, has a failure under its own id."""
    done = attempt("go", "test", "-json", "-count=1", "-vet=off", "-timeout=30m", "./...", folder=module)
    with (logs / "log").open("a") as log:
        log.write(done.stdout + done.stderr)
    path = re.search(r"^module (\S+)", (module / "go.mod").read_text(), re.MULTILINE)[1]
    outcomes, texts, building = {}, defaultdict(str), done.stderr
    for event in (json.loads(line) for line in done.stdout.splitlines() if line.startswith("{")):
        if "Package" not in event:
            building += event.get("Output", "")
            continue
        package = prefix + event["Package"].removeprefix(path)
        test, action = f"{package}::{event['Test']}" if "Test" in event else package, event["Action"]
        texts[test] += event.get("Output", "")
        if test != package and action in ("run", "pass", "fail", "skip"):
            # A panic ends the tests that are running without a word.
            outcomes[test] = {"pass": "passed", "skip": "skipped"}.get(action, "failed")
        elif action == "fail" and not any(key.startswith(f"{package}::") and each == "failed" for key, each in outcomes.items()):
            outcomes[package] = "failed"
            texts[package] += building
    if done.returncode and "failed" not in outcomes.values():
        outcomes[prefix], texts[prefix] = "failed", building
    return {test: (outcome, texts[test]) for test, outcome in outcomes.items()}


def go_module_outcomes(module: Path, prefix: str, logs: Path) -> Outcomes:
    """Runs the tests from outside a package first, and then those from inside, whose ids have `/inside` after the prefix."""
    sources = {file: file.read_text() for file in module.rglob("*_test.go")}
    outside = {file for file, text in sources.items() if re.search(r"^package \w+_test$", text, re.MULTILINE)}
    outcomes = {}
    for files, name in ((outside, prefix), (sources.keys() - outside, f"{prefix}/inside")):
        for file, text in sources.items():
            file.unlink(missing_ok=True)
            if file in files and file.parent.is_dir():
                file.write_text(text)
        outcomes |= go_outcomes(module, name, logs)
    return outcomes


def run_go(tree: Path, commit: str, logs: Path) -> Outcomes:
    provide_libraries(tree, commit)
    unpack(commit, tree, f"{GO}/*_test.go")
    outcomes = go_module_outcomes(tree / GO, "Tests/GoTests/library", logs)
    for module in [tree / "Examples/Go", *sorted(file.parent for file in tree.glob("Tests/GoTests/*/go.mod"))]:
        outcomes |= go_outcomes(module, f"Tests/GoTests/{'example' if module.name == 'Go' else module.name}", logs)
    return outcomes


def node_outcomes(file: Path, prefix: str, logs: Path) -> Outcomes:
    done = attempt("timeout", 1800, "node", "--test", f"--test-reporter={REPORTER}", file, folder=file.parent)
    with (logs / "log").open("a") as log:
        log.write(done.stdout + done.stderr)
    lines = list(map(json.loads, done.stdout.splitlines()))
    errors = done.stderr + "".join(text for name, _, text in lines if name is None)
    # A file that can't be loaded is reported as a test with its path as the name. Of two with one name, the failure counts.
    reported = sorted((line for line in lines if line[0] not in (None, str(file))), key=lambda line: line[1] == "failed")
    outcomes = {f"{prefix}::{name}": (outcome, text) for name, outcome, text in reported}
    if not outcomes or (done.returncode and not any(outcome == "failed" for outcome, _ in outcomes.values())):
        outcomes[prefix] = ("failed", errors or "no test has run")
    return outcomes


def compiler_outcomes(folder: Path, prefix: str) -> Iterator[tuple[str, tuple[str, str]]]:
    """Whether each file of a project compiles. The compiler writes its output either way."""
    done = attempt("tsc", "-p", ".", "--pretty", "false", folder=folder)
    errors = defaultdict(str)
    for error in re.split(r"\n(?=\S)", done.stdout.strip()) if done.returncode else []:
        errors[match[1] if (match := re.match(r"(\S+)\(\d+,\d+\): ", error)) else "tsconfig.json"] += f"{error}\n{done.stderr}"
    for name in sorted({*errors, *(str(file.relative_to(folder)) for file in folder.rglob("*.ts"))}):
        yield f"{prefix}/{name}::compiles", ("failed", errors[name]) if name in errors else ("passed", "")


def run_typescript(tree: Path, commit: str, logs: Path) -> Outcomes:
    prefix = "Tests/TypeScriptTests"
    provide_libraries(tree, commit)
    built = attempt(tree / "Scripts/check-typescript", "build")
    outcome = "failed" if built.returncode else "passed"
    outcomes = {f"{prefix}/manual and example::compiles": (outcome, built.stdout + built.stderr)}
    # The release's script knows only the ES modules, but its tests are to see the whole package.
    output("env", f"NODE_PATH={TOOLS}", "node", tree / TYPESCRIPT / "build.mjs", "--no-check")
    unpack(commit, tree, f"{TYPESCRIPT}/test")
    outcomes |= compiler_outcomes(tree / TYPESCRIPT / "test", prefix)
    for source in sorted(tree.glob(f"{TYPESCRIPT}/test/*.test.ts")):
        file = tree / BUILT / "out" / source.relative_to(tree).with_suffix(".js")
        outcomes |= node_outcomes(file, f"{prefix}/{source.name}", logs)
    return outcomes


SUITES = {"GoTests": run_go, "TypeScriptTests": run_typescript}
