"""Real nodes whose cluster file, certificates and access file a test can change."""

import http.client
import json
import os
import socket
import ssl
import subprocess
import threading
import time
from contextlib import contextmanager

from jobboard.testing import _free_ports, find_program

TLS = {"ca_file": "pki/ca.pem", "cert_file": "pki/node-{node}.pem", "key_file": "pki/node-{node}.key"}
SECURE = {"tls": TLS, "access_file": "access.json"}


def wait_for(condition, seconds=40):
    end = time.monotonic() + seconds
    while not (value := condition()):
        assert time.monotonic() < end, "timed out"
        time.sleep(0.05)
    return value


class Cluster:
    def __init__(self, folder, size, keys=SECURE):
        self.folder, self.processes = folder, {}
        ports = iter(_free_ports(3 * size))
        self.nodes = [
            {"id": node, "host": "127.0.0.1", "peer_port": next(ports), "client_port": next(ports), "http_port": next(ports)}
            for node in range(1, size + 1)
        ]
        self.addresses = ",".join(f"127.0.0.1:{node['client_port']}" for node in self.nodes)
        self.configure(keys)
        self.issue("pki")
        self.admin = self.token("admin", "--roles", "admin")

    def __enter__(self):
        for node in self.nodes:
            self.start(node["id"])
        for node in self.nodes:
            self.wait_until_ready(node["id"])
        return self

    def __exit__(self, *_):
        for process in self.processes.values():
            process.kill()
            process.wait()

    def configure(self, keys):
        contents = {"cluster": "test", "segment_bytes": 8 << 20, "nodes": self.nodes, **keys}
        (self.folder / "cluster.json").write_text(json.dumps(contents))

    def issue(self, folder):
        self.run("certs", "ca", "--dir", folder)
        self.run("certs", "node", "--dir", folder, "--config", "cluster.json", "--host", "localhost")

    def token(self, name, *options):
        token = self.run("tokens", "add", name, *options, "--access-file", "access.json").splitlines()[-1]
        (self.folder / f"{name}.token").write_text(token)
        return token

    def known_token(self, name, *options):
        token = self.token(name, *options)
        wait_for(lambda: all(self.ask("/v1/whoami", token, node=node["id"]).status == 200 for node in self.nodes))
        return token

    def revoke(self, name, *options):
        self.run("tokens", "revoke", name, *options, "--access-file", "access.json", "--yes")

    def spawn(self, *arguments, **options):
        variables = {"PATH": os.environ["PATH"]}
        return subprocess.Popen([find_program(), *map(str, arguments)], cwd=self.folder, env=variables, text=True, **options)

    def run(self, *arguments, status=0):
        process = self.spawn(*arguments, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        output = process.communicate(timeout=60)[0]
        assert process.returncode == status, output
        return output

    def acting(self, name):
        return ["--nodes", self.addresses, "--tls-ca", "pki/ca.pem", *(["--token-file", f"{name}.token"] if name else [])]

    def start(self, node):
        with (self.folder / f"{node}.log").open("a") as log:
            self.processes[node] = self.spawn("serve", "--config", "cluster.json", "--node", node, stdout=log, stderr=log)

    def wait_until_ready(self, node):
        def is_ready():
            assert self.processes[node].poll() is None, self.log(node)
            try:
                return self.ask("/readyz", node=node, plain=True).status == 200
            except OSError:
                return False

        wait_for(is_ready)

    def roll(self, keys):
        self.configure(keys)
        for node, process in list(self.processes.items())[: len(self.nodes)]:
            process.terminate()
            assert process.wait() == 0
            self.start(node)
            self.wait_until_ready(node)

    def log(self, node=1):
        return (self.folder / f"{node}.log").read_text()

    def context(self, certificate=None):
        context = ssl.create_default_context(cafile=self.folder / "pki/ca.pem")
        if certificate:
            context.load_cert_chain(self.folder / f"{certificate}.pem", self.folder / f"{certificate}.key")
        return context

    def connect(self, port, certificate=None, node=1):
        plain = socket.create_connection(("127.0.0.1", self.nodes[node - 1][port]), timeout=20)
        return self.context(certificate).wrap_socket(plain, server_hostname="127.0.0.1")

    def open(self, path, token=None, body=None, *, method=None, node=1, port=None, plain=False, headers=()):
        address = ("127.0.0.1", port or self.nodes[node - 1]["http_port"])
        kind = http.client.HTTPConnection if plain else http.client.HTTPSConnection
        connection = kind(*address, timeout=40, **({} if plain else {"context": self.context()}))
        fields = {"Connection": "close", **dict(headers)}
        fields |= {"Authorization": f"Bearer {token}"} if token else {}
        fields |= {} if body is None else {"Content-Type": "application/json"}
        connection.request(
            method or ("GET" if body is None else "POST"), path, None if body is None else json.dumps(body), fields
        )
        return connection

    def ask(self, *arguments, **options):
        response = self.open(*arguments, **options).getresponse()
        response.text = response.read().decode()
        response.json = json.loads(response.text) if response.text[:1] == "{" else None
        return response

    def status(self, node=1):
        return self.ask("/v1/cluster", self.admin, node=node).json

    def refused(self, reason):
        return self.status()["security"]["refused"][reason]

    @contextmanager
    def load(self, options):
        """Commands and a worker run throughout. `options` returns those of the next command."""
        posted, failures, is_over = [], [], threading.Event()

        def post():
            while not is_over.is_set():
                try:
                    posted.append(self.run("post", "load", "--board", "load", "--timeout", "30s", "-o", "id", *options()).strip())
                except AssertionError as error:
                    failures.append(str(error))

        worker = self.spawn("work", "--board", "load", "--who", "w", *options(), "--", "true", stderr=subprocess.DEVNULL)
        thread = threading.Thread(target=post)
        thread.start()
        try:
            wait_for(lambda: posted)
            yield
            count = len(posted)
            wait_for(lambda: len(posted) > count)
            is_over.set()
            thread.join()
            wait_for(lambda: json.loads(self.run("count", "--board", "load", "-o", "json", *options()))["count"] == 0)
            assert not failures and worker.poll() is None
        finally:
            is_over.set()
            worker.terminate()
            worker.wait()
            thread.join()
