"""Docs/PythonReference.md is made from the package's signatures and docstrings. `UPDATE_DOCS=1` rewrites it."""

import argparse
import inspect
import os
import pydoc
import re
from pathlib import Path

import jobboard
import pytest
from jobboard import _cli, errors

PAGE = Path(__file__).resolve().parents[2] / "Docs/PythonReference.md"
INTRODUCTION = """# Python reference

The options, arguments and exceptions of the [Python package](Python.md). This page is generated from its docstrings, \
so `help()` shows the same. [Jobs](Jobs.md) and [Flow](Flow.md) have the rules behind the options.

| type | is |
|---|---|
| `Duration` | seconds, a `timedelta`, or [text](Values.md) like `"1h30m"` |
| `Time` | a `datetime` with a time zone, or text like `"2027-01-05T09:00:00Z"` |
| `JobRef` | a `Job`, `JobHandle`, `Claim` or uuid |
| `Exceptions` | an exception class, or a list of them |
| `Boards` | a list of names, or a dict of names and weights |
| `MakesJobs` | a task |
| `File` | a path |
| `P`, `R`, `T` | a task's parameters, its result, and a step's result |
"""
#: In a docstring, the line that describes an argument, an option or an attribute.
ITEM = re.compile(r"^`(\w+)`: (.*)\n?", re.MULTILINE)
EMPTY = inspect.Parameter.empty


def table(heads, rows):
    lines = [" | ".join(cell.replace("|", r"\|") for cell in row) for row in (heads, *rows)]
    return "\n".join([f"| {lines[0]} |", "|---" * len(heads) + "|", *(f"| {line} |" for line in lines[1:])]) + "\n"


def docstring(thing):
    """Only its own, since `inspect.getdoc` would take a base class's."""
    assert thing.__doc__, f"{thing} has no docstring"
    return inspect.cleandoc(thing.__doc__)


def prose(thing):
    return " ".join(ITEM.sub("", docstring(thing)).split())


def type_text(annotation):
    text = re.sub(r"\b(?:values\.|_(?=[A-Z]\b))", "", getattr(annotation, "__forward_arg__", annotation))
    return re.sub(r"Literal\[(.*?)\]", lambda match: match[1].replace("'", '"').replace(",", " |"), text)


def described(name, *sources):
    """The meaning and, if the text gives one, the default."""
    texts = dict(item for source in reversed(sources) for item in ITEM.findall(docstring(source)))
    assert name in texts, f"describe it in the docstring of {sources[0].__qualname__}, in a line that starts with `{name}`:"
    meaning, _, default = texts[name].removesuffix(".").partition(". Default: ")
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


def call_text(name, function):
    signature = inspect.signature(function)
    bare = [each.replace(annotation=EMPTY) for each in signature.parameters.values() if each.name != "self"]
    return f"{'await ' if inspect.iscoroutinefunction(function) else ''}{name}{inspect.Signature(bare)}"


def members(kind):
    attributes = {name: annotation for name, annotation in inspect.get_annotations(kind).items() if name[0] != "_"}
    rows = [(f"`{name}`", f"`{type_text(annotation)}`", described(name, kind)[0]) for name, annotation in attributes.items()]
    for name, member in vars(kind).items():
        if name[0] != "_":
            function = member.fget if isinstance(member, property) else member
            text = name if isinstance(member, property) else call_text(name, function)
            overloads = re.findall(rf"def {name}\(.*\) -> (.*): \.\.\.", inspect.getsource(kind))
            gives = type_text([function.__annotations__["return"], *overloads][-1])
            rows.append((f"`{text}`", "its argument" if gives in ("M", "H") else f"`{gives}`", prose(function)))
    return table(("member", "gives", "meaning"), rows)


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
    rows = []
    for kind in vars(errors).values():
        if isinstance(kind, type) and issubclass(kind, errors.JobboardError) and kind is not errors.JobboardError:
            bases = ", ".join(f"`{base.__name__}`" for base in kind.__bases__)
            rows.append((f"`{kind.__name__}`", bases, f"`{kind.code}`" if "code" in vars(kind) else "", prose(kind)))
    return table(("in `jobboard.errors`", "base", "`code`", "meaning"), rows)


def page():
    def constructor(kind, *others):
        return [prose(kind) + "\n", arguments(parameters(kind.__init__), kind, *others)]

    def typed(kind, *items):
        return [prose(kind) + "\n", arguments(items or options(kind), kind, jobboard.App.task)]

    run_options = options(jobboard.TaskOptions, without=jobboard.JobOptions.__annotations__)
    sections = {
        "Job options": typed(jobboard.JobOptions),
        "Task options": typed(jobboard.TaskOptions, *parameters(jobboard.App.task), *run_options),
        "Schedule options": typed(jobboard.ScheduleOptions),
        "Backoff": constructor(jobboard.Backoff),
        "Retry": constructor(jobboard.Retry),
        "Reject": [prose(jobboard.Reject) + "\n"],
        "Suspended": [prose(jobboard.Suspended) + "\n"],
        "App": [*constructor(jobboard.App, jobboard.Client), members(jobboard.App)],
        "Task": [prose(jobboard.Task) + "\n", members(jobboard.Task)],
        "JobHandle": [prose(jobboard.JobHandle) + "\n", members(jobboard.JobHandle)],
        "Context": [prose(jobboard.Context) + "\n", members(jobboard.Context)],
        "Client": constructor(jobboard.Client),
        "Worker": [*constructor(jobboard.Worker), members(jobboard.Worker)],
        "jobboard-worker": [flags()],
        "Exceptions": [f"`JobboardError`: {prose(errors.JobboardError)}\n", exceptions()],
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
