"""A task whose key is a constant doesn't answer one post with the job of other arguments."""

import itertools

import pytest
from Conformance.board import Board, do, flow, job
from Conformance.differences import differs
from Conformance.driver import LANGUAGES, Driver
from Conformance.together import together

KEYED = [language for language in LANGUAGES if not differs(language, "gives tasks no key")]


def report(value, **options):
    return job("report", options, value=value)


def keyed(start, node):
    if start.language not in KEYED:
        pytest.skip("its tasks have no options")
    return start(node)


@together
def test_other_arguments_are_refused_unless_the_post_says_same(start, node):
    client = keyed(start, node)
    holder = [{"uuid": client.post(report(7)), "duplicate": True}]
    assert client.ask("post", jobs=[report(7)]) == client.ask("post", jobs=[report(8, on_conflict="same")]) == holder
    for jobs in ([report(8)], [job("echo"), report(8)]):
        error = client.refusal("post", jobs=jobs)
        assert (error.code, error.outcome) == ("duplicate", "not_applied") and "same" in error.message.lower()
    assert len(client.board.posts()) == 1


@together
def test_such_a_job_is_no_child_or_follow_up_unless_it_says_same(start, node):
    worker = keyed(start, node).work()
    board, once = worker.board, {"max_failures": 1}
    for new in (flow(do("call", "child", job=report(7)), **once), job("follow", once, jobs=[report(7)])):
        assert "same" in board.trashed(worker.post(new))["last_failure"].lower()
    assert len(board.posts()) == 2
    assert board.complete(worker.post(job("follow", jobs=[report(7, on_conflict="same")])))["follow_ups"]


@pytest.mark.parametrize(("first", "second"), itertools.pairwise((*KEYED, KEYED[0])))
def test_mixed_arguments_are_compared_by_their_values(node, first, second):
    board = Board(node)
    with Driver(first, board) as one, Driver(second, board) as other:
        uuid = one.post(report({"id": 2**53 + 1, "by": "<Zo\u00eb>"}))
        assert other.post(report({"by": "<Zo\u00eb>", "id": 2**53 + 1})) == uuid
        assert other.refusal("post", jobs=[report({"id": 2**53, "by": "<Zo\u00eb>"})]).code == "duplicate"
