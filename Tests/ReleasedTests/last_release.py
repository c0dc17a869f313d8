"""The files of the last release, from git, and the building of its programs with today's libraries."""

import json
import shlex
import shutil
from itertools import pairwise
from pathlib import Path

from releases import LAST, ROOT, commit_of, unpack
from toolchains import output, share_tools

BUILT = ROOT / ".build/debug"


def unpack_whole(tree: Path) -> Path:
    unpack(commit_of(LAST.name), tree)
    share_tools(tree)
    return tree


def unpack_with_todays_libraries(tree: Path) -> Path:
    """Python's packages are left out, so that only the installed ones can be imported."""
    unpack(commit_of(LAST.name), tree, ".", ":!Clients")
    share_tools(tree)
    shutil.copytree(ROOT / "Clients/go", tree / "Clients/go", ignore=shutil.ignore_patterns("*_test.go"))
    shutil.copytree(ROOT / "Clients/typescript", tree / "Clients/typescript", ignore=shutil.ignore_patterns("test", "dist"))
    # The release's script compiles its manual and its examples with these.
    names = ("README.md", "test/tsconfig.json", "test/*.d.ts")
    unpack(commit_of(LAST.name), tree, *(f"Clients/typescript/{name}" for name in names))
    return tree


def compile_swift(*arguments: object) -> None:
    """With the modules of the debug build. A package of its own would compile all dependencies again."""
    (tabs,) = (
        command["otherArguments"]
        for command in json.loads((BUILT / "description.json").read_text())["swiftCommands"].values()
        if command["moduleName"] == "ManualTabs"
    )
    for_c = [word for pair in pairwise(tabs) if pair[0] in ("-Xcc", "-module-cache-path") for word in pair]
    output("swiftc", "-swift-version", 6, "-parse-as-library", "-I", BUILT / "Modules", *for_c, *arguments)


def build_swift(source: Path, program: Path) -> Path:
    objects = shlex.split((BUILT / "ManualTabs.product/Objects.LinkFileList").read_text())
    compile_swift(source, *(each for each in objects if "/ManualTabs.build/" not in each), "-lstdc++", "-o", program)
    return program
