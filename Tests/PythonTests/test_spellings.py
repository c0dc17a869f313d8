"""The ways to write a value that Docs/Values.md lists."""

import enum
import math
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from types import SimpleNamespace
from zoneinfo import ZoneInfo

import pytest
from jobboard import NewJob, Rate
from jobboard._core import values
from jobboard.errors import InvalidArgument


def read(duration):
    try:
        return values.milliseconds(duration, "delay")
    except InvalidArgument as error:
        assert str(error).startswith("delay") and "\n" not in str(error)
        return None


def test_durations_of_other_types():
    assert [read(each) for each in (2, 1.5, Decimal("1.5"), timedelta(minutes=1))] == [2000, 1500, 1500, 60_000]
    for bad in (True, b"5", -1, timedelta(-1), math.nan, Decimal("nan"), math.inf, 1e308, "9" * 400):
        assert read(bad) is None, bad


def test_text_and_enums_reach_the_cluster(job_board):
    client = job_board.client
    job = client.post("x", not_before="2040-01-01 09:00+02", lease="1m30s", priority="very high")
    assert (job.not_before, job.lease, job.priority) == (datetime(2040, 1, 1, 7, tzinfo=timezone.utc), 90, "VERY_HIGH")
    assert client.get(f" URN:UUID:{job.uuid}\n").uuid == job.uuid
    assert client.set_group("g", rates=Rate(10, "1 min"))[0].rates[0].per == 60
    text, plain = enum.Enum("Text", {"A": "high"}, type=str), enum.Enum("Plain", {"A": "low", "VERY_LOW": 1})
    for member, priority in ((text.A, "HIGH"), (plain.A, "LOW"), (plain.VERY_LOW, "VERY_LOW")):
        job = client.post("x", priority=member, tags=[plain.A])
        assert (job.priority, job.tags, client.page(priority=member).jobs) == (priority, ("low",), (job,))


def test_a_time_zone_is_sent_by_its_name(job_board):
    def zone_of(tz):
        overlap = enum.Enum("Overlap", "QUEUE_ONE").QUEUE_ONE
        return job_board.client.set_schedule("s", NewJob("x"), cron="0 0 29 2 *", tz=tz, overlap=overlap).tz

    like_pytz = SimpleNamespace(zone="Asia/Tokyo")
    assert [zone_of(tz) for tz in (ZoneInfo("Europe/Berlin"), timezone.utc, like_pytz)] == ["Europe/Berlin", "UTC", "Asia/Tokyo"]
    # The second is what astimezone() gives in London's winter.
    for nameless in (timezone(timedelta(hours=2)), timezone(timedelta(0), "GMT"), 2):
        with pytest.raises(InvalidArgument, match="tz must be a time zone with a name"):
            zone_of(nameless)
