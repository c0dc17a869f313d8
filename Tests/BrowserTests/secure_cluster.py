"""Nodes with TLS and an access file, and a home folder in which Chromium trusts their authority."""

import json
import ssl
import urllib.error
import urllib.request

from browser import OTHER_HOST
from cluster import Cluster, eventually


class SecureCluster(Cluster):
    def __init__(self, program, nodes=1, clients="require"):
        self.clients = clients
        super().__init__(program, nodes, http_hosts=[OTHER_HOST])

    def prepare(self):
        self.secure(".", clients=self.clients)
        self.admin = self.tokens("add", "ops", "--roles=admin")
        self.context = ssl.create_default_context(cafile=self.folder / "ca.pem")
        self.browser_home = f"{self.folder}/home"
        database = self.folder / "home/.pki/nssdb"
        database.mkdir(parents=True)
        for options in (["-N", "--empty-password"], ["-A", "-n", "jobboard", "-t", "C,,", "-i", "ca.pem"]):
            self.succeed("-d", f"sql:{database}", *options, program="certutil")

    def tokens(self, *arguments):
        return self.succeed("tokens", *arguments, "--access-file=access.json").stdout.strip()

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
