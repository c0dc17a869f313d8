"""Release builds of the working tree and of other commits."""

import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def output(*command: str | Path) -> str:
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout.strip()


def unpack(commit: str, folder: Path, *paths: str) -> None:
    """The archive has the commit's time stamps, so unpacking it again rebuilds nothing."""
    archive = subprocess.run(["git", "-C", str(ROOT), "archive", commit, *paths], stdout=subprocess.PIPE, check=True).stdout
    subprocess.run(["tar", "-x", "-C", str(folder)], input=archive, check=True)


def build(sources: Path, product: str = "jobboard") -> Path:
    subprocess.run([ROOT / "Scripts/setup"], check=True)
    if sources != ROOT:
        # Both programs get the tested versions of their dependencies.
        (sources / "Package.resolved").write_bytes((ROOT / "Package.resolved").read_bytes())
    command = ["swift", "build", "-c", "release", "--product", product, "--package-path", str(sources)]
    subprocess.run(command, stdout=sys.stderr, check=True)
    return sources / ".build/release" / product


def program(base: str) -> Path:
    """`base` is a commit, or a program that is built already."""
    if Path(base).is_file():
        return Path(base).resolve()
    commit = output("git", "-C", ROOT, "rev-parse", "--verify", f"{base}^{{commit}}")
    sources = ROOT / ".build-released" / commit
    sources.mkdir(parents=True, exist_ok=True)
    unpack(commit, sources)
    return build(sources)
