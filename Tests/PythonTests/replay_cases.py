"""Reads the replay transcripts. Tests/Conformance/transcripts/replay/README.md describes them."""

import json
from datetime import datetime, timedelta, timezone
from pathlib import Path

from jobboard import Call, NewJob, Sleep, WaitFor
from jobboard._core import digests
from jobboard.models import Job

FOLDER = Path(__file__).parents[1] / "Conformance/transcripts/replay"
_EPOCH = datetime(2027, 1, 1, tzinfo=timezone.utc)
_CLAIM = ("has", "inbox", "unrecorded")
#: The tests of a library may go by its messages, which the library itself must not.
_REASONS = {
    "is used twice": "used_twice",
    "couldn't store its result": "unstored",
    "is ambiguous": "ambiguous",
}


def cases_in(paths):
    """By title: each line, with the sorted answers below it."""
    cases = {}
    for path in paths:
        for line in path.read_text(encoding="utf-8").splitlines():
            if line.startswith("case "):
                assert line[5:] not in cases, f"two cases have the title {line[5:]!r}"
                entries = cases[line[5:]] = []
            elif line.startswith(" "):
                entries[-1][1].append(line.strip())
                entries[-1][1].sort()
            elif line and not line.startswith("#"):
                entries.append((line, []))
    return cases


SHARED = cases_in(sorted(FOLDER.glob("*.txt")))
DIFFERENCES = cases_in(FOLDER.glob("python/differences.txt"))
OWN = cases_in([FOLDER / "python/own.txt", FOLDER / "python/changed-code.txt"])


def parsed(line):
    """Its verb, its other words, and its options."""
    verb, *words = line.split()
    return verb, [word for word in words if "=" not in word], dict(word.split("=", 1) for word in words if "=" in word)


def events(entries):
    return [entry for entry in entries if parsed(entry[0])[0] not in _CLAIM]


def child(word):
    task, brace, rest = word.partition("{")
    return NewJob(task, json.loads(brace + rest)) if brace else NewJob("child", word)


def member(word):
    kind, _, subject = word.partition(":")
    return Sleep(int(subject) / 1000) if kind == "sleep" else WaitFor(subject) if kind == "signal" else Call(child(subject))


def _time(seconds):
    return (_EPOCH + timedelta(seconds=seconds)).isoformat()


def _step(number, name, kind, state, options):
    began = float(options.get("began", number))
    step = {"name": name, "kind": kind, "state": state, "started_on": _time(began)}
    step["value"] = json.loads(options.get("value", "null"))
    if state not in ("pending", "reopened"):
        step["ended_on"] = _time(float(options.get("ended", began + 0.5)))
    if "ms" in options:
        step["until"] = _time(began + int(options["ms"]) / 1000)
    if kind == "signal":
        step["signal"] = options.get("signal", name.partition("#")[0])
    if "of" in options:
        step["attempt_of"] = options["of"]
    if name.startswith("$version:"):
        step["duration_ms"] = 1 if "old" in options else 2
    if "race" in options:
        step["race"] = int(options["race"])
    if "job" in options:
        step["digest"] = digests.of_child(child(options["job"]))
    if "after" in options:
        step["digest"] = digests.of_text(options["after"].encode())
    return step


def _fingerprint(job):
    digest, found = digests.of_child(job), digests.fingerprint(job)
    value = {digest: "" if found is None else found.text}
    return _step(0, f"$retry#parts:#calls:{digest}", "value", "done", {"value": json.dumps(value), "ended": 0})


def claim(entries):
    lines = [parsed(line) for line, _ in entries]
    recorded = [(words, options) for verb, words, options in lines if verb == "has"]
    marks = (_fingerprint(child(options["job"])) for _, options in recorded if "checked" in options)
    steps = list({mark["name"]: mark for mark in marks}.values())
    steps += [_step(number, *words, options) for number, (words, options) in enumerate(recorded, 1)]
    settled = [step for step in steps if "ended_on" in step and step["state"] != "withdrawn"]
    for order, step in enumerate(sorted(settled, key=lambda step: step["ended_on"]), 1):
        step["order"] = order
    signals = [{"name": words[0], "value": json.loads(options["value"])} for verb, words, options in lines if verb == "inbox"]
    fields = {"uuid": "1", "name": "flow", "board": "main", "fence": 1, "owner": "worker"}
    strict = None if ("unrecorded", ["errors"], {}) in lines else "begun"
    return Job.from_json(fields | {"steps": steps, "signals": signals, "strict": strict})


def value_text(values):
    texts = [json.dumps(value, separators=(",", ":")) for value in values if value is not None]
    return f" value={','.join(texts)}" if texts else ""


def refusal(error):
    return "refuse " + next((reason for words, reason in _REASONS.items() if words in str(error)), str(error))
