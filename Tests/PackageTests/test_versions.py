"""Scripts/pin-versions, in a small package whose one dependency is a local repository."""

import json
import shutil
import subprocess

import pytest
from machines import ROOT

MANIFEST = "// swift-tools-version: 6.0\nimport PackageDescription\nlet package = Package({})\n"
# Each run has other commits under the same URL and tags, which SwiftPM must not remember.
SWIFTPM = ("swift", "package", "--disable-dependency-cache", "--security-path", "fingerprints")


def run(folder, *command):
    return subprocess.run(command, cwd=folder, capture_output=True, text=True)


@pytest.fixture
def upstream(tmp_path, monkeypatch):
    """It has the versions 1.0.0, with an annotated tag that starts with v, and 1.1.0."""
    (folder := tmp_path / "upstream").mkdir()
    (folder / "Package.swift").write_text(MANIFEST.format('name: "upstream"'))
    steps = ["init", "add .", "commit -m first", "tag -a v1.0.0 -m first", "commit --allow-empty -m second", "tag 1.1.0"]
    for step in steps:
        run(folder, "git", "-c", "user.name=test", "-c", "user.email=test@example.com", *step.split()).check_returncode()
    # SwiftPM treats a file URL differently, so git is told to read this one from the folder.
    url = "https://git.invalid/upstream"
    redirect = {"CONFIG_COUNT": "1", "CONFIG_KEY_0": f"url.{folder}.insteadOf", "CONFIG_VALUE_0": url, "ALLOW_PROTOCOL": "file"}
    for key, value in redirect.items():
        monkeypatch.setenv(f"GIT_{key}", value)
    return url


@pytest.fixture
def package(tmp_path, upstream):
    folder = tmp_path / "package"
    for part in ("Scripts", "Deploy"):
        (folder / part).mkdir(parents=True)
    shutil.copy(ROOT / "Scripts/pin-versions", folder / "Scripts")
    dependency = f'.package(url: "{upstream}", from: "1.0.0")'
    (folder / "Package.swift").write_text(MANIFEST.format(f'name: "package", dependencies: [{dependency}]'))
    (folder / "Deploy/tested-versions.txt").write_text(f"{upstream} 1.0.0\n")
    return folder


def test_a_newer_release_is_not_used_until_it_is_recorded(package, upstream):
    def checked_out(*options):
        run(package, *SWIFTPM, *options, "resolve").check_returncode()
        return run(package / ".build/checkouts/upstream", "git", "describe", "--tags").stdout.strip()

    assert checked_out() == "1.1.0"
    assert f"{upstream} is 1.1.0, not 1.0.0" in run(package, "Scripts/pin-versions", "--check").stderr
    run(package, "Scripts/pin-versions").check_returncode()
    assert checked_out("--force-resolved-versions") == checked_out() == "v1.0.0"
    (pin,) = json.loads((package / "Package.resolved").read_text())["pins"]
    assert pin["state"]["revision"] == run(package / ".build/checkouts/upstream", "git", "rev-parse", "HEAD").stdout.strip()
    run(package, *SWIFTPM, "update").check_returncode()
    run(package, "Scripts/pin-versions", "--record").check_returncode()
    assert (package / "Deploy/tested-versions.txt").read_text() == f"{upstream} 1.1.0\n"
    run(package, "Scripts/pin-versions", "--check").check_returncode()


def test_setup_pins_the_versions_and_needs_the_network_only_once(package, upstream, tmp_path):
    shutil.copy(ROOT / "Scripts/setup", package / "Scripts")
    run(package, "Scripts/setup").check_returncode()
    pinned = (package / "Package.resolved").read_text()
    assert [pin["state"]["version"] for pin in json.loads(pinned)["pins"]] == ["1.0.0"]
    shutil.rmtree(tmp_path / "upstream")
    run(package, "Scripts/setup").check_returncode()
    # As SwiftPM leaves it after a build that needs fewer dependencies.
    (package / "Package.resolved").write_text('{"pins": [], "version": 2}')
    run(package, "Scripts/setup").check_returncode()
    assert (package / "Package.resolved").read_text() == pinned
    (package / "Deploy/tested-versions.txt").write_text(f"{upstream} 1.1.0\n")
    done = run(package, "Scripts/setup")
    assert done.returncode == 0
    assert done.stderr.startswith(f"jobboard: can't find version 1.1.0 of {upstream}: ")
    assert done.stderr.endswith("jobboard: warning: building with versions that may be untested\n")


def test_a_version_that_does_not_exist_is_named(package, upstream):
    (package / "Deploy/tested-versions.txt").write_text(f"{upstream} 2.0.0\n")
    done = run(package, "Scripts/pin-versions")
    assert (done.returncode, done.stderr) == (1, f"jobboard: can't find version 2.0.0 of {upstream}: there is no such tag\n")
    assert not (package / "Package.resolved").exists()
