// The steps and waits of one run.
//
// A wait that the job is suspended for never settles. If it threw instead, every `catch` would take that for a failure, and a
// branch that is not being awaited yet would end the process with an unhandled rejection.

import { AsyncLocalStorage } from "node:async_hooks";
import { setImmediate } from "node:timers";
import { WaitRaces } from "../guesses/index.js";
import type { NewJob } from "../new-job.js";
import type { StepOptions, WaitOptions } from "../run.js";
import type { Duration } from "../values/durations.js";
import { final, hasCode, invalid, JobboardError, withFinalErrors } from "../values/error.js";
import { encode, members, parseJson } from "../values/json.js";
import { checkedName, checkKeys, messageOf, shown } from "../values/text.js";
import { handled, ignore } from "../values/waiting.js";
import type { Wait } from "../wait.js";
import { demandFormatFive, hasFormatFive } from "./core/claimed-job.js";
import { Journal } from "./core/journal.js";
import { childFailed, keptError, resultOf, stepFailed, stepsBehind, timedOut, unstored } from "./core/step-errors.js";
import { type Continue, MAX_AT_ONCE, newStep, type RecordedStep, type Suspend } from "./core/steps.js";
import type { Fate, Host } from "./host.js";
import { OpenStep } from "./open-step.js";
import { Parking } from "./parking.js";
import { type Children, type Plan, Planner } from "./planner.js";
import { Recorder } from "./recorder.js";
import { Turns } from "./turns.js";
import { hasPassed, skippedVersion, VERSION_STEP } from "./versions.js";

/** The step whose function is running. It slows down promises, but only in a process that uses steps. */
const runningStep = new AsyncLocalStorage<OpenStep>();

const never = (): Promise<never> => new Promise(ignore);

export class Workflow {
  readonly journal: Journal;
  readonly open = new Set<OpenStep>();
  /** The details with which the job is to start again, as JSON. */
  next: string | undefined;
  readonly #host: Host;
  readonly #turns = new Turns(() => this.consider());
  readonly #recorder: Recorder;
  readonly #planner: Planner;
  readonly #parking: Parking;
  readonly #versions = new Map<string, Promise<boolean>>();
  /** Changes whenever a branch shows that it is going on. */
  #activity = 0;
  #isConsidering = false;
  #hasCheckedVersions = false;
  /** The calls whose callers can't have had their outcome yet. */
  #freshCalls = 0;
  /** The steps of the last call that has failed. */
  #failedChildren: string[] = [];
  /** Whether the last step since then has failed too. */
  #hasStepFailed = false;
  /** The step that has just failed without a record, until the next call. */
  #failedStep: string | undefined;

  constructor(host: Host) {
    this.#host = host;
    this.journal = new Journal(host.claimed);
    this.#recorder = new Recorder(host, this.journal, () => {
      this.#parking.review();
      this.consider();
    });
    const hasOtherBranches = () => this.#freshCalls > 1 || this.hasWaits || this.open.size > 0 || !this.#turns.isEmpty;
    this.#planner = new Planner(host, this.journal, hasOtherBranches);
    this.#parking = new Parking(host, this.journal, this.#recorder);
  }

  /** The name of the step whose function has made the current call. */
  get enclosingStep(): string | undefined {
    const step = runningStep.getStore();
    return step && this.open.has(step) ? step.name : undefined;
  }

  get hasWaits(): boolean {
    return !this.#parking.isEmpty;
  }

  step(name: string, work: () => unknown, options: StepOptions): Promise<unknown> {
    const step = new OpenStep(name);
    if (this.enclosingStep !== undefined) step.outer = runningStep.getStore();
    return step.races.watch(handled(this.#step(step, work, options)));
  }

  async #step(step: OpenStep, work: () => unknown, options: StepOptions): Promise<unknown> {
    const { name } = step;
    if (this.#host.isPastHandler && this.enclosingStep === undefined) return this.#host.tooLate();
    const recorded = this.#begin(() => {
      checkKeys(options, ["keepIf"]);
      if (typeof work !== "function")
        throw invalid('a step takes a name and a function, as in step("charge", () => charge(order))');
      return this.journal.take(checkedName(name, "a step's name"), "value");
    });
    const order = recorded && (recorded.order ?? this.journal.estimates.turnOf([name], this.#turns.reached));
    if (order) await this.#turns.take(order, true);
    if (recorded) {
      this.#hasStepFailed = recorded.state !== "done";
      return resultOf(recorded, this.#host.claimed);
    }
    this.journal.reserve(name);
    this.consider();
    try {
      return await this.#host.busy(() => this.#perform(step, work, options));
    } finally {
      // An error that isn't recorded comes after all that is.
      await this.#turns.take(this.journal.steps.get(name)?.order ?? Infinity);
      if (!this.journal.steps.has(name)) this.#failedStep = name;
      this.#hasStepFailed = this.journal.steps.get(name)?.state !== "done";
    }
  }

  async #perform(step: OpenStep, work: () => unknown, options: StepOptions): Promise<unknown> {
    const { name } = step;
    this.open.add(step);
    let result: unknown;
    try {
      result = await step.outcome(runningStep.run(step, work));
    } catch (error) {
      if (!step.isGivenUp) this.#host.unawaited(`the step ${shown(name)}, which has failed: ${messageOf(error)}`);
      // An error that comes from the end of the run says nothing about the step.
      if (this.#host.abortReason || step.isGivenUp || !options.keepIf?.(error)) {
        this.journal.release(name);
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
    const failedStep = this.#failedStep;
    const plan = (mayGuess: boolean) => this.#beginWait(() => this.#planner.sleep(name, time, failedStep, mayGuess));
    const over = this.#over(plan(false) ?? ((await this.#turns.take(-Infinity).then(() => plan(true))) as Plan));
    if (over) await over;
  }

  waitFor(name: string, options: WaitOptions): Promise<unknown> {
    const races = new WaitRaces();
    return races.watch(handled(this.#waitFor(name, options, races)));
  }

  async #waitFor(name: string, options: WaitOptions, races: WaitRaces): Promise<unknown> {
    if (this.#host.isPastHandler) return this.#host.tooLate();
    const failedStep = this.#failedStep;
    const choose = (mayGuess: boolean) => this.#beginWait(() => this.#planner.waitFor(name, options, failedStep, mayGuess));
    const plan = choose(false) ?? ((await this.#turns.take(-Infinity).then(() => choose(true))) as Plan);
    const over = this.#over(plan);
    if (over) await over;
    const step = this.journal.recorded(plan.names[0] as string);
    if (step.state !== "done") throw timedOut(step);
    return this.#delivered(step, races);
  }

  async call(prepare: () => Children): Promise<unknown[]> {
    if (this.#host.isPastHandler) return this.#host.tooLate();
    const plan = this.#beginWait(() => this.#planner.call(prepare()));
    const over = this.#over(plan);
    if (over) await over;
    const steps = plan.names.map((name) => this.journal.recorded(name));
    const failed = steps.filter((step) => step.state === "failed");
    if (failed.length > 0) throw this.#childFailed(failed);
    return steps.map((step) => step.value);
  }

  async first(name: string, waits: readonly Wait[]): Promise<{ index: number; value: unknown }> {
    if (this.#host.isPastHandler) return this.#host.tooLate();
    demandFormatFive(this.#host.claimed, "first");
    const plan = this.#beginWait(() => this.#planner.first(name, waits));
    await this.#over(plan);
    const index = plan.names.findIndex((each) => this.journal.recorded(each).state !== "withdrawn");
    if (!waits[index]) throw final(invalid(`the race ${shown(name)} was won by a wait that it no longer has`));
    const step = this.journal.recorded(plan.names[index] as string);
    if (step.state === "failed") throw this.#childFailed([step]);
    if (step.state !== "done") throw timedOut(step);
    if (step.kind === "signal") return { index, value: await this.#delivered(step) };
    return { index, value: step.kind === "sleep" ? undefined : step.value };
  }

  async continueWith(prepare: () => NewJob): Promise<never> {
    if (this.#host.isPastHandler) return this.#host.tooLate();
    demandFormatFive(this.#host.claimed, "continueWith");
    const { details, check } = this.#beginWait(prepare);
    if (check) await this.#checked([check]);
    this.next ??= details;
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
    const name = this.#begin(() => checkedName(VERSION_STEP + checkedName(given, "a version's name"), "a step's name"));
    const recorded = this.#begin(() => this.journal.take(name, "value"));
    const decide = async () => {
      const isNew = !(await hasPassed(this.#host.claimed, this.journal, this.#turns));
      this.journal.reserve(name);
      const stored = this.#store(name, "value", isNew);
      if (!isNew) this.#turns.hold(stored);
      return await stored;
    };
    const isNew = (recorded ? resultOf(recorded, this.#host.claimed) : await this.#host.busy(decide)) === true;
    // The old code's steps were settled before this one, so false must not hold them up.
    const order = isNew && this.journal.steps.get(name)?.order;
    if (order) await this.#turns.take(order);
    return isNew;
  }

  /** Acts once all branches are idle. The host calls it whenever it is no longer busy. */
  consider(): void {
    const seen = ++this.#activity;
    if (this.#isConsidering) return;
    this.#isConsidering = true;
    setImmediate(() => {
      this.#isConsidering = false;
      if (!this.#turns.isEmpty) this.#turns.release();
      else if (seen !== this.#activity) this.consider();
      else if (!this.#host.isPastHandler) this.#onIdle();
    });
  }

  #onIdle(): void {
    if (this.journal.hasNewWork && !this.#hasCheckedVersions) {
      this.#hasCheckedVersions = true;
      const name = skippedVersion(this.#host.claimed, this.journal);
      if (name) this.#host.warn(`has passed the version ${shown(name)}, which this worker's code doesn't ask for; is it older?`);
    }
    if (!this.hasWaits && this.next === undefined) return;
    if (!this.#host.isBusy) this.#host.suspend();
    else if (this.next === undefined) this.#parking.attend();
  }

  cancelTimers(): void {
    this.#parking.stop();
  }

  /** The ending of a run that was left at its waits, or at `continueWith`. */
  async ending(): Promise<Suspend | Continue> {
    if (this.next === undefined) return await this.#parking.ending();
    const unread = this.journal.unread.map(({ name }) => name).slice(0, MAX_AT_ONCE);
    return { action: "continue", members: `,"details":${this.next}${members(unread.length > 0 ? { unread } : {})}` };
  }

  /** What must precede the ending of a handler that has returned, or has thrown `error`. It never rejects. */
  async prepare(fate: Fate, error: unknown): Promise<void> {
    // A wait that the handler has left behind may have taken a signal since.
    if (fate === "result" && this.journal.unread.some(({ state }) => state === "pending")) await this.#recorder.refresh();
    if (fate !== "failure" || !hasFormatFive(this.#host.claimed)) return;
    // The handler may have given up on its children with an error of its own.
    const children = this.#failedChildren;
    const isGivenUp = children.length > 0 && !this.#hasStepFailed && !this.journal.hasWaitedAfter(children);
    const unhandled = [...new Set([...stepsBehind(error), ...(isGivenUp ? children : [])])].slice(0, MAX_AT_ONCE);
    if (unhandled.length > 0) await this.#host.write("record", members({ unhandled }), false).catch(ignore);
  }

  #childFailed(failed: readonly RecordedStep[]): JobboardError {
    this.#failedChildren = failed.map(({ name }) => name);
    this.#hasStepFailed = false;
    return childFailed(failed);
  }

  /** What `prepare` throws is a mistake that every run would make. */
  #begin<T>(prepare: () => T): T {
    if (this.#host.abortReason) throw this.#host.abortReason;
    this.#failedStep = undefined;
    if (!this.journal.isOrdered) {
      this.#freshCalls++;
      void Promise.resolve().then(() => this.#freshCalls--);
    }
    return withFinalErrors(prepare);
  }

  #beginWait<T>(prepare: () => T): T {
    const step = this.enclosingStep;
    if (step === undefined) return this.#begin(prepare);
    throw final(invalid(`a job can't wait inside the step ${shown(step)}, whose work would be repeated; wait after it`));
  }

  #checked(checks: Promise<unknown>[]): Promise<unknown> {
    return this.#host.busy(() => Promise.all(checks)).catch((error) => Promise.reject(final(error)));
  }

  /** Settles when the wait is over and its turn has come. Undefined if it was settled without an order, which takes no turn. */
  #over(plan: Plan): Promise<unknown> | undefined {
    if (plan.names.every((name) => this.journal.isSettled(name))) return this.#turnOf(plan);
    if (plan.checks.length > 0) return this.#checked(plan.checks.splice(0)).then(() => this.#over(plan));
    if (plan.missing.some(({ known }) => known.state !== "pending"))
      return this.#recorder.record(plan.missing).then(() => this.#turnOf(plan));
    this.consider();
    return new Promise((resolve) => this.#parking.add(plan, () => resolve(this.#turnOf(plan))));
  }

  #turnOf({ names }: Plan): Promise<unknown> | undefined {
    const steps = names.map((name) => this.journal.recorded(name));
    const known = steps.reduce((last, step) => Math.max(last, step.order ?? 0), 0);
    const order = known || this.journal.estimates.turnOf(names, this.#turns.reached);
    const isReplay = names.every((name) => this.journal.claimed(name));
    const isIncomplete = steps.some((step) => step.referenced) && !steps.some((step) => step.state === "failed");
    if (!isIncomplete) return order ? this.#turns.take(order, isReplay) : undefined;
    const loading = this.#host.busy(() => this.#recorder.resolve(names));
    if (!order) return loading;
    this.#turns.hold(loading);
    return this.#turns.take(order, isReplay).then(() => loading);
  }

  /** A job that is about to continue leaves the signal to its next round. */
  #delivered(step: RecordedStep, races?: WaitRaces): unknown {
    if (this.next !== undefined) return never();
    if (!this.#host.isPastHandler) this.journal.receipts.set(step.name, races ?? { hasOnlyLost: false });
    return step.value;
  }

  /** Returns the value as a later run will get it. */
  async #store(name: string, kind: "value" | "error", value: unknown): Promise<unknown> {
    try {
      const text = encode(value, "the result");
      await this.#recorder.record([newStep(name, kind, `,"value":${text}`)]);
      this.journal.grow(text);
      return parseJson(text);
    } catch (error) {
      if (!(error instanceof JobboardError && hasCode(error, "invalid_argument", "too_large"))) {
        this.journal.release(name);
        throw error;
      }
      await this.#recorder.record([newStep(name, "unstored")]).catch(ignore);
      throw unstored(name, error, this.#host.claimed);
    }
  }
}
