"""The npm package, installed from its tarball and from a git URL, with the programs in `npm`."""

import json
import os
import shutil
import tarfile
import threading
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from subprocess import DEVNULL, run

import pytest
from Conformance.driver import ROOT, command
from Harness.cluster import program

LIBRARY, TOOLS, PROGRAMS = ROOT / "Clients/typescript", ROOT / ".build-tools", Path(__file__).parent / "npm"


def manifest(folder):
    return json.loads((folder / "package.json").read_text())


def files(folder):
    """Without the declarations that need Node's types. They are private, and differ if those are missing."""
    texts = {str(path.relative_to(folder)): path.read_text() for path in folder.rglob("*") if path.is_file()}
    return {name: text for name, text in texts.items() if not (name.endswith(".d.ts") and '"node:' in text)}


@pytest.fixture(scope="module")
def registry(tmp_path_factory):
    """Stands in for npm's, with only the compiler."""
    command("typescript")
    folder, compiler = tmp_path_factory.mktemp("registry"), manifest(TOOLS / "typescript")
    with tarfile.open(folder / "compiler.tgz", "w:gz", compresslevel=1, dereference=True) as archive:
        archive.add(TOOLS / "typescript", "package")
    with ThreadingHTTPServer(("127.0.0.1", 0), partial(SimpleHTTPRequestHandler, directory=folder)) as server:
        url = f"http://127.0.0.1:{server.server_port}/"
        versions = {compiler["version"]: compiler | {"dist": {"tarball": f"{url}compiler.tgz"}}}
        (folder / "typescript").write_text(json.dumps({"name": "typescript", "versions": versions}))
        threading.Thread(target=server.serve_forever).start()
        yield url
        server.shutdown()


@pytest.fixture(scope="module")
def shell(registry, tmp_path_factory):
    """Runs a command as a user who has only that registry, and returns its output."""
    user = {"PATH": f"{TOOLS}/bin:{os.environ['PATH']}", "HOME": str(tmp_path_factory.mktemp("home"))}
    user |= {"JOBBOARD": os.path.abspath(program()), "npm_config_registry": registry}
    user |= {f"npm_config_{name}": "false" for name in ("audit", "fund", "update_notifier")}

    def shell(folder, *words, **variables):
        done = run(words, cwd=folder, env=user | variables, stdin=DEVNULL, capture_output=True, text=True)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    if not shutil.which("npm", path=user["PATH"]):
        run([ROOT / "Scripts/setup", "npm:npm"], check=True)
    return shell


@pytest.fixture(scope="module")
def repository(shell, tmp_path_factory):
    """What a commit would have now, without the folders that npm has no use for."""
    folder = tmp_path_factory.mktemp("git")
    shell(folder, "git", "init", "repository")
    git = ["git", f"--git-dir={folder}/repository/.git", "--work-tree=.", "-c", "user.name=a", "-c", "user.email=a@example.com"]
    shell(ROOT, *git, "add", "--", ":(glob)[!.]*.*", ".gitignore", "LICENSE", "Clients")
    shell(ROOT, *git, "commit", "--message=All")
    return folder / "repository"


@pytest.fixture(scope="module")
def projects(shell, repository, tmp_path_factory):
    """For each source, a project that has the package from there as `jobboard`, and from the other source as `other`."""
    folder = tmp_path_factory.mktemp("npm")
    tarball = folder / shell(folder, "npm", "pack", "--silent", LIBRARY).strip()
    found = {"tarball": folder / "tarball", "git": folder / "git"}
    for project, source in zip(found.values(), (tarball, f"git+file://{repository}"), strict=True):
        shutil.copytree(PROGRAMS, project)
        (project / "package.json").write_text("{}")
        shell(project, "npm", "install", "--allow-git=all", source)
    for project, second in zip(found.values(), reversed(found.values()), strict=True):
        shutil.copytree(second / "node_modules/jobboard", copy := project / "node_modules/other")
        # The compiler takes two packages of the same name and version for one.
        (copy / "package.json").write_text(json.dumps(manifest(copy) | {"version": "99.0.0"}))
    return found


def test_the_package_at_the_root_points_to_the_library():
    root = json.loads((ROOT / "package.json").read_text().replace("./Clients/typescript/", "./"))
    keys = ("name", "version", "license", "engines", "main", "module", "types", "typesVersions", "exports")
    # The order of conditions matters.
    assert json.dumps([root[key] for key in keys]) == json.dumps([manifest(LIBRARY)[key] for key in keys])


@pytest.mark.long
def test_the_manuals_first_way_to_install_works_where_npm_may_not_use_git(shell, repository, tmp_path):
    commands = (ROOT / "Docs/TypeScript.md").read_text().split("## Installing\n\n```sh\n")[1].split("```")[0]
    (tmp_path / "package.json").write_text("{}")
    # Older versions of npm ignore the first option, so they get a git that always fails.
    shell(tmp_path, "bash", "-ec", commands, REPOSITORY=str(repository), npm_config_allow_git="none", npm_config_git="false")
    assert shell(tmp_path, "node", "--print", "typeof require('jobboard').App") == "function\n"


@pytest.mark.long
def test_git_gives_the_same_code_as_the_tarball_and_no_compiler(projects):
    installed = projects["git"] / "node_modules"
    assert files(installed / "jobboard/Clients/typescript/dist") == files(projects["tarball"] / "node_modules/jobboard/dist")
    assert sorted(path.name for path in installed.glob("[!.]*")) == ["jobboard", "other"]


@pytest.mark.long
@pytest.mark.parametrize("kind", ["module", "commonjs"])
@pytest.mark.parametrize("source", ["tarball", "git"])
def test_a_program_compiles_and_runs_with_several_copies(shell, projects, source, kind):
    project = projects[source]
    (project / "package.json").write_text(json.dumps({"type": kind}))
    shell(project, "tsc", "--strict", "--target", "es2022", "--module", "node16", "--skipDefaultLibCheck", "program.ts")
    assert shell(project, "node", "program.js") == "passed\n" * 3


@pytest.mark.long
def test_jest_needs_no_configuration(shell, projects):
    run([ROOT / "Scripts/toolchain", "jest"], check=True)
    project, modules = projects["tarball"], TOOLS / "jest/usr/share/nodejs"
    (project / "package.json").write_text("{}")
    shell(project, "node", modules / "jest/bin/jest.js", NODE_PATH=str(modules), TMPDIR=str(project.parent))
