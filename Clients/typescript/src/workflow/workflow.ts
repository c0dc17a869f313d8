// The shell of a run's `Replay`: it runs the steps' functions, sends the records, and settles the handler's promises.
//
// A wait that the job is suspended for never settles. If it threw instead, every `catch` would take that for a failure, and a
// branch that is not being awaited yet would end the process with an unhandled rejection.

import { AsyncLocalStorage } from "node:async_hooks";
import { setImmediate } from "node:timers";
import { WaitRaces } from "../guesses/index.js";
import type { NewJob } from "../new-job.js";
import type { StepOptions, WaitOptions } from "../run.js";
import type { Duration } from "../values/durations.js";
import { final, hasCode, invalid, type JobboardError, withFinalErrors } from "../values/error.js";
import { members } from "../values/json.js";
import { checkKeys, messageOf, shown } from "../values/text.js";
import { handled, ignore } from "../values/waiting.js";
import type { Wait } from "../wait.js";
import { type Children, childMaker, raceOf, signalOf, sleepOf } from "./arguments.js";
import type { Member } from "./core/members.js";
import type { Facts, Plan } from "./core/planner.js";
import { Replay } from "./core/replay.js";
import { keptError, stepFailed, unstored } from "./core/step-errors.js";
import type { Continue, RecordedStep, Suspend } from "./core/steps.js";
import type { Fate, Host } from "./host.js";
import { OpenStep } from "./open-step.js";
import { Parking } from "./parking.js";
import { PostponedSteps } from "./postponed-steps.js";
import { Recorder } from "./recorder.js";
import { Turns } from "./turns.js";

/** The step whose function is running. It slows down promises, but only in a process that uses steps. */
const runningStep = new AsyncLocalStorage<OpenStep>();

const never = (): Promise<never> => new Promise(ignore);

export class Workflow {
  readonly replay: Replay;
  readonly open = new Set<OpenStep>();
  readonly postponed: PostponedSteps;
  readonly #host: Host;
  readonly #turns: Turns;
  readonly #recorder: Recorder;
  readonly #parking: Parking;
  readonly #versions = new Map<string, Promise<boolean>>();
  /** Changes whenever a branch shows that it is going on. */
  #activity = 0;
  #isConsidering = false;
  /** The calls whose callers can't have had their outcome yet. */
  #freshCalls = 0;

  constructor(host: Host) {
    this.#host = host;
    this.replay = new Replay(host.claimed);
    this.postponed = new PostponedSteps(host, this.replay.postponement, this.open);
    this.#turns = new Turns(this.replay.turns, () => this.consider());
    this.#recorder = new Recorder(host, this.replay.journal, () => {
      this.#parking.review();
      this.consider();
    });
    this.#parking = new Parking(host, this.replay, this.#recorder);
  }

  /** The name of the step whose function has made the current call. */
  get enclosingStep(): string | undefined {
    const step = runningStep.getStore();
    return step && this.open.has(step) ? step.name : undefined;
  }

  step(name: string, work: () => unknown, options: StepOptions): Promise<unknown> {
    const step = new OpenStep(name);
    if (this.enclosingStep !== undefined) step.outer = runningStep.getStore();
    return step.races.watch(handled(this.#step(step, work, options)));
  }

  async #step(step: OpenStep, work: () => unknown, options: StepOptions): Promise<unknown> {
    const { name } = step;
    if (this.#host.isPastHandler && this.enclosingStep === undefined) return this.#host.tooLate();
    const answer = this.#begin(() => {
      checkKeys(options, ["keepIf", "replayCause"]);
      if (typeof work !== "function")
        throw invalid('a step takes a name and a function, as in step("charge", () => charge(order))');
      return this.replay.step(name, !step.outer && this.postponed.isLate);
    });
    if (answer.kind === "replay") {
      if (answer.turn) await this.#turns.take(answer.turn);
      return this.replay.replayed(answer.step, options.replayCause);
    }
    this.consider();
    if (answer.kind === "postpone") await this.postponed.add(step);
    try {
      return await this.#host.busy(() => this.#perform(step, work, options));
    } finally {
      await this.#turns.take(this.replay.turnAfterRun(name));
      this.replay.ended(name);
    }
  }

  async #perform(step: OpenStep, work: () => unknown, options: StepOptions): Promise<unknown> {
    const { name } = step;
    step.began = performance.now();
    this.open.add(step);
    let result: unknown;
    try {
      result = await step.outcome(runningStep.run(step, work));
    } catch (error) {
      if (!step.isGivenUp) this.#host.unawaited(`the step ${shown(name)}, which has failed: ${messageOf(error)}`);
      // An error that comes from the end of the run says nothing about the step.
      if (this.#host.abortReason || step.isGivenUp || !options.keepIf?.(error)) {
        this.replay.unrecorded(name);
        throw error;
      }
      throw stepFailed(name, await this.#store(name, "error", keptError(error, this.#host.claimed)), { cause: error });
    } finally {
      this.open.delete(step);
    }
    if (hasCode(this.#host.abortReason, "timeout", "worker_stopped"))
      this.#host.warn(`may keep the step ${shown(name)}, which returned after run.signal was aborted; if it stops early, throw`);
    return await this.#store(name, "value", result);
  }

  async sleep(name: string, time: Duration | Date): Promise<void> {
    if (this.#host.isPastHandler) return this.#host.tooLate();
    const plan = this.#single(name, () => sleepOf(time));
    const over = this.#over("names" in plan ? plan : await plan);
    if (over) await over;
  }

  waitFor(name: string, options: WaitOptions): Promise<unknown> {
    const races = new WaitRaces();
    return races.watch(handled(this.#waitFor(name, options, races)));
  }

  async #waitFor(name: string, options: WaitOptions, races: WaitRaces): Promise<unknown> {
    if (this.#host.isPastHandler) return this.#host.tooLate();
    const chosen = this.#single(name, () => signalOf(name, options));
    const plan = "names" in chosen ? chosen : await chosen;
    const over = this.#over(plan);
    if (over) await over;
    return this.#delivered(this.replay.outcome(plan)[0] as RecordedStep, races);
  }

  async call(prepare: () => Children): Promise<unknown[]> {
    if (this.#host.isPastHandler) return this.#host.tooLate();
    const [plan, jobs] = this.#beginWait(() => {
      const [nameAt, jobs, detach] = prepare();
      const childOf = childMaker(this.#host);
      const children = jobs.map((job) => childOf(job, detach));
      return [this.replay.planner.call(nameAt, children, this.#facts), jobs] as const;
    });
    const over = this.#overIfValid(plan, jobs);
    if (over) await over;
    return this.replay.outcome(plan).map((step) => step.value);
  }

  async first(name: string, waits: readonly Wait[]): Promise<{ index: number; value: unknown }> {
    if (this.#host.isPastHandler) return this.#host.tooLate();
    this.replay.demand("first");
    const plan = this.#beginWait(() => this.replay.planner.first(name, raceOf(this.#host, waits), this.#facts));
    const jobs = waits.map((wait) => (wait.kind === "child" ? wait.job : undefined));
    await this.#overIfValid(plan, jobs);
    const index = this.replay.winnerOf(name, plan, waits.length);
    const step = this.replay.outcome(plan)[0] as RecordedStep;
    if (step.kind === "signal") return { index, value: await this.#delivered(step) };
    return { index, value: step.kind === "sleep" ? undefined : step.value };
  }

  async continueWith(prepare: () => NewJob): Promise<never> {
    if (this.#host.isPastHandler) return this.#host.tooLate();
    this.replay.demand("continueWith");
    const { details, check } = this.#beginWait(prepare);
    if (check) await this.#checked([check]);
    this.replay.next ??= details;
    this.postponed.start();
    this.consider();
    return never();
  }

  version(name: string): Promise<boolean> {
    const known = this.#versions.get(name) ?? handled(this.#version(name));
    this.#versions.set(name, known);
    known.catch(() => this.#versions.delete(name));
    return known;
  }

  async #version(given: string): Promise<boolean> {
    if (this.#host.isPastHandler && this.enclosingStep === undefined) return this.#host.tooLate();
    const { name, isNew: recorded } = this.#begin(() => this.replay.version(given));
    const decide = async () => {
      const isNew = await this.#turns.through(this.replay.decideVersion(name));
      const stored = this.#store(name, "value", isNew);
      if (!isNew) this.#turns.hold(stored);
      return await stored;
    };
    const isNew = recorded ?? (await this.#host.busy(decide)) === true;
    const turn = this.replay.turnOfVersion(name, isNew);
    if (turn) await this.#turns.take(turn);
    return isNew;
  }

  /** Acts once all branches are idle. The host calls it whenever it is no longer busy. */
  consider(): void {
    const seen = ++this.#activity;
    if (this.#isConsidering) return;
    this.#isConsidering = true;
    setImmediate(() => {
      this.#isConsidering = false;
      if (!this.replay.turns.isEmpty) this.#turns.release();
      else if (seen !== this.#activity) this.consider();
      else if (!this.#host.isPastHandler) this.#onIdle();
    });
  }

  #onIdle(): void {
    const answer = this.replay.idle(this.#host.isBusy);
    this.#logWarnings();
    if (answer === "suspend") this.#host.suspend();
    else if (answer === "attend") this.#parking.attend();
  }

  cancelTimers(): void {
    this.#parking.stop();
    this.postponed.cancelTimer();
  }

  /** The ending of a run that was left at its waits, or at `continueWith`. */
  async ending(): Promise<Suspend | Continue> {
    return this.replay.continuation ?? (await this.#parking.ending());
  }

  /** What must precede the ending of a handler that has returned, or has thrown `error`. It never rejects. */
  async prepare(fate: Fate, error: unknown): Promise<void> {
    // A wait that the handler has left behind may have taken a signal since.
    if (fate === "result" && this.replay.journal.unread.some(({ state }) => state === "pending")) await this.#recorder.refresh();
    const unhandled = fate === "failure" || fate === "trash" ? this.replay.unhandled(error, fate === "trash") : [];
    this.#logWarnings();
    if (unhandled.length > 0) await this.#host.write("record", members({ unhandled }), false).catch(ignore);
  }

  get #facts(): Facts {
    const { hasWaits, turns, postponement } = this.replay;
    const hasOtherBranches = this.#freshCalls > 1 || this.open.size > 0 || hasWaits || !turns.isEmpty || !!postponement.wakeUp;
    return { now: Date.now(), hasOtherBranches, skipped: this.#host.skipped };
  }

  #logWarnings(): void {
    if (this.replay.warnings.length > 0) for (const { message } of this.replay.warnings.splice(0)) this.#host.warn(message);
  }

  /** Begins a request. What `ask` throws is a mistake that every run would make. */
  #begin<T>(ask: () => T): T {
    if (this.#host.abortReason) throw this.#host.abortReason;
    this.replay.failedStep = undefined;
    if (!this.replay.journal.isOrdered) {
      this.#freshCalls++;
      void Promise.resolve().then(() => this.#freshCalls--);
    }
    return withFinalErrors(() => {
      try {
        return ask();
      } finally {
        this.#logWarnings();
      }
    });
  }

  #beginWait<T>(ask: () => T): T {
    const step = this.enclosingStep;
    if (step === undefined) return this.#begin(ask);
    throw final(invalid(`a job can't wait inside the step ${shown(step)}, whose work would be repeated; wait after it`));
  }

  /** The plan of a sleep or a wait for a signal: at once, or after the other branches have had their choice. */
  #single(name: string, member: () => Member): Plan | Promise<Plan> {
    const { planner, failedStep } = this.replay;
    const ask = (hasYielded: boolean) =>
      this.#beginWait(() => planner.single(name, member(), this.#facts, failedStep, hasYielded));
    return ask(false) ?? this.#turns.take({ order: -Infinity }).then(() => ask(true) as Plan);
  }

  #checked(checks: Promise<unknown>[]): Promise<unknown> {
    return this.#host.busy(() => Promise.all(checks)).catch((error) => Promise.reject(final(error)));
  }

  /** Like `#over`, once asynchronous schemas have accepted the new children. `jobs` has the child at each position, if any. */
  #overIfValid(plan: Plan, jobs: readonly (NewJob | undefined)[]): Promise<unknown> | undefined {
    const { steps } = this.replay.journal;
    const checks = plan.names.flatMap((name, index) => (steps.has(name) ? [] : (jobs[index]?.check ?? [])));
    return checks.length > 0 ? this.#checked(checks).then(() => this.#over(plan)) : this.#over(plan);
  }

  /** Settles when the wait is over and its turn has come. Undefined if it was settled without an order, which takes no turn. */
  #over(plan: Plan): Promise<unknown> | undefined {
    const answer = this.replay.advance(plan);
    if (answer === "replay") return this.#turnOf(plan);
    if (answer === "record") return this.#recorder.record(plan.missing).then(() => this.#turnOf(plan));
    this.consider();
    return new Promise((resolve) => this.#parking.add(plan, () => resolve(this.#turnOf(plan))));
  }

  #turnOf(plan: Plan): Promise<unknown> | undefined {
    const { turn, isIncomplete } = this.replay.turnOf(plan);
    if (!isIncomplete) return turn && this.#turns.take(turn);
    const loading = this.#host.busy(() => this.#recorder.resolve(plan.names));
    if (!turn) return loading;
    this.#turns.hold(loading);
    return this.#turns.take(turn).then(() => loading);
  }

  /** Gives a signal's value to the handler. A job that is about to continue leaves the signal to its next round. */
  #delivered(step: RecordedStep, races = { hasOnlyLost: false }): unknown {
    if (this.replay.next !== undefined) return never();
    if (!this.#host.isPastHandler) this.replay.journal.receipts.set(step.name, races);
    return step.value;
  }

  /** Returns the value as a later run will get it. */
  async #store(name: string, kind: "value" | "error", value: unknown): Promise<unknown> {
    try {
      const { step, recorded } = this.replay.record(name, kind, value);
      await this.#recorder.record([step]);
      return recorded();
    } catch (error) {
      const mark = this.replay.unrecorded(name, error);
      if (!mark) throw error;
      await this.#recorder.record([mark]).catch(ignore);
      throw unstored(name, error as JobboardError, this.#host.claimed);
    }
  }
}
