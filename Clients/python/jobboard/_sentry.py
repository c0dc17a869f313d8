"""A Sentry scope for each run. Only `_integrations` imports this, once the program has imported Sentry 2 or later.

A run starts with what the program had set when the worker started, except for breadcrumbs. What a task adds stays with its
run, and is missing from the event of a crash.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager, nullcontext
from typing import TYPE_CHECKING, ClassVar

import sentry_sdk
from sentry_sdk.scope import Scope, ScopeType, use_isolation_scope, use_scope

if TYPE_CHECKING:
    from jobboard.models import Job
    from sentry_sdk.types import Event, Hint


def is_set_up() -> bool:
    return sentry_sdk.get_client().is_active()


def _may_send_details() -> bool:
    options = sentry_sdk.get_client().options
    return bool(options.get("send_default_pii") and (options.get("data_collection") or {}).get("queues", True))


class RunScope:
    #: `set_tag` and its like write to scopes in context variables, which a run's fresh context lacks.
    _inherited: ClassVar[tuple[Scope, Scope]] = Scope(ty=ScopeType.ISOLATION), Scope(ty=ScopeType.CURRENT)

    @classmethod
    def inherit(cls) -> None:
        cls._inherited = Scope.get_isolation_scope().fork(), Scope.get_current_scope().fork()

    def __init__(self, job: Job, elapsed: float, batch: Sequence[Job]) -> None:
        self._job, self._has_failed = job, False
        self._has_failed_step = False
        #: The ids of the exceptions that are being reported.
        self._reporting: set[int] = set()
        self._isolation, self._current = (scope.fork() for scope in self._inherited)
        scope = self._isolation
        scope.clear_breadcrumbs()
        scope.set_new_propagation_context()
        self._current.set_transaction_name(job.name, "task")
        for field in ("name", "board", "uuid"):
            scope.set_tag(f"jobboard.{field}", getattr(job, field))
        details = {"batch": len(batch)} if batch else {"details": job.details} if _may_send_details() else {}
        scope.set_context("job", {"failures": job.failures, "max_failures": job.max_failures, **details})
        scope.add_event_processor(self._process)

    @contextmanager
    def current(self) -> Iterator[None]:
        with use_isolation_scope(self._isolation), use_scope(self._current):
            yield

    def _process(self, event: Event, hint: Hint) -> Event | None:
        logger = getattr(hint.get("log_record"), "name", None)
        error = (hint.get("exc_info") or (None, None))[1]
        if (self._has_failed and logger == "jobboard.worker") or (self._has_failed_step and logger == "jobboard" and error):
            # The logging integration would report the failure a second time.
            return None
        is_failure = id(error) in self._reporting
        for exception in event.get("exception", {}).get("values", ()):
            if is_failure:
                # `capture_exception` has no option for it.
                exception["mechanism"] = (exception.get("mechanism") or {"type": "generic"}) | {"handled": False}
            for frame in (exception.get("stacktrace") or {}).get("frames", ()):
                if (frame.get("module") or "").startswith("jobboard."):
                    # They hold the details, and tokens.
                    frame.pop("vars", None)
        return event

    def _capture(self, error: BaseException, tags: dict[str, str]) -> None:
        self._reporting.add(id(error))
        try:
            sentry_sdk.capture_exception(error, tags=tags)
        finally:
            self._reporting.discard(id(error))

    def raised(self, error: BaseException) -> None:
        self._has_failed = True
        self._capture(error, {})

    def attempt(self, step: str, number: int) -> AttemptScope:
        return AttemptScope(self, {"jobboard.step": step, "jobboard.attempt": str(number)})

    def aborted(self, kind: str, message: str, stack: str, tags: dict[str, str] | None = None) -> None:
        self._has_failed = True
        sentry_sdk.capture_event({
            "level": "error",
            "exception": {"values": [{"type": kind, "value": message, "mechanism": {"type": "generic", "handled": False}}]},
            "extra": {"stack": stack},
            "tags": dict(tags or {}),
            # All timeouts would otherwise be one issue.
            "fingerprint": ["jobboard", self._job.name, kind],
        })

    def end(self) -> None:
        """A scope needs no ending."""

    @staticmethod
    def flush(seconds: float) -> None:
        sentry_sdk.flush(seconds)


class AttemptScope:
    """A step shares its run's scope."""

    def __init__(self, run: RunScope, tags: dict[str, str]) -> None:
        self._run, self._tags = run, tags

    def current(self) -> AbstractContextManager[None]:
        return nullcontext()

    def failed(self, error: BaseException, is_event: bool) -> None:
        self._run._has_failed_step = True
        if is_event:
            # A thread of the task may lack the run's context.
            with self._run.current():
                self._run._capture(error, self._tags)

    def aborted(self, kind: str, message: str, stack: str) -> None:
        self._run.aborted(kind, message, stack, self._tags)

    def end(self) -> None:
        """A scope needs no ending."""
