"""What else happens to a strict program: a failure before its first run, more gates, and restores that may be refused."""

from collections import Counter
from contextlib import suppress

from Conformance.board import Board, Refusal, wait_for
from Conformance.programs.generator import Json
from Conformance.programs.record import Record
from Conformance.programs.surroundings import Surroundings

#: Rounds of the harness for which a slow step or compensation is held.
_SLOW = 8
#: Rounds for which gates wait for each other. In threads, a branch may not begin until the job wakes.
_ROUNDS_TO_GATHER = 40
#: More than a flaky step can fail in all workers together. It also ends the jobs that fail forever without `strict`.
MAX_FAILURES = 13


class StrictSurroundings(Surroundings):
    def __init__(self, record: Record, board: Board) -> None:
        super().__init__(record, board)
        self._together = [place for place in self._plan.places.values() if "together" in place.given]
        #: For how many rounds each slow gate has been held.
        self._ages: Counter[tuple[str, int]] = Counter()
        self._rounds_gathering, self._is_counting = 0, False

    @property
    def needs_calm(self) -> bool:
        """Whether it has gates that must not be opened for a worker that is stopping."""
        return bool(self._together) or any("cancel" in place.given for place in self._plan.places.values())

    def job(self) -> Json:
        return super().job() | {"tags": [self._plan.label], "max_failures": MAX_FAILURES}

    def begin(self) -> None:
        if self._plan.program.get("setback"):
            self._board.act(self.root, "abandon", failure="as planned")
        super().begin()

    def see_event(self, event: Json) -> None:
        super().see_event(event)
        if event["event"] == "CONSUMED" and self._plan.program.get("setback"):
            # A forgetful board may not have it any more.
            with suppress(Refusal):
                job = self._board.get(event["uuid"])
                self._note("limits", at=self.record.labels[job["uuid"]], failures=job["failures"], max_run=job.get("max_run_ms"))

    def see_stop(self) -> None:
        """The workers have had their signal, and the gates will now be opened."""
        for line, _ in self.gates:
            if "stop" in self._given(line):
                self._note("held_at_stop", at=line["at"], fence=line["fence"])

    def see_rollback(self, unfinished: list[Json]) -> None:
        labels = [(job["details"]["at"], job) for job in unfinished]
        self._note("rolled_back", unfinished=[at for at, _ in labels], held=[at for at, job in labels if "held" in job])

    @property
    def is_busy(self) -> bool:
        return super().is_busy or self._is_counting

    def act(self, *, is_changed: bool) -> None:
        together = [line for line, _ in self.gates if "together" in self._given(line)]
        if together and is_changed and "apart" not in self._done:
            self._rounds_gathering += 1
            if len(together) == len(self._together):
                self._note("gathered")
            if len(together) == len(self._together) or self._rounds_gathering > _ROUNDS_TO_GATHER:
                self._done.add("apart")
        self._ages.update((line["at"], line["fence"]) for line, _ in self.gates if self._is_aging(line))
        super().act(is_changed=is_changed)
        self._is_counting = any(self._is_aging(line) or (is_changed and line in together) for line, _ in self.gates)

    def _is_aging(self, line: Json) -> bool:
        return line["at"] in self._plan.hooks or ("slow" in self._given(line) and "apart" in self._done)

    def _may_pass(self, line: Json) -> bool:
        given = self._given(line)
        if self._is_aging(line):
            return self._ages[line["at"], line["fence"]] > _SLOW
        if "together" in given:
            return "apart" in self._done
        if "stop" in given:
            return "changed" in self._done
        return "broken" in given or super()._may_pass(line)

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
        path = f"/v1/bulk/{self._board.ask('bulk', {'action': 'restore', 'filter': f'tag={self._plan.label}'})['id']}"
        return bool(wait_for(lambda: (found := self._board.ask(path))["state"] == "DONE" and found, "a bulk restore")["changed"])
