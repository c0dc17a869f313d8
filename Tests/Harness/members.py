"""Clusters with the steps of the runbooks in Docs/Members.md."""

import json
import signal

from Harness.backups import Board
from jobboard._nodes import TIMEOUT, ending, wait_for


class Changing(Board):
    """`nodes` are those in the cluster file."""

    def write_file(self, hangup=None):
        """Writes the cluster file, and has these nodes, or all that run, reload it."""
        super().write_file()
        for node in self.running if hangup is None else hangup:
            self.hangup(node, "reloaded the nodes")

    def hangup(self, node, expected):
        before = self.log(node).count(expected)
        self.running[node].send_signal(signal.SIGHUP)
        wait_for(lambda: self.log(node).count(expected) > before, f"node {node} to log '{expected}'")

    def prepare(self, *nodes, hangup=None):
        """Lists and starts new nodes, and waits until they have found the cluster."""
        self.list_nodes(*nodes)
        self.write_file(hangup)
        for node in nodes:
            self.launch(node)
        for node in nodes:
            wait_for(lambda node=node: "whether this node is a member" in self.log(node), f"node {node} to wait")

    def change(self, *arguments):
        return self.ask("members", *arguments, "--yes")[0]["voters"]

    def forget(self, *nodes):
        """Waits until these nodes have learned of their removal, unless they are dead, and deletes them from the file."""
        for node in nodes:
            if process := self.running.pop(node, None):
                assert process.wait(TIMEOUT) == 2 and "was removed from the cluster" in self.log(node), ending(self.log(node))
            del self.nodes[node]
        self.write_file()

    def members(self):
        return self.ask("members", "list")[0]

    def roles(self):
        return {node["node"]: node["role"] for node in self.members()["nodes"]}

    def http_addresses(self, node):
        return [each["http_address"] for each in json.loads(self.get(node, "/v1/cluster/nodes")[1])["nodes"]]

    def await_agreement(self):
        def agreed():
            done = self.run(["status", "--digest", "-o", "jsonl"])
            # It fails during an election.
            reports = [] if done.returncode else [json.loads(line) for line in done.stdout.splitlines()]
            states = {(report.get("state_digest_index"), report.get("state_digest")) for report in reports}
            return len(reports) == len(self.nodes) and len(states) == 1 and (None, None) not in states

        wait_for(agreed, "equal states on all nodes")
