import asyncio
import contextlib
import os
import subprocess
import sys
import textwrap
import threading

import jobboard
import pytest
from jobboard._nodes import TIMEOUT
from support import Blocking, Proxy


@pytest.fixture(params=["Client", "AsyncClient"])
def connect(request):
    """Makes clients of either kind."""
    with contextlib.ExitStack() as stack:
        if request.param == "Client":
            yield lambda *args, **kwargs: stack.enter_context(jobboard.Client(*args, **kwargs))
            return
        loop = asyncio.new_event_loop()
        thread = threading.Thread(target=loop.run_forever, daemon=True)
        thread.start()
        stack.callback(loop.close)
        stack.callback(thread.join)
        stack.callback(loop.call_soon_threadsafe, loop.stop)
        yield lambda *args, **kwargs: stack.enter_context(Blocking(jobboard.AsyncClient(*args, **kwargs), loop))


@pytest.fixture
def proxy(job_board):
    with Proxy(job_board.client.urls[0]) as proxy:
        yield proxy


@pytest.fixture
def client(connect, proxy, job_board):
    return connect(proxy.url, job_board.name, timeout=TIMEOUT)


@pytest.fixture
def direct(job_board):
    """A client that bypasses the proxy."""
    return job_board.client


@pytest.fixture
def app(direct):
    """Its failed steps and jobs are retried at once."""
    direct.configure(first_backoff=0)
    return jobboard.App()


class Project:
    """A folder with a user's files, and the processes that run in it."""

    def __init__(self, folder):
        self.folder, self.processes = folder, []

    def write(self, name, text):
        (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / name).write_text(textwrap.dedent(text))

    def start(self, *arguments, **variables):
        with open(self.folder / "output", "a") as output:
            command = [sys.executable, *arguments]
            process = subprocess.Popen(command, cwd=self.folder, env=os.environ | variables, stdout=output, stderr=output)
        self.processes.append(process)
        return process

    def run(self, *arguments, **variables):
        """Returns the exit code and the output."""
        (self.folder / "output").unlink(missing_ok=True)
        return self.start(*arguments, **variables).wait(TIMEOUT), self.output

    @property
    def output(self):
        (path := self.folder / "output").touch()
        return path.read_text()


@pytest.fixture
def project(tmp_path):
    project = Project(tmp_path)
    yield project
    for process in project.processes:
        process.kill()
        process.wait()
