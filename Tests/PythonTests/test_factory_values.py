"""What a factory has made doesn't tell a recorded child from another, and everything else does."""

import dataclasses
import uuid

import pydantic
import pytest
from jobboard import current
from support import HOUR
from workflow_support import warnings


class Label(pydantic.BaseModel):
    id: uuid.UUID = pydantic.Field(default_factory=uuid.uuid4)


@dataclasses.dataclass
class Stamp:
    id: uuid.UUID = dataclasses.field(default_factory=uuid.uuid4)


class Parcel(pydantic.BaseModel):
    number: int
    labels: dict[str, list[Label]]
    spare: Label = pydantic.Field(default_factory=Label)
    stamp: Stamp


@pytest.mark.parametrize("change", [None, "number", "id"])
def test_only_values_from_a_factory_may_differ(app, job_board, direct, change, caplog):
    direct.configure(first_backoff=HOUR, longest_backoff=HOUR)

    @app.task(convert=True)
    def send(parcel: Parcel) -> int:
        return parcel.number

    @app.task
    def order():
        numbers = [1, 2] if not current().job.steps else [2, 3] if change == "number" else [2, 1]
        given = {"id": uuid.uuid4()} if change == "id" else {}
        parcels = [Parcel(number=number, labels={"top": [Label(**given)]}, stamp=Stamp()) for number in numbers]
        return current().call_all("send", map(send.job, parcels))

    handle = order.post()
    job_board.run_until_idle(app)
    job = direct.get(handle)
    assert (job.result, bool(job.held)) == ((None, True) if change else ([2, 1], False))
    assert not warnings(caplog, "matches no recorded child")


@dataclasses.dataclass
class Carrier:
    name: str = "post"


@dataclasses.dataclass
class Shipment:
    carrier: Carrier = dataclasses.field(default_factory=Carrier)
    fallback: Carrier = dataclasses.field(default_factory=lambda: Carrier("post"))
    stops: list[str] = dataclasses.field(default_factory=lambda: [])
    note: str = dataclasses.field(default_factory=str)
    stamp: Stamp = dataclasses.field(default_factory=Stamp)


class Route(pydantic.BaseModel):
    carrier: Carrier = pydantic.Field(default_factory=Carrier)
    stops: list[str] = pydantic.Field(default_factory=lambda: [])
    label: Label = pydantic.Field(default_factory=Label)


@pytest.mark.parametrize(
    "fill",
    [
        lambda name, shipment, route: setattr(shipment, "carrier", Carrier(name)),
        lambda name, shipment, route: setattr(shipment, "fallback", Carrier(name)),
        lambda name, shipment, route: setattr(shipment, "stops", [name]),
        lambda name, shipment, route: setattr(shipment, "note", name),
        lambda name, shipment, route: setattr(route.carrier, "name", name),
        lambda name, shipment, route: route.stops.append(name),
    ],
)
def test_what_the_program_puts_into_a_field_with_a_factory_tells_children_apart(app, job_board, fill):
    @app.task(convert=True)
    def send(shipment: Shipment, route: Route) -> str:
        return "dhl" if "dhl" in repr((shipment, route)) else "ups"

    def job(name):
        fill(name, shipment := Shipment(), route := Route())
        return send.job(shipment, route)

    @app.task
    def order():
        return current().call_all("send", map(job, ["ups", "dhl"] if current().job.steps else ["dhl", "ups"]))

    handle = order.post()
    job_board.run_until_idle(app)
    assert handle.result(0) == ["ups", "dhl"]


@pytest.mark.parametrize("is_changed", [False, True])
def test_a_list_too_long_for_fingerprints_is_not_held_for_a_dataclass_s_factory(app, job_board, direct, monkeypatch, is_changed):
    monkeypatch.setattr("jobboard._replay.children._MAX_ARGUMENTS", 1)
    direct.configure(first_backoff=HOUR, longest_backoff=HOUR)

    @app.task(convert=True)
    def send(number: int, stamp: Stamp | None = None) -> int:
        return number

    @app.task
    def order():
        last = 4 if is_changed and current().job.steps else 3
        return current().call_all("send", [send.job(1, Stamp()), send.job(2, Stamp()), send.job(last)])

    handle = order.post()
    job_board.run_until_idle(app)
    job = direct.get(handle)
    assert (job.result, bool(job.held)) == ((None, True) if is_changed else ([1, 2, 3], False))
