"""The packages' imports point one way, including those for type checkers and those inside functions."""

import ast
import graphlib
import itertools
import typing
from pathlib import Path

import jobboard
import pytest

#: The folders from the lowest up, as in ARCHITECTURE.md. A module belongs to the layer of its folder.
FOLDERS = ["values", "_core", "_replay", "_http", "_tasks", "_workflows", "_worker", "frameworks"]
#: The modules that lie outside their layer's folder.
ELSEWHERE = {
    "values": "errors models _model _board_models _output_models _core.values _core.durations",
    "_core": "_integrations _opentelemetry _sentry",
    "_replay": "_members",
    "_http": "_client _async_client",
    "_tasks": "_rules _convert _context _handle",
    "_workflows": "_app",
    "_worker": "_cli __init__ __main__",
    "frameworks": "celery django testing pytest_plugin _nodes",
}


def layer(module):
    folder = module.partition(".")[0]
    home = next((home for home, names in ELSEWHERE.items() if {module, folder} & set(names.split())), folder)
    assert home in FOLDERS, f"move {module} into the folder of a layer"
    return FOLDERS.index(home)


def imports(package):
    """The modules of the package that each one names."""
    paths = {".".join(path.relative_to(package).with_suffix("").parts): path for path in package.rglob("*.py")}
    graph = {name.removesuffix(".__init__"): set() for name in paths}
    assert graph, f"{package} has no modules"
    for name, path in paths.items():
        for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
            if isinstance(node, ast.Import | ast.ImportFrom):
                folder = [package.name, *name.split(".")][: -node.level] if getattr(node, "level", 0) else []
                for alias in node.names:
                    first, *rest = ".".join(filter(None, [*folder, getattr(node, "module", ""), alias.name])).split(".")
                    if first == package.name:
                        found = next((each for each in (".".join(rest), ".".join(rest[:-1])) if each in graph), "__init__")
                        graph[name.removesuffix(".__init__")].add(found)
    return graph


def with_folders(module):
    """For a.b.c: a, a.b and a.b.c."""
    return set(itertools.accumulate(module.split("."), "{}.{}".format))


def circles(graph):
    """At most one. An import also runs the `__init__` of each folder that it enters."""
    sorter = graphlib.TopologicalSorter(graph)
    for module, others in graph.items():
        for other in others:
            sorter.add(module, *with_folders(other) - with_folders(module))
    try:
        sorter.prepare()
    except graphlib.CycleError as error:
        return [f"a circle: {' '.join(sorted(set(error.args[1])))}"]
    return []


def problems(package):
    graph = imports(package)
    layers = {module: layer(module) for module in graph}
    upwards = [
        f"{module} imports {other} from above" for module in graph for other in graph[module] if layers[other] > layers[module]
    ]
    return upwards + circles(graph)


def test_no_module_imports_a_higher_layer_or_in_a_circle():
    assert problems(Path(jobboard.__file__).parent) == []


def test_the_driver_for_taskflow_has_no_circle():
    assert circles(imports(Path(__file__).parents[2] / "Clients/taskflow/taskflow_jobboard")) == []


@pytest.mark.parametrize(
    ("module", "text", "problem"),
    [
        ("models", "if TYPE_CHECKING:\n from jobboard._client import Client", "models imports _client from above"),
        ("models", "import jobboard", "models imports __init__ from above"),
        ("_replay/new", "from .. import _client", "_replay.new imports _client from above"),
        ("_context", "def later():\n from jobboard import _handle", "a circle: _context _handle"),
        ("_context", "from ._handle import JobHandle", "a circle: _context _handle"),
        ("_context", "if TYPE_CHECKING:\n from jobboard._handle import JobHandle", "a circle: _context _handle"),
        ("testing", "import jobboard.celery._link", "a circle: celery testing"),
    ],
)
def test_a_wrong_import_is_found(tmp_path, module, text, problem):
    modules = {"__init__": "", "_client": "", "_context": "", "_handle": "import jobboard._context", "testing": ""}
    modules |= {"celery/__init__": "import jobboard.testing", "celery/_link": "", module: text}
    for name, content in modules.items():
        path = tmp_path / "jobboard" / f"{name}.py"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(content)
    assert problems(tmp_path / "jobboard") == [problem]


def test_the_replay_core_has_no_thread_clock_log_or_input():
    allowed = {"__future__", "collections", "contextlib", "dataclasses", "datetime", "functools", "itertools", "math", "re"}
    allowed |= {"traceback", "typing", "jobboard"}
    for path in (Path(jobboard.__file__).parent / "_replay").glob("*.py"):
        nodes = list(ast.walk(ast.parse(path.read_text(encoding="utf-8"))))
        names = {node.module for node in nodes if isinstance(node, ast.ImportFrom)}
        names |= {alias.name for node in nodes if isinstance(node, ast.Import) for alias in node.names}
        assert {name.partition(".")[0] for name in names} <= allowed, path.name
        assert "jobboard._core.calls" not in names, path.name


def test_annotations_and_defaults_can_be_read():
    assert [typing.get_type_hints(each)["name"] for each in (jobboard.Context.step, jobboard.Context.astep)] == [str, str]
    assert isinstance(jobboard.Backoff.longest, int) and repr(jobboard.Backoff.longest) == "300"


def test_the_annotations_of_models_can_be_resolved():
    assert all(map(typing.get_type_hints, jobboard.models.Model.__subclasses__()))
