"""Performs the steps of a conversation on the command line or over HTTP.

A step is a command (`run`, with `stdin` and `variables`) or a request (`http`, with `body`, `headers`, and `tls_ca` for HTTPS).
`lines` ends a stream after that many lines, and `until` repeats a step until its answer has that text. In a step, `{fence}`,
`{token}`, `{cursor}`, `{id}`, `{uuid}` and `{session}` stand for the last value that an answer had under that key, and
`{program}` for the program. A step with `commands` sends these to the leader in the binary protocol; see session_commands.py.

Three kinds of step have no answer. `serve` writes a cluster file, has the running nodes reload it, and starts its other nodes
with `options`. `beside` starts a node as a cluster of its own, with the cluster file `file`. `files` writes files that the
release wrote; one that ends in `.token` sets `{token}`.

An answer is `exit` (the exit code or status), `out` (a list of JSON values and other lines), and `error` (the code on standard
error) or `fields` (the response's header fields). `above` names keys whose values must all exceed a number.
"""

import http.client
import json
import re
import signal
import ssl
import subprocess
import threading

import session_commands
from jobboard._nodes import TIMEOUT, wait_for
from matching import LISTED, differences, masked

_REMEMBERED = ("fence", "token", "cursor", "id", "uuid", "session")
_FIELDS = {"content-type", "location", "allow", "idempotency-replayed", "jobboard-read", "www-authenticate", "preference-applied"}


def _parsed(text):
    try:
        return [json.loads(text)]
    except ValueError:
        lines = text.splitlines()
        if len(lines) == 1:
            # Server-sent events carry JSON in their data field.
            return [{"data": json.loads(text[5:])}] if text.startswith("data:") else lines
        return [value for line in lines if line for value in _parsed(line)]


def _write_cluster_file(cluster, settings):
    """The settings list `nodes` without their hosts and ports. Returns their ids."""
    nodes = [cluster.nodes[node["id"]] | node for node in settings["nodes"]]
    (cluster.folder / "cluster.json").write_text(json.dumps(cluster.settings | settings | {"nodes": nodes}))
    cluster.environment["JOBBOARD_NODES"] = ",".join(f"127.0.0.1:{node['client_port']}" for node in nodes)
    return [node["id"] for node in nodes]


def marked_port(cluster):
    """Starts a new cluster, and returns node 1's client port once it has its mark. Getting one disconnects clients."""
    talk = Conversation(cluster.start())

    def has_mark():
        history = talk.perform({"http": ["GET", "/v1/cluster"]})["out"][0].get("history")
        return history and history.split(".")[2] != "0"

    wait_for(has_mark, "the cluster's mark")
    return cluster.nodes[1]["client_port"]


class Conversation:
    def __init__(self, cluster, http_port=None):
        self.cluster = cluster
        self.http_port = http_port or cluster.http_port
        self._last = {"program": cluster.program}

    @classmethod
    def begin(cls, cluster, steps):
        """Starts the cluster, unless one of the steps does."""
        return cls(cluster if any("serve" in step for step in steps) else cluster.start())

    def perform(self, step):
        if "serve" in step:
            self.cluster.options += step.get("options", [])
            return self._serve(step["serve"])
        if "beside" in step:
            return self._serve_beside(step["beside"], step["file"])
        if "files" in step:
            return self._write(step["files"])
        if "commands" in step:
            return {"exit": 0, "out": session_commands.send(self.cluster, step)}
        text = json.dumps(step)
        for key, value in list(self._last.items()):
            if isinstance(value, int):
                text = text.replace(f'"{{{key}}}"', str(value))
            text = text.replace(f"{{{key}}}", str(value))
        step = json.loads(text)

        def attempt():
            answer = self._run(step) if "run" in step else self._request(step)
            return answer if step.get("until", "") in json.dumps(answer) else None

        answer = wait_for(attempt, step)
        self._remember(answer["out"])
        return answer

    def record(self, step):
        """Performs a step of a scenario. Returns it with its answer, in which placeholders stand for what `varies`."""
        if "files" in step:
            step = {"files": {name: (self.cluster.folder / name).read_text() for name in step["files"]}}
        if (answer := self.perform(step)) is None:
            return step
        varies = step.get("varies", [])
        if "fields" in answer:
            answer["fields"] = masked({name: value for name, value in answer["fields"].items() if name in _FIELDS}, varies)
        # The pause before a browser reconnects is random.
        output = ["<string>" if str(item).startswith("retry:") else item for item in masked(answer.pop("out"), varies)]
        return {key: step[key] for key in step if key != "varies"} | answer | ({} if "out" in varies else {"out": output})

    def check(self, step):
        """Performs a recorded step. Returns how the answer differs from the recorded one."""
        if (answer := self.perform(step)) is None:
            return []
        found = list(differences({key: step[key] for key in ("exit", "out", "error", "fields") if key in step}, answer))
        for key, bound in step.get("above", {}).items():
            found += [f"{key} {item[key]} is not above {bound}" for item in answer["out"] if item[key] <= bound]
        request = " ".join(map(str, step.get("run") or step.get("http") or step["commands"]))
        return [line for each in found if not LISTED.match(line := f"{request}: {each}")]

    def _remember(self, value):
        if isinstance(value, dict):
            self._last |= {key: value[key] for key in _REMEMBERED if value.get(key) is not None}
            value = list(value.values())
        for item in value if isinstance(value, list) else []:
            self._remember(item)

    def _serve(self, settings):
        cluster, nodes = self.cluster, _write_cluster_file(self.cluster, settings)
        if not cluster.running:
            cluster.start(*nodes)
            return
        for node in nodes:
            if node in cluster.running:
                cluster.running[node].send_signal(signal.SIGHUP)
            else:
                # It won't be ready until it is added.
                cluster.launch(node)

    def _serve_beside(self, node, file):
        cluster = self.cluster
        (cluster.folder / file).write_text(json.dumps(cluster.settings | {"cluster": "beside", "nodes": [cluster.nodes[node]]}))
        cluster.launch(node, "--config", file)
        cluster.start(node)

    def _write(self, files):
        for name, text in files.items():
            (self.cluster.folder / name).write_text(text)
            (self.cluster.folder / name).chmod(0o600)
            if name.endswith(".token"):
                self._last["token"] = text.strip()

    def _run(self, step):
        if "lines" in step:
            process = self.cluster.spawn(step["run"], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
            watchdog = threading.Timer(TIMEOUT, process.kill)
            watchdog.start()
            output = "".join(process.stdout.readline() for _ in range(step["lines"]))
            process.terminate()
            process.communicate()
            watchdog.cancel()
            return {"exit": process.returncode, "out": _parsed(output), "error": None}
        done = self.cluster.run(step["run"], variables=step.get("variables"), stdin=step.get("stdin", ""))
        code = re.search(r"^jobboard: ([a-z_]+): ", done.stderr, re.MULTILINE)
        return {"exit": done.returncode, "out": _parsed(done.stdout), "error": code[1] if code and done.returncode else None}

    def _request(self, step):
        body = json.dumps(step["body"]) if "body" in step else None
        headers = ({"Content-Type": "application/json"} if body else {}) | step.get("headers", {})
        if "tls_ca" in step:
            trust = ssl.create_default_context(cafile=self.cluster.folder / step["tls_ca"])
            connection = http.client.HTTPSConnection("127.0.0.1", self.http_port, timeout=TIMEOUT, context=trust)
        else:
            connection = http.client.HTTPConnection("127.0.0.1", self.http_port, timeout=TIMEOUT)
        try:
            connection.request(*step["http"], body, headers)
            response = connection.getresponse()
            content = b"".join(response.readline() for _ in range(step["lines"])) if "lines" in step else response.read()
        finally:
            connection.close()
        fields = {name.lower(): value for name, value in response.getheaders()}
        return {"exit": response.status, "out": _parsed(content.decode()), "fields": fields}
