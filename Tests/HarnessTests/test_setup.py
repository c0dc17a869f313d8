"""Scripts/setup, on a PATH whose programs are stand-ins."""

import shutil
import subprocess
from pathlib import Path

import pytest

SETUP = Path(__file__).parents[2] / "Scripts/setup"
SWIFT = {"swift": "", "swiftc": "echo 'Swift version 6.3.1 (swift-6.3.1-RELEASE)'"}
TOOLS = {"git": "", "pkg-config": "", "jq": "", "python3": "", "node": "echo v20.1.0", "go": "echo go1.23.4"}
APT = {"apt-get": 'echo "$*" >>installed'}


@pytest.fixture
def setup(tmp_path):
    """Runs a copy of the script, as root or as a user without sudo. Returns its exit code and its lines."""
    for folder in ("Scripts", "bin"):
        (tmp_path / folder).mkdir()
    # The machine's own programs must stay out of reach.
    text = SETUP.read_text().replace(":/usr/sbin:/sbin", "").replace("/usr/include/lz4.h", str(SETUP))
    for name in ("bash", "cut", "dirname", "head", "realpath", "sed", "sort"):
        (tmp_path / "bin" / name).symlink_to(shutil.which(name))

    def run(programs, *arguments, user=1000):
        files = {f"bin/{name}": body for name, body in (programs | {"id": f"echo {user}"}).items()}
        for path, body in (files | {"Scripts/pin-versions": "", "Scripts/setup": text}).items():
            (tmp_path / path).write_text(f"#!{tmp_path}/bin/bash\n{body}\n")
            (tmp_path / path).chmod(0o755)
        environment = {"PATH": str(tmp_path / "bin"), "HOME": str(tmp_path)}
        done = subprocess.run(["Scripts/setup", *arguments], cwd=tmp_path, env=environment, capture_output=True, text=True)
        return done.returncode, done.stderr.splitlines()

    return run


def test_a_complete_machine_gets_no_message(setup):
    assert setup(SWIFT | TOOLS, "--tests") == (0, [])


@pytest.mark.parametrize("user", [0, 1000])
def test_everything_that_is_missing_or_too_old_is_named_at_once(setup, tmp_path, user):
    old = {"swift": "", "swiftc": "echo 'Swift version 5.10 (x)'", "node": "echo v16.20.2", "python3": "echo Python 3.9.2; false"}
    status, lines = setup(old | APT, "--tests", user=user)
    assert status == 1 and not (tmp_path / "installed").exists()
    assert [line.split(";")[0] for line in lines] == [
        "jobboard: Swift 5.10 is too old",
        "jobboard: Python 3.9.2 is too old",
        "jobboard: Node 16.20.2 is too old",
        "jobboard: packages are missing",
    ]
    assert "'apt-get install jq git pkg-config'" in lines[-1]


def test_root_gets_all_packages_in_one_installation(setup, tmp_path):
    assert setup(SWIFT | APT, "--tests", user=0)[0] == 0
    (call,) = (tmp_path / "installed").read_text().splitlines()
    assert call.endswith(" python3-venv nodejs jq git pkg-config python3")


def test_a_node_that_the_system_installs_is_checked_too(setup):
    installs_node = {"apt-get": """echo 'echo v12.22.9' >bin/node; /bin/chmod +x bin/node"""}
    programs = {name: body for name, body in TOOLS.items() if name != "node"}
    status, lines = setup(SWIFT | programs | installs_node, "--tests", user=0)
    assert status == 1 and lines[-1].startswith("jobboard: Node 12.22.9 is too old")


def test_micromamba_makes_up_for_old_versions_of_node_and_go(setup):
    old = SWIFT | TOOLS | {"node": "echo v16.0.0", "go": "echo go1.19"}
    status, lines = setup(old, "--tests")
    assert status == 1 and [line.split()[1] for line in lines] == ["Node", "Go"]
    assert setup(old | {"micromamba": ""}, "--tests") == (0, [])


def test_only_builds_need_swift(setup):
    assert setup(TOOLS, "jq:jq") == (0, [])
    status, (line,) = setup(TOOLS)
    assert status == 1 and line.startswith("jobboard: swift is not on the PATH")


def test_an_untested_swift_is_tried(setup):
    status, (line,) = setup(SWIFT | TOOLS | {"swiftc": "echo 'Swift version 6.2.3 (x)'"})
    assert status == 0 and line.startswith("jobboard: warning: Swift 6.2.3 is untested")
