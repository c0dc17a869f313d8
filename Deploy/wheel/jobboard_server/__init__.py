"""Finds the `jobboard` program that this package has installed."""

from importlib.metadata import distribution
from pathlib import Path

__all__ = ["path"]


def path() -> Path:
    """Returns the absolute path of `jobboard`, which need not be on `PATH`."""
    installed = distribution("jobboard-server")
    recorded = [Path(str(installed.locate_file(file))) for file in installed.files or [] if file.name == "jobboard"]
    # `pip install --target` moves the program without correcting its record.
    for candidate in [Path(__file__).parent.parent / "bin" / "jobboard", *recorded]:
        if candidate.is_file():
            return candidate.resolve()
    raise FileNotFoundError("the jobboard program is missing; reinstall jobboard-server")
