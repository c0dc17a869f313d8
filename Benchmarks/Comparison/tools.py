"""Installs Debian packages and builds the load programs."""

import os
import shutil
import subprocess
from collections.abc import Callable, Iterable, Sequence
from pathlib import Path
from typing import Any

from nodes import Failure

LOADS = Path(__file__).resolve().parent.parent / "Loads"
# Debian's interpreter: only this one finds the libraries in Debian's packages.
SYSTEM_PYTHON = "/usr/bin/python3"
GUARD = Path("/usr/sbin/policy-rc.d")


def is_installed(package):
    answer = subprocess.run(["dpkg-query", "-W", "-f", "${Status}", package], capture_output=True, text=True, check=False)
    return answer.stdout == "install ok installed"


def install(packages: Iterable[str], log: Callable[[str], object]) -> None:
    """Installs missing packages, without starting their services."""
    missing = sorted({package for package in packages if not is_installed(package)})
    if not missing:
        return
    if shutil.which("apt-get") is None:
        raise Failure(f"there is no apt-get; install these packages yourself: {' '.join(missing)}")
    root = [] if os.geteuid() == 0 else ["sudo"]
    command = root + ["env", "DEBIAN_FRONTEND=noninteractive", "apt-get", "install", "-y", "-qq", "--no-install-recommends"]
    log(f"installing {' '.join(missing)} (Debian packages)")
    # invoke-rc.d(8) runs this program to ask whether a service may start; exit code 101 forbids it.
    guarded = not GUARD.exists()
    if guarded:
        subprocess.run(root + ["install", "-m", "755", "/dev/stdin", str(GUARD)], input=b"#!/bin/sh\nexit 101\n", check=True)
    try:
        if subprocess.run(command + missing, capture_output=True, check=False).returncode != 0:
            subprocess.run(root + ["apt-get", "update", "-qq"], capture_output=True, check=False)
            again = subprocess.run(command + missing, capture_output=True, text=True, check=False)
            if again.returncode != 0:
                raise Failure(f"apt-get can't install {' '.join(missing)}: {again.stderr.strip()[-300:]}")
    finally:
        if guarded:
            subprocess.run(root + ["rm", "-f", str(GUARD)], check=False)


def version(package):
    """The version of a Debian package, without the Debian revision; None if it is not installed."""
    answer = subprocess.run(["dpkg-query", "-W", "-f", "${Version}", package], capture_output=True, text=True, check=False)
    if answer.returncode != 0 or not answer.stdout:
        return None
    return answer.stdout.split(":")[-1].split("-")[0].split("+")[0]


def run(command: Sequence[str | Path], what: str, **options: Any) -> str:
    """Runs a command and returns its output. Raises a Failure if it does not succeed."""
    try:
        done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=1200, **options)
    except (OSError, subprocess.TimeoutExpired) as error:
        raise Failure(f"{what}: {error}") from error
    if done.returncode != 0:
        raise Failure(f"{what}: {(done.stderr or done.stdout).strip()[-500:]}")
    return done.stdout


def compile_c(source: str, folder: str | Path, *flags: str) -> str:
    """Compiles a load program from Loads. Returns the path of the executable."""
    program = Path(folder) / source.removesuffix(".c")
    run(["gcc", "-O2", "-o", str(program), str(LOADS / source), *flags], f"can't compile {source}")
    return str(program)


def compile_go(source: str, folder: str | Path) -> str:
    """Compiles a load program with the Go libraries from Debian's packages. Returns the path of the executable."""
    program = Path(folder) / source.removesuffix(".go")
    # In a separate folder, since Go would try to link the C sources beside it.
    alone = Path(folder) / f"{program.name}-source"
    alone.mkdir(exist_ok=True)
    shutil.copy(LOADS / source, alone / source)
    environment = {**os.environ, "GO111MODULE": "off", "GOPATH": "/usr/share/gocode", "GOFLAGS": ""}
    run(["go", "build", "-o", str(program), source], f"can't compile {source}", cwd=alone, env=environment)
    return str(program)
