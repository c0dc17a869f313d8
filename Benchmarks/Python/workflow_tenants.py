"""Measures many customers on one board, on three nodes. Checks the results, and prints the figures as Markdown."""

from __future__ import annotations

import platform

import jobboard
import servers
import tenant_cost
import tenant_limit
import tenant_wait
from conversation_cluster import Part, chosen_part

#: With their default numbers of rounds.
PARTS: dict[str, tuple[Part, int]] = {
    "limit": (tenant_limit.limit, 1),
    "wait": (tenant_wait.wait, 3),
    "cost": (tenant_cost.cost, 5),
}


def main() -> None:
    part, settings = chosen_part("Benchmarks/tenants", __doc__, PARTS, "groups, policies, jobs and seconds")
    with servers.exit_on_failure("tenants", jobboard.JobboardError):
        print(f"{servers.hardware()}\nPython {platform.python_version()}; {settings}.")
        part(settings)


if __name__ == "__main__":
    main()
