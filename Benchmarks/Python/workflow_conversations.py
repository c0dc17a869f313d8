"""Measures posts with a signal, output and requests on three nodes. Checks the results, and prints the figures as Markdown."""

from __future__ import annotations

import argparse
import math
import platform
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

import client_loads
import conversation_asks
import conversation_floods
import conversation_messages
import conversation_output
import jobboard
import servers
from conversation_cluster import Settings
from nodes import Failure

#: With their default numbers of rounds.
PARTS: dict[str, tuple[Callable[[Settings], None], int]] = {
    "messages": (conversation_messages.messages, 1),
    "latency": (conversation_output.latency, 3),
    "rate": (conversation_output.rate, 3),
    "ask": (conversation_asks.ask, 3),
    "flood": (conversation_floods.flood, 2),
}


def main() -> None:
    listing = "\n".join(f"  {name:10}{part.__doc__}" for name, (part, _) in PARTS.items())
    parser = argparse.ArgumentParser(
        prog="Benchmarks/conversations", description=__doc__, epilog=f"parts, of 2 to 4 minutes each:\n{listing}",
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("part", choices=PARTS)
    parser.add_argument("--rounds", type=int, help="each on fresh servers (default: 1 for messages, 2 for flood, otherwise 3)")
    parser.add_argument("--scale", type=float, default=1, help="multiplies the messages, values, asks or seconds (default: 1)")
    options = parser.parse_args()
    part, rounds = PARTS[options.part]
    rounds = rounds if options.rounds is None else options.rounds
    if rounds < 1 or not 0 < options.scale < math.inf:
        parser.error("--rounds and --scale must be above 0")
    try:
        with tempfile.TemporaryDirectory(prefix="jobboard-conversations-") as folder:
            load, go = client_loads.build_go(Path(folder), "./conversations")
            print(f"{servers.hardware()}\nPython {platform.python_version()}, {go}; --rounds {rounds} --scale {options.scale:g}.")
            part(Settings(load, rounds, options.scale))
    except (Failure, OSError, subprocess.SubprocessError, jobboard.JobboardError) as error:
        sys.exit(f"conversations: {error}")
    except KeyboardInterrupt:
        sys.exit(130)


if __name__ == "__main__":
    main()
