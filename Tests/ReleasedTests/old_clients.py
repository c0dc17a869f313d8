"""Runs a release's own Go and TypeScript tests on today's libraries, for old_suites.py.

The release's files get copies of today's libraries, in which the release's tests replace today's. A test that uses private
names gets today's, from SUBSTITUTIONS. If it still doesn't compile, or if it panics, that hides no test of the public API.
"""

import json
import re
import shutil
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path

from old_go_aliases import adapt_inside_tests
from releases import ROOT, commit_of, unpack
from toolchains import TOOLS, attempt, output, share_tools

#: For each test's id, its outcome and the text of its failure or skip.
Outcomes = dict[str, tuple[str, str]]

GO, TYPESCRIPT = "Clients/go", "Clients/typescript"
BUILT = ".build-clients/typescript"
REPORTER = Path(__file__).resolve().parent / "Injected/report_outcomes.mjs"
UNFINISHED = "unfinished"
BAD = {"failed", UNFINISHED}
GO_ACTIONS = {"run": UNFINISHED, "pass": "passed", "fail": "failed", "skip": "skipped"}
#: The fields of answers that 0.5.0 lacks.
STRICT_FIELDS: set[str] = {
    "Job.strict", "Job.held", "Step.handled", "Step.duration_ms", "Step.attempt_of", "Hold.reason", "Hold.since", "Hold.count",
    "Job.claimed_on",
}
#: Likewise for 0.4.0.
NEWER_FIELDS: set[str] = STRICT_FIELDS | {
    "Job.max_failures_is_default", "Job.steps_version", "Job.overcome_failures", "Job.lost_signals", "Job.warnings",
    "Job.may_be_outdated", "Step.order", "Step.digest", "Step.race", "Step.unhandled", "Step.late", "Event.step",
}
#: For files of 0.4.0's tests, patterns and what replaces them. What the release had is checked as before.
SUBSTITUTIONS_0_4 = {
    f"{GO}/internal/history/history_test.go": {"Sighting": "Observation"},
    f"{GO}/jobboard/decisions_test.go": {"giveBack": "release", "mostStepsAtOnce": "maxStepsAtOnce"},
    f"{TYPESCRIPT}/test/*.ts": {r"import type \{ Wire \} from .*": "type Wire = any;"},
    f"{TYPESCRIPT}/test/**/*.ts": {r"\.giveBack\(": ".release("},
    f"{TYPESCRIPT}/test/decisions.test.ts": {r'(`s\$\{index\}`, state: "done" \})': r"\1 as any"},
    f"{TYPESCRIPT}/test/values.test.ts": {r"\bGate\b": "Semaphore"},
    f"{TYPESCRIPT}/test/programs/blocked.ts": {r"\bPulse\b": "HeartbeatThread", r"/pulse\.js": "/heartbeat-thread.js"},
    # These tests read the fields from the server, but have no samples of newer ones.
    "Tests/Conformance/test_fields.py": {r"(?m)^(    fields = .*)": rf"\1 - {NEWER_FIELDS}"},
    "Tests/Conformance/test_posts.py": {r'(OPTIONS.keys\(\) == .*)': r'\1 - {"max_failures_is_default"}'},
}
#: Private TypeScript modules that have moved since 0.5.0.
MOVED_IN_TYPESCRIPT = {
    f"{TYPESCRIPT}/test/*.test.ts": {
        r"#internal/worker/(children|journal|steps)\.js": r"#internal/workflow/core/\1.js",
        r', withValue \} from "#internal/worker/checkpoint\.js";':
            ' } from "#internal/worker/kept-outcomes.js"; import { withValue } from "#internal/workflow/core/checkpoint.js";',
        r', type Suspend (\} from "#internal/worker/endings\.js";)':
            r' \1 import type { Suspend } from "#internal/workflow/core/steps.js";',
    },
    # This test of the worker's purity reads the source. The outcomes' part of that file has stayed with the worker.
    f"{TYPESCRIPT}/test/layers.test.ts": {r"worker/checkpoint\.ts": "worker/kept-outcomes.ts"},
}
SUBSTITUTIONS_0_5 = {"Tests/Conformance/test_fields.py": {r"(?m)^(    fields = .*)": rf"\1 - {STRICT_FIELDS}"}}
SUBSTITUTIONS = {
    commit_of("0.4.0"): SUBSTITUTIONS_0_4 | MOVED_IN_TYPESCRIPT,
    commit_of("0.5.0"): SUBSTITUTIONS_0_5 | MOVED_IN_TYPESCRIPT,
}


def unpack_adapted(tree: Path, commit: str, *paths: str) -> None:
    unpack(commit, tree, *paths)
    for files, replacements in SUBSTITUTIONS.get(commit, {}).items():
        for file in tree.glob(files):
            for old, new in replacements.items():
                file.write_text(re.sub(old, new, file.read_text()))


def provide_libraries(tree: Path, commit: str) -> None:
    """Of the release's tests, this adds only what its Scripts/check-typescript needs to build the manual and the driver."""
    share_tools(tree)
    shutil.rmtree(tree / "Clients", ignore_errors=True)
    shutil.copytree(ROOT / GO, tree / GO, ignore=shutil.ignore_patterns("*_test.go"))
    shutil.copytree(ROOT / TYPESCRIPT, tree / TYPESCRIPT, ignore=shutil.ignore_patterns("test", "dist", "node_modules"))
    # From 0.5.0 on, npm finds the library in a git repository by this file.
    if (tree / "package.json").exists():
        shutil.copy(ROOT / "package.json", tree)
    unpack_adapted(tree, commit, *(f"{TYPESCRIPT}/{name}" for name in ("README.md", "test/tsconfig.json", "test/manual.d.ts")))


def go_settings(module: Path) -> dict[str, str]:
    """The driver for SQLite is written in C."""
    return {"CGO_ENABLED": "1", "CC": "gcc"} if "go-sqlite3" in (module / "go.mod").read_text() else {}


def go_test(module: Path, prefix: str, logs: Path, *arguments: str) -> Outcomes:
    """A package that fails although none of its tests does, as when they don't compile, has a failure under its own id."""
    command = ["go", "test", "-json", "-count=1", "-vet=off", "-timeout=30m", *arguments]
    done = attempt(*command, folder=module, **go_settings(module))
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
        if test != package and action in GO_ACTIONS:
            outcomes[test] = GO_ACTIONS[action]
        elif action == "fail" and not any(key.startswith(f"{package}::") and each in BAD for key, each in outcomes.items()):
            outcomes[package] = "failed"
            texts[package] += building
    if done.returncode and not BAD & {*outcomes.values()}:
        outcomes[prefix], texts[prefix] = "failed", building
    return {test: (outcome, texts[test]) for test, outcome in outcomes.items()}


def go_outcomes(module: Path, prefix: str, logs: Path) -> Outcomes:
    """A panic ends all tests of its package, so each test without a verdict gets a process of its own."""
    outcomes = go_test(module, prefix, logs, "./...")
    for package in sorted({test.partition("::")[0] for test, (outcome, _) in outcomes.items() if outcome in BAD}):
        folder = "." + package.removeprefix(prefix)
        listed = attempt("go", "test", "-vet=off", "-list=.", folder, folder=module, **go_settings(module)).stdout
        for name in re.findall(r"^(?:Test|Example|Fuzz)\w*$", listed, re.MULTILINE):
            if outcomes.get(test := f"{package}::{name}", (UNFINISHED,))[0] == UNFINISHED:
                outcomes |= {test: (UNFINISHED, "it has not run")} | go_test(module, prefix, logs, f"-run=^{name}$", folder)
    return {test: ("failed" if outcome in BAD else outcome, text) for test, (outcome, text) in outcomes.items()}


def go_module_outcomes(module: Path, prefix: str, logs: Path) -> Outcomes:
    """Runs the tests from outside a package first, and then those from inside, whose ids have `/inside` after the prefix."""
    sources = {file: file.read_text() for file in module.rglob("*_test.go")}
    outside = {file for file, text in sources.items() if re.search(r"^package \w+_test$", text, re.MULTILINE)}
    # These have no tests, but show private names to the tests from outside.
    exports = {file for file in sources if file.name == "export_test.go"}
    outcomes = {}
    for files, name in ((outside | exports, prefix), (sources.keys() - outside, f"{prefix}/inside")):
        for file, text in sources.items():
            file.unlink(missing_ok=True)
            if file in files and file.parent.is_dir():
                file.write_text(text)
        outcomes |= go_outcomes(module, name, logs)
    return outcomes


def run_go(tree: Path, commit: str, logs: Path) -> Outcomes:
    provide_libraries(tree, commit)
    unpack_adapted(tree, commit, f"{GO}/*_test.go")
    adapt_inside_tests(tree / GO)
    # A test of the manual checks the format of all files.
    output("gofmt", "-w", tree / GO)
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
    unpack_adapted(tree, commit, f"{TYPESCRIPT}/test")
    outcomes |= compiler_outcomes(tree / TYPESCRIPT / "test", prefix)
    for source in sorted(tree.glob(f"{TYPESCRIPT}/test/*.test.ts")):
        file = tree / BUILT / "out" / source.relative_to(tree).with_suffix(".js")
        outcomes |= node_outcomes(file, f"{prefix}/{source.name}", logs)
    return outcomes


SUITES = {"GoTests": run_go, "TypeScriptTests": run_typescript}
