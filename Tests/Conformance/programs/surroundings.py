"""What happens to one program from outside: signals, the opening of gates, cancels, restores and purges."""

import itertools
import time
from collections.abc import Callable
from typing import Any

from Conformance.board import Board, Refusal, new_uuid
from Conformance.programs.generator import Json
from Conformance.programs.record import Record

#: Rounds of the harness for which a cancelled step stays held, so that a compensation has time to start too early.
_HELD_AFTER_CANCEL = 8
#: On a busy machine, those rounds could outlast the minute for which the cluster waits.
_MAX_SECONDS_HELD = 2
#: Even one round can. After this, a step has too little of that minute left.
_SECONDS_TOO_LATE = 50


class Surroundings:
    def __init__(self, record: Record, board: Board) -> None:
        self.record, self._board, self._plan = record, board, record.plan
        self._hook_label = f"{self._plan.label}.hook"
        self.root, self._serials = new_uuid(), itertools.count()
        record.labels[self.root] = self._plan.label
        #: The held runs, each with the function that lets it go on.
        self.gates: list[tuple[Json, Callable[[bool], object]]] = []
        #: The labels of waits that have had their signals, or are in `_unsent`.
        self._served: set[str] = set()
        #: Signals that wait for their time: what that is, the job, and the wait.
        self._unsent: list[tuple[str, str, Json]] = []
        self._done: set[str] = set()
        self._rounds_since_cancel, self._cancelled_at = 0, 0.0
        self._held_at_cancel: list[tuple[Json, Callable[[bool], object]]] = []

    def job(self) -> Json:
        hook = {"name": "compensate", "details": {"at": self._hook_label}}
        job = {"uuid": self.root, "name": "program", "details": self._plan.details}
        return job | ({"on_trash": hook} if self._plan.program.get("hook") else {})

    def begin(self) -> None:
        for place in self._plan.places.values():
            if place.given.get("send") == "early" and place.job == self._plan.label:
                self._served.add(place.given["at"])
                self._signal(self.root, place.given)

    def see_line(self, line: Json) -> None:
        self.record.ledger.append(line)
        if (place := self._plan.places.get(line["at"])) is None or line["event"] not in ("asked", "saw", "held"):
            return
        if place.given.get("cancel"):
            self._done.add("reached")
        for wait in place.given.get("waits") or ([] if place.member_of else [place.given]):
            when = wait.get("send")
            if when and wait["at"] not in self._served and line["event"] == ("saw" if when == "late" else "asked"):
                self._served.add(wait["at"])
                self._unsent.append((when, line["uuid"], wait))

    def see_event(self, event: Json) -> None:
        self.record.events.append(event)
        if event["event"] == "RESTORED":
            self._done.add(f"restored {event['uuid']}")

    @property
    def is_busy(self) -> bool:
        """Whether `act` will do more without any news."""
        return "cancel" in self._done and self._rounds_since_cancel <= _HELD_AFTER_CANCEL

    def act(self, *, is_changed: bool) -> None:
        """Nothing is cancelled before the change of workers, since a killed worker delays a compensation by a minute."""
        if "cancel" in self._done:
            is_late = time.monotonic() - self._cancelled_at > _MAX_SECONDS_HELD
            self._rounds_since_cancel += _HELD_AFTER_CANCEL if is_late and self._rounds_since_cancel else 1
        if is_changed:
            self._done.add("changed")
            self._cancel()
            self._follow_trashing()
        times = {"early", "asked", "late", *self._done}
        due, self._unsent = self._unsent, []
        for when, uuid, wait in due:
            if when in times:
                self._signal(uuid, wait)
            else:
                self._unsent.append((when, uuid, wait))
        for gate in [gate for gate in self.gates if self._may_pass(gate[0])]:
            self._open(gate)

    def open_gates(self) -> None:
        for gate in list(self.gates):
            self._open(gate)

    def give_up_gates(self) -> bool:
        """Lets go of the steps that wait for another branch's wait to end. Returns whether there were any."""
        hopeless = [gate for gate in self.gates if "until" in self._given(gate[0])]
        for gate in hopeless:
            self._note("gave_up", at=gate[0]["at"])
            self._open(gate)
        return bool(hopeless)

    def _open(self, gate: tuple[Json, Callable[[bool], object]]) -> None:
        self.gates.remove(gate)
        if gate in self._held_at_cancel and time.monotonic() - self._cancelled_at > _SECONDS_TOO_LATE:
            self._note("held_too_long", at=gate[0]["at"])
        gate[1]("restoring" in self._done)

    def _given(self, line: Json) -> Json:
        """Empty for a line of a compensation."""
        place = self._plan.places.get(line["at"])
        return place.given if place else {}

    def _may_pass(self, line: Json) -> bool:
        given = self._given(line)
        if given["do"] != "step" or self._rounds_since_cancel > _HELD_AFTER_CANCEL:
            return True
        if "until" in given:
            return bool(self.record.lines("saw", given["until"]))
        return "beside" in given and bool(self.record.lines("held", given["beside"]))

    def _note(self, event: str, **keys: Any) -> None:
        self.record.ledger.append({"event": event, **keys})

    def _once(self, what: str) -> bool:
        is_new = what not in self._done
        self._done.add(what)
        return is_new

    def _is_accepted(self, uuid: str, action: str, **body: Any) -> bool:
        try:
            self._board.ask(f"jobs/{uuid}/{action}", body)
        except Refusal:
            return False
        return True

    def _signal(self, uuid: str, wait: Json) -> None:
        for copy in range(wait.get("copies", 1)):
            value = f"{wait['signal']}/{next(self._serials)}"
            if self._is_accepted(uuid, "signal", name=wait["signal"], value=value):
                self._note("signalled", at=wait["at"], uuid=uuid, value=value)
            elif copy == 0:
                # The job has ended, but may come back.
                self._done.discard(f"restored {uuid}")
                self._unsent.append((f"restored {uuid}", uuid, wait))
                return

    def _cancel(self) -> None:
        if "reached" not in self._done:
            return
        if self._plan.rival:
            if self._once("rival"):
                uuid = self._board.post({"name": "program", "details": self._plan.rival})
                self.record.labels[uuid] = self._plan.rival_label
            if not self.record.history(self._plan.rival_label, "SUSPENDED"):
                return
        if self._once("cancel"):
            self._note("cancelling")
            self._cancelled_at, self._held_at_cancel = time.monotonic(), list(self.gates)
            if self._is_accepted(self.root, "cancel"):
                self._note("cancelled")

    def _follow_trashing(self) -> None:
        program, record = self._plan.program, self.record
        after = program.get("after")
        if not after or "after" in self._done or not record.history(self._plan.label, "TRASHED"):
            return
        if after != "restore" and program.get("hook") and not record.history(self._hook_label, "CONSUMED"):
            return
        if (after != "restore" and self.is_busy) or not self._may_restore():
            return
        if after == "purge":
            self._board.ask(f"jobs/{self.root}/purge", {})
        elif after == "restore child" and not self._has_restored_child():
            return
        else:
            self._done |= {"restoring", "restored"}
            self._restore()
        self._done.add("after")

    def _may_restore(self) -> bool:
        return True

    def _restore(self) -> None:
        action, body = ("restore-steps", {"keep_steps": True}) if self._plan.program.get("hook") else ("restore", {})
        self._board.ask(f"jobs/{self.root}/{action}", body)

    def _has_restored_child(self) -> bool:
        """Restores the child that has failed last. Returns whether that has ended, or there is none."""
        if self._once("restoring"):
            last = self.record.lines("rejected")[-1:]
            if last and last[0]["uuid"] != self.root and self._is_accepted(last[0]["uuid"], "restore"):
                self._note("restored_child", uuid=last[0]["uuid"])
        return all(
            any(event["event"] == "CONSUMED" and event["uuid"] == note["uuid"] for event in self.record.events)
            for note in self.record.lines("restored_child")
        )
