"""Judges the record of a program. It knows nothing of how the cluster or a library keeps the laws and rules in README.md."""

from Conformance.programs.conversations import Conversations, posted_signals
from Conformance.programs.deployments import Deployments
from Conformance.programs.evidence import Violation
from Conformance.programs.laws import Laws
from Conformance.programs.record import Record
from Conformance.programs.rules import Rules


def judge(record: Record) -> list[Violation]:
    parts = record.by_job() if record.plan.program.get("chat") else [record]
    found = [each for part in parts for kind in (Laws, Rules, Deployments, Conversations) for each in kind(part).violations()]
    # Any other fault can leave a job waiting.
    return [*found, *posted_signals(record)] or list(Laws(record).endings())
