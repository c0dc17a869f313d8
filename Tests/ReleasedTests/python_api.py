"""Lists the API of the Python packages in a folder such as Clients, and compares two such lists.

A list maps each name, such as `jobboard.Client.post` or `jobboard-worker --ttl`, to its description. The packages are imported
in a process of their own, with stand-ins for all their libraries. So the list does not depend on what is installed, and it
includes the parts for Django and Octavia.
"""

import argparse
import ast
import functools
import importlib
import inspect
import json
import re
import subprocess
import sys
import textwrap
import tomllib
import typing
from importlib.machinery import ModuleSpec
from pathlib import Path
from types import ModuleType
from unittest import mock

_PROTOCOLS = {f"__{name}__" for name in ("enter", "exit", "aenter", "aexit", "iter", "aiter", "await", "len", "eq", "lt", "hash")}
_POSITIONAL, _NAMED = ("POSITIONAL_ONLY", "POSITIONAL_OR_KEYWORD"), ("POSITIONAL_OR_KEYWORD", "KEYWORD_ONLY")


def listing(folder):
    """Includes names that a module only imports, marked as `borrowed`, since a later version may move a definition."""
    done = subprocess.run([sys.executable, "-I", "-S", "-B", __file__, folder], capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise AssertionError(f"can't list the packages in {folder}:\n{done.stderr}")
    return json.loads(done.stdout)


def promised(names):
    return {name: description for name, description in names.items() if "borrowed" not in description}


def breaks(released, today):
    """Yields a line for each change that can break a program. Additions are none, unless a caller must use them."""
    for name, old in released.items():
        if name not in today:
            yield f"{name} is gone"
            continue
        for key, was in old.items():
            now = today[name].get(key)
            if key == "parameters":
                yield from (f"{name} {line}" for line in _signature_breaks(was, now or []))
            elif key == "required":
                yield from (f"{name} requires {item}" for item in now or [] if item not in was)
            elif not (all(item in (now or []) for item in was) if isinstance(was, list) else was == now):
                yield f"{name} has the {key} {now}, released {was}"


def _signature_breaks(released, today):
    positions = [each for each in today if each["kind"] in _POSITIONAL]
    names = {each["name"]: each for each in today if each["kind"] in _NAMED}
    kept = []
    for index, old in enumerate(released):
        if old["kind"].startswith("VAR_"):
            if not any(each["kind"] == old["kind"] for each in today):
                yield f"takes no {old['name']}"
            continue
        ways = [positions[index] if index < len(positions) else None] if old["kind"] in _POSITIONAL else []
        ways += [names.get(old["name"])] if old["kind"] in _NAMED else []
        if ways[0] is None or ways[0] is not ways[-1]:
            yield f"takes {old['name']} in another way, or not at all"
        elif "default" in old and ways[0].get("default") != old["default"]:
            yield f"has another default for {old['name']}"
        kept += ways
    for each in today:
        if each not in kept and "default" not in each and not each["kind"].startswith("VAR_"):
            yield f"requires {each['name']}"


class _StandIn(ModuleType):
    """A library's module, or anything in it, as far as importing our packages uses it."""

    __path__ = ()

    def __getattr__(self, name):
        if name.startswith("__") and name != "__version__":
            raise AttributeError(name)
        return _StandIn(f"{self.__name__}.{name}")

    def __call__(self, function=None, *_, **options):
        def decorate(function):
            if self.__name__ == "pytest.fixture":
                function.fixture_scope = options.get("scope", "function")
            return function

        return decorate(function) if inspect.isfunction(function) else decorate if self.__name__ == "pytest.fixture" else self

    def __getitem__(self, _):
        return self

    def __setitem__(self, *_):
        pass

    def __iter__(self):
        return iter(())

    def __mro_entries__(self, _):
        module, _, name = self.__name__.rpartition(".")
        return (type(name, (), {"__module__": module}),)


class _StandInFinder:
    def __init__(self, libraries):
        self._libraries = libraries

    def find_spec(self, name, *_):
        return ModuleSpec(name, self) if name.partition(".")[0] in self._libraries else None

    def create_module(self, spec):
        return _StandIn(spec.name)

    def exec_module(self, _):
        pass


def _imported(tree):
    for node in ast.walk(tree):
        if isinstance(node, ast.Import):
            yield from (alias.name.partition(".")[0] for alias in node.names)
        elif isinstance(node, ast.ImportFrom) and not node.level:
            yield node.module.partition(".")[0]


def _exported(module, tree):
    """What a module defines, names in `__all__`, or imports as `X as X`."""
    names = set(vars(module).get("__all__", []))
    names |= {node.name for node in ast.walk(tree) if isinstance(node, ast.alias) and node.name == node.asname}
    for statement in tree.body:
        if isinstance(statement, ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef):
            names.add(statement.name)
        elif isinstance(statement, ast.Assign | ast.AnnAssign):
            targets = statement.targets if isinstance(statement, ast.Assign) else [statement.target]
            names |= {node.id for target in targets for node in ast.walk(target) if isinstance(node, ast.Name)}
    return set(filter(_is_public, names))


def _is_public(name):
    return not name.startswith("_") or name == "__version__"


def _text(value):
    """The same for 10 and 10.0, and in every process."""
    is_whole = isinstance(value, int) and repr(value) == repr(int(value))
    return repr(float(value)) if is_whole else re.sub(r" at 0x\w+", "", repr(value))


@functools.cache
def _members(cls):
    """A class's own members. Fields, and the attributes that its methods set, have the value None."""
    members = dict.fromkeys(inspect.get_annotations(cls))
    # Models are frozen, so they have only their fields. For pickles, some name a module that doesn't have their source.
    source = "" if cls.__module__ == "jobboard.models" else inspect.getsource(cls)
    for node in ast.walk(ast.parse(textwrap.dedent(source))):
        if isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Store) and ast.unparse(node.value) == "self":
            members[node.attr] = None
    return members | vars(cls)


class _Lister:
    def __init__(self, folder):
        self.names = {}
        self._projects = [tomllib.loads(path.read_text())["project"] for path in sorted(folder.glob("*/pyproject.toml"))]
        trees = {}
        for package in sorted(path.parent for path in folder.glob("*/*/__init__.py")):
            sys.path.append(str(package.parent))
            for path in sorted(package.rglob("*.py")):
                name = ".".join(path.relative_to(package.parent).with_suffix("").parts).removesuffix(".__init__")
                trees[name] = ast.parse(path.read_text())
        self._packages = {name.partition(".")[0] for name in trees}
        libraries = {name for tree in trees.values() for name in _imported(tree)}
        sys.meta_path.append(_StandInFinder(libraries - self._packages - sys.stdlib_module_names))
        self._programs = [name for name in trees if name.endswith(".__main__")]
        modules = {importlib.import_module(name): tree for name, tree in trees.items() if name not in self._programs}
        # Annotations are texts, so the classes that they name are looked up here.
        self._classes = {each.__name__: each for module in modules for each in vars(module).values() if self._is_own_class(each)}
        self._exports = {module: _exported(module, tree) for module, tree in modules.items() if "._" not in module.__name__}
        self._public = [getattr(module, name) for module, names in self._exports.items() for name in names]

    def _is_own_class(self, value):
        return inspect.isclass(value) and value.__module__.partition(".")[0] in self._packages

    def list(self):
        for module, exported in self._exports.items():
            self.names[module.__name__] = {"kind": "module", "star": sorted(vars(module).get("__all__", []))}
            for name in sorted(exported | set(filter(_is_public, vars(module)))):
                if not inspect.ismodule(value := getattr(module, name)):
                    self._add(f"{module.__name__}.{name}", value, borrowed=name not in exported)
            if ".management.commands." in module.__name__:
                module.Command().add_arguments(parser := argparse.ArgumentParser())
                self._add_command_line(f"manage.py {module.__name__.rpartition('.')[2]}", parser)
        self.names |= {f"python -m {name.rpartition('.')[0]}": {"kind": "program"} for name in self._programs}
        for project in self._projects:
            self._add_project(project)
        return self.names

    def _add(self, name, value, borrowed):
        result = None
        if isinstance(value, classmethod | staticmethod):
            found = {"kind": "class method", "parameters": self._parameters(value.__func__, isinstance(value, classmethod))}
        elif scope := inspect.isfunction(value) and vars(value).get("fixture_scope"):
            found = {"kind": "fixture", "scope": scope}
        elif inspect.isfunction(value):
            found = {"kind": "coroutine" if inspect.iscoroutinefunction(value) else "function"}
            found["parameters"] = self._parameters(value, next(iter(inspect.signature(value).parameters), "") == "self")
            result = self._classes.get(str(inspect.signature(value).return_annotation).partition("[")[0])
        elif self._is_own_class(value):
            found = self._class(name, value, borrowed)
        elif typing.get_origin(value) is typing.Literal:
            found = {"kind": "attribute", "choices": list(typing.get_args(value))}
        else:
            # Sentences may be reworded.
            is_constant = isinstance(value, int | float | str) and " " not in str(value) and not name.endswith("__version__")
            found = {"kind": "attribute"} | ({"value": _text(value)} if is_constant else {})
        self.names[name] = found | ({"borrowed": True} if borrowed else {})
        # Programs use what a function returns, even if they can't import its class.
        if result and "()" not in name:
            self._class(f"{name}()", result, borrowed or result in self._public)

    def _class(self, name, cls, borrowed):
        own = [each for each in cls.__mro__ if self._is_own_class(each)]
        members = {key: value for each in reversed(own) for key, value in _members(each).items()}
        for key, value in sorted(members.items()):
            if _is_public(key) or key == "__call__":
                self._add(f"{name}.{key}", value, borrowed)
            elif key in _PROTOCOLS and value is not None:
                self.names[f"{name}.{key}"] = {"kind": "special method"} | ({"borrowed": True} if borrowed else {})
        if typing.is_typeddict(cls):
            return {"kind": "class", "required": sorted(cls.__required_keys__)}
        bases = [each for each in cls.__mro__[1:-1] if (each in self._public if each in own else each is not typing.Generic)]
        found = {"kind": "class", "bases": [base.__name__ for base in bases]}
        return found | {"parameters": self._parameters(members["__init__"], True) if "__init__" in members else []}

    def _parameters(self, function, is_bound):
        found = []
        for each in list(inspect.signature(function).parameters.values())[is_bound:]:
            if unpacked := each.kind is each.VAR_KEYWORD and re.fullmatch(r"Unpack\[(?:\w+\.)*(\w+)\]", str(each.annotation)):
                options = self._classes[unpacked[1]]
                found += [{"name": key, "kind": "KEYWORD_ONLY"} for key in sorted(options.__required_keys__)]
                found += [{"name": key, "kind": "KEYWORD_ONLY", "default": "None"} for key in sorted(options.__optional_keys__)]
            else:
                default = {} if each.default is each.empty else {"default": _text(each.default)}
                found.append({"name": each.name, "kind": each.kind.name} | default)
        return found

    def _add_project(self, project):
        self.names[f"pip install {project['name']}"] = {"kind": "project", "extras": [*project.get("optional-dependencies", ())]}
        for group, entries in {"console_scripts": project.get("scripts", {}), **project.get("entry-points", {})}.items():
            for name, target in entries.items():
                module, _, attribute = target.partition(":")
                entry = importlib.import_module(module)
                entry = getattr(entry, attribute) if attribute else entry
                self.names[f"entry point {group} {name}"] = {"kind": "entry point"}
                if group == "console_scripts" and "argparse" in vars(sys.modules[module]):
                    self._add_command_line(name, _parser_of(entry))

    def _add_command_line(self, command, parser):
        required = []
        for position, action in enumerate(sorted(parser._actions, key=lambda action: bool(action.option_strings))):
            found = {"kind": "argument", "choices": [*(action.choices or ())], "is_flag": action.nargs == 0}
            found |= {} if action.required else {"default": _text(action.default)}
            found |= {"repeats": True} if isinstance(action, argparse._AppendAction) else {}
            names = action.option_strings or [f"<{position + 1}>"]
            self.names |= {f"{command} {name}": found for name in names}
            required += names if action.required else []
        self.names[command] = {"kind": "program", "required": required}


def _parser_of(main):
    """Runs a program until it parses its arguments."""
    with mock.patch.object(argparse.ArgumentParser, "parse_args", autospec=True, side_effect=InterruptedError) as parse:
        try:
            main()
        except InterruptedError:
            return parse.call_args.args[0]
    raise AssertionError(f"{main.__module__} does not call parse_args")


if __name__ == "__main__":
    json.dump(_Lister(Path(sys.argv[1])).list(), sys.stdout)
