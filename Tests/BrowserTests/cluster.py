"""Real nodes on loopback with their HTTP ports, for tests in a browser."""

import json
import os
import signal
import socket
import subprocess
import tempfile
import time
import urllib.request


def free_ports(count):
    """Ports that no program listens on at this moment, below those that the system gives to outgoing connections."""
    found = []
    for port in range(int(os.environ.get("PORT", 17400)), 32000, 7):
        with socket.socket() as tcp, socket.socket(type=socket.SOCK_DGRAM) as udp:
            try:
                tcp.bind(("127.0.0.1", port))
                udp.bind(("127.0.0.1", port))
            except OSError:
                continue
        found.append(port)
        if len(found) == count:
            return found
    raise RuntimeError("there are no free ports")


def eventually(what, ask, seconds=30):
    """Asks until the answer is true, and returns it."""
    end = time.monotonic() + seconds
    while True:
        try:
            answer = ask()
        except OSError:
            answer = None
        if answer:
            return answer
        if time.monotonic() > end:
            raise AssertionError(f"not in time: {what}")
        time.sleep(0.05)


class Cluster:
    browser_home = None

    def __init__(self, program, nodes=3, **settings):
        self.program = program
        self.folder = tempfile.TemporaryDirectory(prefix="jobboard-browser-")
        ports = free_ports(3 * nodes)
        self.nodes = [
            {"id": n + 1, "host": "127.0.0.1", "peer_port": ports[3 * n], "client_port": ports[3 * n + 1], "http_port": ports[3 * n + 2]}
            for n in range(nodes)
        ]
        with open(f"{self.folder.name}/cluster.json", "w") as file:
            json.dump({"cluster": "browser", "nodes": self.nodes, **settings}, file)
        self.processes = {}
        self.prepare()
        for node in range(1, nodes + 1):
            self.start(node)
        self.wait_until_ready()

    def prepare(self):
        """Creates the files that the nodes need besides the cluster file."""

    def wait_until_ready(self):
        for node in self.processes:
            eventually(f"node {node} is ready", lambda: urllib.request.urlopen(f"{self.url(node)}readyz", timeout=2))

    def url(self, node=1):
        return f"http://127.0.0.1:{self.nodes[node - 1]['http_port']}/"

    def start(self, node):
        with open(f"{self.folder.name}/node-{node}.log", "a") as log:
            self.processes[node] = subprocess.Popen(
                [self.program, "serve", "--config", f"{self.folder.name}/cluster.json", "--node", str(node), "--data",
                 f"{self.folder.name}/node-{node}", "--log-level", "warning"], stdout=log, stderr=log)

    def kill(self, node):
        process = self.processes.pop(node)
        process.send_signal(signal.SIGKILL)
        process.wait()

    def close(self):
        for process in self.processes.values():
            process.terminate()
        for process in self.processes.values():
            process.wait(30)
        self.folder.cleanup()

    def post(self, path, body, node=1, method="POST"):
        request = urllib.request.Request(
            self.url(node) + path, json.dumps(body).encode(), {"Content-Type": "application/json"}, method=method)
        with urllib.request.urlopen(request, timeout=20) as answer:
            return json.load(answer)

    def get(self, path, node=1):
        with urllib.request.urlopen(self.url(node) + path, timeout=20) as answer:
            return json.load(answer)
