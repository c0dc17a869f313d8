"""Real nodes on loopback with their HTTP ports, for tests in a browser."""

import json
import urllib.request

from jobboard._nodes import Nodes, wait_for


def eventually(what, ask, seconds=30):
    return wait_for(ask, what, seconds)


class Cluster(Nodes):
    browser_home = None

    def __init__(self, program, nodes=3, **settings):
        super().__init__(program, nodes, cluster="browser", log_level="warning", **settings)
        try:
            self.prepare()
            self.start()
        except BaseException:
            self.close()
            raise

    def prepare(self):
        """Creates the files that the nodes need besides the cluster file."""

    def url(self, node=1):
        return super().url(node) + "/"

    def post(self, path, body, node=1, method="POST"):
        request = urllib.request.Request(
            self.url(node) + path, json.dumps(body).encode(), {"Content-Type": "application/json"}, method=method)
        with urllib.request.urlopen(request, timeout=20) as answer:
            return json.loads(answer.read() or b"{}")

    def get(self, path, node=1):
        with urllib.request.urlopen(self.url(node) + path, timeout=20) as answer:
            return json.load(answer)
