"""Real nodes whose cluster file, certificates and access file a test can change."""

import http.client
import json
import socket
import ssl
import subprocess
import threading
from contextlib import contextmanager

from Harness.cluster import SETTINGS, program
from jobboard._nodes import TIMEOUT, Nodes, wait_for

TLS = {"ca_file": "pki/ca.pem", "cert_file": "pki/node-{node}.pem", "key_file": "pki/node-{node}.key"}
SECURE = {"tls": TLS, "access_file": "access.json"}


class Cluster(Nodes):
    def __init__(self, size, keys=SECURE, folder=None):
        super().__init__(program(), size, folder)
        self.configure(keys)
        self.issue("pki")
        self.admin = self.token("admin", "--roles", "admin")

    def configure(self, keys):
        self.settings = {"cluster": "test", **SETTINGS, **keys}
        self.write_file()

    def issue(self, folder):
        self.output("certs", "ca", "--dir", folder)
        self.output("certs", "node", "--dir", folder, "--config", "cluster.json", "--host", "localhost")

    def token(self, name, *options):
        done = self.run(["tokens", "add", name, *options, "--access-file", "access.json"])
        assert done.returncode == 0, done
        token = done.stdout.strip()
        (self.folder / f"{name}.token").write_text(token)
        return token

    def known_token(self, name, *options):
        token = self.token(name, *options)
        wait_for(lambda: all(self.ask("/v1/whoami", token, node=node).status == 200 for node in self.nodes))
        return token

    def revoke(self, name, *options):
        self.output("tokens", "revoke", name, *options, "--access-file", "access.json", "--yes")

    def output(self, *arguments, status=0):
        """What a command prints, on both streams."""
        process = self.spawn(arguments, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        output = process.communicate(timeout=TIMEOUT)[0]
        assert process.returncode == status, output
        return output

    def acting(self, name):
        return ["--nodes", self.addresses, "--tls-ca", "pki/ca.pem", *(["--token-file", f"{name}.token"] if name else [])]

    def roll(self, keys):
        self.configure(keys)
        for node in self.nodes:
            self.stop(node)
            self.start(node)

    def context(self, certificate=None):
        context = ssl.create_default_context(cafile=self.folder / "pki/ca.pem")
        if certificate:
            context.load_cert_chain(self.folder / f"{certificate}.pem", self.folder / f"{certificate}.key")
        return context

    def connect(self, port, certificate=None, node=1):
        plain = socket.create_connection(("127.0.0.1", self.nodes[node][port]), timeout=TIMEOUT)
        return self.context(certificate).wrap_socket(plain, server_hostname="127.0.0.1")

    def open(self, path, token=None, body=None, *, method=None, node=1, port=None, plain=False, headers=()):
        address = ("127.0.0.1", port or self.nodes[node]["http_port"])
        kind = http.client.HTTPConnection if plain else http.client.HTTPSConnection
        connection = kind(*address, timeout=TIMEOUT, **({} if plain else {"context": self.context()}))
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
                    posted.append(self.output("post", "load", "--board", "load", "--timeout", "30s", *options()))
                except AssertionError as error:
                    failures.append(str(error))

        worker = self.spawn(["work", "--board", "load", "--who", "w", *options(), "--", "true"], stderr=subprocess.DEVNULL)
        thread = threading.Thread(target=post)
        thread.start()
        try:
            wait_for(lambda: posted)
            yield
            count = len(posted)
            wait_for(lambda: len(posted) > count)
            is_over.set()
            thread.join()
            wait_for(lambda: json.loads(self.output("count", "--board", "load", "-o", "json", *options()))["count"] == 0)
            assert not failures and worker.poll() is None
        finally:
            is_over.set()
            worker.terminate()
            worker.wait()
            thread.join()
