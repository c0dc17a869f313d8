"""Runs a supervisor's pure decisions against seeded worker processes in virtual time, and checks what must always hold.

The processes follow the real protocol for turns. Their tasks crash, hang, hold the GIL and lose their claims.
"""

import itertools
import math
import random
import signal
from collections import Counter
from dataclasses import dataclass, replace

from jobboard._worker.blame import Exit, Running, Snapshot, State
from jobboard._worker.pool import Pool
from jobboard._worker.settings import WorkerSettings
from jobboard._worker.turns import Turn, TurnRequest

#: Seconds: the longest time between steps, that giving jobs back takes, and that a run has faults.
STEP, GIVING_BACK, STORM = 0.9, 2, 25
FAULTS = ("crash", "block", "block", "stick", "stick", "retire", "cancel", "cancel", "ask", "ask", "ask", "terminate")


@dataclass(eq=False)
class Task:
    fence: int
    end: float
    deadline: float
    is_here: bool
    has_ended_job: bool = False
    lost: float = math.inf


class Process:
    """A worker process, and what `SupervisedProcess` does for it."""

    def __init__(self, world):
        self.world, self.random, self.ready = world, world.random, world.now + world.random.uniform(0, 2)
        self.state, self.exit, self.code, self.pulse, self.expires = State.STARTING, Exit.NONE, None, 0, 0
        self.tasks, self.held, self.lost = [], set(), ()
        self.request, self.order, self.turn, self.wants_alone = TurnRequest(), 0, Turn.WAIT, False
        #: Until when the GIL is held, and by which task; None stands for a stuck one.
        self.blocked, self.blocker = 0, None
        self.deadline = self.exits = self.gone = math.inf
        self.has_crashed = False

    def look(self):
        runs = [Running(task.fence, task.deadline, task.is_here, task.has_ended_job) for task in self.tasks]
        own = self.state, self.exit, self.pulse, self.expires, runs, replace(self.request)
        return Snapshot(*own, self.code, "it crashed", self.lost, self.world.now >= self.gone)

    def advance(self, now):
        if self.code is not None or now < max(self.blocked, self.ready):
            return
        if self.exit:
            self.code = 0 if now >= self.exits else None
            return
        self.state, self.pulse, self.expires = max(self.state, State.SERVING), now, now + self.world.settings.ttl
        # A responsive process ends late and lost tasks itself.
        self.tasks = [task for task in self.tasks if now < min(task.end, task.deadline, task.lost + 1)]
        self.held &= {task.fence for task in self.tasks}
        if self.turn is Turn.ALONE and not self.tasks and self.random.random() < 0.5:
            # Its next suspect may come before the supervisor has seen the turn end.
            self.turn = self.request.answer(self.order, False, False)
            self.wants_alone = self.world.is_stormy and self.random.random() < 0.5
            self.world.counts["turns"] += 1
        was_alone = self.turn is Turn.ALONE
        self.turn = self.request.answer(self.order, self.wants_alone, bool(self.tasks) or self.turn is Turn.SHARED)
        assert self.turn is Turn.ALONE or not was_alone, "a process loses its turn"
        if self.state == State.SERVING and self.deadline == math.inf:
            may_start = self.turn is Turn.SHARED or (self.turn is Turn.ALONE and self.world.is_stormy)
            if may_start and len(self.tasks) < 3 and self.random.random() < 0.6:
                self.begin(now)
        elif not self.tasks or now >= self.deadline:
            self.leave(now)

    def begin(self, now):
        choose = self.random.choice
        task = Task(next(self.world.fences), now + choose((1, 3, 15)), now + choose((2, 6, math.inf)), self.random.random() < 0.8)
        self.tasks.append(task)
        task.has_ended_job = self.random.random() < 0.15
        self.held |= set() if task.has_ended_job else {task.fence}

    def leave(self, now):
        self.exit = Exit.FORCED if self.tasks or self.state == State.STUCK else Exit.CLEAN
        # A thread that is no daemon keeps it from exiting.
        self.exits = now + self.random.choice((0, 0, math.inf))

    def suffer(self, fault, now):
        here = [task for task in self.tasks if task.is_here]
        if fault == "cancel" and self.held:
            task = self.random.choice([task for task in self.tasks if task.fence in self.held])
            self.held.remove(task.fence)
            task.lost = now
        elif fault == "crash" and not self.exit:
            self.code, self.has_crashed = -signal.SIGSEGV, True
        elif fault == "terminate":
            self.send(signal.SIGTERM)
        elif self.state == State.STARTING or self.exit or now < self.blocked:
            return
        elif fault == "block" and (here or self.state == State.STUCK):
            self.blocked = now + self.random.choice((1, 4, 12))
            self.blocker = None if self.state == State.STUCK else self.random.choice(here)
        elif fault in ("stick", "retire"):
            self.state = max(self.state, State.STUCK if fault == "stick" else State.RETIRED)
        elif fault == "ask":
            self.wants_alone = True

    def send(self, number):
        if self.code is not None:
            return
        if self.state == State.STARTING:
            self.code = -number
        else:
            self.deadline = min(self.deadline, max(self.world.now, self.blocked) + self.world.settings.grace)

    def stand_in(self, running):
        self.expires, self.lost = self.world.now + self.world.settings.ttl, set(running) - self.held

    def end(self, verdict):
        world, now, grace = self.world, self.world.now, self.world.settings.grace
        assert self.gone == math.inf, "a process is ended twice"
        if self.code is None and not self.exit and now <= world.deadline:
            is_late = any(now > task.deadline or now >= task.lost + (grace if task.is_here else 0) for task in self.tasks)
            is_evicted = self.state == State.STUCK and sum(each.state >= State.RETIRED for each in world.processes.values()) > 4
            assert is_evicted or (is_late and now - self.pulse > 2), "a process is killed without a reason"
            world.counts["evictions" if is_evicted else "kills"] += 1
        if verdict.culprit is not None:
            assert self.blocker and verdict.culprit == self.blocker.fence and now >= self.blocker.deadline, (
                "an innocent job fails"
            )
            world.counts["culprits"] += 1
        suspects = set() if verdict.cause is None else verdict.suspects(self.look(), self.held)
        here = self.held.intersection(task.fence for task in self.tasks if task.is_here)
        if self.has_crashed:
            assert here <= suspects, "a job that may have caused a crash is not marked"
        elif self.code is not None or self.exit:
            assert not suspects, "an innocent job is marked"
        assert suspects <= (here or self.held), "an isolated job is marked for a crash of others"
        self.code = -signal.SIGKILL if self.code is None else self.code
        self.gone = now + self.random.uniform(0, GIVING_BACK)

    def check(self, now):
        if self.code is None and self.tasks and not self.exit:
            assert now < self.expires, "a process that runs tasks loses its session"
            grace = self.world.settings.grace
            due = min(min(task.deadline + 1, task.lost + 1 + (grace if task.is_here else 0)) for task in self.tasks)
            assert now < max(due, self.pulse + 2 + grace) + 4 * STEP, "a task that blocks its process outlives its limits"


class World:
    def __init__(self, seed):
        # For the jitter of backoffs.
        random.seed(seed)
        self.random, self.now, self.deadline = random.Random(seed), 100.0, math.inf
        choose = self.random.choice
        self.settings = WorkerSettings(3, choose((4, 30)), choose((0, 3, 8)), None, processes=choose((1, 2, 3)))
        self.pool, self.processes, self.fences, self.counts = Pool(self.settings), {}, itertools.count(1), Counter()
        self.faults, self.rate = self.random.sample(FAULTS, self.random.randint(1, 6)), choose((0.1, 0.4))

    def step(self, *signals, is_stormy=False):
        self.now = now = self.now + self.random.uniform(0.3, STEP)
        self.is_stormy = is_stormy
        self.disturb()
        snapshots = {key: process.look() for key, process in self.processes.items()}
        if self.random.random() < 0.3:
            # The processes go on while the supervisor thinks.
            for process in self.processes.values():
                if process.pulse == now or process.state == State.STARTING:
                    process.ready = 0
                    process.advance(now)
        if signal.SIGTERM in signals or signal.SIGINT in signals:
            self.deadline = min(self.deadline, now + (0 if len(signals) > 1 else self.settings.grace))
        for name, key, argument in self.pool.step(snapshots, signals, now):
            if name == "order":
                self.processes[key].order = argument
            elif name != "start":
                getattr(self.processes[key], name)(argument)
            elif not is_stormy or self.random.random() < 0.9:
                assert self.deadline == math.inf, "a process starts during a stop"
                self.processes[key] = Process(self)
        self.processes = {key: each for key, each in self.processes.items() if key not in snapshots or not snapshots[key].is_gone}
        self.check()

    def disturb(self):
        for process in self.processes.values():
            process.advance(self.now)
            if self.is_stormy and process.code is None and self.random.random() < self.rate:
                process.suffer(self.random.choice(self.faults), self.now)

    def check(self):
        count, living = self.settings.processes, [each for each in self.processes.values() if each.code is None]
        assert sum(each.state <= State.SERVING for each in living) <= count, "too many processes serve"
        assert len(self.processes) <= count + max(count, 4), "too many processes exist"
        for process in living:
            process.check(self.now)
            if process.turn is Turn.ALONE:
                others = [each for each in living if each is not process and each.exit != Exit.CLEAN]
                assert not any(each.turn is Turn.ALONE for each in others), "two processes are alone"
                assert not any(each.tasks or each.turn is Turn.SHARED for each in others), "a process is alone beside others"

    def wait_until(self, condition, seconds, complaint):
        end = self.now + seconds
        while not condition():
            assert self.now < end, complaint
            self.step()

    def has_recovered(self):
        serving = [each for each in self.processes.values() if each.state == State.SERVING and each.code is None]
        ready = [each for each in serving if each.turn is Turn.SHARED and each.deadline == math.inf and not each.wants_alone]
        return len(ready) == len(self.processes) == self.settings.processes

    def run(self):
        # A first process that fails ends the worker.
        self.wait_until(self.has_recovered, 15, "the processes don't start")
        end = self.now + self.random.uniform(0, STORM)
        while self.now < end:
            self.step(is_stormy=True)
        if self.random.random() < 0.5:
            self.wait_until(self.has_recovered, 120, "the worker doesn't recover")
            self.counts["recoveries"] += 1
        self.step(*self.random.choice(([signal.SIGTERM], [signal.SIGINT], [signal.SIGINT] * 2)))
        while not self.pool.is_over:
            assert self.now < self.deadline + 10 + GIVING_BACK + 2 * STEP, "a stop takes too long"
            self.step(is_stormy=True)
        assert not self.processes, "the supervisor exits before all jobs are given back"
        assert self.pool.exit_code == 0, "a stop is taken for a failure"
        return self.counts
