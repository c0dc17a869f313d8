"""The scheduler, which stores `beat_schedule` in the cluster."""

from datetime import datetime, timedelta, timezone
from itertools import pairwise, product

import pytest
from celery import Task
from celery.beat import BeatLazyFunc
from celery.schedules import crontab, schedule
from jobboard import errors
from jobboard._nodes import wait_for
from jobboard.celery import Scheduler
from kombu import Exchange, Queue
from kombu.common import Broadcast

HOUR, YEAR = timedelta(hours=1), timedelta(days=365)
NEWS = Exchange("news", "topic")
CRONTABS = [
    "* * * * *",
    "*/7 * * * *",
    "5,35 9-17 * * mon-fri",
    "0 */5 * * *",
    "* 4 * * sun",
    "30 4 * * sat-mon",
    "50-10 22-0 * * */2",
    "0 0 1 */3 *",
    "15 12 31 * *",
    "0 6 */2 * 0-6",
    "0 6 1-31 2,11 wed",
    "59 23 29 2 *",
]


class Lunar(schedule):
    pass


def nothing(*_, **__):
    pass


def entry(when=YEAR, task="add", **fields):
    return {"task": task, "schedule": when, **fields}


@pytest.fixture
def beat(tmp_path):
    """Starts an app's scheduler with the given entries."""
    started = []

    def beat(app, **entries):
        app.conf.beat_schedule = entries
        started.append(Scheduler(app, schedule_filename=str(tmp_path / "schedule")))
        return started[-1]

    yield beat
    for scheduler in started:
        scheduler.close()
        scheduler.connection.release()


def stored(broker):
    """By the entry's name: its queue and its schedule."""
    found = broker.schedules()
    by_name = {each.schedule.rpartition(":")[2]: (queue, each) for queue, each in found}
    assert len(by_name) == len(found)
    return by_name


def queues(broker):
    return {name: queue for name, (queue, _) in stored(broker).items()}


def run(broker, name):
    queue, each = stored(broker)[name]
    broker.board(queue).run_schedule(each.schedule)


def test_an_interval_fires_without_beat(broker, beat):
    scheduler = beat(broker.app(), often=entry(1, args=(1,), kwargs={"b": 2}), seldom=entry(timedelta(days=300)))
    assert not scheduler.schedule
    assert {name: each.every for name, (_, each) in stored(broker).items()} == {"often": 1, "seldom": 300 * 86_400}
    message = wait_for(broker.get)
    assert (message.headers["task"], message.payload[:2]) == ("add", [[1], {"b": 2}])


def parsed(minute, hour, day, month, weekday):
    return crontab(minute, hour, weekday, day, month)


@pytest.mark.parametrize("zone", [None, "Europe/Berlin", "America/St_Johns", "Australia/Lord_Howe"])
def test_crontabs_fire_when_celery_would(broker, beat, zone):
    crontabs = {str(number): parsed(*text.split()) for number, text in enumerate(CRONTABS)}
    app = broker.app(timezone=zone)
    beat(app, **{name: entry(when) for name, when in crontabs.items()})
    schedules = stored(broker)
    for name, when in crontabs.items():
        each = schedules[name][1]
        times = broker.board().schedule_times(60, cron=each.cron, tz=each.tz).times
        for last, following in pairwise(times):
            when.nowfun = lambda now=last: now.astimezone(app.timezone)
            start, delta, _ = when.remaining_delta(when.nowfun())
            # The two differ in an hour that the clocks skip or repeat.
            if (start - 2 * HOUR).utcoffset() == (start + 2 * HOUR).utcoffset():
                assert (start + delta).astimezone(timezone.utc) == following, when


def test_entries_go_where_their_tasks_would(broker, beat):
    task_queues = [Queue("main"), Queue("mail"), Queue("sport", NEWS, "sport.#"), Queue("weather", NEWS, "weather.*")]
    routes = {"mail.*": {"queue": "mail"}, "golf": {"exchange": "news", "routing_key": "sport.golf", "queue": "sport"}}
    app = broker.app(task_queues=task_queues, task_default_queue="main", task_routes=routes)
    app.task(nothing, name="declared", queue="own", shared=False)
    entries = {
        "default": entry(),
        "routed": entry(task="mail.send"),
        "option": entry(task="mail.send", options={"queue": "other"}),
        "decorator": entry(task="declared"),
        "topic": entry(task="golf"),
        "key": entry(options={"queue": "sport", "routing_key": "weather.rain"}),
        "exchange": entry(options={"exchange": "news", "routing_key": "weather.sun"}),
    }
    scheduler = beat(app, **entries)
    expected = ["main", "mail", "other", "own", "sport", "weather", "weather"]
    assert queues(broker) == dict(zip(entries, expected, strict=True))
    for name, queue in zip(entries, expected, strict=True):
        sent = scheduler.apply_async(scheduler.Entry(name=name, app=app, **entries[name]), advance=False)
        assert (f"id:{sent.id}",) in [job.tags for job in broker.jobs(queue)]


def test_a_run_is_like_the_task_that_beat_would_send(broker, beat):
    app = broker.app()
    app.task(nothing, name="add", time_limit=9, ignore_result=True, jobboard_group="acme", shared=False)
    options = {"priority": 6, "expires": 60, "soft_time_limit": 5, "shadow": "sum", "headers": {"tenant": 1}}
    fields = entry(args=[datetime(2030, 1, 1, tzinfo=timezone.utc), b"\xff"], options=options)
    scheduler = beat(app, full=fields)
    run(broker, "full")
    scheduler.apply_async(scheduler.Entry(name="full", app=app, **fields), advance=False)
    ours, theirs = broker.consume().wait(2)
    assert (ours.payload, ours.properties["priority"]) == (theirs.payload, 6)
    for name in ("task", "timelimit", "ignore_result", "shadow", "tenant", "jobboard_group"):
        assert ours.headers.get(name) == theirs.headers[name], name
    assert ours.headers["celery_beat_task"] is True
    assert datetime.fromisoformat(ours.headers["expires"]) == broker.jobs()[0].created_on + timedelta(seconds=60)


@pytest.mark.parametrize(("order", "default"), list(product(["amqp", "redis"], [None, 5])))
def test_runs_do_not_overtake_plain_tasks(broker, beat, order, default):
    app = broker.app(options={"priority_order": order}, task_default_priority=default)
    app.task(nothing, name="add", shared=False).delay()
    beat(app, plain=entry())
    run(broker, "plain")
    plain, scheduled = broker.jobs()
    assert plain.priority == scheduled.priority


def test_only_this_apps_removed_and_moved_entries_are_deleted(broker, beat):
    beat(broker.app("shop2"), theirs=entry())
    beat(broker.app(options={"prefix": f"{broker.prefix}staging."}), staged=entry())
    beat(broker.app(), kept=entry(), moved=entry(), removed=entry(), unfit=entry())
    broker.board().pause_schedule(stored(broker)["kept"][1].schedule)
    beat(broker.app(), kept=entry(), moved=entry(options={"queue": "new"}), unfit=entry(0.5))
    assert queues(broker) == {"theirs": "celery", "staged": "staging.celery", "kept": "celery", "moved": "new"}
    assert stored(broker)["kept"][1].paused


@pytest.mark.parametrize("settings", [{"task_default_queue": "billing"}, {"task_routes": {"bill": {"queue": "billing"}}}])
def test_two_projects_with_one_name_keep_their_schedules(broker, beat, caplog, settings):
    shop, billing = broker.app("proj", result_expires=60), broker.app("proj", result_expires=60, **settings)
    # Other tests' tasks may be shared with every app.
    for name in [name for name in billing.tasks if not name.startswith("celery.")]:
        del billing.tasks[name]
    beat(shop, ship=entry())
    beat(billing, bill=entry(task="bill"), removed=entry(task="bill"))
    beat(billing, bill=entry(task="bill"))
    beat(shop, ship=entry())
    found = {(queue, each.schedule.rpartition(":")[2]) for queue, each in broker.schedules()}
    assert {each for each in found if each[1] != "celery.backend_cleanup"} == {("celery", "ship"), ("billing", "bill")}
    assert f"jobboard schedule delete celery:{broker.prefix}proj:bill --board={broker.prefix}billing" in caplog.text


@pytest.mark.parametrize("use", ["task", "task_queues", "entry"])
def test_a_removed_entry_is_deleted_from_any_queue_that_the_app_uses(broker, beat, use):
    beat(broker.app(), removed=entry(options={"queue": "mail"}))
    app = broker.app(task_queues=[Queue("mail")] if use == "task_queues" else None)
    if use == "task":
        app.task(nothing, name="send", queue="mail", shared=False)
    beat(app, **({"unfit": entry(0.5, options={"queue": "mail"})} if use == "entry" else {}))
    assert not stored(broker)


def test_odd_entry_names_stay_apart(broker, beat):
    names = ["a b", "a_b", "a:b", "é", "", "x" * 200, "x" * 201]
    assert not beat(broker.app("my shop" * 20), **dict.fromkeys(names, entry())).schedule
    assert len(stored(broker)) == len(names)


def test_entries_that_a_schedule_cannot_express_stay_with_beat(broker, beat, caplog):
    class Careful(Task):
        def apply_async(self, *_, **__):
            pass

    app = broker.app(task_queues=[Queue("celery"), Broadcast("all"), Queue("a", NEWS, "x"), Queue("b", NEWS, "x")])
    app.task(nothing, name="careful", base=Careful, shared=False)
    unfit = {
        "day of the week": entry(crontab(0, 0, day_of_month=13, day_of_week="fri")),
        "only intervals and crontabs": entry(Lunar(YEAR)),
        "relative": entry(relative=True),
        "every": entry(0.5),
        "countdown": entry(options={"countdown": 5}),
        "link": entry(options={"link": app.signature("add")}),
        "expires": entry(options={"expires": datetime(2999, 1, 1, tzinfo=timezone.utc)}),
        "serializer": entry(options={"serializer": "pickle"}),
        "computed": entry(args=[BeatLazyFunc(nothing)]),
        "JSON": entry(args=[{1}]),
        "bytes": entry(args=["x" * 1_100_000]),
        "apply_async": entry(task="careful"),
        "broadcast": entry(options={"queue": "all"}),
        "exactly one lasting queue": entry(options={"queue": "a"}),
    }
    scheduler = beat(app, fit=entry(), **unfit)
    assert (scheduler.schedule.keys(), stored(broker).keys()) == (unfit.keys(), {"fit"})
    reasons = dict(record.args for record in caplog.records if "needs exactly one running beat" in record.message)
    assert reasons.keys() == unfit.keys()
    assert {name: reason for name, reason in reasons.items() if name not in reason} == {}


def test_beat_sends_only_the_entries_that_stay_with_it(broker, beat):
    scheduler = beat(broker.app(), left=entry(0.01, "left"), fit=entry(last_run_at=datetime(2000, 1, 1, tzinfo=timezone.utc)))
    wait_for(lambda: [scheduler.tick()] and len(broker.jobs()) > 1)
    assert {job.name for job in broker.jobs()} == {"left"}


def test_an_entry_with_a_bad_route_does_not_stop_the_others(broker, beat):
    scheduler = beat(broker.app(task_create_missing_queues=False), bad=entry(options={"queue": "missing"}), good=entry())
    assert (list(scheduler.schedule), list(stored(broker))) == (["bad"], ["good"])


def test_another_broker_leaves_all_entries_with_beat(broker, beat, caplog):
    assert list(beat(broker.app(broker_url="memory://"), plain=entry()).schedule) == ["plain"]
    assert "the broker is not jobboard" in caplog.text


def test_backend_cleanup_is_stored_while_results_expire(broker, beat):
    assert not beat(broker.app(result_expires=60)).schedule
    assert stored(broker)["celery.backend_cleanup"][1].cron == "0 4 * * *"
    beat(broker.app())
    assert not stored(broker)


@pytest.mark.parametrize(("deadline", "expected"), [(None, ["once"]), (30, ["none"]), (600, [])])
def test_the_starting_deadline_decides_about_late_runs(broker, beat, deadline, expected):
    beat(broker.app(beat_cron_starting_deadline=deadline), nightly=entry(crontab(0, 0)))
    assert [each.catch_up for _, each in stored(broker).values()] == expected


def test_two_beats_in_one_folder_share_no_file_and_store_one_schedule(broker, beat, tmp_path):
    for _ in range(2):
        beat(broker.app(), plain=entry())
    assert (list(stored(broker)), list(tmp_path.iterdir())) == (["plain"], [])


def test_a_token_without_the_role_stops_beat(secure_broker, grant, beat):
    # To send the entries itself would double those that an earlier beat has stored.
    with pytest.raises(errors.Forbidden, match="schedule"):
        beat(secure_broker.app(options=grant("post,work,read")), plain=entry())


def test_the_role_schedule_is_enough_for_the_apps_queues(secure_broker, grant, beat, caplog):
    options = grant("schedule", "celery")
    beat(secure_broker.app(options=options), kept=entry(), removed=entry())
    beat(secure_broker.app(options=options), kept=entry())
    assert list(stored(secure_broker)) == ["kept"]
    assert "can't list all boards" in caplog.text
