"""The options of a task that the worker applies, as opposed to those that are posted with each job."""

from __future__ import annotations

import functools
import inspect
import math
import random
import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any, TypedDict, cast

from jobboard._core import values
from jobboard._core.calls import log
from jobboard._core.posts import JobOptions, NewJob, option_fields
from jobboard._core.requests import is_proxy_limit
from jobboard._core.values import Duration
from jobboard._replay.final_errors import FINAL, with_members
from jobboard._tasks import keys, signatures
from jobboard.errors import InvalidArgument, JobboardError
from jobboard.models import Claim, Job

Exceptions = type[BaseException] | Iterable[type[BaseException]]
#: Seconds. The cluster refuses a delay of over 100 years.
_LONGEST_DELAY = 3e9
#: Seconds between two warnings of the same refusal on a board.
_QUIET = 10
#: A session owns no more claims.
_MAX_BATCH = 1000
_quiet_until: dict[tuple[str, str, str], float] = {}


class _Usual(int):
    """Tells the default from the same number that the user has given."""


_USUAL_LONGEST = _Usual(300)


@dataclass(frozen=True)
class Backoff:
    """The delay after a failure. It doubles with each one, and is shortened by up to 25 % at random.

    `first`: the delay after the first failure.
    `longest`: where the doubling ends. Default: 300 s, or `first` if that is longer.
    """

    first: Duration = 1
    longest: Duration = _USUAL_LONGEST

    def __post_init__(self) -> None:
        if self.longest is _USUAL_LONGEST:
            is_short = values.seconds(self.first, "first") <= _USUAL_LONGEST
            object.__setattr__(self, "longest", int(_USUAL_LONGEST) if is_short else self.first)
        if not values.seconds(self.first, "first") <= values.seconds(self.longest, "longest") < math.inf:
            raise InvalidArgument(f"a backoff's longest delay must be finite, and at least its first; got {self!r}")

    def delay(self, failures: int) -> float:
        """Seconds to wait after a failure that had this many before it."""
        doubled = values.seconds(self.first, "first") * (1 << min(failures, 64))
        return min(doubled, values.seconds(self.longest, "longest")) * random.uniform(0.75, 1)


#: Gets the number of the failure, from 1, and its error.
BackoffFunction = Callable[[int, BaseException], Duration]


def _delay_seconds(given: Duration) -> float:
    if (seconds := values.seconds(given, "backoff")) > _LONGEST_DELAY:
        raise InvalidArgument(f"backoff must be less than 95 years; got {given!r}")
    return seconds


def _backoff(given: Any) -> Backoff | float | tuple[float, ...] | BackoffFunction:
    if isinstance(given, Backoff):
        return given
    if isinstance(given, Sequence) and not isinstance(given, str | bytes):
        if not given:
            raise InvalidArgument("a backoff's list needs at least one duration")
        return tuple(map(_delay_seconds, given))
    if not callable(given):
        return (values.milliseconds(given, "backoff") or 0) / 1000
    if given is Backoff or inspect.iscoroutinefunction(given) or not signatures.accepts(given, 1, None):
        raise InvalidArgument(f"a backoff's function must be a plain one of the failure's number and the error; got {given!r}")
    return cast(BackoffFunction, given)


def refuse_false(strict: object) -> None:
    if strict is not None and not strict:
        raise InvalidArgument("strict can't be false: with unrecorded errors, a workflow could take two paths; omit the option")


class RunOptions(TypedDict, total=False):
    """None is the same as omitting an option."""

    timeout: Duration | None
    isolated: bool | None
    at_most_once: bool | None
    backoff: Backoff | Duration | Sequence[Duration] | BackoffFunction | None
    retry_on: Exceptions | None
    reject_on: Exceptions | None
    convert: bool | None
    strict: bool | None


class TaskOptions(JobOptions, RunOptions, total=False):
    """The options of `App.task`. It also takes all `JobOptions`, as defaults for the task's jobs.

    `timeout`: how long each step, and the code between two, may take before that is a failure.
    `isolated`: run each job alone in a process, which can be interrupted at once. Default: False.
    `at_most_once`: never start a job a second time; one that fails or is interrupted goes to the trash. Default: False.
    `backoff`: the delay after a failure. A duration is used as it is, and so are those of a list, whose last one repeats.
      Default: the board's backoff.
    `retry_on`: the only exceptions that are retried; others trash the job. A timeout is retried regardless. Default: all.
    `reject_on`: exceptions that trash the job, even if `retry_on` has them. Both look inside exception groups.
    `convert`: convert the arguments and the result by their annotations, with pydantic. Default: the app's.
    `strict`: has no effect, and can't be false.

    Batches:
    - The task's one parameter is a list of items. `post` takes one item, which is the job's details; dataclasses and models need
      `convert`. A function for `key` and a task in `on_trash` get that item too. `current().jobs` has the job of each item.
    - The task returns None, or a list with one outcome for each item, in the order in which it got them. An outcome is the job's
      result, or an exception, which counts as if an ordinary task had raised it.
    - If the task raises or times out, all its jobs fail. Unless it has only one, that also holds for `Reject` and `reject_on`.
      `Retry` applies to all.
    - Each failure or lost claim of a job divides the size of its batches by 8, and those don't wait. A job runs alone on its last
      attempt, after a crash or two lost claims, and if it has a checkpoint or steps.
    - A batch takes one slot, and gathered jobs take none. All batches of a process hold at most 1,000 jobs, less up to 100 for
      its other tasks. A batch starts early at that limit, at a tenth of a job's `max_run`, and when a worker would be idle
      with `until_idle`.
    - A job that is cancelled leaves the others alone. `current().lost` is true, and a coroutine is cancelled, once all are gone.
    - Middleware runs once for each batch, and doesn't see the exceptions in the list. It and log records get the first job.
    - The methods of `current()`, such as `step`, `emit` and `post`, raise `InvalidArgument`. So do the options `isolated` and
      `at_most_once`, and a `max_failures` or `max_lost_claims` of 1.

    At most once:
    - Just before the middleware and the task, the worker tells the cluster that this claim is the job's last. That takes a
      request. If the worker dies right after it, the job is trashed without having run.
    - An exception, `Retry`, a timeout, and details that don't fit trash the job. So does any other end of the claim, with a
      reason that starts with "outcome unknown: ". A restore lets the job start once more, and keeps its steps.
    - Steps get one attempt, and go on while a stopping worker has grace. Waits, calls and `continue_with` raise
      `InvalidArgument`, as do the options `backoff`, `retry_on` and `attempts`.
    - If the result's follow-ups are refused for now, the worker saves the outcome, keeps the claim, and tries again for up to an
      hour. Then, or when it stops or nears `max_run`, it trashes the job. A restore submits the saved outcome without a run.

    Backoff functions:
    - The function gets the number of the failure, from 1, and the exception. After a timeout that is a `TimeoutError`, and after
      a crash a `JobFailed`. It must return a duration at once, since the worker may wait for it.
    - If it raises or returns anything else, the worker logs that and uses the board's backoff.

    Type conversion:
    - With `convert`, the names in annotations must exist at the top level of the task's module at run time. A parameter without
      an annotation takes only JSON values.
    - A post refuses an argument that doesn't match its annotation or would arrive as another class, such as a subclass. It also
      refuses a `SecretStr`, and `bytes` that are not UTF-8.
    - A post warns once of other changes, such as a time zone that becomes a fixed offset, or a model's private attributes.
    - Models are written with their field names, and read with those or their aliases.
    - A result that doesn't match its annotation is stored with a warning. `handle.result()` then raises `InvalidArgument`, and
      `handle.job.result` has the JSON.

    Defaults of models:
    - In a task's arguments, a model's unset field is not sent, just as an unset argument isn't. The worker fills in its own
      default. So a partial update stays partial, and a secret in a plain default isn't stored.
    - A value from a factory such as `uuid4` is sent, unless the factory is `list`, `dict` or `set`. So are a default that was
      changed in place, a union's tag, and any other field that tells the members of a union apart. They arrive as set.
    - To send all fields, as for a worker in another language, set `__jobboard_defaults__ = "send"` in the class or a base class.
      Dataclasses always send all fields.
    - A result has all fields. To treat a step's result like an argument, set `__jobboard_defaults__ = "omit"`.

    Changing types:
    - A job that has steps is held while its details or a recorded result don't fit the annotations.
    - During a deployment, a worker may get a new job whose details don't fit its annotations. With `convert`, it returns
      the job to the board for 10 s without counting a failure. The 360th time in a row, it trashes the job instead.
    - A job without `max_failures` is taken to come from another program. Its details wait for another worker only if they have an
      unknown argument, field, enum member or tag. Any other mismatch trashes it at once.
    - By default, pydantic drops a field that the worker's model lacks. Give the model `extra="forbid"` if such a job must wait.
    """


@dataclass(frozen=True)
class Rules:
    timeout: float | None = None
    isolated: bool = False
    backoff: Backoff | float | tuple[float, ...] | BackoffFunction | None = None
    retry_on: tuple[type[BaseException], ...] | None = None
    reject_on: tuple[type[BaseException], ...] = ()
    convert: bool = False
    at_most_once: bool = False
    #: 0 unless the task takes a batch.
    batch: int = 0
    batch_wait: float = 0

    @staticmethod
    def take(options: dict[str, Any], convert: bool = False) -> Rules:
        """Checks the `RunOptions` among the options, and removes them."""
        given = (options.pop(key, None) for key in RunOptions.__annotations__)
        timeout, isolated, at_most_once, backoff, retry_on, reject_on, converts, strict = given
        refuse_false(strict)
        if at_most_once and (backoff is not None or retry_on is not None):
            raise InvalidArgument("a task with at_most_once is never retried, so it can't have backoff or retry_on")
        if timeout is not None and not 0 < (timeout := values.seconds(timeout, "timeout")) < math.inf:
            raise InvalidArgument("timeout must be above 0 and finite; omit it for no limit")
        backoff = None if backoff is None else _backoff(backoff)
        retried = None if retry_on is None else classes(retry_on, "retry_on")
        rejected = () if reject_on is None else classes(reject_on, "reject_on")
        convert = convert if converts is None else bool(converts)
        return Rules(timeout, bool(isolated), backoff, retried, rejected, convert, bool(at_most_once))

    def with_batch(self, size: int | None, wait: Duration | None, options: Mapping[str, Any]) -> Rules:
        """`options`: those of the task's jobs."""
        if size is None:
            if wait is not None:
                raise InvalidArgument("batch_wait needs batch, the most jobs that the task gets at once")
            return self
        if not isinstance(size, int) or not 2 <= size <= _MAX_BATCH:
            raise InvalidArgument(f"batch must be a whole number from 2 to {_MAX_BATCH}; got {size!r}")
        if self.isolated or self.at_most_once:
            raise InvalidArgument("a task with batch can't have isolated or at_most_once, which are for one job at a time")
        for limit in ("max_failures", "max_lost_claims"):
            if options.get(limit) == 1:
                raise InvalidArgument(f"a task with batch can't have {limit}=1, since one bad job would trash its whole batch")
        return replace(self, batch=size, batch_wait=(values.milliseconds(1 if wait is None else wait, "batch_wait") or 0) / 1000)

    def delay(self, failures: int, error: BaseException) -> float | None:
        """After an error that had this many failures before it. None leaves it to the board."""
        if isinstance(backoff := self.backoff, Backoff):
            return backoff.delay(failures)
        if isinstance(backoff, tuple):
            return backoff[min(failures, len(backoff) - 1)]
        if not callable(backoff):
            return backoff
        try:
            return _delay_seconds(backoff(failures + 1, error))
        except BaseException:
            # Even after `sys.exit`, the job's own failure must be reported.
            log.exception("a backoff's function has failed, so the board's backoff applies")
            return None

    def rejects(self, error: BaseException) -> bool:
        errors = list(with_members(error))
        # `reject_on=ValueError` is about the job's values, and not about a proxy's limit.
        named = (JobboardError(str(each)) if is_proxy_limit(each) else each for each in errors)
        if any(isinstance(each, self.reject_on) or hasattr(each, FINAL) for each in named):
            return True
        return self.retry_on is not None and not any(isinstance(each, self.retry_on) for each in errors)


DEFAULT = Rules()


class StepOptions(TypedDict, total=False):
    """The options of `Context.step`. None is the same as omitting one.

    `attempts`: how often the function may fail before its error is recorded. Default: the job's `max_failures`, or 20.
    `backoff`: the delay after a failure, in which the job is suspended. Default: the task's, or else the board's.
    `timeout`: how long an attempt may take before it is asked to stop. Default: the task's.
    `reject_on`: exceptions that are recorded without another attempt. Default: the task's.
    """

    attempts: int | None
    backoff: Backoff | Duration | Sequence[Duration] | BackoffFunction | None
    timeout: Duration | None
    reject_on: Exceptions | None


def classes(given: Exceptions, what: str) -> tuple[type[BaseException], ...]:
    classes = tuple(values.one_or_many(given))
    if not all(isinstance(each, type) and issubclass(each, BaseException) for each in classes):
        raise InvalidArgument(f"{what} must be an exception class or a list of them; got {given!r}")
    return classes


def checked(name: str, options: JobOptions, signature: inspect.Signature | None = None) -> JobOptions:
    """Job options that can be kept, and used for many jobs. `signature`: the task's."""
    for option in options:
        if option in RunOptions.__annotations__:
            advice = "; max_run limits a single job" if option == "timeout" else ""
            raise TypeError(f"{option} holds for all jobs of a task, so set it where {name} is defined{advice}")
    plain: JobOptions = {**options, "on_trash": None} if hasattr(options.get("on_trash"), "job") else options
    if "key" in options and callable(key := options["key"]):
        plain = {**plain, "key": None}
        if signature is not None:
            keys.check(name, key, signature)
    fields = option_fields(plain)
    if "lease_ms" in fields:
        warn_once(f"{name}: lease has no effect on Python workers; timeout limits a run, and --ttl how long a dead one holds it")
    # These may have come from an iterator.
    options.update(cast(JobOptions, {option: fields[option] for option in ("tags", "after") if option in fields}))
    return options


def with_hook(options: JobOptions, args: Iterable[Any], kwargs: Mapping[str, Any]) -> JobOptions:
    """If `on_trash` is a task, replaces it by its job for the same arguments."""
    if (hook := options.get("on_trash")) is None or isinstance(hook, NewJob):
        return options
    return options | {"on_trash": hook.job(*args, **kwargs)}


def warn_of_refusal(job: Claim | Job, error: JobboardError, fate: str) -> None:
    """In a backlog, thousands of jobs meet the same one."""
    if (now := time.monotonic()) >= _quiet_until.get(key := (job.board, error.code, fate), 0):
        _quiet_until[key] = now + _QUIET
        log.warning("job %s %s, since the cluster refused its step or child: %s", job.uuid, fate, error)


@functools.lru_cache(maxsize=1024)
def warn_once(text: str) -> None:
    log.warning("%s", text)
