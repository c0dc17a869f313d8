"""A search finds a task by its argument, or counts it as unreadable. The recipe for erasing a customer lists both kinds."""

import os
import re
from pathlib import Path

import pytest
from Harness.backups import Board

ROOT = Path(__file__).parents[2]
NAME = "José O'Neil"
#: Celery's headers repeat the arguments, but not the middle of long ones.
LONG = f"{'x' * 2000} {NAME} {'x' * 2000}"
OPAQUE = {"pickled": (LONG, {"serializer": "pickle"}), "zipped": (LONG, {"compression": "gzip"}), "large": (LONG * 300, {})}


def send_tasks(app):
    for name, (text, options) in {"plain": (LONG, {}), "other": ("Zoé", {}), **OPAQUE}.items():
        app.send_task(name, [text], **options)


def test_a_search(broker):
    send_tasks(broker.app())
    page = broker.board().page(f'details~"{NAME}"')
    assert ([job.name for job in page.jobs], page.unreadable) == (["plain"], len(OPAQUE))


@pytest.mark.long
def test_the_recipe_for_erasing_a_customer(broker):
    section = (ROOT / "Docs/JobRules.md").read_text().split("### Erasing every copy")[1]
    recipe = re.findall(r"(?s)```sh\n(.*?)```", section)[1].replace("ann@example.com", f'"{NAME}"')
    with Board().start() as node:
        url = node.url(1).replace("http", "jobboard")
        send_tasks(broker.app(broker_url=url, options={"prefix": ""}, task_default_queue="shop"))
        variables = {"PATH": f"{Path(node.program).parent}:{ROOT / 'Examples/Shell'}:{os.environ['PATH']}"}
        node.succeed("-ec", f"cd {node.folder}\n{recipe}", program="sh", variables=variables)
        lines = [line.split() for line in (node.folder / "copies.txt").read_text().splitlines()]
    assert {name: why for *_, why, name in lines} == {"plain": "shared", **dict.fromkeys(OPAQUE, "opaque")}
