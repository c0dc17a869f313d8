"""Translates an entry of `beat_schedule` into a schedule of the cluster."""

from __future__ import annotations

import json
from collections.abc import Collection, Mapping
from datetime import timedelta
from typing import Any

from celery import Task
from celery.beat import BeatLazyFunc
from celery.schedules import crontab, schedule
from jobboard._core import values
from jobboard._core.flow import ScheduleOptions
from jobboard._core.posts import NewJob
from jobboard.celery._link import Link
from jobboard.celery._messages import GROUP, group_name
from jobboard.errors import InvalidArgument
from kombu.serialization import prepare_accept_content
from kombu.utils import json as kombu_json

#: The options that a task passes to its own messages.
_OF_TASK = ("queue", "exchange", "routing_key", "priority", "expires", "serializer", "time_limit", "soft_time_limit")
#: Those that a schedule can carry, and those that mean nothing for it.
_CARRIED = frozenset((*_OF_TASK, GROUP, "headers", "ignore_result", "shadow"))
_IGNORED = frozenset(("compression", "delivery_mode", "exchange_type", "immediate", "mandatory", "retry", "retry_policy"))
#: Seconds after which the cluster counts a run as late.
_LATE = 60


def timing(entry: Any) -> ScheduleOptions:
    """Like the other functions here, it raises `InvalidArgument` with the reason why the entry can't be stored."""
    when = entry.schedule
    if type(when) not in (schedule, crontab) or when.nowfun is not None:
        raise InvalidArgument("only intervals and crontabs on the ordinary clock can be stored")
    if isinstance(when, schedule):
        if when.relative:
            raise InvalidArgument("it is relative")
        return {"every": when.run_every}
    fields = [(when.minute, 60), (when.hour, 24), (when.day_of_month, 31), (when.month_of_year, 12), (when.day_of_week, 7)]
    texts = [_cron_field(numbers, count) for numbers, count in fields]
    if texts[2] != "*" and texts[4] != "*":
        raise InvalidArgument("Celery needs both the day of the month and the day of the week to match, and cron either")
    deadline = entry.app.conf.get("beat_cron_starting_deadline")
    if deadline is not None and deadline > _LATE:
        raise InvalidArgument(f"beat_cron_starting_deadline is over {_LATE} s")
    zone = values.zone_name(when.tz, "the app's timezone")
    return {"cron": " ".join(texts), "tz": zone, "catch_up": "once" if deadline is None else "none"}


def _cron_field(numbers: Collection[int], count: int) -> str:
    return "*" if len(numbers) == count else ",".join(map(str, sorted(numbers)))


def post(entry: Any, channel: Any) -> tuple[str, NewJob]:
    """The board and the job of each run."""
    app, args, kwargs = entry.app, list(entry.args or ()), dict(entry.kwargs or {})
    task = app.tasks.get(entry.task)
    if task is not None and getattr(task.apply_async, "__func__", None) is not Task.apply_async:
        raise InvalidArgument("its task overrides apply_async")
    if any(isinstance(value, BeatLazyFunc) for value in (*args, *kwargs.values())):
        raise InvalidArgument("its arguments are computed for each run")
    options = _routed(entry)
    if others := options.keys() - _CARRIED:
        raise InvalidArgument(f"a schedule can't carry the option {min(others)}")
    accepted = prepare_accept_content(app.conf.accept_content)
    if options.get("serializer", app.conf.task_serializer) != "json" or (accepted and "application/json" not in accepted):
        raise InvalidArgument("its serializer is not json")
    headers = {**options.get("headers", {}), "celery_beat_task": True}
    group = group_name(options.get(GROUP, headers.pop(GROUP, getattr(task, GROUP, None))))
    headers |= {name: options[name] for name in ("ignore_result", "shadow") if name in options}
    if "time_limit" in options or "soft_time_limit" in options:
        headers["timelimit"] = [options.get("time_limit"), options.get("soft_time_limit")]
    details = _as_json({"args": args, "kwargs": kwargs, "headers": headers} | _expiry(options.get("expires")))
    level = channel.connection.settings.level(options.get("priority", app.conf.task_default_priority))
    return _board(app, options, channel), NewJob(entry.task, details, priority=level, group=group)


def board(entry: Any, channel: Any) -> str:
    """Also for an entry that can't be stored."""
    return _board(entry.app, _routed(entry), channel)


def _routed(entry: Any) -> dict[str, Any]:
    args, kwargs = list(entry.args or ()), dict(entry.kwargs or {})
    task = entry.app.tasks.get(entry.task)
    own = {name: getattr(task, name, None) for name in (*_OF_TASK, "ignore_result")}
    try:
        routed = entry.app.amqp.router.route(own | entry.options, entry.task, args, kwargs, task)
    except Exception as error:
        # Celery's own beat also continues with the other entries.
        raise InvalidArgument(f"it can't be routed: {error!r}") from None
    return {name: value for name, value in routed.items() if value is not None and name not in _IGNORED}


def _expiry(expires: Any) -> dict[str, float]:
    if expires is not None and not isinstance(expires, int | float | timedelta):
        raise InvalidArgument("expires is not a number of seconds")
    return {} if expires is None else {"expires": values.seconds(expires, "expires")}


def _as_json(value: Any) -> Any:
    """In kombu's spelling of times, UUIDs and the like, which the worker reads back."""
    try:
        return json.loads(kombu_json.dumps(value))
    except (TypeError, ValueError) as error:
        raise InvalidArgument(f"its arguments can't be encoded as JSON: {error}") from None


def _board(app: Any, options: Mapping[str, Any], channel: Any) -> str:
    """Follows the rules by which Celery sends a task."""
    link: Link = channel.connection
    queue, exchange, key = options.get("queue") or app.amqp.default_queue, options.get("exchange"), options.get("routing_key")
    if queue.auto_delete:
        raise InvalidArgument("its queue is a broadcast or temporary one")
    if not (exchange and key) and getattr(queue.exchange, "type", "direct") == "direct":
        return link.settings.queue_board(queue.name)
    if exchange is None:
        exchange, key = queue.exchange, key or queue.routing_key or app.conf.task_default_routing_key
    # The workers may not have declared theirs yet.
    for each in (queue, *app.amqp.queues.values()):
        if not each.auto_delete:
            each.declare(channel=channel)
    found = link.routes.matching(getattr(exchange, "name", exchange), key or "", fresh=True)
    if len(found) != 1 or (address := found.pop()).name is not None:
        raise InvalidArgument("its routing key doesn't lead to exactly one lasting queue")
    return address.board
