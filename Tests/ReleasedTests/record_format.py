"""Has a program write the stored clusters and the backup of its newest format, before there is a release.

    Scripts/check-python run Tests/ReleasedTests/record_format.py PROGRAM COMMIT

PROGRAM is a build of COMMIT. The records go to Releases/format-N, which must not exist.
"""

import json
import shutil
import sys
import tempfile
from pathlib import Path

import record_restored
import record_single
import record_stored
from Harness.cluster import Cluster
from releases import RELEASES, full_hash


def newest_format(program: Path) -> int:
    with Cluster(program) as cluster:
        return int(json.loads(cluster.start().succeed("upgrade", "status", "-o", "json").stdout)["format"])


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    program, commit = Path(sys.argv[1]).resolve(), full_hash(sys.argv[2])
    target = RELEASES / f"format-{newest_format(program)}"
    if target.exists():
        sys.exit(f"record_format.py: {target.name} is recorded already, and records never change")
    with tempfile.TemporaryDirectory() as folder:
        record_stored.record(program, Path(folder))
        record_restored.record(program, Path(folder))
        record_single.record(program, Path(folder))
        Path(folder, "commit").write_text(commit + "\n")
        shutil.copytree(folder, target)
    print(f"recorded {target}")


if __name__ == "__main__":
    main()
