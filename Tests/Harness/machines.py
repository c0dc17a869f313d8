"""Clusters whose nodes can be started with a wrong file or folder, and the steps that recover from that."""

import http.client
import json
import os
import re
import shutil
import signal
import uuid
from contextlib import closing, contextmanager, suppress
from itertools import count, permutations

from Harness.backups import Board
from Harness.members import Changing
from jobboard._nodes import TIMEOUT, ending, wait_for

JOBS = "/v1/boards/default/jobs"


class Machines(Changing):
    """Requests name no cluster and go to one node, as those of curl do, so no client's caution hides a node's fault."""

    def __init__(self, size=1, **settings):
        #: The addresses of all nodes that were ever listed.
        self.machines = {}
        self._numbers = count(1)
        super().__init__(size, **{"heartbeat_ms": 100, "election_timeout_ms": 500} | settings)

    def list_nodes(self, *nodes):
        super().list_nodes(*(node for node in nodes if node not in self.machines))
        self.machines |= self.nodes
        self.nodes |= {node: self.machines[node] for node in nodes}

    def file_of(self, *nodes, **settings):
        """Writes another cluster file, and returns the options that select it."""
        path = self.folder / f"cluster-{next(self._numbers)}.json"
        path.touch(0o600)
        path.write_text(json.dumps(self.settings | settings | {"nodes": [self.machines[node] for node in nodes]}))
        return "--config", path.name

    def use_entries(self, entries, *nodes, restart=False):
        """Gives these nodes a cluster file with these entries, which commands don't get."""
        (self.folder / "cluster.json").write_text(json.dumps(self.settings | {"nodes": list(entries.values())}))
        if restart:
            self.kill(*nodes)
        for node in nodes:
            self.launch(node) if restart else self.hangup(node, "reloaded the nodes")

    def await_rivals(self, node, rivals):
        """Waits until the node has met these rivals. No node may stop."""

        def met():
            self.check()
            return json.loads(self.call(node, "/v1/cluster", seconds=1) or "{}").get("rivals") or []

        wait_for(lambda: set(met()) >= set(rivals), f"node {node} to meet nodes {rivals}")

    def await_notes(self, *nodes):
        """Waits until these nodes have noted each other's addresses."""
        notes = [f"n{node}/peer-{peer}-*" for node, peer in permutations(nodes, 2)]
        wait_for(lambda: all(any(self.folder.glob(note)) for note in notes), "the nodes to meet")

    def grow(self, *nodes):
        self.prepare(*nodes)
        self.insist("members", "add", *nodes, "--yes")
        return self.start()

    def insist(self, *arguments):
        """Repeats a command that is refused because a busy machine has made a node look unhealthy."""
        wait_for(lambda: self.run(arguments).returncode == 0, arguments)

    def move_away(self, node):
        if node in self.running:
            self.kill(node)
        return (self.folder / f"n{node}").rename(self.folder / f"n{node}-moved-{next(self._numbers)}")

    def copy_folder(self, node):
        """As a snapshot of the disk does while the node runs."""
        with self.paused(node):
            return shutil.copytree(self.folder / f"n{node}", self.folder / f"n{node}-copy-{next(self._numbers)}")

    def put_back(self, node, folder):
        if (self.folder / f"n{node}").exists():
            self.move_away(node)
        folder.rename(self.folder / f"n{node}")

    @contextmanager
    def paused(self, *nodes):
        processes = [self.running[node] for node in nodes]
        for process in processes:
            process.send_signal(signal.SIGSTOP)
            # A thread first finishes its system call, which may rename a file.
            os.waitid(os.P_PID, process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
        try:
            yield
        finally:
            for process in processes:
                process.send_signal(signal.SIGCONT)

    def call(self, node, path, body=None, seconds=TIMEOUT):
        """The text of a successful answer, or else None."""
        connection = http.client.HTTPConnection("127.0.0.1", self.machines[node]["http_port"], timeout=seconds)
        with suppress(OSError, http.client.HTTPException), closing(connection):
            connection.request("POST" if body else "GET", path, body and json.dumps(body), {"Content-Type": "application/json"})
            response = connection.getresponse()
            return response.read().decode() if response.status < 300 else None
        return None

    def post_through(self, node):
        """Returns the uuid of a job that this node has acknowledged."""
        job = str(uuid.uuid4())
        wait_for(lambda: self.check(node) or self.call(node, JOBS, {"name": "job", "uuid": job}), f"a post through node {node}")
        return job

    def jobs_through(self, node):
        """The unclaimed and claimed jobs, by uuid."""
        page = json.loads(wait_for(lambda: self.check(node) or self.call(node, f"{JOBS}?limit=1000"), f"node {node} to list"))
        assert not page.get("cursor")
        return {job["uuid"]: job for job in page["jobs"]}

    def has_rivals(self, node):
        return bool(re.search(r"^jobboard_rival_nodes\S* [1-9]", self.call(node, "/metrics") or "", re.M))

    def await_stop(self, node):
        """Returns the last line of a node that has found itself on the wrong side."""
        status = self.running.pop(node).wait(TIMEOUT)
        line = self.log(node).splitlines()[-1]
        assert status == 2 and "has stopped serving" in line, ending(self.log(node))
        return line

    def follow_steps(self, line):
        """Copies the jobs that a stopped node's last line, or the warning about entries that were set aside, tells of."""
        assert "restore-backup" in line and re.search("jobboard board copy .* --from-nodes SPARE --nodes CLUSTER", line), line
        if set_aside := re.search(r"[\w./-]*set-aside-[\w-]+\.backup", line):
            return self.copy_jobs(self.folder / set_aside[0])
        return self.copy_jobs(self.back_up(re.search(r"jobboard backup --data (\S+)", line)[1]))

    def back_up(self, folder):
        file = self.folder / f"{next(self._numbers)}.backup"
        self.succeed("backup", "--data", folder, file)
        return file

    def copy_jobs(self, file):
        with Board(**self.settings) as spare:
            spare.restore(file)
            jobs = ("state=unclaimed,claimed,trashed", "--all-boards")
            self.insist("board", "copy", *jobs, "--from-nodes", spare.start().addresses, "--nodes", self.addresses, "--yes")
