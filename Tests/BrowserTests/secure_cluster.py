"""Nodes with TLS and an access file, and a home folder in which Chromium trusts their authority."""

import json
import ssl
import subprocess
import urllib.error
import urllib.request
from pathlib import Path

from browser import OTHER_HOST
from cluster import Cluster, eventually


class SecureCluster(Cluster):
    def __init__(self, program, nodes=1, clients="require"):
        tls = {"ca_file": "ca.pem", "cert_file": "node-{node}.pem", "key_file": "node-{node}.key", "clients": clients}
        super().__init__(program, nodes, tls=tls, access_file="access.json", http_hosts=[OTHER_HOST])

    def run(self, *command):
        done = subprocess.run(command, cwd=self.folder.name, capture_output=True, text=True, timeout=60)
        assert done.returncode == 0, f"{command}: {done.stderr}"
        return done.stdout.strip()

    def prepare(self):
        self.program = Path(self.program).resolve()
        self.run(self.program, "certs", "ca", "--dir=.")
        self.run(self.program, "certs", "node", "--dir=.", "--config=cluster.json")
        self.admin = self.tokens("add", "ops", "--roles=admin")
        self.context = ssl.create_default_context(cafile=f"{self.folder.name}/ca.pem")
        self.browser_home = f"{self.folder.name}/home"
        database = Path(self.browser_home, ".pki/nssdb")
        database.mkdir(parents=True)
        self.run("certutil", "-d", f"sql:{database}", "-N", "--empty-password")
        self.run("certutil", "-d", f"sql:{database}", "-A", "-n", "jobboard", "-t", "C,,", "-i", "ca.pem")

    def wait_until_ready(self):
        for node in self.processes:
            eventually(f"node {node} is ready", lambda node=node: self.open("readyz", node=node))

    def url(self, node=1):
        return super().url(node).replace("http:", "https:")

    def tokens(self, *arguments):
        return self.run(self.program, "tokens", *arguments, "--access-file=access.json")

    def add(self, name, *options):
        """Returns the token of a new principal once node 1 accepts it."""
        token = self.tokens("add", name, *options)
        eventually(f"{name} is known", lambda: self.accepts(token))
        return token

    def revoke(self, name, token):
        self.tokens("revoke", name, "--yes")
        eventually(f"{name} is revoked", lambda: not self.accepts(token))

    def accepts(self, token):
        try:
            return self.open("v1/whoami", token)
        except urllib.error.HTTPError as error:
            error.close()
            if error.code != 401:
                raise
            return False

    def open(self, path, token=None, data=None, node=1, method=None):
        headers = {"Content-Type": "application/json"} | ({"Authorization": f"Bearer {token}"} if token else {})
        request = urllib.request.Request(self.url(node) + path, data, headers, method=method)
        with urllib.request.urlopen(request, timeout=20, context=self.context) as answer:
            return answer.read() or b"{}"

    def post(self, path, body, node=1, method="POST"):
        return json.loads(self.open(path, self.admin, json.dumps(body).encode(), node, method))

    def get(self, path, node=1):
        return json.loads(self.open(path, self.admin, node=node))
