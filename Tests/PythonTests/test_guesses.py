"""A program that says what it means is not guessed at."""

import importlib
import inspect
import os
import pkgutil
import socket
import subprocess
import sys

import pydantic
import pytest
from jobboard import Call, Sleep, WaitFor, _guesses, current
from support import HOUR


class Guessed(pydantic.BaseModel):
    cents: int
    currency: str = os.environ.get("NO_SUCH_CURRENCY", "EUR")


class Sent(Guessed):
    __jobboard_defaults__ = "send"


class Omitted(Guessed):
    __jobboard_defaults__ = "omit"


@pytest.fixture
def guesses(monkeypatch):
    """The modules whose functions have been called."""
    reached = set()

    def watched(name, function):
        return lambda *args, **kwargs: (reached.add(name), function(*args, **kwargs))[1]

    for found in pkgutil.iter_modules(_guesses.__path__):
        module = importlib.import_module(f"{_guesses.__name__}.{found.name}")
        for name, value in vars(module).copy().items():
            if name[0] != "_" and inspect.isfunction(inspect.unwrap(value)) and value.__module__ == module.__name__:
                monkeypatch.setattr(module, name, watched(found.name, value))
    return reached


def test_a_coroutine_with_the_explicit_forms_reaches_no_guess(app, job_board, guesses):
    @app.task(convert=True)
    async def price(sent: Sent, omitted: Omitted) -> int:
        return sent.cents + omitted.cents

    @app.task
    async def order():
        run = current()
        jobs = [price.job(Sent(cents=cents), Omitted(cents=1)) for cents in (1, 2)]
        await run.aversion("prices")
        prices = await run.acall_all("prices", jobs)
        await run.astep("note", lambda: 1)
        return prices, await run.afirst("reply", WaitFor("no"), Sleep(HOUR), Call(jobs[0]))

    handle = order.post()
    job_board.run_until_idle(app)
    assert (handle.result(0), guesses) == ([[2, 3], [2, 2]], set())


def test_a_function_with_the_explicit_forms_is_only_searched_for_threads(app, job_board, guesses):
    @app.task(convert=True)
    def order(price: Sent) -> int:
        current().step("note", lambda: price, returns=Sent)
        return current().first("reply", WaitFor("no"), Sleep(0))[0]

    handle = order.post(Sent(cents=1))
    job_board.run_until_idle(app)
    assert (handle.result(0), guesses) == (1, {"threads"})


def test_only_what_startup_takes_after_the_snapshot_counts_as_held():
    with socket.create_server(("127.0.0.1", 0)) as server:
        program = f"""
import atexit, threading
from jobboard._guesses import startup
threading.Thread(target=threading.Event().wait, name="early", daemon=True).start()
atexit.register(int)
early = startup.Snapshot()
print(startup.early_threads(early), startup.held_resource(early, set()), startup.held_resource(early, {{{server.fileno()}}}))
atexit.register(str)
print(startup.held_resource(early, set()))
"""
        output = subprocess.check_output([sys.executable, "-c", program], pass_fds=[server.fileno()], text=True)
    assert output == "['early'] None a listening socket\nan atexit handler (str)\n"
