"""Which of a model's unset fields `convert` sends."""

import os
from collections import deque
from dataclasses import dataclass
from decimal import Decimal
from typing import Annotated, Generic, Literal, TypeVar
from uuid import UUID, uuid4

import jobboard
import pytest
from jobboard import _rules, current, errors
from jobboard._core import values
from pydantic import BaseModel, Field, PrivateAttr, RootModel

CURRENCY = os.environ.get("NO_SUCH_CURRENCY", "EUR")
SECRET = os.environ.get("NO_SUCH_SECRET", "hidden")
EUROS = {"amount": 1, "currency": "EUR"}
T = TypeVar("T")


class Money(BaseModel, frozen=True):
    amount: int
    currency: str = CURRENCY


class Sent(Money):
    __jobboard_defaults__ = "send"


class Omitted(Money):
    __jobboard_defaults__ = "omit"


class Inherited(Sent, Generic[T]):
    extra: T | None = None


class Many(BaseModel):
    id: int
    none: str | None = None
    pwd: str = SECRET
    headers: dict[str, str] = {"X-Api": SECRET}
    tags: list[str] = Field(default_factory=list)
    annotated: Annotated[int, Field(default=1)]
    validated: Decimal = Field("1.5", validate_default=True)
    nested: Money = Money(amount=1)


class Private(BaseModel):
    pwd: str = SECRET
    _connection: object = PrivateAttr(default_factory=object)


@dataclass
class Basket:
    prices: dict[int, list[Money]]
    currency: str = CURRENCY


class Cat(BaseModel):
    kind: Literal["cat"] = "cat"
    pwd: str = SECRET


class Dog(BaseModel):
    kind: Literal["dog", "puppy"] = "dog"
    id: UUID = Field(default_factory=uuid4)


class Card(BaseModel):
    pwd: str = SECRET


class Invoice(Card):
    days: int = 30


@pytest.fixture(autouse=True)
def fresh_warnings():
    _rules.warn_once.cache_clear()


def task_for(annotation, received=None):
    def take(value):
        received.append(value)
        return value

    take.__annotations__ = {"value": annotation, "return": annotation}
    return jobboard.App(convert=True).task(take)


def details(value, annotation=None):
    job = task_for(annotation or type(value)).job(value).encode()
    assert SECRET.encode() not in job
    return values.decode(job)["details"]["value"]


@pytest.mark.parametrize(
    ("annotation", "value", "plain"),
    [
        (Many, Many(id=1), {"id": 1}),
        (Many, Many(id=1, none=None, tags=[]), {"id": 1, "none": None, "tags": []}),
        (Omitted, Omitted(amount=1), {"amount": 1}),
        (Sent, Sent(amount=1), EUROS),
        (Inherited[int], Inherited[int](amount=1), EUROS | {"extra": None}),
        (Basket, Basket({7: [Money(amount=1), Money(**EUROS)]}), {"prices": {"7": [{"amount": 1}, EUROS]}, "currency": "EUR"}),
        (tuple[Sent, Money], (Sent(amount=1), Money(amount=1)), [EUROS, {"amount": 1}]),
        (deque[Money], deque([Money(amount=1)]), [{"amount": 1}]),
        (RootModel[list[Money]], RootModel[list[Money]]([Money(amount=1)]), [{"amount": 1}]),
    ],
)
def test_an_unset_field_is_sent_only_if_its_class_says_so(caplog, annotation, value, plain):
    assert details(value, annotation) == plain and not caplog.records


def test_a_partial_update_stays_partial_and_gets_the_worker_s_defaults(job_board):
    class Dollars(Money):
        currency: str = "USD"

    handle, received = task_for(Money).post(Money(amount=1)), []
    job_board.run_until_idle(task_for(Dollars, received).app)
    assert (received[0].currency, received[0].model_fields_set) == ("USD", {"amount"})
    assert handle.job.details == {"value": {"amount": 1}}


def test_what_a_worker_could_not_restore_is_sent(job_board, caplog):
    dog, grown, received = Dog(), Many(id=1), []
    grown.tags.append("new")
    task = task_for(list[Annotated[Cat | Dog, Field(discriminator="kind")] | Many], received)
    handle = task.post(sent := [Cat(), grown, dog, Many(id=2)])
    assert handle.job.details["value"] == [
        {"kind": "cat"}, {"id": 1, "tags": ["new"]}, {"kind": "dog", "id": str(dog.id)}, {"id": 2}
    ]
    job_board.run_until_idle(task.app)
    assert received == [sent] and not caplog.records


def test_a_union_without_tags_gets_only_the_field_that_tells_its_members_apart(caplog):
    assert details(Invoice(), Card | Invoice) == {"days": 30}
    assert "Invoice.days is unset but sent" in caplog.text and len(caplog.records) == 1


def test_a_private_attribute_does_not_expose_the_defaults():
    assert details(Private()) == {}


def test_results_have_all_fields_unless_a_step_s_class_omits_them(job_board, direct, caplog):
    app = jobboard.App(convert=True)

    @app.task
    def price() -> tuple[Money, Omitted]:
        run = current()
        first = run.step("all", lambda: Money(amount=1), returns=Money)
        return first, run.step("some", lambda: Omitted(amount=1), returns=Omitted)

    handle = price.post()
    job_board.run_until_idle(app)
    assert [step.value for step in direct.steps(handle)] == [EUROS, {"amount": 1}]
    assert direct.get(handle).result == [EUROS, EUROS] and not caplog.records


def test_a_misspelled_choice_is_refused():
    with pytest.raises(errors.InvalidArgument, match='must be "send" or "omit"'):
        details(type("Wrong", (Card,), {"__jobboard_defaults__": True})())
