"""Docs/PythonReference.md is made from the package's signatures and docstrings. `UPDATE_DOCS=1` rewrites it."""

import argparse
import ast
import inspect
import os
import pydoc
import re
import textwrap
from pathlib import Path

import jobboard
import pytest
from jobboard import _cli, _integrations, _members, errors, testing
from jobboard._tasks.schedules import TaskSchedule

ROOT = Path(__file__).resolve().parents[2]
PAGE = ROOT / "Docs/PythonReference.md"
INTRODUCTION = """# Python reference

The classes, options and edge cases of the [Python package](Python.md) and its integrations. \
This page is generated from its docstrings, \
so `help()` shows the same. [Jobs](Jobs.md) and [Flow](Flow.md) have the rules behind the options.

| type | is |
|---|---|
| `Duration` | seconds, a `timedelta`, or [text](Values.md) like `"1h30m"` |
| `Time` | a `datetime` with a time zone, or text like `"2027-01-05T09:00:00Z"` |
| `JobRef` | a `Job`, `JobHandle`, `Claim` or uuid |
| `Exceptions` | an exception class, or a list of them |
| `BackoffFunction` | a [function](#backoff-functions) of a failure's number and its error |
| `Boards` | a list of names, or a dict of names and weights |
| `Source` | a path, or a list of jobs or of their JSON values |
| `MakesJobs` | a task |
| `File` | a path |
| `M`, `H` | the middleware or hook that was passed |
| `P`, `R`, `T` | a task's parameters, its result, and a step's result |
"""
#: In a docstring, the description of an argument, an option or an attribute. Its further lines are indented.
ITEM = re.compile(r"^`(\w+)`: (.*(?:\n  .*)*)\n?", re.MULTILINE)
#: A few words and a colon, as the first line of a paragraph, start a topic.
TOPIC = re.compile(r"\n\n([A-Z][\w' ]{,40}):\n(?=\S)")
EMPTY = inspect.Parameter.empty


def table(heads, rows):
    lines = [" | ".join(cell.replace("|", r"\|") for cell in row) for row in (heads, *rows)]
    return "\n".join([f"| {lines[0]} |", "|---" * len(heads) + "|", *(f"| {line} |" for line in lines[1:])]) + "\n"


def docstring(thing):
    """Only its own, since `inspect.getdoc` would take a base class's."""
    text = ast.get_docstring(thing) if isinstance(thing, ast.AST) else thing.__doc__
    assert text, f"{getattr(thing, 'name', thing)} has no docstring"
    return inspect.cleandoc(text)


def paragraphs(text):
    for block in filter(str.strip, re.split(r"\n\n+", ITEM.sub("", text))):
        if block.startswith("    "):
            language = "sh" if block.split()[0] in ("jobboard", "celery") else "python"
            yield f"```{language}\n{textwrap.dedent(block)}\n```\n"
        else:
            yield "".join(" ".join(item.split()) + "\n" for item in re.split(r"\n(?=- )", block))


def prose(thing, *tables):
    """The tables follow the first paragraph."""
    introduction, *topics = TOPIC.split(docstring(thing))
    summary, *rest = paragraphs(introduction)
    for title, text in zip(topics[::2], topics[1::2], strict=True):
        rest += [f"### {title}\n", *paragraphs(text)]
    return [summary, *tables, *rest]


def type_text(annotation):
    text = re.sub(r"\b(?:values\.|_(?=[A-Z]\b))", "", getattr(annotation, "__forward_arg__", annotation))
    return re.sub(r"Literal\[(.*?)\]", lambda match: match[1].replace("'", '"').replace(",", " |"), text)


def described(name, *sources):
    """The meaning and, if the text gives one, the default."""
    texts = dict(item for source in reversed(sources) for item in ITEM.findall(docstring(source)))
    assert name in texts, f"describe it in the docstring of {sources[0].__qualname__}, in a line that starts with `{name}`:"
    meaning, _, default = " ".join(texts[name].split()).removesuffix(".").partition(". Default: ")
    return meaning, default


def arguments(items, *sources):
    """`items` has names, annotations and defaults."""
    rows = []
    for name, annotation, value in items:
        meaning, default = described(name, *sources)
        kind = type_text(annotation).removesuffix(" | None")
        unit = " s" if kind == "Duration" else ""
        default = default or ("required" if value is EMPTY else "none" if value is None else f"{value!r}{unit}")
        rows.append((f"`{name}`", f"`{kind}`", default, meaning))
    return table(("name", "type", "default", "meaning"), rows)


def parameters(function):
    found = inspect.signature(function).parameters.values()
    return [(each.name, each.annotation, each.default) for each in found if each.name not in ("self", "function", "options")]


def options(kind, without=()):
    return [(name, annotation, None) for name, annotation in kind.__annotations__.items() if name not in without]


def signature(name, function, result=None):
    found = inspect.signature(function)
    bare = [each.replace(annotation=EMPTY) for each in found.parameters.values() if each.name != "self"]
    call = f"{'await ' if inspect.iscoroutinefunction(function) else ''}{name}{inspect.Signature(bare)}"
    gives = type_text(result or found.return_annotation)
    return f"`{call}`\n" if gives == "None" else f"`{call} -> {gives}`\n"


def members(kind):
    """A heading for each attribute and method, including inherited ones, so that a search finds it."""
    for owner in kind.__mro__:
        for name, annotation in inspect.get_annotations(owner).items():
            if name[0] != "_":
                yield f"### {kind.__name__}.{name}\n\n`{name}: {type_text(annotation)}` is {described(name, kind)[0]}.\n"
    source = inspect.getsource(inspect.getmodule(kind))
    owners = [owner for owner in reversed(kind.__mro__) if owner is not jobboard.models.Model]
    for name in dict.fromkeys(name for owner in owners for name in vars(owner) if name[0] != "_"):
        yield f"### {kind.__name__}.{name}\n"
        if isinstance(member := getattr(kind, name), property):
            yield f"`{name}: {type_text(member.fget.__annotations__['return'])}`\n"
        else:
            # The result of the last overload, preferably of one that fits on a line.
            results = (re.findall(rf"def {name}\({gap}.*{gap}\) -> (.*): \.\.\.", source) for gap in ("", r"\s*"))
            yield signature(name, member, *next(filter(None, results), [])[-1:])
        yield from prose(member)


def unimported(path, name=None):
    """For a module or definition that needs a library which may be missing here, as Django is on Python 3.10."""
    node = ast.parse((ROOT / "Clients" / path).read_text(encoding="utf-8"))
    if name:
        node = [each for each in node.body if getattr(each, "name", None) == name][-1]
    items = [(key, *described(key, node)) for key, _ in ITEM.findall(docstring(node))]
    rows = [(f"`{key}`", default or "none", meaning) for key, meaning, default in items]
    return prose(node, table(("name", "default", "meaning"), rows)) if rows else prose(node)


def flags():
    rows = []
    for action in _cli._parser()._actions:
        if action.default != argparse.SUPPRESS:
            assert action.help, f"{action.dest} has no help"
            meaning, _, default = action.help.partition(" (default: ")
            default = default.removesuffix(")") or ("required" if action.required else str(action.default or "none"))
            value = "" if action.nargs == 0 else "|".join(action.choices or [action.metavar or action.dest.upper()])
            rows.append((f"`{' '.join([*action.option_strings, value]).strip()}`", default, meaning))
    return table(("argument", "default", "meaning"), rows)


def exceptions():
    for kind in vars(errors).values():
        if isinstance(kind, type) and issubclass(kind, errors.JobboardError):
            bases = ", ".join(base.__name__ for base in kind.__bases__)
            code = f", with the `code` `{kind.code}`" if vars(kind).get("code") else ""
            yield f"### {kind.__name__}\n\n`jobboard.errors.{kind.__name__}({bases})`{code}\n"
            yield from prose(kind)


def page():
    def constructor(kind, *others):
        return prose(kind, arguments(parameters(kind.__init__), kind, *others))

    def typed(kind, *items):
        return prose(kind, arguments(items or options(kind), kind, jobboard.App.task))

    def returned(*kinds):
        return {kind.__name__: [*prose(kind), *members(kind)] for kind in kinds}

    def constructed(*kinds):
        return {kind.__name__: [signature(kind.__name__, kind.__init__), *prose(kind)] for kind in kinds}

    run_options = options(jobboard.TaskOptions, without=jobboard.JobOptions.__annotations__)
    sections = {
        "Job options": typed(jobboard.JobOptions),
        "Task options": typed(jobboard.TaskOptions, *parameters(jobboard.App.task), *run_options),
        "Step options": typed(jobboard.StepOptions),
        "Schedule options": typed(jobboard.ScheduleOptions),
        "Backoff": constructor(jobboard.Backoff),
        "Retry": constructor(jobboard.Retry),
        "Reject": prose(jobboard.Reject),
        "Suspended": prose(jobboard.Suspended),
        "App": [*constructor(jobboard.App, jobboard.Client), *members(jobboard.App)],
        **returned(jobboard.Task, TaskSchedule, jobboard.JobHandle, jobboard.Context, jobboard.Request, jobboard.Entry),
        "LogHandler": prose(jobboard.LogHandler),
        **{kind.__name__: [signature(kind.__name__, kind, "None"), *prose(kind)] for kind in _members.Member.__args__},
        "jobboard-worker": prose(_cli, flags()),
        "Worker": [*constructor(jobboard.Worker), *members(jobboard.Worker)],
        "Client": [*constructor(jobboard.Client), *members(jobboard.Client)],
        "AsyncClient": unimported("python/jobboard/_async_client.py", "AsyncClient"),
        **returned(jobboard.Session),
        **constructed(jobboard.NewJob, jobboard.Consume, jobboard.Abandon, jobboard.Trash, jobboard.Suspend),
        "NewStep": [signature("NewStep", jobboard.NewStep), *prose(jobboard.NewStep), *members(jobboard.NewStep)],
        "Exceptions": exceptions(),
        "jobboard.testing": prose(testing),
        **returned(testing.TestBoard),
        "LocalCluster": [*constructor(testing.LocalCluster), *members(testing.LocalCluster)],
        "Telemetry": prose(_integrations),
        "jobboard.celery": unimported("python/jobboard/celery/__init__.py"),
        "Celery Transport": unimported("python/jobboard/celery/_transport.py", "Transport"),
        "Celery Scheduler": unimported("python/jobboard/celery/_scheduler.py", "Scheduler"),
        "Django JobboardBackend": unimported("python/jobboard/django/backend.py", "JobboardBackend"),
        "Django task": unimported("python/jobboard/django/_task.py", "task"),
        "Django jobboard_worker": unimported("python/jobboard/django/management/commands/jobboard_worker.py", "Command"),
        "TaskFlow JobboardJobBoard": unimported("taskflow/taskflow_jobboard/board.py", "JobboardJobBoard"),
        "TaskFlow JobboardConductor": unimported("taskflow/taskflow_jobboard/conductor.py", "JobboardConductor"),
    }
    return "\n".join([INTRODUCTION, *(text for title, parts in sections.items() for text in (f"## {title}\n", *parts))])


def test_the_reference_says_what_the_code_does():
    if os.environ.get("UPDATE_DOCS") == "1":
        PAGE.write_text(page(), encoding="utf-8")
    assert PAGE.read_text(encoding="utf-8") == page(), "run 'UPDATE_DOCS=1 Scripts/check-python -k reference'"


def test_an_option_without_a_description_is_noticed(monkeypatch):
    monkeypatch.setitem(jobboard.JobOptions.__annotations__, "colour", "str")
    with pytest.raises(AssertionError, match="`colour`:"):
        page()


def test_help_leads_to_the_options():
    client = jobboard.Client
    for function, option in (client.post, "max_run"), (client.set_schedule, "tz"), (jobboard.App.task, "backoff"):
        assert f"`{option}`: " in pydoc.render_doc(re.search(r"help\(([\w.]+)\)", pydoc.render_doc(function))[1])
