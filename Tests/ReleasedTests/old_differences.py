"""The tests of releases that don't pass today, and why."""

from typing import NamedTuple

BREAK = "KNOWN BREAK"  # A program of that release no longer works. Fix it, and remove the row.
PRIVATE = "private"  # The test uses names or files that were never promised.
ALLOWED = "allowed"  # Docs/Compatibility.md allows the change, such as another wording or a new key.
SKIPPED = "skipped"  # The release skips it too.


class Difference(NamedTuple):
    release: str
    #: The start of the ids of its tests, after `Tests/`. None of them may pass.
    tests: str
    #: A part of the error's text, so that the row hides no other failure.
    symptom: str
    kind: str
    reason: str

    def covers(self, test):
        return test.startswith(f"Tests/{self.tests}")


DIFFERENCES = [
]


def explanation(rows, test, detail):
    # pytest also quotes the test's source, and marks the error's own lines.
    error = "\n".join(line for line in detail.splitlines() if line.startswith("E ")) or detail
    return next((row for row in rows if row.covers(test) and row.symptom in error), None)


def unexplained(rows, outcomes):
    return [test for test, (outcome, detail) in outcomes.items() if outcome != "passed" and not explanation(rows, test, detail)]


def problems(rows, outcomes):
    """What fails the proof, given the rows and outcomes of one suite."""
    found = [f"UNEXPLAINED: {test} {outcomes[test][0]}\n{outcomes[test][1][-3000:]}" for test in unexplained(rows, outcomes)]
    for row in rows:
        covered = {outcome for test, (outcome, _) in outcomes.items() if row.covers(test)}
        if not covered or "passed" in covered:
            found.append(f"OUTDATED: {row.tests} is listed as a difference, but {'passes' if covered else 'does not exist'}")
    if not any(outcome == "passed" for outcome, _ in outcomes.values()):
        found.append("EMPTY: no test passed")
    return found
