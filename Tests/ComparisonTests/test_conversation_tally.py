"""The verdict of Benchmarks/conversations messages."""

import sys
from pathlib import Path

import pytest

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[2] / "Benchmarks/Python"))

from conversation_tally import Chat, Tally, tally  # noqa: E402


@pytest.mark.parametrize(
    ("first", "second", "expected"),
    [
        ([0, 1], [2], Tally(lost=0, doubled=0, out_of_order=0, successors=0)),
        ([0], [1, 2], Tally(lost=0, doubled=0, out_of_order=0, successors=1)),
        ([0], [2], Tally(lost=1, doubled=0, out_of_order=0, successors=0)),
        ([0, 1], [], Tally(lost=1, doubled=0, out_of_order=0, successors=0)),
        ([0, 1], [1, 2], Tally(lost=0, doubled=1, out_of_order=0, successors=1)),
        ([0, 0], [2], Tally(lost=1, doubled=1, out_of_order=0, successors=0)),
        ([0, 1, 2], [9], Tally(lost=0, doubled=1, out_of_order=0, successors=0)),
        ([0, 2], [1], Tally(lost=0, doubled=0, out_of_order=1, successors=1)),
    ],
)
def test_each_message_must_be_in_one_result_and_in_its_chats_order(first: list[int], second: list[int], expected: Tally) -> None:
    chats = [Chat("a", "one", first), Chat("c", "other", [3]), Chat("b", "one", second)]
    assert tally(["a", "a", "b", "c"], chats) == expected
