"""Runs the code of Docs/Conversations.md against a real node."""

import logging
import re
from pathlib import Path
from types import SimpleNamespace

import jobboard
import pytest

PAGE = Path(__file__).parents[2] / "Docs/Conversations.md"


@pytest.fixture
def page():
    failures = [OSError("the model is down")]

    def model(text):
        yield from text.split()
        logging.getLogger("shop").warning("said %s", text)
        if failures:
            raise failures.pop()

    names = {"jobboard": jobboard, "logging": logging, "app": jobboard.App(), "model": model, "__name__": "conversations"}
    exec("\n".join(re.findall(r"(?s)```python\n(.*?)```", PAGE.read_text())), names)
    yield SimpleNamespace(**names)
    logging.getLogger("shop").handlers.clear()


def test_the_chat_says_each_word_once_and_answers(page, timed_job_board):
    job = page.say(7, "hello there")
    assert page.say(7, "bye").uuid == job.uuid
    with pytest.raises(TimeoutError):
        job.ask("say", "now", idempotency_key="third", timeout=0)
    timed_job_board.advance(page.app, "1h")
    assert page.words(job) == ["hello", "there", "bye", "now"]
    assert page.say_and_wait(job, "now", "third") == "done"
    logged = [(entry.step, entry.attempt) for entry in job.logs()]
    assert logged == [("think 1", 1), ("think 1", 2), ("think 2", 1), ("think 3", 1)]
