"""Annotations that name a type which is defined later, or imported only for type checkers.

Each program runs with `from __future__ import annotations`, and from Python 3.14 on also without it.
"""

import copy
import sys
import textwrap
import types
from datetime import date

import pydantic
import pytest
from jobboard import errors

DAY = date(2027, 1, 5)
FUTURE = "from __future__ import annotations"
IMPORTS = """
import dataclasses, enum, functools, json, typing
from datetime import date
from typing import TYPE_CHECKING, Annotated, Literal
import jobboard, pydantic, typing_extensions
if TYPE_CHECKING:
    from billing import Invoice
"""
is_lazy = pytest.mark.skipif(sys.version_info < (3, 14), reason="annotations are lazy from Python 3.14 on")


@pytest.fixture(params=[pytest.param(FUTURE, id="texts"), pytest.param("", id="lazy", marks=is_lazy)])
def header(request):
    return request.param + IMPORTS


@pytest.fixture
def define(header, app, monkeypatch):
    """Runs code in one module, and returns that."""
    module = types.ModuleType("shop")
    module.app, module.seen, module.DAY = app, [], DAY
    monkeypatch.setitem(sys.modules, "shop", module)

    def define(text):
        exec(header + textwrap.dedent(text), vars(module))
        return module

    return define


@pytest.mark.parametrize("annotation", ["Invoice", "list[Invoice] | None", "json.Later", "json.JSONDecoder[int]"])
def test_without_convert_no_annotation_has_to_exist(define, annotation, app, job_board):
    shop = define(f"""
        def bill(invoice: {annotation}, copies: int = 1) -> {annotation}:
            return jobboard.current().step("print", functools.partial(printed, invoice * copies))

        def printed(invoice: {annotation}) -> {annotation}:
            return invoice

        async def bill_later(invoice: {annotation}):
            return invoice

        @functools.wraps(bill)
        def wrapped(*args, **kwargs):
            return bill(*args, **kwargs)

        class Clerk:
            def __call__(self: Clerk, invoice: {annotation}):
                return invoice

        functions = bill, bill_later, wrapped, functools.partial(bill, copies=1), Clerk(), Clerk().__call__
        tasks = [app.task(name=f"bill{{index}}")(each) for index, each in enumerate(functions)]
    """)
    handles = [task.post(7) for task in shop.tasks]
    job_board.run_until_idle(app)
    assert [handle.result(0) for handle in handles] == [7] * 6
    with pytest.raises(TypeError, match="unexpected keyword argument 'invoce'"):
        shop.tasks[0].post(invoce=7)
    assert copy.deepcopy(shop.tasks[0]._signature).parameters.keys() == {"invoice", "copies"}


LATER = """
    @dataclasses.dataclass
    class Parcel:
        order: Order

    class Order(pydantic.BaseModel):
        line: Line

    class Line(typing_extensions.TypedDict):
        due: date
        size: Size

    class Size(enum.Enum):
        SMALL = "s"

    def doubled(number):
        return 2 * number

    parcel = Parcel(Order(line={"due": DAY, "size": Size.SMALL}))
"""


def test_a_type_that_is_defined_later_converts_arguments_and_results(define, app, job_board):
    shop = define("""
        def ship(parcels: list[Parcel] | None, size: Literal[Size.SMALL] | None = None, **days: date) -> Parcel:
            seen.append((parcels, days))
            return parcels[0]

        @functools.wraps(ship)
        def wrapped(*args, **kwargs):
            return ship(*args, **kwargs)

        functions = ship, wrapped, functools.partial(wrapped, size=None)
        tasks = [app.task(name=f"ship{index}", convert=True)(each) for index, each in enumerate(functions)]

        @app.task(convert=True)
        def count(number: Annotated[int, pydantic.BeforeValidator(doubled)]):
            return number
    """)
    with pytest.raises(errors.InvalidArgument, match="parcels can't be converted: name 'Parcel' is not defined"):
        shop.tasks[0].post(None)
    define(LATER)
    handles = [task.post([shop.parcel], due=DAY) for task in shop.tasks]
    counted = app.client.post("count", {"number": 2})
    assert handles[0].job.details["parcels"] == [{"order": {"line": {"due": "2027-01-05", "size": "s"}}}]
    job_board.run_until_idle(app)
    assert shop.seen == [([shop.parcel], {"due": DAY})] * 3
    assert [handle.result(0) for handle in handles] == [shop.parcel] * 3 and app.client.get(counted).result == 4


def test_a_class_is_a_task_although_its_fields_are_defined_later(define, app, job_board):
    shop = define("""
        @app.task(convert=True)
        @dataclasses.dataclass
        class Label:
            parcel: Parcel
    """)
    define(LATER)
    assert shop.Label.job(shop.parcel).encode().count(b'"due":"2027-01-05"') == 1


def test_a_step_needs_only_the_type_of_its_result(define, app, job_board):
    shop = define("""
        def pack(invoice: Invoice | None = None) -> Parcel:
            return parcel

        @app.task(convert=True)
        def ship():
            step = jobboard.current().step
            seen.append([step("plain", pack), step("partial", functools.partial(pack, None))])
            if len(seen) == 1:
                raise jobboard.Retry(0)
    """)
    define(LATER).ship.post()
    job_board.run_until_idle(app)
    assert shop.seen == [[shop.parcel] * 2] * 2


@pytest.mark.parametrize(
    ("signature", "text"),
    [
        ("(bill: Invoice | Bill)", "bill can't be converted: name 'Invoice' is not defined"),
        ("(bill: Bill) -> Invoice", "the result can't be converted: name 'Invoice' is not defined"),
        ("(bill: Bill)", "Bill.* is not fully defined"),
    ],
)
def test_with_convert_posts_fail_until_the_missing_type_exists(define, signature, text):
    shop = define(f"""
        @dataclasses.dataclass
        class Bill:
            invoice: Invoice

        @app.task(convert=True)
        def send{signature}: ...
    """)
    with pytest.raises((errors.InvalidArgument, pydantic.PydanticUserError), match=text):
        shop.send.post(shop.Bill(DAY))
    define("Invoice = date")
    assert shop.send.post(shop.Bill(DAY)).job.details == {"bill": {"invoice": "2027-01-05"}}


@is_lazy
@pytest.mark.parametrize("header", [IMPORTS], ids=["lazy"])
def test_lazy_annotations_may_name_local_values(define):
    shop = define("""
        tasks = []
        for kind in date, int:
            @app.task(name=kind.__name__, convert=True)
            def echo(value: kind): ...
            tasks.append(echo)

        def make():
            @app.task(convert=True)
            def local(value: Local): ...
            Local = date
            return local
    """)
    assert [b'"2027-01-05"' in task.job(DAY).encode() for task in (shop.tasks[0], shop.make())] == [True, True]


def test_a_django_task_needs_no_type_for_its_context(header, project, job_board):
    pytest.importorskip("django.tasks", reason="Django 6 needs Python 3.12")
    project.write("settings.py", "TASKS = {'default': {'BACKEND': 'jobboard.django.JobboardBackend', 'QUEUES': []}}")
    program = """
        from jobboard.django import task
        if TYPE_CHECKING:
            from django.tasks import TaskContext

        @task(takes_context=True, convert=True)
        def ship(context: TaskContext, day: Annotated[Day, pydantic.AfterValidator(lambda day: day)]) -> Day: ...

        @task
        def bill(invoice: Invoice): ...

        Day = date
    """
    project.write("shop.py", header + textwrap.dedent(program))
    script = "import shop; print(shop.ship.job(shop.date(2027, 1, 5)).encode(), shop.bill.job(7).encode())"
    status, output = project.run("-c", script, DJANGO_SETTINGS_MODULE="settings")
    assert status == 0 and '["2027-01-05"]' in output and "[7]" in output, output
