"""Current versions of servers, from conda-forge. Each has a folder in .build-tools, which later runs use again."""

import shutil
from collections.abc import Callable
from pathlib import Path

from . import tools
from .builds import ROOT


def prefix(package: str) -> Path:
    return (ROOT / ".build-tools/conda" / package).resolve()


def version(package: str) -> str | None:
    """None if it is not installed. A package's record is named PACKAGE-VERSION-BUILD.json."""
    return next((record.name.split("-")[-2] for record in prefix(package).glob(f"conda-meta/{package}-[0-9]*.json")), None)


def provide(package: str, may_install: bool, log: Callable[[str], object]) -> Path | None:
    """The package's folder; None if it is not installed, and can't be."""
    if not version(package) and may_install and shutil.which("micromamba"):
        log(f"installing {package} (conda-forge)")
        shutil.rmtree(prefix(package), ignore_errors=True)
        create = ["micromamba", "create", "--yes", "--quiet", "--override-channels", "--channel", "conda-forge"]
        tools.run([*create, "--prefix", str(prefix(package)), package], f"can't install {package} (try --debian)")
    return prefix(package) if version(package) else None
