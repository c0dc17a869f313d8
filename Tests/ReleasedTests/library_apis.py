"""The public APIs of the Go and TypeScript libraries. GoAPI/main.go and typescript_api.mjs say what counts as a break."""

import json
import tempfile
from pathlib import Path

from toolchains import TOOLS, output

HERE = Path(__file__).resolve().parent


def go_facts(module: Path) -> dict[str, list[str]]:
    """The facts about each public package."""
    return json.loads(output("go", "run", ".", module, folder=HERE / "GoAPI"))


def go_breaks(released: dict[str, list[str]], later: dict[str, list[str]]) -> list[str]:
    """The facts that no longer hold."""
    return [f"{package}: {fact}" for package, facts in released.items() for fact in facts if fact not in later.get(package, [])]


def typescript_declarations(package: Path) -> dict[str, str]:
    """The texts of package.json and of the declarations that the package ships."""
    with tempfile.TemporaryDirectory() as folder:
        output("tsc", "-p", package, "--emitDeclarationOnly", "--outDir", f"{folder}/dist", "--typeRoots", TOOLS / "types")
        files = {str(path.relative_to(folder)): path.read_text() for path in sorted(Path(folder).rglob("*.d.ts"))}
    return {"package.json": (package / "package.json").read_text(), **files}


def typescript_breaks(released: dict[str, str], later: list[dict[str, str]]) -> list[list[str]]:
    """The breaks of each later version."""
    question = json.dumps({"released": released, "later": later})
    return json.loads(output("node", HERE / "typescript_api.mjs", TOOLS / "typescript", stdin=question))
