"""A look-up doesn't silently miss a key of a step's result that JSON has turned into text."""

import json
import operator

import pytest
from jobboard import current
from jobboard.errors import InvalidArgument


def test_a_look_up_of_the_old_key_raises_in_every_run(app, job_board):
    @app.task(max_failures=1)
    def price():
        result = current().step("prices", lambda: [{"by id": {7: 20, None: 1}, "by name": {"ink": 3}}])[0]
        prices = result["by id"]
        for look_up in prices.get, prices.pop, prices.setdefault, prices.__contains__, lambda key: operator.getitem(prices, key):
            for key in 7, None:
                with pytest.raises(InvalidArgument, match=f"has the key '{json.dumps(key)}', not {key}; .*returns="):
                    look_up(key)
        assert prices == {"7": 20, "null": 1} and (prices.get(8, 0), prices["7"], 8 in prices) == (0, 20, False)
        assert type(result) is type(result["by name"]) is dict
        assert current().step("typed", lambda: {7: 20}, returns=dict[int, int])[7] == 20
        current().sleep("replay", 0.001)
        return prices

    handle = price.post()
    job_board.run_until_idle(app, skip_sleeps=True)
    assert handle.result(0) == {"7": 20, "null": 1}


def test_the_job_is_held_for_other_code(app, job_board, direct):
    direct.configure(first_backoff="1h", longest_backoff="1h")
    handle = app.task(name="price")(lambda: current().step("prices", lambda: {7: 20}).get(7, 0)).post()
    job_board.run_until_idle(app)
    assert "has the key '7', not 7" in direct.get(handle).held.reason
