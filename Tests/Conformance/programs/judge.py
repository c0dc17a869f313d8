"""Judges the record of a program. It knows nothing of how the cluster or a library keeps the laws and rules in README.md."""

from Conformance.programs.evidence import Violation
from Conformance.programs.laws import Laws
from Conformance.programs.record import Record
from Conformance.programs.rules import Rules


def judge(record: Record) -> list[Violation]:
    laws = Laws(record)
    # Any other fault can leave a job waiting.
    return [*laws.violations(), *Rules(record).violations()] or list(laws.endings())
