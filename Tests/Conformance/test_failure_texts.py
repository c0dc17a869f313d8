"""A failure's first line has its type and message, and each library reads that line, whichever has written it."""

import itertools
import re

import pytest
from Conformance.board import HOUR_MS, TIMEOUT, Board, do, flow, job
from Conformance.driver import LANGUAGES, Driver
from Conformance.together import together

CAUSE = "Declined: boom"
#: All but the cause names the file "shop".
TEXTS = [
    f"{CAUSE}\n    at charge (file:///shop.js:7:9)\n    at async run (file:///shop.js:9:3)",
    f'{CAUSE}\nTraceback (most recent call last):\n  File "shop.py", line 7, in charge\nshop.{CAUSE}',
    # More than a caller's step keeps.
    CAUSE + "\n    at charge (file:///shop.js:7:9)" * 100,
    f"{CAUSE}\n\ngoroutine 7 [running]:\nshop.charge()\n\t/shop.go:7 +0x1d",
    # As Python's workers of 0.6.0 have stored it.
    f'Traceback (most recent call last):\n  File "shop.py", line 7, in charge\n{CAUSE}\n  a note of shop\n',
    # What format 6 has kept of a longer one.
    ('  File "shop.py", line 7, in charge\n' * 100 + f"{CAUSE}\n")[-1024:],
]


def written(worker, how="error"):
    return worker.board.trashed(worker.post(job("fail", {"max_failures": 1}, how=how, times=1)))["last_failure"]


def read(driver, texts):
    """For each text, what a caller and what `result` say of a child that has failed with it."""
    board, child = driver.board, {"name": "pay", "kind": "child", "job": job("echo")}
    record = {"action": "record", "strict": True, "steps": [child]}
    callers = [board.post_after(flow(do("call", "pay", job=job("echo"))), record) for _ in texts]
    children = [board.steps(uuid)["pay"]["child"]["uuid"] for uuid in callers]
    for uuid, text in zip(children, texts, strict=True):
        board.ask(f"jobs/{uuid}/claim", {"who": "judge", "lease_ms": HOUR_MS})
        board.ask(f"jobs/{uuid}/trash", {"who": "judge", "reason": text})
    driver.work()
    for caller, uuid in zip(callers, children, strict=True):
        yield board.trashed(caller)["last_failure"].partition("\n")[0]
        yield driver.refusal("result", uuid=uuid, timeout_ms=TIMEOUT * 1000).message


@pytest.mark.parametrize("how", ["error", "panic"])
def test_a_failure_begins_with_its_cause(worker, how):
    assert re.fullmatch(r"([\w.]+: )*boom", written(worker, how).partition("\n")[0])


@together
def test_a_failure_is_read_by_its_cause(start, node):
    for message in read(start(node), TEXTS):
        assert CAUSE in message and "shop" not in message and "Traceback" not in message


@pytest.mark.parametrize(("writer", "reader"), itertools.pairwise((*LANGUAGES, LANGUAGES[0])))
def test_mixed_failure(node, writer, reader):
    with Driver(writer, Board(node)) as driver:
        text = written(driver.work())
    with Driver(reader, Board(node)) as driver:
        for message in read(driver, [text]):
            assert text.partition("\n")[0] in message and "\n" not in message
