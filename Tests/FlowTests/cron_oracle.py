"""Compares the times of random cron expressions with those of cronsim, which imitates Debian's cron.

`Scripts/prove flow` runs it:

    Scripts/check-python run Tests/FlowTests/cron_oracle.py PROGRAM [COUNT] [--seed N]

The node's times must equal cronsim's on a clock that is never changed, placed in the zone by the rules of Debian's cron(8):
a fixed time that is skipped runs after the change, one that is repeated isn't run again, and expressions with * in the
minute or hour follow the clock. Wherever cronsim's own answer for the zone differs, one of CLASSES must explain it.
"""

import argparse
import json
import os
import random
import sys
import time
from bisect import bisect_left
from collections import Counter
from datetime import UTC, datetime, timedelta
from functools import cache
from itertools import islice, takewhile, tee
from typing import NamedTuple
from urllib.parse import urlencode
from zoneinfo import ZoneInfo

from cronsim import CronSim, CronSimError
from Harness.members import Changing

CLASSES = {
    "seconds": "cronsim applies the rules for fixed times only to five fields, so with six it drops a skipped time and runs a "
    "repeated one twice. Debian has no seconds; the node applies its rules to both forms.",
    "half hour": "cronsim steps by whole hours, so on a day when the clock changes by 30 minutes, or at a quarter to, it loses "
    "runs at times that exist. Debian looks at every minute, and runs them.",
    "midnight": "cronsim enters a day at 00:00 even if the clock skips that, and so takes the hour after the gap for hour "
    "0: it adds runs there, or loses them. Debian goes by what the clock shows.",
    "endless": "cronsim goes back to the start of the hour, which in Pacific/Chatham can be before the change, and then loops "
    "forever. Its times are compared up to there.",
    "spelling": "cronsim refuses macros, whole names, ? and a range that ends in Sunday as 0; it gets the plain spelling. Debian "
    "has the macros, and the others are extensions.",
    "long step": "The node refuses a step longer than its field, such as */90 for minutes. cronsim and Debian take only the "
    "first value, which is rarely what was meant.",
}
ZONES = [
    "Europe/Berlin", "America/New_York", "Australia/Lord_Howe", "America/Santiago", "Africa/Cairo", "Europe/Dublin",
    "Asia/Kolkata", "UTC", "America/Havana", "America/Nuuk", "America/St_Johns", "Pacific/Chatham", "Antarctica/Troll",
    "Africa/Casablanca", "Asia/Jerusalem", "Asia/Gaza", "Asia/Beirut", "Atlantic/Azores", "Australia/Sydney", "Asia/Kathmandu",
    "Pacific/Kiritimati", "Pacific/Easter",
]
MONTHS = [
    "january", "february", "march", "april", "may", "june", "july", "august", "september", "october", "november", "december",
]
WEEKDAYS = ["sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday"]
MACROS = {"@hourly": "0 * * * *", "@daily": "0 0 * * *", "@weekly": "0 0 * * 0", "@monthly": "0 0 1 * *", "@yearly": "0 0 1 1 *"}
HOUR, DAY = 3600, 86_400
MOST_TIMES = 250
# Zone files list changes until 2037 at most, and then give a rule.
RULES_FROM = datetime(2038, 1, 1, tzinfo=UTC).timestamp()
LAST_YEAR = max(2042, datetime.now(UTC).year + 10)


class Change(NamedTuple):
    """The clock is changed at `at`, from one offset to another."""

    at: int
    before: int
    after: int

    @property
    def length(self):
        return abs(self.after - self.before)


class Case(NamedTuple):
    text: str
    plain: str
    zone: str
    has_long_step: bool = False

    @property
    def is_fixed(self):
        return not any(field.startswith("*") for field in self.plain.split()[-5:-3])


class EndlessError(Exception):
    pass


class GuardedCronSim(CronSim):
    """Raises EndlessError instead of looping: it never has a reason to step from the same time twice."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.visited = set()

    def tick(self, seconds=1):
        if seconds == HOUR:
            if (key := (self.dt.replace(tzinfo=None), self.dt.fold)) in self.visited:
                raise EndlessError
            self.visited.add(key)
        super().tick(seconds)


def offset(zone, moment):
    return int(datetime.fromtimestamp(moment, ZoneInfo(zone)).utcoffset().total_seconds())


def wall(seconds):
    return datetime(1970, 1, 1) + timedelta(seconds=seconds)


def change_within(zone, start, end):
    """The only change after `start` and up to `end`; None if there is none."""
    before, after = offset(zone, start), offset(zone, end)
    if before == after:
        return None
    return Change(start + bisect_left(range(start, end + 1), True, key=lambda t: offset(zone, t) == after), before, after)


@cache
def changes(zone):
    """The changes of fixed years, so that a seed always gives the same expressions."""
    start, end = (int(datetime(year, 1, 1, tzinfo=UTC).timestamp()) for year in (2027, 2043))
    return [change for day in range(start, end, DAY) if (change := change_within(zone, day, day + DAY))]


def random_field(rng, low, high, names=(), stars=0.3):
    def value(number):
        is_named = number - low < len(names) and rng.random() < 0.5
        return rng.choice([str.lower, str.upper, str.title])(names[number - low][:3]) if is_named else str(number)

    def item():
        first, last = sorted(rng.choices(range(low, high + 1), k=2))
        step = rng.randint(1, high - low + 1)
        span = f"{value(first)}-{value(last)}"
        return rng.choice([value(first), value(last), value(last), span, f"{span}/{step}", f"{value(first)}/{step}", f"*/{step}"])

    return "*" if rng.random() < stars else ",".join(item() for _ in range(rng.choice([1, 1, 1, 2, 3])))


def fields_around(rng, change):
    """Few times a year, in and next to the hours that this change skips or repeats."""
    local = wall(change.at + min(change.before, change.after) + rng.choice([-1, 0, 0, change.length - 1, change.length]))
    minute = rng.choice([0, 15, 30, 45, 59, local.minute, rng.randrange(60), "0,30", "10-50/20", "*/30", "*/20"])
    span = f"{max(local.hour - 1, 0)}-{min(local.hour + 1, 23)}"
    hour = rng.choice([local.hour, local.hour, local.hour, span, f"{local.hour},{(local.hour + 1) % 24}", "*/2", "*/3", "*"])
    week = f"{max(local.day - 3, 1)}-{min(local.day + 3, 31)}"
    weekday = local.isoweekday()
    day, weekday = rng.choice([("*", weekday), ("*", WEEKDAYS[weekday % 7][:3]), (week, "*"), (local.day, "*"), ("L", weekday)])
    return [str(field) for field in (minute, hour, day, local.month, weekday)]


def random_case(rng):
    zone = rng.choice(ZONES)
    if rng.random() < 0.01:
        return Case(*rng.choice(list(MACROS.items())), zone)
    if changes(zone) and rng.random() < 0.65:
        fields = fields_around(rng, rng.choice(changes(zone)))
    else:
        day = random_field(rng, 1, 31, stars=0.4)
        fields = [
            random_field(rng, 0, 59, stars=0.05), random_field(rng, 0, 23, stars=0.1),
            rng.choice([day, day, day, day, "L", f"{day},L", rng.choice(["29", "30", "31"])]),
            random_field(rng, 1, 12, MONTHS), random_field(rng, 0, 7, WEEKDAYS, stars=0.4),
        ]
    if rng.random() < 0.3:
        fields.insert(0, rng.choice(["0", "30", "59", "*/30", random_field(rng, 0, 59, stars=0.05)]))
    written, day, month = list(fields), rng.randint(1, 6), rng.randrange(12)
    match rng.randrange(80):
        case 0:
            written[-1], fields[-1] = f"{WEEKDAYS[day][:3]}-sun", f"{day}-7"
        case 1:
            written[-2], fields[-2] = MONTHS[month], str(month + 1)
        case 2:
            index = rng.choice([-1, -3])
            written[index], fields[index] = "?", "*"
        case 3:
            written[-5] = fields[-5] = f"*/{rng.randint(61, 120)}"
            return Case(" ".join(written), " ".join(fields), zone, has_long_step=True)
    return Case(" ".join(written), " ".join(fields), zone)


def placed(case, local):
    """The moments at which Debian's cron runs this local time, and whether the clock skips or repeats it."""
    first, second = (int(local.replace(tzinfo=ZoneInfo(case.zone), fold=fold).timestamp()) for fold in (0, 1))
    if first == second:
        return [first], None
    if first < second:
        return [first] if case.is_fixed else [first, second], "repeated"
    return [change_within(case.zone, second, first).at] if case.is_fixed else [], "skipped"


def explanation(case, moment, is_ours):
    """The class of a run that only the node has, or only cronsim; None if there is none."""
    change = change_within(case.zone, moment - DAY, moment + DAY)
    if not change:
        return None
    since, is_gap = moment - change.at, change.after > change.before
    if case.is_fixed and len(case.plain.split()) == 6:
        if since == 0 if is_gap and is_ours else not is_gap and not is_ours and 0 <= since < change.length:
            return "seconds"
    elif case.is_fixed:
        return None
    if is_ours and since >= 0 and (change.length % HOUR or (change.at + change.before) % HOUR):
        return "half hour"
    if is_gap and (change.at + change.before) % DAY == 0 and 0 <= since < change.length:
        return "midnight"
    return None


def shown(case, moments):
    return [datetime.fromtimestamp(moment, ZoneInfo(case.zone)).isoformat() for moment in sorted(moments)[:3]]


def compare(cluster, case, seen):
    """Returns the classes of the differences, with an example each, and counts in `seen` what the case has covered."""
    def offsets_near(moment):
        return [offset(case.zone, moment + shift) for shift in (-3 * HOUR, 3 * HOUR)]

    def ask(count):
        query = urlencode({"cron": case.text, "tz": case.zone, "count": count})
        return cluster.get(1, f"/v1/boards/default/schedule-times?{query}")

    start = int(time.time())
    try:
        sample, locals_ = tee(CronSim(case.plain, wall(start + min(offsets_near(start)))))
    except CronSimError as error:
        status, body = ask(1)
        assert status == 400 and "column" in body, f"cronsim refuses it ({error}), but the node answers {body}"
        seen["refused"] += 1
        return {}
    count = max(2, len(list(takewhile(lambda local: local.year <= LAST_YEAR, islice(sample, MOST_TIMES)))))
    status, body = ask(count)
    answered = int(time.time())
    if case.has_long_step:
        assert status == 400 and "the step must be" in body, body
        return {"long step": "refused"}
    assert status == 200, f"only the node refuses it: {body}"
    times = [datetime.fromisoformat(text).timestamp() for text in json.loads(body)["times"]]
    assert len(times) == count and times == sorted(set(times)) and times[0] > start, f"not {count} ascending future times: {body}"
    # The node read its clock at some time during the request.
    ours, end = {moment for moment in times if moment > answered}, int(times[-1])
    expected, last = set(), wall(end + max(offsets_near(end)))
    for local in takewhile(lambda local: local <= last, locals_):
        moments, kind = placed(case, local)
        expected.update(moment for moment in moments if answered < moment <= end)
        seen[kind] += 1
    assert ours == expected, f"the node adds {shown(case, ours - expected)} and lacks {shown(case, expected - ours)}"
    seen["times"] += len(ours)
    seen["late"] += end >= RULES_FROM

    found = {} if case.text == case.plain else {"spelling": f"as '{case.plain}'"}
    theirs, runs = set(), GuardedCronSim(case.plain, datetime.fromtimestamp(answered, ZoneInfo(case.zone)))
    try:
        for moment in takewhile(lambda moment: moment <= end, (int(run.timestamp()) for run in runs)):
            theirs.add(moment)
    except EndlessError:
        found["endless"] = f"at {runs.dt.isoformat()}"
        assert case.zone == "Pacific/Chatham", f"cronsim loops {found['endless']}"
        ours = {moment for moment in ours if moment < runs.dt.timestamp() - HOUR}
        theirs = {moment for moment in theirs if moment < runs.dt.timestamp() - HOUR}
    for moment in sorted(ours ^ theirs):
        example = f"only {'the node' if moment in ours else 'cronsim'} has {shown(case, [moment])[0]}"
        name = explanation(case, int(moment), moment in ours)
        assert name, example
        found.setdefault(name, example)
    return found


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("count", nargs="?", type=int, default=3000, help="expressions (%(default)s)")
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    os.environ["JOBBOARD"] = options.program
    rng, seen, classes, examples, failures = random.Random(options.seed), Counter(), Counter(), {}, 0
    with Changing(1) as cluster:
        cluster.start()
        for _ in range(options.count):
            case = random_case(rng)
            try:
                for name, example in compare(cluster, case, seen).items():
                    classes[name] += 1
                    examples.setdefault(name, f"'{case.text}' in {case.zone}: {example}")
            except AssertionError as error:
                failures += 1
                print(f"UNEXPLAINED '{case.text}' in {case.zone}: {error}", flush=True)
    for name, count in classes.most_common():
        print(f"{name}, {count} expressions: {CLASSES[name]}\n    {examples[name]}")
    print(
        f"cron: {options.count:,} expressions ({seen['late']:,} past 2037, {seen['refused']} refused by both), "
        f"{seen['times']:,} times ({seen['skipped']:,} skipped, {seen['repeated']:,} repeated), {failures} unexplained"
    )
    if not all(seen[kind] for kind in ("late", "skipped", "repeated")):
        sys.exit("too few expressions to reach both kinds of change and the year 2038")
    sys.exit(failures > 0)


if __name__ == "__main__":
    main()
