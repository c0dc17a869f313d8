"""What happens to one program from outside: a first failure, signals, requests, gates, cancels, restores and purges."""

import itertools
import time
from collections import Counter
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from Conformance.board import Board, Refusal, new_uuid, wait_for
from Conformance.programs.generator import Json
from Conformance.programs.plan import label_of
from Conformance.programs.record import Record
from Conformance.programs.runs import Runs

#: Rounds of the harness for which a cancelled step stays held, so that a compensation has time to start too early.
_HELD_AFTER_CANCEL = 8
#: On a busy machine, those rounds could outlast the minute for which the cluster waits.
_MAX_SECONDS_HELD = 2
#: Even one round can. After this, a step has too little of that minute left.
_SECONDS_TOO_LATE = 50
#: Rounds of the harness for which a slow step or compensation is held.
_SLOW = 8
#: Rounds for which gates wait for each other. In threads, a branch may not begin until the job wakes.
_ROUNDS_TO_GATHER = 40
#: More than a flaky step can fail in all workers together.
MAX_FAILURES = 13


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
        self._together = [place for place in self._plan.places.values() if "together" in place.given]
        #: For how many rounds each slow gate has been held.
        self._ages: Counter[tuple[str, int]] = Counter()
        self._rounds_gathering, self._is_counting = 0, False
        self._is_chat = bool(self._plan.program.get("chat"))
        #: The complete jobs, whose output has been read.
        self._read: set[str] = set()

    @property
    def needs_calm(self) -> bool:
        """Whether it has gates that must not be opened for a worker that is stopping."""
        return bool(self._together) or any("cancel" in place.given for place in self._plan.places.values())

    def job(self) -> Json:
        hook = {"name": "compensate", "details": {"at": self._hook_label}}
        job = {"uuid": self.root, "name": "program", "details": self._plan.details}
        job |= {"tags": [self._plan.label], "max_failures": MAX_FAILURES} | ({"key": self._plan.label} if self._is_chat else {})
        return job | ({"on_trash": hook} if self._plan.program.get("hook") else {})

    def begin(self) -> None:
        if self._plan.program.get("setback"):
            self._board.act(self.root, "abandon", failure="as planned")
        if (change := self._plan.change) and "answer" in change.given:
            answer = {"name": f"$version:{change.given['name']}", "value": change.given["answer"], "duration_ms": 2}
            self._board.act(self.root, "record", strict=True, steps=[answer])
            self._board.ask(f"jobs/{self.root}/abandon", {"who": "judge"})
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
        if line["event"] == "saw" and "request" in place.given:
            self._read_answers(line["value"])
        for wait in place.given.get("waits") or ([] if place.member_of else [place.given]):
            when = wait.get("send")
            moment = "saw" if when == "late" else "held" if wait["do"] == "step" else "asked"
            if when and wait["at"] not in self._served and line["event"] == moment:
                self._served.add(wait["at"])
                self._unsent.append((when, line["uuid"], wait))

    def see_event(self, event: Json) -> None:
        self.record.events.append(event)
        if event["event"] == "RESTORED":
            self._done.add(f"restored {event['uuid']}")
        # A forgetful board keeps answers and output for only a minute.
        if event["event"] in ("CONSUMED", "CONTINUED"):
            self._read_answers()
        if event["event"] == "CONSUMED":
            self._read_output(event["uuid"])
            self._read.add(event["uuid"])
        if event["event"] == "CONSUMED" and self._plan.program.get("setback"):
            # A forgetful board may not have it any more.
            with suppress(Refusal):
                job = self._board.get(event["uuid"])
                limits = {"max_run": job.get("max_run_ms"), "max_failures": job.get("max_failures")}
                limits["is_default"] = job.get("max_failures_is_default")
                self._note("limits", at=self.record.labels[job["uuid"]], failures=job["failures"], **limits)

    def read_conversations(self) -> None:
        for uuid in self.record.labels.keys() - self._read:
            self._read_output(uuid)
        self._read_answers()

    def _read_output(self, uuid: str) -> None:
        job = self.record.labels[uuid]
        if any(place.job == job and place.given["do"] == "emit" for place in self._plan.places.values()):
            # It may have been purged.
            with suppress(Refusal):
                self.record.output[uuid] = self._board.ask(f"jobs/{uuid}/output?limit=1000")["entries"]

    def _read_answers(self, value: str | None = None) -> None:
        for note in [note for note in self.record.ledger if "request" in note and value in (None, note["value"])]:
            with suppress(Refusal):
                self.record.answers[note["request"]] = self._board.ask(f"answer?request={note['request']}")

    def see_stop(self) -> None:
        """The workers have had their signal, and the gates will now be opened."""
        for line, _ in self.gates:
            if "stop" in self._given(line):
                self._note("held_at_stop", at=line["at"], fence=line["fence"])

    def see_rest(self, generation: int, unfinished: list[Json]) -> None:
        """These workers can do no more for the program."""
        labels = [(label_of(job["details"]), job) for job in unfinished]
        held = {at: job["held"]["reason"] for at, job in labels if "held" in job}
        awaits = any(when == "rolled back" for when, _, _ in self._unsent)
        self._note("at_rest", generation=generation, unfinished=[at for at, _ in labels], held=held, awaits_rollback=awaits)

    def see_rollback(self) -> None:
        self._done.add("rolled back")

    @property
    def is_busy(self) -> bool:
        """Whether `act` will do more without any news."""
        return self._is_counting or ("cancel" in self._done and self._rounds_since_cancel <= _HELD_AFTER_CANCEL)

    def act(self, *, is_changed: bool) -> None:
        """Nothing is cancelled before the change of workers, since a killed worker delays a compensation by a minute."""
        together = [line for line, _ in self.gates if "together" in self._given(line)]
        if together and is_changed and "apart" not in self._done:
            self._gather(len(together))
        self._ages.update((line["at"], line["fence"]) for line, _ in self.gates if self._is_aging(line))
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
        self._is_counting = any(self._is_aging(line) or (is_changed and line in together) for line, _ in self.gates)

    def _gather(self, held: int) -> None:
        self._rounds_gathering += 1
        if held == len(self._together):
            self._note("gathered")
        if held == len(self._together) or self._rounds_gathering > _ROUNDS_TO_GATHER:
            self._done.add("apart")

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
        is_late = "cancel" in self._done and time.monotonic() - self._cancelled_at > _SECONDS_TOO_LATE
        if is_late and Runs(self.record).of(gate[0]).is_cancelled:
            self._note("held_too_long", at=gate[0]["at"])
        gate[1]("restoring" in self._done)

    def _given(self, line: Json) -> Json:
        """Empty for a line of a compensation."""
        place = self._plan.places.get(line["at"])
        return place.given if place else {}

    def _is_aging(self, line: Json) -> bool:
        return line["at"] in self._plan.hooks or ("slow" in self._given(line) and "apart" in self._done)

    def _may_pass(self, line: Json) -> bool:
        given = self._given(line)
        if self._is_aging(line):
            return self._ages[line["at"], line["fence"]] > _SLOW
        if "together" in given:
            return "apart" in self._done
        if given["do"] == "step" and "send" in given:
            return True
        if "stop" in given:
            return "changed" in self._done
        if given["do"] != "step" or "broken" in given or self._rounds_since_cancel > _HELD_AFTER_CANCEL:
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
            serial = next(self._serials)
            signal = {"name": wait["signal"], "value": f"{wait['signal']}/{serial}{self._plan.padding}"}
            # Every third of those for a request is a plain signal.
            if ("request" in wait or self._is_chat) and serial % 3 != 2:
                signal["request"] = f"{self._plan.label}-{serial}"
            if self._is_chat:
                job = {key: value for key, value in self.job().items() if key != "uuid"}
                self._note("posted", uuid=self._board.ask("post-with-signal", signal | {"job": job})["uuid"], **signal)
            elif self._is_accepted(uuid, "signal", **signal):
                self._note("signalled", at=wait["at"], uuid=uuid, **signal)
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
            self._cancelled_at = time.monotonic()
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
            self.read_conversations()
            self._board.ask(f"jobs/{self.root}/purge", {})
        elif after == "restore child" and not self._has_restored_child():
            return
        else:
            self._done |= {"restoring", "restored"}
            self._restore()
        self._done.add("after")

    def _may_restore(self) -> bool:
        """A child that is still running could fail after the restore."""
        jobs = [self.record.history(place.job, "CLAIMED", "TRASHED", "CONSUMED") for place in self._together]
        return all(events[-1]["event"] != "CLAIMED" for events in jobs if events)

    def _restore(self) -> None:
        if not self._plan.program.get("hook"):
            is_bulk = self._plan.program["after"] == "bulk restore"
            is_accepted = self._restore_in_bulk() if is_bulk else self._is_accepted(self.root, "restore")
            self._note("accepted" if is_accepted else "refused")
            if is_accepted:
                return
        self._board.ask(f"jobs/{self.root}/restore-steps", {"keep_steps": True})

    def _restore_in_bulk(self) -> bool:
        # Its children inherit the tag.
        only_root = f"tag={self._plan.label} position<={self._board.get(self.root)['position']}"
        path = f"/v1/bulk/{self._board.ask('bulk', {'action': 'restore', 'filter': only_root})['id']}"
        return bool(wait_for(lambda: (found := self._board.ask(path))["state"] == "DONE" and found, "a bulk restore")["changed"])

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
