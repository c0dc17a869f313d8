"""The files in Releases, and the program that is tested against them."""

import json
import lzma
import os
from pathlib import Path

RELEASES = Path(__file__).resolve().parent / "Releases"
# The data of this commit needs a migration, and nothing else of it is recorded.
UNNUMBERED = RELEASES / "8e58e42"
NUMBERED = sorted(RELEASES.glob("*.*.*"))
# A format can be frozen before a release has it. Its folder holds only stored clusters.
FORMATS = sorted(RELEASES.glob("format-*"))


def program():
    return os.environ["JOBBOARD"]


def load(path):
    return json.loads(lzma.decompress(path.read_bytes()))


def save(path, value):
    path.write_bytes(lzma.compress(json.dumps(value, indent=1, ensure_ascii=False).encode() + b"\n"))
