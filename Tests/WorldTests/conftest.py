import json
import os
import subprocess

import pytest
from jobboard.testing import find_program


class Shell:
    """Runs `jobboard` in a folder, against the test's board."""

    def __init__(self, folder, board, cluster):
        self.folder, self.processes = folder, []
        self.port = json.loads((cluster.folder / "cluster.json").read_text())["nodes"][0]["client_port"]
        self.variables = {"PATH": os.environ["PATH"], "JOBBOARD_NODES": f"127.0.0.1:{self.port}", "JOBBOARD_BOARD": board.name}

    def start(self, *arguments, prefix=(), variables=None, **options):
        command = [*prefix, find_program(), *map(str, arguments)]
        self.processes.append(subprocess.Popen(command, cwd=self.folder, env=self.variables | (variables or {}), **options))
        return self.processes[-1]

    def __call__(self, *arguments, stdin=b"", status=0, **options):
        """Returns what it printed, on both streams."""
        process = self.start(*arguments, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, **options)
        output = process.communicate(stdin, timeout=60)[0].decode()
        assert process.returncode == status, output
        return output


@pytest.fixture
def shell(tmp_path, job_board, jobboard_node):
    shell = Shell(tmp_path, job_board, jobboard_node)
    yield shell
    for process in shell.processes:
        process.kill()
        process.wait()


@pytest.fixture
def client(job_board):
    return job_board.client
