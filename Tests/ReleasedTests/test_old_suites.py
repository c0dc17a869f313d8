"""The proof `releases` fails when it should. These tests give it a small release of their own."""

import textwrap

import old_clients
import old_suites
import pytest
from old_differences import PRIVATE, Difference, problems

ROW = Difference("9.0.0", "PythonTests/test_a.py::test_gone", "'gone' is not defined", PRIVATE, "it was renamed")
GONE, FINE = "Tests/PythonTests/test_a.py::test_gone", {"Tests/PythonTests/test_a.py::test_fine": ("passed", "")}
AS_LISTED = ("failed", "E   NameError: name 'gone' is not defined")


@pytest.mark.parametrize(
    ("outcomes", "expected"),
    [
        (FINE | {GONE: AS_LISTED}, []),
        (FINE | {GONE: AS_LISTED, "Tests/other": AS_LISTED}, ["UNEXPLAINED"]),
        (FINE | {GONE: AS_LISTED, "Tests/other": ("skipped", "no such module")}, ["UNEXPLAINED"]),
        (FINE | {GONE: ("failed", "    # 'gone' is not defined\nE   TimeoutError")}, ["UNEXPLAINED"]),
        (FINE | {GONE: ("passed", "")}, ["OUTDATED"]),
        (FINE | {f"{GONE}[1]": AS_LISTED, f"{GONE}[2]": ("passed", "")}, ["OUTDATED"]),
        (FINE, ["OUTDATED"]),
        ({GONE: AS_LISTED}, ["EMPTY"]),
    ],
)
def test_only_listed_differences_are_accepted(outcomes, expected):
    assert [text.partition(":")[0] for text in problems([ROW], outcomes)] == expected


@pytest.mark.parametrize(("outcome", "count"), [(("passed", ""), 0), (("failed", "E   refused"), 0), (("failed", "E   lost"), 1)])
def test_a_race_may_pass_or_fail_in_its_listed_ways(outcome, count):
    assert len(problems([ROW._replace(symptom="timed out|refused", is_race=True)], FINE | {GONE: outcome})) == count


@pytest.fixture
def run(tmp_path):
    def run(**files):
        for name, text in files.items():
            (tmp_path / f"{name}.py").write_text(old_suites.with_optional_private_imports(textwrap.dedent(text)))
        return old_suites.run(tmp_path, ["."], tmp_path / "logs", 0)

    return run


def test_a_missing_private_name_fails_only_its_tests_and_a_public_one_its_file(run):
    private = """
        import subprocess, sys
        from jobboard._nodes import (
            TIMEOUT,
            gone, _free_ports,
        )
        def test_gone(): gone()
        def test_stand_in(): assert len(set(_free_ports(2))) == 2
        def test_fine(): subprocess.run([sys.executable, "-c", "import jobboard"], check=True, timeout=TIMEOUT)
    """
    outcomes, importers = run(test_a=private, test_b="from jobboard import gone\ndef test_fine(): pass")
    assert {test: outcome for test, (outcome, _) in outcomes.items()} == {
        "test_a.py::test_gone": "failed",
        "test_a.py::test_fine": "passed",
        "test_a.py::test_stand_in": "passed",
        "test_b.py": "failed",
    }
    assert "test_a.py:7: NameError" in outcomes["test_a.py::test_gone"][1] and importers == 2


def test_another_package_in_a_subprocess_is_noticed(run):
    test = """
        import subprocess, sys
        def test_a(tmp_path):
            (tmp_path / "jobboard.py").touch()
            subprocess.run([sys.executable, "-c", "import jobboard"], cwd=tmp_path, check=True)
    """
    with pytest.raises(AssertionError, match=r"imported .*/jobboard\.py instead"):
        run(test_a=test)


def test_only_a_test_that_is_expected_to_wait_in_vain_gives_up_early(tmp_path):
    test = "def test_{}(): assert wait_for.__defaults__[-1] {} TIMEOUT\n"
    tests = [test.format("gone", "<"), test.format("fine", "=="), test.format("other", "==")]
    (tmp_path / "Tests/PythonTests").mkdir(parents=True)
    (tmp_path / "Tests/PythonTests/test_a.py").write_text("from jobboard._nodes import TIMEOUT, wait_for\n" + "".join(tests))
    rows = [ROW._replace(symptom="refused|timed out after"), ROW._replace(tests="PythonTests/test_a.py::test_other")]
    outcomes, _ = old_suites.run(tmp_path, ["."], tmp_path / "logs", 0, rows)
    assert list(kinds(outcomes).values()) == ["passed"] * 3


def test_a_suite_without_tests_fails(run):
    with pytest.raises(AssertionError, match="could not run the tests"):
        run(test_a="")


def kinds(outcomes):
    return {test: outcome for test, (outcome, _) in outcomes.items()}


@pytest.mark.long
def test_go_tests_that_do_not_compile_hide_no_others(tmp_path):
    head = 'package {}\nimport "testing"\n'
    tests = "func TestFine(t *testing.T) {}\nfunc TestSkip(t *testing.T) { t.Skip() }\n"
    tests += 'func TestBad(t *testing.T) { t.Fatal("boom") }'
    (tmp_path / "go.mod").write_text("module shop\ngo 1.23\n")
    (tmp_path / "shop.go").write_text("package shop")
    (tmp_path / "public_test.go").write_text(head.format("shop_test") + tests)
    (tmp_path / "private_test.go").write_text(head.format("shop") + "func TestGone(t *testing.T) { gone() }")
    outcomes = old_clients.go_module_outcomes(tmp_path, "go", tmp_path)
    expected = {"go::TestFine": "passed", "go::TestSkip": "skipped", "go::TestBad": "failed", "go/inside": "failed"}
    assert kinds(outcomes) == expected
    assert "boom" in outcomes["go::TestBad"][1] and "undefined: gone" in outcomes["go/inside"][1]


@pytest.mark.long
def test_a_go_test_that_panics_hides_no_others(tmp_path):
    bodies = {
        "Before": "",
        "Beside": "t.Parallel()",
        "Panic": 'panic("boom")',
        "Goroutine": 'go panic("bang"); select {}',
        "After": "",
    }
    tests = "".join(f"func Test{name}(t *testing.T) {{ {body} }}\n" for name, body in bodies.items())
    (tmp_path / "go.mod").write_text("module shop\ngo 1.23\n")
    (tmp_path / "cart").mkdir()
    (tmp_path / "cart/cart_test.go").write_text('package cart\nimport "testing"\n' + tests)
    outcomes = old_clients.go_outcomes(tmp_path, "go", tmp_path)
    assert kinds(outcomes) == {f"go/cart::Test{name}": "failed" if "panic" in body else "passed" for name, body in bodies.items()}
    assert "boom" in outcomes["go/cart::TestPanic"][1] and "bang" in outcomes["go/cart::TestGoroutine"][1]


@pytest.mark.long
def test_typescript_tests_fail_one_by_one_or_with_their_file(tmp_path):
    tests = 'test("fine", () => {}); test("skip", { skip: true }, () => {}); test("bad", () => { throw Error("boom"); });'
    suite = f'import {{ describe, test }} from "node:test"; describe("all", () => {{ {tests} }});'
    outcomes = {}
    for name, text in {"a": suite, "b": 'import "./gone.js";', "empty": ""}.items():
        (tmp_path / f"{name}.mjs").write_text(text)
        outcomes |= old_clients.node_outcomes(tmp_path / f"{name}.mjs", name, tmp_path)
    assert kinds(outcomes) == {"a::fine": "passed", "a::skip": "skipped", "a::bad": "failed", "b": "failed", "empty": "failed"}
    assert "boom" in outcomes["a::bad"][1] and "gone.js" in outcomes["b"][1]

    (tmp_path / "tsconfig.json").write_text('{"compilerOptions": {"types": [], "lib": ["es5"], "skipLibCheck": true}}')
    (tmp_path / "fine.ts").write_text("export const a: number = 1;")
    (tmp_path / "bad.ts").write_text("export const a: string = 1;")
    compiled = dict(old_clients.compiler_outcomes(tmp_path, "ts"))
    assert kinds(compiled) == {"ts/fine.ts::compiles": "passed", "ts/bad.ts::compiles": "failed"}
