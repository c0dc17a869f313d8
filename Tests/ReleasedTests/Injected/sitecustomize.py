"""Loaded by each Python process of a release's tests. Notes in the file SUITE_IMPORTS where our packages are imported from."""

import atexit
import os
import sys
from importlib.machinery import PathFinder

PACKAGES = ("jobboard", "taskflow_jobboard")
# Read now, since a test may clear the environment.
NOTES = os.environ.get("SUITE_IMPORTS")


def note(spec):
    if spec and spec.origin:
        with open(NOTES, "ab", buffering=0) as file:
            file.write(f"{os.getpid()} {os.path.realpath(spec.origin)}\n".encode())


class Witness:
    """Sees an import as it happens, since many processes are killed."""

    def find_spec(self, name, *_):
        if name in PACKAGES:
            note(PathFinder.find_spec(name))


def note_imported():
    """For pytest, whose own finder goes before ours."""
    for name in PACKAGES:
        note(getattr(sys.modules.get(name), "__spec__", None))


if NOTES:
    sys.meta_path.insert(0, Witness())
    atexit.register(note_imported)
