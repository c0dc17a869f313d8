import os
import subprocess
from contextlib import ExitStack

import pytest
from Harness.cluster import program
from jobboard._nodes import TIMEOUT, Nodes


class Shell:
    """Runs `jobboard` in a folder, against the test's board."""

    def __init__(self, folder, board, cluster, cleanup):
        self.folder, self.cleanup = folder, cleanup
        self.variables = {"PATH": os.environ["PATH"], "JOBBOARD_NODES": cluster._nodes.addresses, "JOBBOARD_BOARD": board.name}

    def cluster(self, hosts=("127.0.0.1",), **settings):
        """Writes a cluster file into the folder."""
        cluster = self.cleanup.enter_context(Nodes(program(), len(hosts), self.folder, **{"segment_bytes": 8 << 20} | settings))
        for node, host in enumerate(hosts, 1):
            cluster.nodes[node]["host"] = host
        cluster.write_file()
        return cluster

    def start(self, *arguments, prefix=(), variables=None, **options):
        command = [*prefix, program(), *map(str, arguments)]
        process = subprocess.Popen(command, cwd=self.folder, env=self.variables | (variables or {}), **options)
        self.cleanup.callback(self.cleanup.enter_context(process).kill)
        return process

    def __call__(self, *arguments, stdin=b"", status=0, **options):
        """Returns what it printed, on both streams."""
        process = self.start(*arguments, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, **options)
        output = process.communicate(stdin, timeout=TIMEOUT)[0].decode()
        assert process.returncode == status, output
        return output


@pytest.fixture
def shell(tmp_path, job_board, jobboard_node):
    with ExitStack() as cleanup:
        yield Shell(tmp_path, job_board, jobboard_node, cleanup)


@pytest.fixture
def client(job_board):
    return job_board.client
