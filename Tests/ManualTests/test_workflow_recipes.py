"""Runs the code of Docs/WorkflowRecipes.md against a real node."""

import re
from pathlib import Path
from types import SimpleNamespace

import jobboard
import pytest

PAGE = Path(__file__).parents[2] / "Docs/WorkflowRecipes.md"
INTERRUPTED = 13


@pytest.fixture
def job_board(timed_job_board):
    return timed_job_board


@pytest.fixture
def page(job_board):
    """What the page defines. Its calls to the outside are collected in `effects`."""
    effects = []
    names = {"jobboard": jobboard, "app": jobboard.App(), "effects": effects, "__name__": "recipes"}
    payments = {}

    def charge(id, idempotency_key):
        payments[idempotency_key] = id
        effects.append(("charge", id))
        if id == INTERRUPTED:
            raise jobboard.Reject("the answer is lost")

    names |= {"charge": charge, "refund_if_charged": lambda key: effects.append(("refund", payments[key]))}
    names["ask"] = lambda action, reply_with: effects.append(("ask", action, reply_with))
    for name in ("publish", "send_sms", "send_mail", "perform"):
        names[name] = lambda value, name=name: effects.append((name, value))
    exec("\n".join(re.findall(r"(?s)```python\n(.*?)```", PAGE.read_text())), names)
    return SimpleNamespace(**names)


def test_a_race_has_one_winner(page, job_board):
    approved, refused = page.review.post(1), page.review.post(2)
    job_board.run_until_idle(page.app)
    for job, first, second in ((approved, "approve", "refuse"), (refused, "refuse", "approve")):
        job.signal(first, "ann")
        job.signal(second, "bob")
    ignored = page.review.post(3)
    job_board.advance(page.app, "4d")
    assert [job.result(timeout=0) for job in (approved, refused, ignored)] == ["approved by ann", "refused by ann", "no answer"]


def test_a_workflow_ends_before_its_deadline(page, job_board):
    job = page.order_within_a_week.post(7)
    job_board.run_until_idle(page.app)
    job_board.client.signal_by_key("order:7", "packed")
    job_board.run_until_idle(page.app)
    assert (job.result(timeout=0), page.effects) == ("shipped", [("charge", 7)])


def test_a_workflow_is_compensated_at_its_deadline(page, job_board):
    job = page.order_within_a_week.post(7)
    job_board.advance(page.app, "8d")
    assert (job.result(timeout=0), page.effects) == ("too late", [("charge", 7), ("refund", 7)])


def test_a_late_answer_does_not_approve_the_next_action(page, job_board):
    job = page.ask_first.post(["delete", "archive", "mail"])
    job_board.advance(page.app, "25h")
    job.signal("answer 0", True)
    job_board.advance(page.app, "24h")
    job.signal("answer 2", True)
    job_board.run_until_idle(page.app)
    assert (job.result(timeout=0), [effect for effect in page.effects if effect[0] == "perform"]) == (None, [("perform", "mail")])


def test_a_signal_starts_a_job_that_keeps_all_later_ones(page, job_board):
    for payment in (1, 2, 2, 3):
        page.deposit("ann", payment * 10, f"payment-{payment}")
    job_board.run_until_idle(page.app)
    page.deposit("ann", 40, "payment-4")
    job_board.run_until_idle(page.app)
    assert [balance for _, balance in page.effects] == [10, 30, 60, 100]
    (job,) = job_board.client.jobs()
    assert len(job_board.client.get(job.uuid).steps) == 1


def test_only_a_charged_order_is_refunded(page, job_board):
    charged = page.order.post(1)
    job_board.run_until_idle(page.app)
    page.order.post(2).cancel()
    charged.cancel()
    job_board.run_until_idle(page.app)
    assert page.effects == [("charge", 1), ("refund", 1)]


def test_a_charge_that_was_not_recorded_is_refunded_too(page, job_board):
    page.order.post(INTERRUPTED)
    job_board.run_until_idle(page.app)
    assert page.effects == [("charge", INTERRUPTED), ("refund", INTERRUPTED)]


def test_a_job_keeps_the_path_that_it_has_passed(page, job_board):
    before = jobboard.App()

    @before.task(name=page.sign_up.name)
    def sign_up(id):
        jobboard.current().step("mail", lambda: page.send_mail(id))
        jobboard.current().wait_for("confirmed")

    old = sign_up.post(1)
    job_board.run_until_idle(before)
    jobs = [old, page.sign_up.post(2)]
    for job in jobs:
        job.signal("confirmed")
    job_board.run_until_idle(page.app)
    assert [job.result(timeout=0) for job in jobs] == [None, None]
    assert page.effects == [("send_mail", 1), ("send_sms", 2)]
