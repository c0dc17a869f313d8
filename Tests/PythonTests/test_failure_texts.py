"""The first line of a failure names its cause, and no failure controls the terminal that shows it."""

import builtins
import logging

import pytest
from jobboard._core import failure_texts
from jobboard._worker import logs
from jobboard.errors import JobFailed


def test_the_error_comes_first_and_the_stack_after_it(app, job_board, direct):
    @app.task(max_failures=1)
    def fail():
        raise ValueError("no paper\nin tray 2")

    handle = fail.post()
    job_board.run_until_idle(app)
    failure = direct.get(handle).last_failure
    assert failure.startswith("ValueError: no paper\nTraceback") and "in fail\n" in failure and "in tray 2" in failure
    with pytest.raises(JobFailed, match=r"trash: ValueError: no paper$"):
        handle.result(0)


@pytest.mark.parametrize(
    ("failure", "cause"),
    [
        ("TypeError: no paper\n    at print (print.ts:1:1)", "TypeError: no paper"),
        ('Traceback (most recent call last):\n  File "a.py", line 1\nOSError: no paper\n  see the manual\n', "OSError: no paper"),
        ("no \x1b[2Jpaper", r"no \x1b[2Jpaper"),
    ],
)
def test_a_caller_gets_the_cause_from_any_writer(app, direct, failure, cause):
    direct.trash(job := direct.claim(direct.post("print")), failure)
    with pytest.raises(JobFailed) as raised:
        app.handle(job.uuid).result(0)
    assert str(raised.value).endswith(f"trash: {cause}") and raised.value.details["failure"] == failure


@pytest.mark.parametrize("size", range(1021, 1025))
def test_the_end_of_a_long_traceback_is_told_from_an_excerpt_that_has_its_first_line(size):
    stack = '  File "a.py", line 1, in print\n' * 99 + "OSError: no paper\n"
    for shift in range(32):
        assert failure_texts.cause((stack + " " * shift)[-size:]) == "OSError: no paper"
    for first, rest in ("Jam: in tray 2", stack), ("Error", "\n    at print (a.js:1)" * 99), ("no paper", "\nno ink" * 999):
        assert failure_texts.cause(f"{first}\n{rest[len(first) + 1 - size :]}") == first


@pytest.mark.skipif(not hasattr(builtins, "ExceptionGroup"), reason="needs Python 3.11")
def test_a_group_names_its_first_error():
    text = failure_texts.of_error(builtins.ExceptionGroup("parts", [KeyError(7)]), None)
    assert failure_texts.cause(text) == "ExceptionGroup: parts (1 sub-exception): KeyError: 7"


def test_escapes_reach_no_log(app, job_board, caplog):
    text = "\x1b]0;title\x07\r\x9b2J\u202e"

    @app.task(max_failures=1)
    def fail():
        raise ValueError(text)

    fail.post()
    job_board.run_until_idle(app)
    for name in "jobboard", "jobboard.worker":
        logging.getLogger(name).warning("%s", text)
    # The handler of the test stands for a program's own.
    assert caplog.text.count(r"\x1b]0;title\x07\r\x9b2J\u202e") == 3 and "\x9b" not in caplog.text
    of_task = logging.makeLogRecord({"name": "shop", "msg": text})
    assert logs.handler().format(of_task).isprintable()
