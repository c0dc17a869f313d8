"""Measures posts with a signal, output and requests on three nodes. Checks the results, and prints the figures as Markdown."""

from __future__ import annotations

import platform
import tempfile
from dataclasses import replace
from pathlib import Path

import client_loads
import conversation_asks
import conversation_floods
import conversation_messages
import conversation_output
import jobboard
import servers
from conversation_cluster import Part, chosen_part

#: With their default numbers of rounds.
PARTS: dict[str, tuple[Part, int]] = {
    "messages": (conversation_messages.messages, 1),
    "latency": (conversation_output.latency, 3),
    "rate": (conversation_output.rate, 3),
    "ask": (conversation_asks.ask, 3),
    "flood": (conversation_floods.flood, 2),
}


def main() -> None:
    part, settings = chosen_part("Benchmarks/conversations", __doc__, PARTS, "messages, values, asks or seconds")
    with servers.exit_on_failure("conversations", jobboard.JobboardError), tempfile.TemporaryDirectory() as folder:
        load, go = client_loads.build_go(Path(folder), "./conversations")
        print(f"{servers.hardware()}\nPython {platform.python_version()}, {go}; {settings}.")
        part(replace(settings, load=load))


if __name__ == "__main__":
    main()
