from __future__ import annotations

from collections.abc import Iterable

from jobboard.models import GroupPolicy


class Patterns:
    """Finds a group's policy without a look at each, since a board can have thousands."""

    def __init__(self, policies: Iterable[GroupPolicy]) -> None:
        self._policies = {policy.pattern: policy for policy in policies}
        self._prefix_lengths = sorted({len(pattern) - 1 for pattern in self._policies if pattern.endswith("*")}, reverse=True)

    def find(self, group: str) -> GroupPolicy | None:
        """The one with the group's own name, or else with its longest prefix."""
        found = self._policies.get(group)
        for length in self._prefix_lengths:
            found = found or self._policies.get(f"{group[:length]}*")
        return found
