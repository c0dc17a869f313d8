"""Runs each release's own tests and examples, from git, against today's libraries and the program JOBBOARD.

Arguments choose releases or suites, such as 0.2.0 or 0.2.0/PythonTests. The default is the releases that Scripts/last-release
lists. The logs are in .build-python/releases.

old_clients.py runs GoTests and TypeScriptTests. Conformance builds the release's drivers with today's libraries, except that the
Swift driver is today's: JOBBOARD_LAB, or the jobboard-lab beside JOBBOARD.
"""

import ast
import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections import Counter
from pathlib import Path

import old_clients
import releases
from Harness import inherited
from Harness.suites import run_pytest
from old_differences import DIFFERENCES, explanation, problems, unexplained
from old_names import with_current_names
from releases import NUMBERED, ROOT, SINCE_0_4, commit_of

HERE = Path(__file__).resolve().parent
BUILT = ROOT / ".build-python"
# The others test what a release doesn't promise (the console's pages, benchmarks, packaging), or its predecessors.
SUITES = ["Examples"] + [f"{name}Tests" for name in ("Python", "TaskFlow", "Celery")]
SUITES += [f"{name}Tests" for name in ("World", "Security", "Flow", "Backup", "Member")]
# Those of releases with libraries for Go and TypeScript.
CLIENT_SUITES = [*old_clients.SUITES, "Conformance"]
#: More unexplained failures in a suite than this are no accidents, so they don't get a second run.
MOST_REPEATS = 20


def with_optional_private_imports(source):
    """A private name that is gone gets its stand-in, or else fails only the tests that use it. Keeps the line numbers."""
    lines = source.split("\n")
    for node in ast.parse(source).body:
        if isinstance(node, ast.Import | ast.ImportFrom):
            statements = [import_statement(getattr(node, "module", None), alias) for alias in node.names]
            if any(statement.startswith("exec(") for statement in statements):
                lines[node.lineno - 1 : node.end_lineno] = ["; ".join(statements)] + [""] * (node.end_lineno - node.lineno)
    return "\n".join(lines)


def import_statement(module, alias):
    """One line that imports one name."""
    text = ast.unparse(alias)
    statement, name = (f"from {module} import {text}", f"{module}.{alias.name}") if module else (f"import {text}", alias.name)
    if not re.match(r"(taskflow_)?jobboard\b.*\._[^_]", name):
        return statement
    stand_in = f"from stand_ins import {text}" if module else "pass"
    optional = f"try: {statement}\nexcept ImportError:\n try: {stand_in}\n except ImportError: pass"
    return f"exec({optional!r})"


def with_known_routes_only(source):
    """The test of each route with each role reads the routes from the server, but has no roles for newer ones."""
    if "OWN_BOARDS" not in source:
        # 0.2.0 refused these to a token for some boards. Since 0.3.0 they serve it its own, as that release's test shows.
        source = source.replace("NO_BOARD = {", 'NO_BOARD = {"listBulk", "getBulk", "cancelBulk", "listEntities", ')
    routes = "for method, route in methods.items()]"
    assert source.count(routes) == 1, "the test of roles lists the routes in another way"
    return source.replace(routes, routes[:-1] + ' if route["operationId"] in {*allowed, *OPEN.split(), "logIn"}]')


def unpack(release, tree):
    """Without the release's packages, so that no test can import them."""
    releases.unpack(commit_of(release.name), tree, ".", ":!Clients")
    for file in tree.glob("Tests/**/*.py"):
        file.write_text(with_optional_private_imports(with_current_names(file.read_text())))
    if (roles := tree / "Tests/SecurityTests/test_access.py").exists():
        roles.write_text(with_known_routes_only(roles.read_text()))
    (tree / "Tests/Examples").mkdir()
    shutil.copy(HERE / "old_examples.py", tree / "Tests/Examples/test_old_examples.py")
    # A soak takes an older package from git. This repository can read our commits, but not change them.
    subprocess.run(["git", "init", "--quiet", tree], check=True)
    objects = subprocess.check_output(["git", "rev-parse", "--git-path", "objects"], cwd=ROOT, text=True).strip()
    (tree / ".git/objects/info/alternates").write_text(f"{(ROOT / objects).resolve()}\n")
    # It has the suites of Celery and kombu.
    (tree / BUILT.name).symlink_to(BUILT)


def check_imports(notes):
    """Returns how many processes have imported our packages. Fails unless all got today's."""
    imports = [line.split(" ", 1) for line in notes.splitlines()]
    foreign = {path for _, path in imports if not Path(path).is_relative_to(ROOT / "Clients")}
    assert not foreign, f"the tests imported {', '.join(sorted(foreign))} instead of the packages in {ROOT / 'Clients'}"
    assert imports, "no import of our packages was seen"
    return len({process for process, _ in imports})


def program_path() -> str:
    return os.path.abspath(shutil.which(os.environ["JOBBOARD"]) or os.environ["JOBBOARD"])


def run(tree, tests, logs, processes, rows=()):
    """Returns the outcomes, and the number of processes that used our packages. `rows`: the expected differences."""
    logs.mkdir(parents=True)
    (logs / "imports").touch()
    program = program_path()
    variables = {"JOBBOARD": program, "JOBBOARD_PROGRAM": program, "SUITE_IMPORTS": str(logs / "imports")}
    variables["SUITE_SHORT_WAITS"] = "|".join(row.pattern for row in rows if row.waits_in_vain)
    path = [HERE / "Injected"]
    if not (tree / "pytest.ini").exists():
        # As Scripts/check-runbooks of 0.2.0 sets it.
        path += [tree / f"Tests/{name}Tests" for name in ("Released", "Backup", "Member")]
    options = [f"--rootdir={tree}", "--continue-on-collection-errors", "--timeout=900", "--dist=loadscope", f"-n{processes}"]
    outcomes = run_pytest([*options, "-pshort_waits", "-pstand_ins", *tests], tree, variables, logs, path, seconds=7200)
    return outcomes, check_imports((logs / "imports").read_text())


def rows_of(release, suite):
    return [row for row in DIFFERENCES if row.release == release and row.tests.startswith(f"{suite}/")]


def run_suite(release: str, suite: str, tree: Path, logs: Path, only: list[str]) -> tuple[old_clients.Outcomes, str]:
    """Returns the outcomes of the tests in `only`, or else of all, and a remark for the summary."""
    if suite in old_clients.SUITES:
        logs.mkdir(parents=True)
        outcomes = old_clients.SUITES[suite](tree, commit_of(release), logs)
        return {test: each for test, each in outcomes.items() if not only or test in only}, ""
    if suite == "Conformance":
        old_clients.provide_libraries(tree, commit_of(release))
    # The tests mostly wait, so there are more processes than cores.
    processes = 0 if only or suite == "Examples" else 4
    outcomes, importers = run(tree, only or [f"Tests/{suite}"], logs, processes, rows_of(release, suite))
    return outcomes, f"; today's packages in {importers} processes"


def prove(release, suite, tree):
    """Prints what differs. Returns the number of problems, and the number of tests by outcome or kind of difference."""
    rows = rows_of(release, suite)
    logs = BUILT / "releases" / release / suite
    shutil.rmtree(logs, ignore_errors=True)
    outcomes, remark = run_suite(release, suite, tree, logs, [])
    # Old tests can't be fixed, and some depend on timing.
    again = [test for test in unexplained(rows, outcomes) if outcomes[test][0] == "failed"]
    if 0 < len(again) <= MOST_REPEATS:
        print(*(f"running again: {test}" for test in again), sep="\n", flush=True)
        outcomes |= run_suite(release, suite, tree, logs / "again", again)[0]
    counts = Counter()
    for test, (outcome, detail) in sorted(outcomes.items()):
        if row := outcome != "passed" and explanation(rows, test, detail):
            print(f"{row.kind}: {test}: {row.reason}")
        counts[row.kind if row else outcome] += 1
    found = problems(rows, outcomes)
    print(*found, f"{release}/{suite}: {summary(counts)}{remark}", sep="\n", flush=True)
    return len(found), counts


def summary(counts):
    return ", ".join(f"{count} {name}" for name, count in counts.most_common())


def earlier_releases():
    commits = subprocess.check_output([ROOT / "Scripts/last-release", "--all"], text=True).split()
    return [release.name for release in NUMBERED if commit_of(release.name) in commits]


def main(chosen):
    inherited.reset()
    inherited.restore_hangup()
    os.environ["JOBBOARD"] = program = program_path()
    os.environ["JOBBOARD_LAB"] = os.path.abspath(os.environ.get("JOBBOARD_LAB") or Path(program).with_name("jobboard-lab"))
    with tempfile.TemporaryDirectory(prefix="jobboard-releases-") as folder:
        suites = {}
        for release in NUMBERED:
            (tree := Path(folder).resolve() / release.name).mkdir()
            unpack(release, tree)
            present = [suite for suite in SUITES if (tree / "Tests" / suite).exists()]
            present += CLIENT_SUITES if release in SINCE_0_4 else []
            suites |= {f"{release.name}/{suite}": (release.name, suite, tree) for suite in present}
        for name in [*chosen, *(f"{row.release}/{row.tests.partition('/')[0]}" for row in DIFFERENCES)]:
            if not any(name in (key, release) for key, (release, _, _) in suites.items()):
                print(f"jobboard: there is no release or suite '{name}'; known: {' '.join(suites)}", file=sys.stderr)
                return 2
        results = [prove(*suite) for key, suite in suites.items() if {key, suite[0]} & set(chosen)]
    bad, counts = sum(found for found, _ in results), sum((each for _, each in results), Counter())
    print(f"{bad} problems" if bad else "every difference is explained", f"({summary(counts)})")
    return int(bool(bad))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:] or earlier_releases()))
