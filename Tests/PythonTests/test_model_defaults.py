"""Which of a model's unset fields `convert` sends."""

import ast
import enum
import importlib
import os
import sys
from dataclasses import dataclass
from datetime import timedelta
from decimal import Decimal
from typing import Annotated, Generic, TypeVar
from unittest import mock
from uuid import uuid4

import jobboard
import pytest
from jobboard import _rules, current, errors
from jobboard._guesses import defaults as guess
from pydantic import BaseModel, Field, create_model

LIMIT = 5 * 60
CURRENCY = os.environ.get("NO_SUCH_CURRENCY", "EUR")
REASSIGNED = 1
if CURRENCY == "JPY":
    REASSIGNED = 2
T = TypeVar("T")


class Size(enum.Enum):
    SMALL = "s"


class Config:
    size, currency = Size.SMALL, "EUR"


class Money(BaseModel):
    amount: int
    currency: str = CURRENCY


class Point(BaseModel):
    x: int = 0


class Literals(BaseModel):
    id: int
    none: str | None = None
    negative: int = -1
    items: list[str] = ["a"]
    field: str = Field("a", description=CURRENCY)
    annotated: Annotated[int, Field(default=1)]
    factory: list[int] = Field(default_factory=list)
    member: Size = Size.SMALL
    decimal: Decimal = Decimal("1.5")
    span: timedelta = timedelta(seconds=LIMIT)
    nested: Point = Point()


class Computed(BaseModel):
    id: int
    none: str | None = os.environ.get("NO_SUCH_VARIABLE")
    constant: str = CURRENCY
    reassigned: int = REASSIGNED
    attribute: str = Config.currency
    member: Size = Config.size
    text: str = f"{CURRENCY}!"
    field: str = Field(default=CURRENCY)
    annotated: Annotated[str, Field(default=CURRENCY)]
    decimal: Decimal = Decimal(os.environ.get("NO_SUCH_VARIABLE", "1"))
    nested: Money = Money(amount=1)


class Inherited(Money, Generic[T]):
    extra: T | None = None


@dataclass
class Basket:
    prices: list[Money]
    currency: str = CURRENCY


class Patch(BaseModel):
    note: str | None = None
    currency: str = CURRENCY


class Sent(Patch):
    __jobboard_defaults__ = "send"


class Omitted(Money):
    __jobboard_defaults__ = "omit"


class MoneyUpdate(Money):
    pass


class Change(Money):
    def changes(self):
        return self.model_dump(exclude_unset=True)


@pytest.fixture(autouse=True)
def fresh_warnings():
    _rules.warn_once.cache_clear()


def details(value, function=lambda value: None):
    function.__annotations__ = {"value": type(value)}
    return jobboard._core.values.decode(jobboard.App(convert=True).task(function).job(value).encode())["details"]["value"]


def test_defaults_that_are_the_same_in_every_process_are_left_out():
    assert details(Literals(id=1)) == {"id": 1}


def test_defaults_that_may_differ_are_sent():
    assert details(Computed(id=1)) == Computed(id=1).model_dump(mode="json")


EUROS = {"amount": 1, "currency": "EUR"}


@pytest.mark.parametrize(
    ("value", "plain", "warning"),
    [
        (Money(amount=1), EUROS, "unset fields of Money arrive as set: currency"),
        (Inherited[int](amount=1), EUROS, "arrive as set: currency"),
        (Basket([Money(amount=1)]), {"prices": [EUROS], "currency": "EUR"}, "arrive as set: currency"),
        (Point(), {}, "of Point are not sent, so a worker without this class lacks the defaults of x; set __jobboard_"),
        (create_model("Made", id=(int, ...), currency=(str, CURRENCY))(id=1), {"id": 1}, "lacks the defaults of currency"),
        (create_model("Two", x=(int, 0), y=(int, 0))(), {}, "lacks the defaults of x, y;"),
        (MoneyUpdate(amount=1), {"amount": 1}, "may compute another default"),
        (Patch(), {}, "Patch.currency is unset and not sent, although a worker may compute another default"),
        (Sent(), {"note": None, "currency": "EUR"}, ""),
        (Omitted(amount=1), {"amount": 1}, ""),
    ],
)
def test_a_post_warns_of_what_a_reader_may_miss_unless_the_class_has_chosen(caplog, value, plain, warning):
    assert details(value) == details(value) == plain
    assert warning in caplog.text and len(caplog.records) == bool(warning)


def helper(value):
    return value.model_fields_set


@pytest.mark.parametrize(
    "task", [lambda value: value.model_dump(exclude_unset=True), lambda value: [helper(value)], lambda value: value.changes()]
)
def test_a_task_that_asks_what_is_set_gets_a_partial_update(caplog, task):
    assert details(Change(amount=1), task) == {"amount": 1} and "may compute another default" in caplog.text


CRUD = """
    import functools

    def apply(value):
        return value.model_dump(exclude_unset=True)

    class Base:
        def update(self, value):
            return self.changes(value)

        @staticmethod
        def changes(value):
            return apply(value)

    class Users(Base):
        pass

    class Service:
        def __init__(self):
            self.users = Users()

        def __call__(self, value):
            return apply(value)

    service, cached = Service(), functools.cache(apply)
"""
TASKS = """
    import os, pydantic, flat_crud
    from flat_crud import apply, cached, service

    class User(pydantic.BaseModel):
        id: int
        role: str = os.environ.get("NO_SUCH_ROLE", "user")

        @property
        def given(self):
            return self.model_fields_set

    def enclosing(inner):
        return lambda value: inner(value)

    def importing(value):
        from flat_crud import Base
        return Base.changes(value)

    updates = [
        lambda value: apply(value), lambda value: flat_crud.apply(value), lambda value: service.users.update(value),
        lambda value: service(value), lambda value: cached(value), lambda value: value.given, enclosing(apply), importing,
    ]

    def create(value):
        return value.model_dump(), flat_crud.Users, pydantic.BaseModel.model_dump_json(value)
"""


@pytest.fixture
def flat(project, monkeypatch):
    """A program whose modules are in no package."""
    project.write("flat_crud.py", CRUD)
    project.write("flat_tasks.py", TASKS)
    monkeypatch.syspath_prepend(project.folder)
    yield importlib.import_module("flat_tasks")
    del sys.modules["flat_crud"], sys.modules["flat_tasks"]


def test_a_partial_update_is_recognised_through_the_program_s_other_code(flat):
    assert [details(flat.User(id=1), task) for task in flat.updates] == [{"id": 1}] * 8
    assert details(flat.User(id=1), flat.create) == {"id": 1, "role": "user"}


def test_a_module_is_parsed_once_for_all_its_models(monkeypatch):
    for cached in (guess.is_computed, guess._source, guess._parsed):
        cached.cache_clear()
    sources, parse = [], ast.parse
    with monkeypatch.context() as patch:
        patch.setattr(ast, "parse", lambda source: sources.append(source) or parse(source))
        assert [details(Money(amount=1)), details(Point()), details(Literals(id=1))] == [EUROS, {}, {"id": 1}]
    assert sum("class Money" in source for source in sources) == 1


def test_a_source_that_can_t_be_parsed_does_not_fail_a_post(flat, monkeypatch):
    with monkeypatch.context() as patch:
        patch.setattr(ast, "parse", mock.Mock(side_effect=RecursionError))
        assert details(flat.User(id=1)) == {"id": 1}


def test_a_step_s_result_has_the_defaults_of_its_first_run(job_board, direct):
    app = jobboard.App(convert=True)

    @app.task
    def price():
        current().step("price", lambda: Money(amount=1), returns=Money)
        raise jobboard.Retry(3600)

    @app.task
    def update():
        helper(current().step("price", lambda: Money(amount=1), returns=Money))
        raise jobboard.Retry(3600)

    handles = price.post(), update.post()
    job_board.run_until_idle(app)
    assert [direct.get(handle).steps[0].value for handle in handles] == [EUROS, {"amount": 1}]


def test_a_misspelled_choice_is_refused():
    with pytest.raises(errors.InvalidArgument, match='must be "send" or "omit"'):
        details(type("Wrong", (Point,), {"__jobboard_defaults__": True})())


def test_an_imported_literal_and_a_secret_are_left_out(project, monkeypatch):
    project.write("site_values.py", "import os\nPORT = 80\nZONE = os.environ.get('NO_SUCH_ZONE', 'eu')\n")
    project.write(
        "site_models.py",
        """
        import os, pydantic
        from site_values import PORT, ZONE

        class Site(pydantic.BaseModel):
            id: int
            port: int = PORT
            zone: str = ZONE
            api_key: str = os.environ.get("NO_SUCH_KEY", "hidden")
            stripe_key: str = ZONE
            dsn: str = ZONE
            authorization: str = ZONE
            author: str = ZONE
            database_url: str = os.environ.get("NO_SUCH_URL", "postgres://app:hidden@db/shop")
            site_url: str = os.environ.get("NO_SUCH_URL", "http://db:80/")
        """,
    )
    monkeypatch.syspath_prepend(project.folder)
    sent = details(importlib.import_module("site_models").Site(id=1))
    assert sent == {"id": 1, "zone": "eu", "author": "eu", "site_url": "http://db:80/"}


@pytest.mark.parametrize("by", ["uuid", "idempotency_key"])
def test_a_post_that_0_4_0_has_made_can_be_repeated(direct, by):
    app, name = jobboard.App(convert=True), str(uuid4())
    options, key = ({"uuid": name}, None) if by == "uuid" else ({}, name)

    @app.task(max_failures=3)
    def refund(prices: list[Money]): ...

    @app.task(max_failures=3, on_trash=refund)
    def pay(prices: list[Money]): ...

    old = {"prices": [{"amount": 1}]}
    first = jobboard.NewJob("pay", old, max_failures=3, on_trash=jobboard.NewJob("refund", old, max_failures=3), **options)
    (posted,) = direct.post_many([first], idempotency_key=key)
    (again,) = direct.post_many([pay.using(**options).job([Money(amount=1)])], idempotency_key=key)
    assert (again.uuid, direct.count()) == (posted.uuid, 1)
    for other in Money(amount=2), Money(amount=1, currency="JPY"):
        with pytest.raises(errors.Duplicate if by == "uuid" else errors.IdempotencyKeyReused):
            direct.post_many([pay.using(**options).job([other])], idempotency_key=key)


class Login(BaseModel):
    user: str
    pwd: str = os.environ.get("NO_SUCH_PWD", "hidden")
    headers: dict[str, str] = {"X-Api": CURRENCY}


class Order(BaseModel):
    __jobboard_defaults__ = "omit"
    login: Login
    price: Money


def test_each_default_that_is_sent_unasked_gets_a_warning_with_the_way_out(caplog):
    assert details(Order(login=Login(user="ann"), price=Money(amount=1)))["login"]["pwd"] == "hidden"
    for record, names in zip(caplog.records, ["Login.pwd, Login.headers", "Money.currency"], strict=True):
        assert f"the defaults of {names} are stored in the job" in record.getMessage()
        assert '__jobboard_defaults__ = "omit"' in record.getMessage()
    assert "hidden" not in caplog.text
