"""Nodes with the settings that suit tests, and commands that reach them."""

import hashlib
import json
import os
import tarfile

from jobboard._nodes import Nodes, wait_for

# Small segments, since a node allocates two in advance.
SETTINGS = {"segment_bytes": 8 << 20}


def program():
    return os.environ["JOBBOARD"]


def released_program():
    """The last release's program, which Scripts/upgrade-test builds; None elsewhere."""
    return os.environ.get("JOBBOARD_RELEASED")


def contents(folder):
    paths = [path for path in folder.rglob("*") if path.name != "lock"]
    return {path.relative_to(folder): path.is_file() and hashlib.sha1(path.read_bytes()).digest() for path in paths}


def in_time(attempt, what):
    """Returns the first true result of `attempt(seconds)`, with twice the time for each attempt, as a slow machine needs it."""
    lengths = (1 << power for power in range(10))
    return wait_for(lambda: attempt(next(lengths)), what)


def gives_up(cause, run):
    """`run(*options)` returns the output of a command that tries until its timeout. That must name the cause."""
    in_time(lambda seconds: cause in run("--timeout", f"{seconds}s"), cause)


class Cluster(Nodes):
    def __init__(self, program, nodes=1, **settings):
        # The recorded answers of releases have this name.
        super().__init__(program, nodes, **{"cluster": "released"} | SETTINGS | settings)
        # The developer's locale and time zone must not change what commands print.
        self.environment = {"PATH": os.environ["PATH"], "JOBBOARD_NODES": self.addresses}
        self.http_port = self.nodes[min(self.nodes)]["http_port"]

    @classmethod
    def stored(cls, program, archive, upgrade=True):
        """The stopped cluster in NAME.tar.xz, with the settings of NAME.cluster.json. Its nodes upgrade data that is too old."""
        settings = json.loads(archive.with_name(archive.name.replace(".tar.xz", ".cluster.json")).read_text())
        cluster = cls(program, [node["id"] for node in settings.pop("nodes")], **settings)
        if upgrade:
            # Unlike the flag, this also reaches recorded commands, and earlier releases ignore it.
            cluster.environment["JOBBOARD_SERVE_UPGRADE"] = "true"
        with tarfile.open(archive) as files:
            files.extraction_filter = getattr(tarfile, "data_filter", None)
            files.extractall(cluster.folder)
        return cluster

    def write_file(self):
        super().write_file()
        self.environment["JOBBOARD_NODES"] = self.addresses
