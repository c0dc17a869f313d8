"""The loop of the loads in Python."""

import json
import sys
from collections.abc import Callable, Mapping
from types import SimpleNamespace
from typing import Any


def answer(operations: Mapping[str, Callable[[Any], object]]) -> None:
    for line in sys.stdin:
        request = SimpleNamespace(**json.loads(line))
        print(json.dumps({"ok": operations[request.op](request)}), flush=True)


def options(job: dict[str, Any]) -> dict[str, Any]:
    """Those of a job, as the Python library takes them."""
    given = {key: value for key, value in job.items() if key not in ("name", "details", "delay_ms")}
    return given | ({"delay": job["delay_ms"] / 1000} if "delay_ms" in job else {})
