"""JSON would turn a dict's key 7 into "7", and the look-up would miss it."""

import jobboard
import pytest
from jobboard.errors import InvalidArgument


@pytest.mark.parametrize("convert", [False, True])
@pytest.mark.parametrize("prices", [{7: 20}, [({"a": {-1.5e30: 20}},)], {None: 20}, {True: 20}])
def test_a_post_is_refused(app, direct, convert, prices):
    total = app.task(name="total", convert=convert)(lambda prices: None)
    with pytest.raises(InvalidArgument, match=r"arguments of total has a key of type .*; use text keys, or annotate"):
        total.post(prices)
    assert direct.count() == 0


def test_text_keys_annotated_keys_and_plain_details_are_taken(app, job_board, direct):
    @app.task(convert=True)
    def typed(prices: dict[int, int]):
        return prices[7]

    plain = app.task(name="plain")(lambda prices, pair: prices["7"] + sum(pair))
    handles = [typed.post({7: 20}), plain.post({"7": 17}, (1, 2))]
    job_board.run_until_idle(app)
    assert [handle.result(0) for handle in handles] == [20, 20]
    assert direct.post("other", {7: 20}).details == {"7": 20}


def test_a_checkpoint_is_refused(app, job_board, direct):
    handle = app.task(name="sync", max_failures=1)(lambda: jobboard.current().save_checkpoint({7: "done"})).post()
    job_board.run_until_idle(app)
    assert "the checkpoint has a key of type int" in direct.get(handle).last_failure


def test_a_signal_is_refused(direct):
    job = direct.post("order")
    with pytest.raises(InvalidArgument, match="signal's value has a key of type int"):
        direct.signal(job, "prices", {7: 20})
    assert not direct.get(job).signals
