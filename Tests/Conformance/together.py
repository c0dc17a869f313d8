"""Runs a test for all selected languages at once, so that they share its waits and its faults."""

import inspect
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

from Conformance.board import Board
from Conformance.driver import Driver


def together(scenario):
    """Makes a test of a function that takes `start`, and then fixtures.

    `start(cluster, …)` gives a driver of the language on a new board. The function may yield a fault: a function that is called
    once when all languages have got that far. The first language's test runs them all, and each reports its own outcome.
    """
    failures = {}
    fixtures = list(inspect.signature(scenario).parameters)[1:]

    def test(request, language):
        if language not in failures:
            name = request.node.nodeid.partition("[")[0]
            selected = [item.callspec.params["language"] for item in request.session.items if item.nodeid.startswith(f"{name}[")]
            arguments = [request.getfixturevalue(name) for name in fixtures]
            failures.update(_run({each: _part(scenario, each, arguments) for each in selected}))
        if failures[language] is not None:
            raise failures[language]

    test.__doc__ = scenario.__doc__
    return test


def _part(scenario, language, arguments):
    with ExitStack() as stack:

        def start(cluster, **options):
            return stack.enter_context(Driver(language, Board(cluster), **options))

        start.language = language
        yield from scenario(start, *arguments) or ()


def _run(parts):
    failures = {}
    with ThreadPoolExecutor(len(parts)) as threads, ExitStack() as stack:
        for part in parts.values():
            stack.callback(part.close)
        while parts:
            steps = {language: threads.submit(next, part, None) for language, part in parts.items()}
            for language, step in steps.items():
                if step.exception() is not None or step.result() is None:
                    failures[language] = step.exception()
                    del parts[language]
            if parts:
                steps[next(iter(parts))].result()()
    return failures
