"""The package's imports point one way, including those for type checkers and those inside functions."""

import ast
import graphlib
import pickle
import typing
from fnmatch import fnmatch
from pathlib import Path

import jobboard
import pytest

#: From the lowest up, as in ARCHITECTURE.md. A module belongs to the first layer that matches it.
LAYERS = {
    "values": "errors models _model _board_models _core.values _core.durations",
    "guesses": "_guesses _guesses.*",
    "core": "_core _core.* _integrations _opentelemetry _sentry",
    "clients": "_client _async_client _http _http.*",
    "tasks": "_app _task _context _convert _handle _rules _step _journal _waits _parking _recorder"
    " _tasks _tasks.* _run_state _askers _matching _members _order _polling _versions _wait _waiting"
    " _wait_journal _waiting_threads _workflow _suspendable _kept_errors",
    "worker": "_worker _worker.* _cli __init__ __main__",
    "frameworks": "celery celery.* django django.* testing pytest_plugin _nodes",
}


def imports(package):
    """The modules that each one names. Importing a module doesn't count as importing the packages around it."""
    paths = {".".join(path.relative_to(package).with_suffix("").parts): path for path in package.rglob("*.py")}
    graph = {name.removesuffix(".__init__"): set() for name in paths}
    for name, path in paths.items():
        for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
            if isinstance(node, ast.Import | ast.ImportFrom):
                folder = ["jobboard", *name.split(".")][: -node.level] if getattr(node, "level", 0) else []
                for alias in node.names:
                    first, *rest = ".".join(filter(None, [*folder, getattr(node, "module", ""), alias.name])).split(".")
                    if first == "jobboard":
                        found = next((each for each in (".".join(rest), ".".join(rest[:-1])) if each in graph), "__init__")
                        graph[name.removesuffix(".__init__")].add(found)
    return graph


def problems(package):
    graph, layers = imports(package), {}
    for module in graph:
        matches = [any(fnmatch(module, pattern) for pattern in patterns.split()) for patterns in LAYERS.values()]
        assert any(matches), f"add {module} to a layer"
        layers[module] = matches.index(True)
    found = [
        f"{module} imports {other} from above" for module in graph for other in graph[module] if layers[other] > layers[module]
    ]
    try:
        graphlib.TopologicalSorter(graph).prepare()
    except graphlib.CycleError as error:
        found.append(f"a circle: {' '.join(sorted(set(error.args[1])))}")
    return found


def test_no_module_imports_a_higher_layer_or_in_a_circle():
    assert problems(Path(jobboard.__file__).parent) == []


@pytest.mark.parametrize(
    ("module", "text", "problem"),
    [
        ("models", "if TYPE_CHECKING:\n from jobboard._client import Client", "models imports _client from above"),
        ("models", "import jobboard", "models imports __init__ from above"),
        ("_task", "def later():\n from jobboard import _app", "a circle: _app _task"),
        ("_task", "from ._app import App", "a circle: _app _task"),
    ],
)
def test_a_wrong_import_is_found(tmp_path, module, text, problem):
    for name, content in {"__init__": "", "_client": "", "_task": "", "_app": "import jobboard._task", module: text}.items():
        (tmp_path / f"{name}.py").write_text(content)
    assert problems(tmp_path) == [problem]


def test_classes_are_still_found_where_the_pickles_of_releases_name_them():
    released = {
        "_app": "App Task TaskSchedule JobHandle",
        "_task": "Task TaskSchedule Post",
        "_handle": "JobHandle",
        "_context": "Retry Reject Failure",
        "_rules": "Backoff Rules",
        "_convert": "Converter",
        "_core.posts": "NewJob",
    }
    for module, names in released.items():
        for name in names.split():
            assert pickle.loads(f"cjobboard.{module}\n{name}\n.".encode()).__name__ == name


def test_pickles_name_the_modules_that_releases_have():
    for model in jobboard.models.Model.__subclasses__():
        assert pickle.dumps(model, 0).startswith(b"cjobboard.models\n")
        # As pydantic does, this looks up the annotations in that module.
        assert typing.get_type_hints(model)
    assert pickle.dumps(jobboard.Retry, 0).startswith(b"cjobboard._context\n")
