"""`convert=True`. All annotations in this file are texts."""

from __future__ import annotations

import enum
import math
from dataclasses import dataclass
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from typing import Annotated, Any
from uuid import UUID, uuid4

import jobboard
import pytest
from jobboard import errors
from pydantic import BaseModel, ConfigDict, Field, SecretBytes, SecretStr, field_serializer

DAY = date(2027, 1, 5)


class Size(enum.Enum):
    SMALL = "s"


@dataclass
class Line:
    size: Size
    price: Decimal
    note: Any = None


class Order(BaseModel):
    model_config = ConfigDict(strict=True)
    number: UUID = Field(alias="orderNumber")
    due: date
    lines: list[Line]


class Login(BaseModel):
    password: SecretStr


class Revealed(Login):
    @field_serializer("password", when_used="json")
    def reveal(self, password):
        return password.get_secret_value()


@pytest.fixture
def app(direct):
    direct.configure(first_backoff=0)
    return jobboard.App(convert=True)


def echo(app, name, annotation, received):
    def function(value):
        received.append(value)
        return value

    function.__annotations__ = {} if annotation is None else {"value": annotation, "return": annotation}
    return app.task(name=name)(function)


def test_values_arrive_as_they_were_posted_and_travel_as_plain_json(app, job_board):
    uuid, line, plain_line = uuid4(), Line(Size.SMALL, Decimal("1.10")), {"size": "s", "price": "1.10", "note": None}
    table = [
        ("Order", Order(orderNumber=uuid, due=DAY, lines=[line]), {"number": str(uuid), "due": str(DAY), "lines": [plain_line]}),
        ("datetime", datetime(2027, 1, 5, 9, tzinfo=timezone.utc), "2027-01-05T09:00:00Z"),
        ("timedelta | None", timedelta(hours=1), "PT1H"),
        ("dict[date, tuple[Line, set[int]]]", {DAY: (line, {1})}, {"2027-01-05": [plain_line, [1]]}),
        ("Revealed", Revealed(password="open"), {"password": "open"}),
        ("Line", Line(Size.SMALL, Decimal(1), "*" * 10), {"size": "s", "price": "1", "note": "*" * 10}),
        (None, {"a": [1]}, {"a": [1]}),
    ]
    received = []
    handles = [echo(app, f"t{row}", annotation, received).post(value) for row, (annotation, value, _) in enumerate(table)]
    assert [handle.job.details["value"] for handle in handles] == [plain for *_, plain in table]
    job_board.run_until_idle(app)
    assert received == [app.handle(handle.uuid).result(0) for handle in handles] == [value for _, value, _ in table]


def test_what_would_not_arrive_is_refused_by_the_post(app, direct):
    for row, (annotation, value, text) in enumerate(
        [
            ("Annotated[int, Field(gt=0)]", 0, "value: Input should be greater than 0"),
            ("list[Line]", [Line("huge", Decimal(1))], "value.0.size: Input should be 's'"),
            ("Login", Login(password="hunter2"), "value.password is a secret"),
            ("list[SecretBytes]", [SecretBytes(b"hunter2")], "value.0 is a secret"),
            ("dict[str, Any]", {"a": math.nan}, "value.a can't be encoded as JSON"),
            ("float", math.inf, "can't be encoded as JSON"),
            ("dict[str, Any]", {"a": [DAY]}, "value.a.0 is of type date, but would arrive as str"),
            ("dict", {1: 2}, "keys that would arrive as text"),
            ("Line", type("Offer", (Line,), {})(Size.SMALL, Decimal(1)), "Offer, but would arrive as Line"),
            (None, DAY, "annotate its parameter"),
            ("Unknown", 1, "'Unknown' is not defined at the top level of its module"),
            ("jobboard.App", 1, "value can't be converted"),
        ]
    ):
        with pytest.raises(errors.InvalidArgument, match=text) as raised:
            echo(app, f"t{row}", annotation, []).post(value)
        assert "hunter2" not in str(raised.value)
    for value in DAY, Login(password="x"):
        with pytest.raises(errors.InvalidArgument, match="set convert=True"):
            app.task(name="plain", convert=False)(echo).post(value, 1, 2, 3)
    assert direct.count() == 0


def test_details_that_do_not_fit_trash_the_job_and_name_the_field(app, job_board, direct):
    @app.task
    async def ship(order: Order, copies: Annotated[int, Field(gt=0)] = 1, **days: date) -> list[date]:
        return [order.due, *days.values()]

    order = {"orderNumber": str(uuid4()), "due": "2027-01-05", "lines": []}
    good = direct.post("ship", {"order": order, "other": "2027-01-05"})
    bad = {
        "order.lines.0.price: Field required": {"order": order | {"lines": [{"size": "s"}]}},
        "order: Field required": {},
        "copies: Input should be greater than 0": {"order": order, "copies": 0},
    }
    jobs = {text: direct.post("ship", details) for text, details in bad.items()}
    job_board.run_until_idle(app)
    assert app.handle(good.uuid).result(0) == [DAY, DAY]
    for text, job in jobs.items():
        job = direct.get(job)
        assert (job.state, job.claims, job.last_failure) == ("TRASHED", 1, f"the details don't fit ship: {text}")


def test_a_wrong_result_is_kept_if_it_can_be_and_never_repeats_the_work(app, job_board, caplog):
    @app.task
    def wrong(kind: str) -> int:
        return {"text": "many", "secret": Login(password="x"), "object": object()}[kind]

    text, *unstorable = wrong.post("text"), wrong.post("secret"), wrong.post("object")
    job_board.run_until_idle(app)
    with pytest.raises(errors.InvalidArgument, match="the result: Input should be a valid integer"):
        text.result(0)
    assert text.job.result == "many" and "it is stored as it is" in caplog.text
    for handle in unstorable:
        with pytest.raises(jobboard.JobFailed, match="the task has run"):
            handle.result(0)
        assert handle.job.claims == 1


def test_a_step_has_the_same_type_whether_it_ran_or_was_remembered(app, job_board):
    seen = []

    def price() -> Line:
        return Line(Size.SMALL, Decimal("1.10"))

    @app.task
    def ship():
        step = jobboard.current().step
        seen.append([step("annotated", price), step("given", lambda: DAY, returns=date), step("neither", lambda: DAY)])
        if len(seen) == 1:
            raise jobboard.Retry(0)

    ship.post()
    job_board.run_until_idle(app)
    assert seen == [[price(), DAY, "2027-01-05"]] * 2
