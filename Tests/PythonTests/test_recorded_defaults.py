"""Jobs that the package of 0.6.0 has left. It sent defaults of models that are left out today."""

import pytest
from jobboard import NewJob
from jobboard._core import digests, omissions
from jobboard._replay.sent_defaults import SentDefaults
from jobboard.models import Step
from ReleasedTests.releases import commit_of, unpack

PROGRAM = """
    import os, sys, jobboard, pydantic
    from jobboard import Call, Sleep, current

    IS_OLD = jobboard.__version__ == "0.6.0"
    assert IS_OLD == ("STRICT" in os.environ)
    app = jobboard.App(convert=True, **({"strict": True} if os.environ.get("STRICT") else {}))
    CHILDREN = os.environ["JOBBOARD_BOARD"] + ".children"

    class Zone(pydantic.BaseModel):
        code: int
        name: str = os.environ.get("NO_SUCH_ZONE", "eu")
        is_remote: bool = False

    class Login(pydantic.BaseModel):
        __jobboard_defaults__ = "omit"
        user: str = "shop"

    class Parcel(pydantic.BaseModel):
        id: int
        note: str | None = None
        weight: float = 1.0
        currency: str = os.environ.get("NO_SUCH_CURRENCY", "EUR")
        api_key: str = os.environ.get("NO_SUCH_KEY", "hidden")
        zone: Zone = Zone(code=1)
        depot: str = pydantic.Field(default_factory=lambda: "north")

    @app.on_post
    def tag(post):
        if post.name == "ship":
            post.details = {**post.details, "tenant": 7}

    @app.task(board=CHILDREN)
    def ship(parcels: list[Parcel], login: Login, tenant: int = 0) -> int:
        return parcels[0].id

    def jobs(*ids):
        # Each version lists them in its own order, as runs do with a set. Only the odd ones end.
        ids = ids if IS_OLD else ids[::-1]
        return ids, [ship.using(delay=0 if n % 2 else 3600).job([Parcel(id=n), Parcel(id=0, note="a")], Login()) for n in ids]

    def after_upgrade(result):
        current().wait_for("upgraded")
        return result

    @app.task
    def single():
        return after_upgrade(current().call("ship", jobs(1)[1][0]))

    @app.task
    def several():
        ids, children = jobs(1, 3, 5)
        return after_upgrade(sorted(zip(ids, current().call_all("ship", children))))

    @app.task
    def races():
        winners = []
        for pair in (1, 2), (4, 3):
            ids, children = jobs(*pair)
            index, result = current().first("ship", *map(Call, children), Sleep(3600))
            winners.append([ids[index], result])
        return after_upgrade(winners)

    if sys.argv[1] == "repeat":
        for options, key in ({"uuid": sys.argv[2]}, None), ({}, sys.argv[2]), ({"key": "k"}, None):
            try:
                (job,) = app.client.post_many([ship.using(**options).job([Parcel(id=1)], Login())], idempotency_key=key)
                print("answer:", "duplicate" if job.duplicate else "posted")
            except jobboard.JobboardError as error:
                print("answer:", error.code)
    else:
        jobboard.Worker(app, app.boards if sys.argv[1] == "all" else app.boards[:1], until_idle=0).run()
"""


@pytest.fixture(scope="module")
def release(tmp_path_factory):
    folder = tmp_path_factory.mktemp("release")
    unpack(commit_of("0.6.0"), folder, "Clients/python/jobboard")
    return str(folder / "Clients/python")


def run(project, *arguments, **variables):
    project.write("shop.py", PROGRAM)
    status, output = project.run("shop.py", *arguments, **variables)
    assert status == 0, output
    return output


@pytest.mark.long
@pytest.mark.parametrize("strict", ["", "1"])
@pytest.mark.parametrize("served", ["all", "parents"])
def test_recorded_children_get_their_own_results(project, release, direct, strict, served):
    parents = [direct.post(name) for name in ("single", "several", "races")]
    run(project, served, PYTHONPATH=release, STRICT=strict)
    assert all(direct.get(parent).suspended for parent in parents)
    children = direct.using(board=f"{direct.board}.children")
    sent = next(iter(children.jobs(state=["unclaimed", "trashed"]))).details["parcels"][0]
    assert (sent["currency"], "weight" in sent) == ("EUR", bool(strict))
    for parent in parents:
        direct.signal(parent, "upgraded")
    assert "matches no recorded child" not in run(project, "all")
    assert [direct.get(parent).result for parent in parents] == [1, [[1, 1], [3, 3], [5, 5]], [[1, 1], [3, 3]]]
    assert len(list(children.jobs(state=["unclaimed", "complete", "trashed"]))) == 8


@pytest.mark.long
def test_a_repeated_post_is_refused_or_meets_its_key_and_is_never_doubled(project, release, direct):
    name = direct.post("any").uuid[:-12] + "0" * 12
    assert run(project, "repeat", name, PYTHONPATH=release, STRICT="1").count("answer: posted") == 3
    answers = [line for line in run(project, "repeat", name).splitlines() if line.startswith("answer")]
    assert answers == ["answer: duplicate", "answer: idempotency_key_reused", "answer: duplicate"]
    assert direct.using(board=f"{direct.board}.children").count() == 3


def child(number, sent=()):
    """It has 30 unset fields."""
    defaults = {f"f{index}": index for index in range(30)}
    details = omissions.noted({"id": number} | {name: defaults[name] for name in sent}, {"id": number} | defaults)
    return NewJob("ship", details)._with(_omissions=tuple(omissions.find(details)))


def recorded(jobs):
    fields = {"kind": "child", "state": "pending", "started_on": "2027-01-01T00:00:00Z"}
    return [Step.from_json(fields | {"name": f"ship[{n}]", "digest": digests.of_child(job)}) for n, job in enumerate(jobs)]


def test_a_long_list_needs_one_search_and_a_changed_one_a_bounded_number(monkeypatch):
    steps, tries = recorded(child(number, ["f7", "f21"]) for number in range(300)), []
    monkeypatch.setattr(digests, "with_defaults", lambda *each, real=digests.with_defaults: tries.append(1) or real(*each))
    found = SentDefaults(steps, ()).as_recorded("ship", [child(number) for number in range(300)])
    assert list(map(digests.of_child, found)) == [step.digest for step in steps] and len(tries) < 1324
    found = SentDefaults(steps, ()).as_recorded("ship", [child(-number) for number in range(1, 300)])
    assert not any(job._digest for job in found) and len(tries) < 35_000
