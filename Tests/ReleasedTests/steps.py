"""Performs the steps of a conversation on the command line or over HTTP.

A step is a command (`run`, with `stdin` and `variables`) or a request (`http`, with `body` and `headers`). `lines` ends a
stream after that many lines, and `until` repeats a step until its output has that text. In a step, `{fence}`, `{token}`,
`{cursor}` and `{id}` stand for the last value that an answer had under that key.

An answer is `exit` (the exit code or status), `out` (a list of JSON values and other lines), and `error` (the code on standard
error) or `fields` (the response's header fields). `above` names keys whose values must all exceed a number.
"""

import http.client
import json
import re
import subprocess
import threading

from cluster import PATIENCE, wait_for
from matching import differences

_REMEMBERED = ("fence", "token", "cursor", "id")


def _parsed(text):
    try:
        return [json.loads(text)]
    except ValueError:
        lines = text.splitlines()
        if len(lines) == 1:
            # Server-sent events carry JSON in their data field.
            return [{"data": json.loads(text[5:])}] if text.startswith("data:") else lines
        return [value for line in lines if line for value in _parsed(line)]


class Conversation:
    def __init__(self, cluster, http_port=None):
        self.cluster = cluster
        self.http_port = http_port or cluster.http_port
        self._last = {}

    def perform(self, step):
        text = json.dumps(step)
        for key, value in self._last.items():
            if isinstance(value, int):
                text = text.replace(f'"{{{key}}}"', str(value))
            text = text.replace(f"{{{key}}}", str(value))
        step = json.loads(text)

        def attempt():
            answer = self._run(step) if "run" in step else self._request(step)
            return answer if step.get("until", "") in json.dumps(answer) else None

        answer = wait_for(step, attempt)
        self._remember(answer["out"])
        return answer

    def check(self, step):
        """Performs a recorded step. Returns how the answer differs from the recorded one."""
        answer = self.perform(step)
        found = list(differences({key: step[key] for key in ("exit", "out", "error", "fields") if key in step}, answer))
        for key, bound in step.get("above", {}).items():
            found += [f"{key} {item[key]} is not above {bound}" for item in answer["out"] if item[key] <= bound]
        return [f"{' '.join(map(str, step.get('run') or step['http']))}: {line}" for line in found]

    def _remember(self, value):
        if isinstance(value, dict):
            self._last |= {key: value[key] for key in _REMEMBERED if value.get(key) is not None}
            value = list(value.values())
        for item in value if isinstance(value, list) else []:
            self._remember(item)

    def _run(self, step):
        if "lines" in step:
            process = self.cluster.spawn(step["run"], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
            watchdog = threading.Timer(PATIENCE, process.kill)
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
        connection = http.client.HTTPConnection("127.0.0.1", self.http_port, timeout=PATIENCE)
        try:
            connection.request(*step["http"], body, headers)
            response = connection.getresponse()
            content = b"".join(response.readline() for _ in range(step["lines"])) if "lines" in step else response.read()
        finally:
            connection.close()
        fields = {name.lower(): value for name, value in response.getheaders()}
        return {"exit": response.status, "out": _parsed(content.decode()), "fields": fields}
