"""Types the manual's recipe for erasing a customer, and searches the node's files afterwards."""

import os
import re
from pathlib import Path
from typing import Any

import jobboard
import pytest
from decompressed import files_with
from Harness.backups import Board
from jobboard import NewJob
from jobboard._nodes import TIMEOUT, wait_for

ROOT = Path(__file__).parents[2]
SECTION = (ROOT / "Docs/JobRules.md").read_text().split("### Erasing every copy")[1].split("\n## ")[0]
BY_TAG, FIND, ERASE = re.findall(r"(?s)```sh\n(.*?)```", SECTION)


def make_app(url: str) -> jobboard.App:
    app = jobboard.App("shop", urls=url, timeout=TIMEOUT)

    @app.task
    def echo(data: object) -> object:
        return data

    @app.task
    def refund(data: str) -> None:
        jobboard.current().post(echo, data)

    @app.task(on_trash=refund)
    def order(data: str) -> None:
        run = jobboard.current()
        run.call("mail", echo.using(board="mail").job(data))
        raise jobboard.Reject("out of stock")

    @app.task
    def account(data: str | None) -> None:
        if data is not None:
            jobboard.current().call("welcome", echo.job(data))
            jobboard.current().continue_with(None)

    @app.task
    def profile(number: int) -> str:
        return f"secret-{number}-profile"

    @app.task
    def report(number: int, is_continued: bool = False, kept: object = None) -> object:
        """It also calls a child for another customer."""
        if kept is not None:
            return kept
        children = [profile.using(tags=[f"customer:{each}"]).job(each) for each in (number, 9)]
        results = jobboard.current().call_all("profiles", children)
        return jobboard.current().continue_with(number, kept=results) if is_continued else None

    @app.task
    def newsletter(number: int) -> None:
        """The child's key is taken, so only this job's step links the two."""
        jobboard.current().call("profile", profile.using(key=f"profile:{number}").job(number))

    @app.task
    def collect() -> list[object]:
        return [parent.result for parent in jobboard.current().parents()]

    return app


def post_tagged(app: jobboard.App, number: int) -> dict[str, Any]:
    """Posts jobs whose descendants have their data. Returns the tasks with the customer's tag."""
    data = f"secret-{number}-data"
    own = {name: task.using(tags=[f"customer:{number}"]) for name, task in app.tasks.items()}
    own["order"].post(data)
    own["account"].post(data)
    app.client.cancel(own["echo"].using(delay="1h", on_trash=NewJob("echo", {"data": data})).post(data))
    return own


def post_for(app: jobboard.App, number: int, address: str) -> None:
    """Only one copy has the address, so the others must be found by their links."""
    tasks, own = app.tasks, post_tagged(app, number)
    tasks["report"].post(number)
    tasks["report"].post(number, is_continued=True)
    own["profile"].using(key=f"profile:{number}", key_for="1h").post(number)
    tasks["newsletter"].post(number)
    tasks["collect"].using(after=own["profile"].post(number)).post()
    own["profile"].using(group=f"batch:{number}").post(number)
    tasks["collect"].using(after_group=f"batch:{number}").post()
    tasks["echo"].post([address, f"secret-{number}-data"])


@pytest.mark.long
def test_the_recipe_erases_every_copy_and_no_job_of_another_customer() -> None:
    with Board().start() as node:
        app = make_app(node.url(1))
        boards = [app.client.using(board=name) for name in ("shop", "mail")]

        def type_in(commands: str) -> None:
            variables = {"PATH": f"{Path(node.program).parent}:{ROOT / 'Examples/Shell'}:{os.environ['PATH']}"}
            node.succeed("-ec", f"cd {node.folder}\n{commands}", program="sh", variables=variables)

        def stored() -> set[str]:
            return {job.uuid for board in boards for job in [*board.jobs(stored=True), *board.jobs(state="trashed")]}

        def work() -> set[str]:
            jobboard.Worker(app, boards=["shop", "mail"], ttl="1h", until_idle=0).run()
            assert [board.count() for board in boards] == [0, 0]
            complete = {job.uuid for board in boards for job in board.jobs(state="complete")}
            return wait_for(lambda: (found := stored()) >= complete and found, "the archive")

        post_for(app, 8, "bob@example.com")
        others = work()
        post_tagged(app, 6)["echo"].using(delay="1h").post("secret-6-data")
        jobboard.Worker(app, boards=["shop", "mail"], ttl="1h", until_idle=0).run()
        for board in ("shop", "mail"):
            type_in(f"export JOBBOARD_BOARD={board}\n{BY_TAG.replace('customer:7', 'customer:6')}")
        assert work() == others
        post_for(app, 7, "ann@example.com")
        work()
        others |= {job.uuid for job in app.client.jobs(stored=True, tag="customer:9")}
        type_in(FIND)
        lines = [line.split() for line in (node.folder / "copies.txt").read_text().splitlines()]
        shared = sorted(name for _, _, _, why, name in lines if why == "shared")
        assert shared == ["collect", "collect", "echo", "newsletter", "report", "report"]
        type_in(ERASE)
        assert stored() == others
        node.kill()
        assert [bool(files_with(b"secret-%d-" % number, node.folder / "n1")) for number in (6, 7, 8)] == [False, False, True]
