"""Runs a batch of programs at once, on a board and workers of their own."""

import functools
import itertools
import re
import time
from collections import defaultdict
from collections.abc import Iterator
from contextlib import ExitStack, suppress
from datetime import UTC, datetime, timedelta

from Conformance.board import TIMEOUT, Board, Refusal
from Conformance.driver import Driver
from Conformance.programs.generator import Json
from Conformance.programs.plan import Plan, label_of
from Conformance.programs.record import Record
from Conformance.programs.settings import Setting, start_driver
from Conformance.programs.surroundings import Surroundings
from Conformance.samples import instant
from Harness.cluster import Cluster

#: Seconds between two rounds; and between two quiet ones, in which no run has got further.
_PAUSE, _QUIET_PAUSE = 0.03, 0.1
# Limits count quiet rounds, each of which needs answers from the node and all workers. So they stretch on a busy machine.
#: A library looks at its pending waits at least every second.
_ROUNDS_FOR_A_WAIT = 150
#: Without progress, although the board is not at rest. A compensation may be delayed by a minute.
_ROUNDS_TO_GIVE_UP, _ROUNDS_IF_CROWDED = 900, 150
#: The cluster cancels children a moment after their caller.
_ROUNDS_AT_REST = 15
#: For workers to notice their SIGTERM.
_ROUNDS_TO_NOTICE = 8
#: A job that is held this often in a row doesn't just wait for a compensation.
_HOLDS_AT_REST = 25
_UUID = re.compile(r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}")


def execute(cluster: Cluster, setting: Setting, programs: list[Json]) -> list[Record]:
    with ExitStack() as stack:
        return _Batch(cluster, setting, programs, stack).run()


class _Batch:
    def __init__(self, cluster: Cluster, setting: Setting, programs: list[Json], stack: ExitStack) -> None:
        self.board, self.setting, self.stack = Board(cluster), setting, stack
        self.killed: set[str] = set()
        self.generations: dict[str, int] = {}
        self.codes: dict[str, str] = {}
        plans = [Plan(each, f"p{index}") for index, each in enumerate(programs)]
        records = [Record(plan, killed=self.killed, generations=self.generations, codes=self.codes) for plan in plans]
        self.programs = {record.plan.label: Surroundings(record, self.board) for record in records}
        #: The programs that are posted after the change of workers.
        self.postponed = [each for each in self.programs.values() if setting.is_stopped and each.needs_calm]
        self.owners = {each.root: each for each in self.programs.values()}
        #: All workers by name, and how many lines of each have been read.
        self.workers: dict[str, Driver] = {}
        self.read: dict[str, int] = defaultdict(int)
        #: The events of jobs whose program isn't known yet.
        self.unowned: dict[str, list[Json]] = defaultdict(list)
        self.cursor, self.is_changed, self.generation = "0", not setting.second, 0
        #: The different things that runs have printed.
        self.facts: set[tuple[str, str]] = set()
        #: The programs that may have something to do.
        self.active = set(self.programs.values())

    def run(self) -> list[Record]:
        setting, programs = self.setting, self.programs.values()
        # Held jobs are offered again with this backoff.
        options = {"first_backoff_ms": 20, "longest_backoff_ms": 2000}
        options |= {"keep_complete": 0} if setting.is_forgetful else {}
        self.board.ask("set", options | ({"max_jobs": len(programs)} if setting.is_crowded else {}))
        self.post([each for each in programs if each not in self.postponed])
        self.start(setting.first, "old" if setting.second else "new")
        unfinished = self.follow()
        for runtimes, code in ((setting.first, "old"), (setting.second, "new")):
            if unfinished and setting.second:
                self.deploy(runtimes, code, unfinished)
                unfinished = self.follow()
        for label in (label_of(job["details"]) for job in unfinished):
            self.program_of(label).record.unfinished.append(label)
        self.finish()
        return [each.record for each in programs]

    def post(self, programs: list[Surroundings]) -> None:
        if programs:
            self.board.ask("jobs", [each.job() for each in programs])
        for each in programs:
            each.begin()

    def program_of(self, label: str) -> Surroundings:
        return self.programs[label.partition(".")[0]]

    @property
    def living(self) -> list[Driver]:
        return [driver for name, driver in self.workers.items() if self.generations[name] == self.generation]

    def start(self, runtimes: tuple[str, ...], code: str) -> None:
        # Held steps must leave slots for the others.
        slots = 16 if self.setting.is_crowded else len(self.programs) + 16
        # The end of the grace period would cut off a step on a busy machine.
        options = {"concurrency": slots, "quiet": True, "grace_ms": TIMEOUT * 100}
        for runtime in runtimes:
            name = f"{runtime}-{len(self.workers)}"
            driver = start_driver(runtime, self.board, has_old_code=code == "old")
            self.generations[name], self.codes[name] = self.generation, code
            self.workers[name] = self.stack.enter_context(driver).work(who=name, **options)

    def follow(self) -> list[Json]:
        """Returns the jobs that are unfinished when nothing more can happen."""
        midway, quiet, at_rest = sum(len(each.record.plan.places) for each in self.programs.values()) * 0.8, 0, 0
        while True:
            known = len(self.facts)
            has_news = self.gather()
            quiet = 0 if len(self.facts) > known else quiet + 1
            if not self.is_changed and (len(self.facts) > midway or (quiet > 3 and self.facts)):
                self.change_workers()
                quiet = 0
            is_counting = self.act()
            if quiet > _ROUNDS_FOR_A_WAIT and sum(each.give_up_gates() for each in self.programs.values()):
                quiet = 0
            # The node may have given a job to a killed worker's last claim.
            if quiet % 10 == 5:
                self.release_claims_of_killed()
            is_still = self.is_changed and not (has_news or is_counting)
            # Reading all jobs costs as much as running them, and without news they stay as they are.
            if is_still and at_rest in (0, _ROUNDS_AT_REST):
                is_still = self.is_at_rest()
            at_rest = at_rest + 1 if is_still else 0
            is_over = at_rest > _ROUNDS_AT_REST or (at_rest == 2 and not any(self.unfinished()))
            if is_over or quiet > (_ROUNDS_IF_CROWDED if self.setting.is_crowded else _ROUNDS_TO_GIVE_UP):
                return list(self.unfinished())
            if quiet:
                for driver in self.living:
                    driver.catch_up()
            time.sleep(_QUIET_PAUSE if quiet > 2 and not is_counting else _PAUSE)

    def act(self) -> bool:
        """Returns whether a program is counting rounds."""
        for each in self.active:
            each.act(is_changed=self.is_changed)
        self.active = {each for each in self.active if each.is_busy}
        return bool(self.active)

    def gather(self) -> bool:
        """Takes the new lines and events. Returns whether there was more than a held job has each time that it is offered."""
        before, events = len(self.facts), []
        while page := self.board.ask(f"events?from={self.cursor}&limit=1000"):
            events += page["events"]
            self.cursor = page["cursor"]
            if len(page["events"]) < 500:
                break
        for name, driver in self.workers.items():
            lines = driver.events[self.read[name] :]
            self.read[name] += len(lines)
            for line in lines:
                # A killed worker may leave half a line.
                assert "at" in line or name in self.killed, driver.report()
                if "at" in line:
                    self.see_line(line, name)
        for event in events:
            self.unowned[event["uuid"]].append(event)
        for program in self.active:
            self.owners.update(dict.fromkeys(program.record.labels, program))
        for uuid in self.unowned.keys() & self.owners.keys():
            self.active.add(program := self.owners[uuid])
            for event in self.unowned.pop(uuid):
                program.see_event(event)
        return before != len(self.facts) or any(event["event"] not in ("CLAIMED", "ABANDONED") for event in events)

    def see_line(self, line: Json, worker: str) -> None:
        self.active.add(program := self.program_of(line["at"]))
        self.facts.add((line["event"], line["at"]))
        if line["event"] in ("began", "compensated", "undoes"):
            program.record.labels[line["uuid"]] = line["at"]
        program.see_line(line)
        if line["event"] == "held" and worker not in self.killed:
            program.gates.append((line, functools.partial(self.open_gate, self.workers[worker], line)))

    @staticmethod
    def open_gate(driver: Driver, line: Json, is_restored: bool) -> None:
        driver.send("open", name=f"{line['at']}@{line['fence']}", value=is_restored)

    def change_workers(self) -> None:
        assert all(driver.process.poll() is None for driver in self.living), [driver.report() for driver in self.living]
        if self.setting.is_stopped:
            self.stop_workers()
        else:
            self.kill_workers()
        self.generation += 1
        self.post(self.postponed)
        self.start(self.setting.second, "new")
        if self.setting.is_rolling:
            self.start(self.setting.first[:1], "old")
        self.is_changed, self.active = True, set(self.programs.values())

    def deploy(self, runtimes: tuple[str, ...], code: str, unfinished: list[Json]) -> None:
        """Rolls back or forward, once the board is at rest."""
        left = defaultdict(list)
        for job in unfinished:
            left[self.program_of(label_of(job["details"]))].append(job)
        for each, jobs in left.items():
            each.see_rest(self.generation, jobs)
        self.stop_workers()
        self.generation += 1
        self.start(runtimes, code)
        for each in left:
            each.see_rollback()
        self.active |= left.keys()

    def stop_workers(self) -> None:
        end = time.monotonic() + TIMEOUT
        for driver in self.living:
            driver.process.terminate()
        for number in itertools.count():
            if all(driver.process.poll() is not None for driver in self.living):
                break
            assert time.monotonic() < end, [driver.report() for driver in self.living]
            self.gather()
            for driver in self.living:
                # It may have ended meanwhile.
                with suppress(AssertionError, BrokenPipeError):
                    driver.catch_up()
            for each in self.programs.values() if number >= _ROUNDS_TO_NOTICE else ():
                each.see_stop()
                with suppress(AssertionError, BrokenPipeError):
                    each.open_gates()
            time.sleep(_QUIET_PAUSE)
        for driver in self.living:
            assert driver.status() == 0, driver.report()
        self.gather()
        for each in self.programs.values():
            each.gates.clear()

    def kill_workers(self) -> None:
        for name, driver in self.workers.items():
            driver.process.kill()
            driver.status()
            self.killed.add(name)
        for each in self.programs.values():
            each.gates.clear()
        self.release_claims_of_killed()

    def release_claims_of_killed(self) -> None:
        """A session that is short enough to wait for would also expire on a busy machine."""
        for name in self.killed:
            for job in self.board.ask(f"jobs?state=CLAIMED&owner={name}&limit=1000")["jobs"]:
                with suppress(Refusal):
                    self.board.ask(f"jobs/{job['uuid']}/force-release", {"reason": "its worker was killed"})

    def unfinished(self) -> Iterator[Json]:
        """In small pages, since the first job often settles the question."""
        page = self.board.ask("jobs?limit=10")
        yield from page["jobs"]
        while page.get("cursor"):
            page = self.board.ask(f"jobs?limit=200&cursor={page['cursor']}")
            yield from page["jobs"]

    def is_at_rest(self) -> bool:
        suspended = []
        for job in self.unfinished():
            if hold := job.get("held"):
                if hold["count"] < _HOLDS_AT_REST and not self.is_misfit(job):
                    return False
            elif job.get("suspended"):
                suspended.append(job)
            else:
                return False
        return not any(map(self.wakes_soon, suspended))

    def wakes_soon(self, job: Json) -> bool:
        soon = datetime.now(UTC) + timedelta(hours=1)
        with suppress(Refusal):
            steps = self.board.steps(job["uuid"]).values()
            return any(step["state"] == "pending" and step.get("until") and instant(step["until"]) < soon for step in steps)
        return True

    def is_misfit(self, held: Json) -> bool:
        """Whether its code has changed, and the hold is surely that of today's workers, and not for a compensation."""
        record = self.program_of(label := label_of(held["details"])).record
        since = max((event["position"] for hook in record.plan.hooks for event in record.history(hook, "CONSUMED")), default=0)
        claims = [event for event in record.history(label, "CLAIMED") if event["position"] > since]
        return bool(record.plan.change) and sum(self.generations.get(each["owner"]) == self.generation for each in claims) > 1

    def finish(self) -> None:
        """A worker may write a warning after it has completed the job, so the logs are read once it has stopped."""
        for each in self.programs.values():
            each.open_gates()
        for driver in self.living:
            driver.process.terminate()
        for driver in self.living:
            driver.status()
        self.gather()
        for name, driver in self.workers.items():
            for line in driver.log.splitlines():
                for program in {self.owners[uuid] for uuid in _UUID.findall(line) if uuid in self.owners}:
                    program.record.logs.append(f"{name}: {line}")
        for each in self.programs.values():
            each.read_conversations()
            each.record.events.sort(key=lambda event: event["position"])
