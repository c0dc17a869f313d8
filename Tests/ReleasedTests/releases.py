"""The files in Releases."""

import json
import lzma
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
RELEASES = ROOT / "Tests/ReleasedTests/Releases"
# The data of this commit needs a migration, and nothing else of it is recorded.
UNNUMBERED = RELEASES / "8e58e42"
NUMBERED = sorted(RELEASES.glob("*.*.*"))
LAST = NUMBERED[-1]
# These have every kind of record; 0.1.0 had no Python packages, backups, TLS or changes of members.
SINCE_0_2 = [release for release in NUMBERED if release.name != "0.1.0"]
# These also have work that their Python package has begun, and a stopped node.
SINCE_0_3 = [release for release in SINCE_0_2 if release.name != "0.2.0"]
# These also have libraries for Go and TypeScript, suspended workflows of every library, and a retired generation.
SINCE_0_4 = [release for release in SINCE_0_3 if release.name != "0.3.0"]
# Stored clusters that a commit between two releases wrote.
FORMATS = sorted(RELEASES.glob("format-*"))
# record_stored.py wrote these, so they have the cluster `compacted` and its backup.
COMPACTED = SINCE_0_2 + [folder for folder in FORMATS if folder.name != "format-2"]
# These also have finished jobs on disk, a mark, and the cluster `upgraded` that began in the format before theirs.
SINCE_FORMAT_3 = [folder for folder in COMPACTED if folder.name != "0.2.0"]


def data_format(folder):
    """The newest format of the program that wrote a record."""
    if folder in FORMATS:
        return int(folder.name.removeprefix("format-"))
    return {"0.1.0": 1, "0.2.0": 2, "0.3.0": 3, "0.4.0": 4, "0.5.0": 5, "0.6.0": 6}[folder.name]


# These also have large details on disk, the cluster `crowded`, and the folder `unusual`.
SINCE_FORMAT_6 = [folder for folder in COMPACTED if data_format(folder) >= 6]


def commit_of(release: str) -> str:
    return (RELEASES / release / "commit").read_text().strip()


def load(path):
    return json.loads(lzma.decompress(path.read_bytes()))


def save(path, value):
    path.write_bytes(lzma.compress(json.dumps(value, indent=1, ensure_ascii=False).encode() + b"\n"))


def unpack(commit: str, folder: Path, *paths: str) -> None:
    archive = subprocess.run(["git", "-C", ROOT, "archive", commit, "--", *paths], stdout=subprocess.PIPE, check=True).stdout
    subprocess.run(["tar", "-xC", folder], input=archive, check=True)


def full_hash(commit):
    command = ["git", "-C", ROOT, "rev-parse", "--verify", f"{commit}^{{commit}}"]
    return subprocess.run(command, stdout=subprocess.PIPE, check=True, text=True).stdout.strip()
