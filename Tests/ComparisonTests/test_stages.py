"""How Benchmarks/stages reads Callgrind's output and assigns it to stages."""

import re
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "Benchmarks"))

from Comparison.callgrind import read_costs  # noqa: E402
from Comparison.stages import OTHER, STAGES, TIMERS, stage_of  # noqa: E402

PROFILE = """events: Ir
fn=(1) CommandValidator.check(_:)'Engine.takeWrite(_:)
10 40
+1 2
cfn=(2) malloc'CommandValidator.check(_:)'Engine.takeWrite(_:)
calls=3 7
* 90
fn=(2)
7 90
fn=(3) Engine.takeWrite(_:)'2
5 8
"""


def test_a_call_counts_once_and_the_runtime_counts_for_its_caller(tmp_path):
    (tmp_path / "out").write_text(PROFILE)
    costs = read_costs(tmp_path / "out", stage_of).per(2)
    assert costs.instructions == {("validate", "CommandValidator.check(_:)"): 66, ("admit", "Engine.takeWrite(_:)"): 4}
    assert costs.total("validate") == [66, 1.5]
    assert costs.total("validate", "admit") == [70, 1.5]


def test_the_innermost_stage_wins_except_under_a_timer():
    assert stage_of(["memcpy", "Replica.step(_:at:into:)", "Engine.step(taking:at:into:)"]) == "replicate"
    assert stage_of(["Replica.step(_:at:into:)", "Engine.tick()", "Engine.step(taking:at:into:)"]) == TIMERS
    assert stage_of(["main"]) == OTHER


def test_the_stages_name_types_that_exist():
    sources = "".join(path.read_text() for path in (ROOT / "Sources").rglob("*.swift"))
    declared = set(re.findall(r"(?:struct|class|enum|actor) (\w+)", sources))
    named = set(re.findall(r"(?:^|\|)([A-Z]\w+)\\\.", "|".join(STAGES.values())))
    assert len(named) > 10
    assert named - declared == {"SelectableEventLoop"}
