"""Run it with `pytest` in this folder."""

import billing
from jobboard.testing import TestBoard
from subscription import app, subscription


def test_a_year_with_a_declined_card_and_a_cancel(timed_job_board: TestBoard) -> None:
    began = timed_job_board.now()
    handle = subscription.post("ada")
    timed_job_board.advance(app, "100d")
    assert len(billing.payments) == 4

    billing.declined.add("ada")
    timed_job_board.advance(app, "21d")
    assert (len(billing.payments), billing.mails) == (4, [("ada", "Please check your card")])

    billing.declined.clear()
    timed_job_board.advance(app, "239d")
    handle.signal("cancel")
    timed_job_board.advance(app, "5d")
    assert handle.result(timeout=0) == "cancelled in month 12"
    assert (len(billing.payments), billing.mails[1:]) == (12, [("ada", "Sorry to see you go")])
    assert (timed_job_board.now() - began).days == 365
