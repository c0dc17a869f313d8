"""Installs the TypeScript and Go libraries outside the checkout, and types the first example of each page. See Scripts/prove."""

import os
import re
import subprocess
from pathlib import Path

import pytest
from Conformance.driver import ROOT


def first_example(page):
    """Its files, as commands that write them; its other commands; and what they print."""
    text, output = re.match(r"(.*?)This prints `([^`]*)`", (ROOT / "Docs" / page).read_text(), re.DOTALL).groups()
    files = re.findall(r"```(?:ts|go)\n(// (\S+)\n.*?)```", text, re.DOTALL)
    writing = "".join(f"cat >{name} <<'END'\n{code}END\n" for code, name in files)
    return writing, re.findall(r"```sh\n(.*?)```", text, re.DOTALL), output


def last_line(script, folder, tmp_path, tools):
    tools = subprocess.check_output([ROOT / "Scripts/toolchain", *tools], text=True).strip()
    path = [str(Path(os.environ["JOBBOARD"]).parent), tools, os.environ["PATH"], "/usr/sbin:/sbin"]
    # Namespaces free the default ports, keep out any registry, and end the background processes with the shell.
    done = subprocess.run(
        ["unshare", "--map-root-user", "--net", "--pid", "--fork", "--mount-proc", "bash", "-ec", f"ip link set lo up\n{script}"],
        cwd=folder,
        env={"PATH": os.pathsep.join(path), "HOME": str(tmp_path), "TMPDIR": str(tmp_path), "REPOSITORY": f"file://{ROOT}"},
        capture_output=True,
        text=True,
    )
    assert done.returncode == 0, done
    return done.stdout.splitlines()[-1]


@pytest.mark.parametrize("runtime", ["node", "bun", "deno run --allow-net --allow-env"])
def test_typescript_from_its_package(runtime, tmp_path):
    writing, (installing, running), output = first_example("TypeScript.md")
    script = installing + writing + re.sub(r"(?m)^node ", f"{runtime} ", running)
    assert last_line(script, ROOT, tmp_path, ["typescript", "runtimes"]) == output


def test_go_from_a_git_url(tmp_path):
    writing, (running,), output = first_example("Go.md")
    (tmp_path / "images").mkdir()
    assert last_line(writing + running, tmp_path / "images", tmp_path, ["go"]) == output
