"""Groups and schedules."""

from __future__ import annotations

from collections.abc import Iterable
from contextlib import suppress
from datetime import tzinfo
from typing import TYPE_CHECKING, Any, Literal, TypedDict

from jobboard._core import calls, values
from jobboard._core.calls import Call, Request, Stream
from jobboard._core.cluster import Cluster
from jobboard._core.jobs import pages
from jobboard._core.posts import NewJob
from jobboard._core.running import check_post
from jobboard._core.values import Duration
from jobboard.errors import Forbidden, InvalidArgument, NotFound
from jobboard.models import Group, GroupPolicy, Job, Rate, Schedule, ScheduleTimes

if TYPE_CHECKING:
    from typing_extensions import Unpack


def groups(cluster: Cluster, pattern: str = "*") -> Stream[Group]:
    """The groups that have jobs, by name. `pattern` is a name, or a prefix followed by *."""
    return pages(cluster, cluster.path, "groups", Group, pattern=pattern)


def _policies(answer: Any) -> list[GroupPolicy]:
    return [GroupPolicy.from_json(policy) for policy in answer["policies"]]


def group_policies(cluster: Cluster) -> Call[list[GroupPolicy]]:
    """All of the board's policies and shared limits."""
    answer = yield from calls.get(cluster, f"{cluster.path}/groups", limit=1)
    # Older clusters have no other route.
    if answer.get("policy_count", 0) > len(answer["policies"]):
        answer = yield from calls.get(cluster, f"{cluster.path}/groups/policies")
    return _policies(answer)


def _rate(rate: Rate) -> dict[str, Any]:
    if not isinstance(rate, Rate):
        raise InvalidArgument(f"rates must be a jobboard.Rate or a list of them; got {rate!r}")
    return {"count": rate.count, "per_ms": values.milliseconds(rate.per, "per"), "burst": rate.burst}


def set_group(
    cluster: Cluster,
    pattern: str,
    *,
    running: int | None = None,
    rates: Rate | Iterable[Rate] | None = None,
    weight: int | None = None,
    order: Literal["ready", "fifo"] | None = None,
    max_jobs: int | None = None,
    reset: bool = False,
    together: bool = False,
) -> Call[list[GroupPolicy]]:
    """Limits each group that matches, and returns the board's policies: if it has over 64, only those with this pattern.

    `reset` removes the omitted limits. A policy that would take "fifo" from a group must state its `order`.

    With `together`, it sets a shared limit: `running` and `rates` bind all matching groups in sum, besides their own policies.
    """
    fields = {
        "pattern": pattern,
        "running": running,
        "rates": None if rates is None else [_rate(rate) for rate in values.one_or_many(rates)],
        "weight": weight,
        "order": values.choice(order),
        "max_jobs": max_jobs,
        "reset": reset,
        "together": together or None,
    }
    return _policies((yield from calls.post_once(cluster, f"{cluster.path}/groups/set", fields)))


def delete_group(cluster: Cluster, pattern: str, *, together: bool = False) -> Call[list[GroupPolicy]]:
    """Deletes the policy with this pattern, or with `together` its shared limit. The jobs stay. It returns like `set_group`."""
    fields = {"pattern": pattern, "together": together or None}
    return _policies((yield from calls.post_once(cluster, f"{cluster.path}/groups/delete", fields)))


def pause_group(
    cluster: Cluster, group: str, *, reason: str | None = None, until: values.Time | None = None, duration: Duration | None = None
) -> Call[Group]:
    """Stops the claims of one group, which needn't have jobs. Posts go on. It replaces an earlier pause."""
    end = {"until": values.timestamp(until, "until"), "for_ms": values.milliseconds(duration, "duration")}
    fields = {"group": group, "reason": reason, **end}
    return Group.from_json((yield from calls.post_once(cluster, f"{cluster.path}/groups/pause", fields)))


def resume_group(cluster: Cluster, group: str) -> Call[Group]:
    """Ends a group's pause."""
    return Group.from_json((yield from calls.post_once(cluster, f"{cluster.path}/groups/resume", {"group": group})))


class Timing(TypedDict, total=False):
    """Either `cron` or `every` is required. `tz` is the time zone of `cron`, as a name or a ZoneInfo; by default, UTC."""

    cron: str
    tz: str | tzinfo
    every: Duration


class ScheduleOptions(Timing, total=False):
    """The options of a schedule. Either `cron` or `every` is required.

    `cron`: a cron expression, such as "0 2 * * *".
    `tz`: the time zone of `cron`, as a name or a ZoneInfo. Default: UTC.
    `every`: an interval of 1 s to 366 days. Runs are at its multiples since 1970.
    `overlap`: what happens to a run while an earlier job is unclaimed or claimed. Default: "allow".
    `catch_up`: which of the runs that are over a minute late are posted. Default: "once", the latest.
    `jitter`: each job is delayed by up to this long.
    """

    overlap: Literal["allow", "skip", "queue_one"]
    catch_up: Literal["once", "none", "all"]
    jitter: Duration


def schedule_fields(options: Timing) -> dict[str, Any]:
    fields: dict[str, Any] = {**options}
    if fields.get("tz") is not None:
        fields["tz"] = values.zone_name(fields["tz"], "tz")
    fields |= {name: values.choice(fields[name]) for name in ("overlap", "catch_up") if fields.get(name) is not None}
    return {f"{name}_ms": values.milliseconds(fields.pop(name, None), name) for name in ("every", "jitter")} | fields


def _path(cluster: Cluster, name: str) -> str:
    # With "..", an HTTP library would shorten the path to that of the board.
    if (segment := values.segment(name, "a schedule's name")).startswith("."):
        raise InvalidArgument(f"a schedule's name can't start with a dot; got {name!r}")
    return f"{cluster.path}/schedules/{segment}"


def schedules(cluster: Cluster) -> Stream[Schedule]:
    """The board's schedules, by name."""
    return pages(cluster, cluster.path, "schedules", Schedule)


def schedule(cluster: Cluster, name: str) -> Call[Schedule]:
    """A schedule and its counters."""
    return Schedule.from_json((yield from calls.get(cluster, _path(cluster, name))))


def _scheduled_job(cluster: Cluster, name: str, job: NewJob) -> Call[dict[str, Any] | None]:
    """The job of the existing schedule, if that job has the same name."""
    with suppress(NotFound, Forbidden):
        found: dict[str, Any] = (yield from calls.get(cluster, _path(cluster, name)))["job"]
        return found if found["name"] == job.fields["name"] else None
    return None


def _is_left_over(cluster: Cluster, name: str, job: NewJob) -> Call[bool]:
    """Whether the client's board has this schedule from before the task got its board."""
    if (found := (yield from _scheduled_job(cluster, name, job))) is None:
        return False
    # With `using`, a program may set one name on many boards, each with its own arguments.
    if not job._is_diverted or found.get("details") == values.decode(job._details or b"null"):
        return True
    if (yield from _scheduled_job(cluster.using(job._board), name, job)) is None:
        text = "the schedule %r is added to %s, and also stays on %s with other arguments; delete it there if it has moved"
        calls.log.warning(text, name, job._board, cluster.board)
    return False


#: By cluster, client's board and name: for which board this process has set that schedule, and if for another, with what.
_set_for: dict[tuple[object, ...], tuple[str, tuple[NewJob, ScheduleOptions] | None]] = {}


def set_schedule(cluster: Cluster, name: str, job: NewJob, **options: Unpack[ScheduleOptions]) -> Call[Schedule]:
    """Creates or replaces a schedule that posts `job`. Setting the same one again changes nothing.

    `help(jobboard.ScheduleOptions)` describes the options.

    A task's job is scheduled on the task's board. But if only the client's board has such a schedule, as from before the task got
    its board, that one is updated, with a warning. It is kept apart if this process has set it for the client's board, or if the
    job's board is from `using` and its arguments differ.
    """
    if not isinstance(job, NewJob):
        raise InvalidArgument("set_schedule takes a NewJob; for a task, use task.job(...)")
    for option in sorted(job.fields.keys() & {"uuid", "traceparent"}):
        calls.log.warning("%s: %s has no effect on a schedule, since each run is a new job", job.fields["name"], option)
    key, board = (cluster.nodes.urls, cluster.board, name), job._board or cluster.board
    earlier, displaced = _set_for.get(key, (board, None))
    if board == cluster.board and job._home is not None:
        if displaced is not None:
            # What was taken for a leftover is this board's own schedule.
            yield from _set(cluster, name, *displaced)
        _set_for[key] = board, None
    elif board != cluster.board and earlier == board and (yield from _is_left_over(cluster, name, job)):
        text = "the schedule %r belongs on its task's board %s; delete it on %s, or use Task.schedule to have one on each"
        calls.log.warning(text, name, board, cluster.board)
        if (yield from _scheduled_job(cluster.using(board), name, job)) is None:
            _set_for[key], job = (board, (job, options)), job._with(_board=None)
    return (yield from _set(cluster, name, job, options))


def _set(cluster: Cluster, name: str, job: NewJob, options: ScheduleOptions) -> Call[Schedule]:
    path = _path(cluster.using(job._board), name)
    request = Request("POST", f"{path}/set", schedule_fields(options), {"job": job.encode()}, key=calls.new_key())
    return Schedule.from_json((yield from calls.send(cluster, request)))


def pause_schedule(cluster: Cluster, name: str) -> Call[Schedule]:
    """Drops a schedule's runs until it is resumed."""
    return Schedule.from_json((yield from calls.post_once(cluster, f"{_path(cluster, name)}/pause")))


def resume_schedule(cluster: Cluster, name: str) -> Call[Schedule]:
    """Resumes a schedule with its next time."""
    return Schedule.from_json((yield from calls.post_once(cluster, f"{_path(cluster, name)}/resume")))


def run_schedule(cluster: Cluster, name: str) -> Call[Job]:
    """Posts a schedule's job now. Raises `Duplicate` if its `overlap` doesn't allow that."""
    check_post("a post")
    return Job.from_json((yield from calls.post_once(cluster, f"{_path(cluster, name)}/run")))


def delete_schedule(cluster: Cluster, name: str) -> Call[None]:
    """Deletes a schedule. The jobs that it has posted stay."""
    yield from calls.post_once(cluster, f"{_path(cluster, name)}/delete")
    _set_for.pop((cluster.nodes.urls, cluster.board, name), None)


def schedule_times(cluster: Cluster, count: int = 10, **timing: Unpack[Timing]) -> Call[ScheduleTimes]:
    """The next times of a cron expression or an interval, without setting a schedule."""
    answer = yield from calls.get(cluster, f"{cluster.path}/schedule-times", count=count, **schedule_fields(timing))
    return ScheduleTimes.from_json(answer)
