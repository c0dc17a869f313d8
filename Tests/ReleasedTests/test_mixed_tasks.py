"""Today's Python package and those of releases, as posters and as workers of the same tasks."""

import os
import subprocess
import sys

import pytest
from jobboard._nodes import TIMEOUT
from releases import ROOT, SINCE_0_3, commit_of, unpack

pytestmark = pytest.mark.long
SHOP = """
import os, sys, jobboard, pydantic

app = jobboard.App(convert=True)

class Money(pydantic.BaseModel):
    amount: int
    currency: str = os.environ["CURRENCY"]

class Patch(pydantic.BaseModel):
    id: int
    name: str | None = None
    active: bool = True
    currency: str = os.environ["CURRENCY"]

@app.task
def bill(money: Money):
    return money.currency

@app.task
def update(patch: Patch):
    return sorted(patch.model_fields_set)

def count(value):
    return [jobboard.current().checkpoint, jobboard.current().step("kept", lambda: "repeated")]

count.__annotations__ = {"value": int if os.environ["CURRENCY"] == "none" else str}
count = app.task(count)

if sys.argv[1] == "post":
    print(bill.post(Money(amount=100)).uuid, update.post(Patch(id=1, name="a")).uuid)
else:
    jobboard.Worker(app, until_idle=0).run()
"""


@pytest.fixture(scope="module")
def run(tmp_path_factory):
    packages, program = {"today": ROOT}, tmp_path_factory.mktemp("program") / "shop.py"
    program.write_text(SHOP)
    for release in (each.name for each in SINCE_0_3):
        packages[release] = tmp_path_factory.mktemp("package")
        try:
            unpack(commit_of(release), packages[release], "Clients/python")
        except subprocess.CalledProcessError:
            pytest.skip(f"this clone lacks release {release}")

    def run(release, role, currency):
        variables = os.environ | {"PYTHONPATH": str(packages[release] / "Clients/python"), "CURRENCY": currency}
        return subprocess.check_output([sys.executable, program, role], env=variables, text=True, timeout=TIMEOUT)

    return run


@pytest.mark.parametrize(
    ("poster", "worker", "currency", "fields"),
    [
        ("today", "today", "EUR", "id name"),
        ("today", "0.5.0", "EUR", "id name"),
        ("0.5.0", "today", "EUR", "id name"),
        ("today", "0.4.0", "EUR", "id name"),
        ("today", "0.3.0", "EUR", "id name"),
        # These two get what the poster's own workers got.
        ("0.3.0", "today", "EUR", "active currency id name"),
        ("0.4.0", "today", "JPY", "id name"),
    ],
)
def test_a_default_from_the_environment_arrives_and_an_update_stays_partial(job_board, run, poster, worker, currency, fields):
    bill, update = run(poster, "post", "EUR").split()
    run(worker, "work", "JPY")
    assert (job_board.client.get(bill).result, job_board.client.get(update).result) == (currency, fields.split())


@pytest.mark.parametrize("release", ["0.3.0", "0.4.0"])
def test_a_released_worker_finds_the_checkpoint_and_steps_beside_the_count_of_delays(job_board, run, release):
    client = job_board.client
    job = client.post("count", {"value": "a"}, max_failures=5, uuid="0192f0c1-2f7a-4c3e-9d7b-5a1e0b6c4d21")
    client.extend(claim := client.claim(job), checkpoint={"$steps": {"kept": "once"}, "$checkpoint": {"page": 3}})
    client.abandon(claim)
    run("today", "work", "none")
    assert "$misfit" in client.get(job).checkpoint
    client.change(job, not_before="2001-01-01T00:00:00Z")
    run(release, "work", "EUR")
    assert client.get(job).result == [{"page": 3}, "once"]
