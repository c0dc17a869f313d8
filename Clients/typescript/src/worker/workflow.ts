// The steps and waits of one run.
//
// A wait that isn't over never settles. If it threw instead, every `catch` would take that for a failure, and a branch that
// is not being awaited yet would end the process with an unhandled rejection.

import { AsyncLocalStorage } from "node:async_hooks";
import { randomUUID } from "node:crypto";
import { setImmediate } from "node:timers";
import { types } from "node:util";
import type { Answers } from "../net/wire.js";
import type { NewJob } from "../new-job.js";
import type { StepOptions, WaitOptions } from "../run.js";
import { type Duration, timestamp, toMilliseconds } from "../values/durations.js";
import { final, hasCode, invalid, isError, JobboardError, jobFailed, withFinalErrors } from "../values/error.js";
import { encode, members, parseJson } from "../values/json.js";
import { checkedName, checkKeys, failureText, messageOf, shown } from "../values/text.js";
import { handled, ignore } from "../values/waiting.js";
import type { Suspend } from "./endings.js";
import type { Host } from "./host.js";
import { Journal } from "./journal.js";
import { OpenStep } from "./open-step.js";
import { resultOf, stepFailed, unstored } from "./step-errors.js";
import { batches, MAX_AT_ONCE, type NewStep, newStep, recordMembers } from "./steps.js";

/** Waits are recorded after this long if other steps keep the claim, so that their clocks and children run. */
const EARLY = 50;

/** The step whose function is running. It slows down promises, but only in a process that uses steps. */
const runningStep = new AsyncLocalStorage<OpenStep>();

/** One call of `sleep`, `waitFor`, `call` or `callAll` that isn't over. */
interface Wait {
  readonly pending: string[];
  /** Its steps that the cluster lacks. */
  missing: NewStep[];
  readonly isOfChildren: boolean;
}

export class Workflow {
  readonly #host: Host;
  readonly #journal: Journal;
  readonly #parked: Wait[] = [];
  readonly open = new Set<OpenStep>();
  #isRecordingEarly = false;
  /** Changes whenever a branch shows that it is going on. */
  #activity = 0;
  #signalTaken: Promise<unknown> = Promise.resolve();

  constructor(host: Host) {
    this.#host = host;
    this.#journal = new Journal(host.claimed);
  }

  /** The name of the step whose function has made the current call. */
  get enclosingStep(): string | undefined {
    const step = runningStep.getStore();
    return step && this.open.has(step) ? step.name : undefined;
  }

  get hasWaits(): boolean {
    return this.#parked.length > 0;
  }

  step(name: string, work: () => unknown, options: StepOptions): Promise<unknown> {
    const step = new OpenStep(name);
    if (this.enclosingStep !== undefined) step.outer = runningStep.getStore();
    return step.watch(handled(this.#step(step, work, options)));
  }

  async #step(step: OpenStep, work: () => unknown, options: StepOptions): Promise<unknown> {
    const { name } = step;
    if (this.#host.isPastHandler && this.enclosingStep === undefined) return this.#host.tooLate();
    const recorded = this.#begin(() => {
      checkKeys(options, ["keepIf"]);
      if (typeof work !== "function")
        throw invalid('a step takes a name and a function, as in step("charge", () => charge(order))');
      return this.#journal.take(checkedName(name, "a step's name"), "value");
    });
    if (recorded) return resultOf(recorded, this.#host.claimed);
    this.#journal.reserve(name);
    return await this.#host.busy(async () => {
      this.open.add(step);
      let result: unknown;
      try {
        result = await step.outcome(runningStep.run(step, work));
      } catch (error) {
        if (!step.isGivenUp) this.#host.unawaited(`the step ${shown(name)}, which has failed: ${messageOf(error)}`);
        // An error that comes from the end of the run says nothing about the step.
        if (this.#host.abortion || step.isGivenUp || !options.keepIf?.(error)) {
          this.#journal.release(name);
          throw error;
        }
        const kept = { type: isError(error) ? error.constructor.name : "Error", message: failureText(messageOf(error)) };
        throw stepFailed(name, await this.#store(name, "error", kept), { cause: error });
      } finally {
        this.open.delete(step);
      }
      return await this.#store(name, "value", result);
    });
  }

  async sleep(given: string, time: Duration | Date): Promise<void> {
    if (this.#host.isPastHandler) return this.#host.tooLate();
    const wait = this.#beginWait(() => {
      const name = this.#numbered(given);
      return this.#waitOf("sleep", [name], () => {
        const end = types.isDate(time) ? { until: timestamp(time, "the time") } : { delay_ms: toMilliseconds(time) };
        this.#journal.reserve(name);
        return newStep(name, "sleep", members(this.#host.skipped.sleeps ? { delay_ms: 0 } : end));
      });
    });
    if (wait.pending.length > 0) await this.#park(wait);
  }

  async waitFor(given: string, options: WaitOptions): Promise<unknown> {
    if (this.#host.isPastHandler) return this.#host.tooLate();
    let name = given;
    let signal = given;
    const wait = this.#beginWait(() => {
      checkKeys(options, ["timeout", "until", "signalName"]);
      const { timeout, until, signalName = given } = options;
      if (timeout !== undefined && until !== undefined) throw invalid("pass either timeout or until");
      name = this.#numbered(given);
      signal = checkedName(signalName, "a signal's name");
      return this.#waitOf("signal", [name], () => {
        let end = {};
        if (timeout !== undefined) end = { timeout_ms: toMilliseconds(timeout, "timeout") };
        if (until !== undefined) end = { until: timestamp(until, "until") };
        if (this.#host.skipped.timeouts && (timeout ?? until) !== undefined) end = { timeout_ms: 0 };
        this.#journal.reserve(name, signal);
        return newStep(name, "signal", members({ signal, ...end }));
      });
    });
    const arrived = wait.missing.length > 0 && this.#journal.takeSignal(signal);
    if (arrived) {
      // One after the other, so that the cluster pairs waits and signals as this run does.
      this.#signalTaken = handled(this.#signalTaken.then(() => this.#record(wait.missing)));
      await this.#host.busy(() => this.#signalTaken);
      return arrived.value;
    }
    if (wait.pending.length > 0) await this.#park(wait);
    const step = this.#journal.recorded(name);
    if (step.state === "done") return step.value;
    throw final(new JobboardError("timeout", `the signal ${shown(signal)} has not come in time`, { details: { step: name } }));
  }

  /** `plan` gives each child's step name and job, and whether they are detached. */
  async call(plan: () => { names: string[]; jobs: NewJob[]; detach: boolean | undefined }): Promise<unknown[]> {
    if (this.#host.isPastHandler) return this.#host.tooLate();
    const { link } = this.#host;
    const { names, jobs, detach } = this.#beginWait(plan);
    const checks: Promise<unknown>[] = [];
    const trace = this.#host.trace();
    const wait = this.#begin(() =>
      this.#waitOf("child", names, (name, index) => {
        const job = jobs[index] as NewJob;
        const board = link.boardOf(job);
        if (job.check) checks.push(job.check);
        this.#journal.reserve(name, board);
        return {
          ...newStep(name, "child", `,"job":${job.encode(randomUUID(), trace)}${detach ? ',"detach":true' : ""}`),
          board,
        };
      }),
    );
    if (checks.length > 0) await this.#host.busy(() => Promise.all(checks)).catch((error) => Promise.reject(final(error)));
    if (wait.pending.length > 0) await this.#park(wait);
    const steps = () => names.map((name) => this.#journal.recorded(name));
    const failed = steps().find((step) => step.state === "failed");
    if (failed) {
      const { name: step, child } = failed;
      const uuid = child?.uuid;
      throw final(jobFailed(`the child ${uuid} of the step ${shown(step)}`, failed.value, { step, uuid }));
    }
    if (steps().some((step) => step.referenced)) await this.#host.busy(() => this.#resolve(names));
    return steps().map((step) => step.value);
  }

  /** Suspends the job once all branches wait. The host calls it whenever it is no longer busy. */
  consider(): void {
    const seen = ++this.#activity;
    if (!this.hasWaits) return;
    setImmediate(() => {
      if (seen !== this.#activity || this.#host.isPastHandler) return;
      if (!this.#host.isBusy) this.#host.suspend();
      else if (!this.#isRecordingEarly) {
        this.#isRecordingEarly = true;
        setTimeout(() => this.#recordEarly(), EARLY);
        this.#host.heldUp();
      }
    });
  }

  /** The ending that suspends the job. It first records whatever doesn't fit into that. */
  async ending(): Promise<Suspend> {
    const all = batches(this.#parked.flatMap((wait) => wait.missing));
    const steps = all.pop() as NewStep[];
    for (const batch of all) {
      try {
        await this.#record(batch);
      } catch {
        // The ending meets the same refusal, and the worker knows what to do about that.
        return { action: "record", steps: batch, names: batch.slice(-1).map((step) => step.name), needsAll: true };
      }
    }
    const [only, second] = this.#parked;
    if (only && !second) return { action: "record", steps, names: only.pending.slice(-MAX_AT_ONCE), needsAll: true };
    // Each can go on alone, but not before its last step is settled. If they are too many, some children are left out.
    const waits = [...this.#parked].sort((a, b) => Number(a.isOfChildren) - Number(b.isOfChildren)).slice(0, MAX_AT_ONCE);
    return { action: "record", steps, names: waits.flatMap((wait) => wait.pending.slice(-1)), needsAll: false };
  }

  /** What `prepare` throws is a mistake that every run would make. */
  #begin<T>(prepare: () => T): T {
    if (this.#host.abortion) throw this.#host.abortion;
    return withFinalErrors(prepare);
  }

  #beginWait<T>(prepare: () => T): T {
    const step = this.enclosingStep;
    if (step === undefined) return this.#begin(prepare);
    throw final(invalid(`a job can't wait inside the step ${shown(step)}, whose work would be repeated; wait after it`));
  }

  #numbered(name: string): string {
    return this.#journal.numbered(checkedName(name, "a step's name"));
  }

  #waitOf(kind: string, names: string[], make: (name: string, index: number) => NewStep): Wait {
    const wait: Wait = { pending: [], missing: [], isOfChildren: kind === "child" };
    names.forEach((name, index) => {
      const recorded = this.#journal.take(checkedName(name, "a step's name"), kind);
      if (!recorded) wait.missing.push(make(name, index));
      if (!recorded || recorded.state === "pending") wait.pending.push(name);
    });
    return wait;
  }

  #park(wait: Wait): Promise<never> {
    this.#parked.push(wait);
    this.consider();
    return new Promise(ignore);
  }

  /** The ending has to deal with any refusal. */
  #recordEarly(): void {
    const missing = this.#parked.flatMap((wait) => wait.missing);
    if (this.#host.isPastHandler || this.#host.abortion || missing.length === 0) {
      this.#isRecordingEarly = false;
      return;
    }
    const record = async () => {
      await this.#signalTaken;
      for (const batch of batches(missing)) {
        await this.#record(batch);
        const sent = new Set(batch);
        for (const wait of this.#parked) wait.missing = wait.missing.filter((step) => !sent.has(step));
      }
      this.#isRecordingEarly = false;
      this.consider();
    };
    this.#host.busy(record).catch(ignore);
  }

  #record(steps: readonly NewStep[]): Promise<unknown> {
    return this.#host.write("record", recordMembers(steps, this.#host.claimed.board));
  }

  /** Returns the value as a later run will get it. */
  async #store(name: string, kind: "value" | "error", value: unknown): Promise<unknown> {
    try {
      const text = encode(value, "the result");
      await this.#record([newStep(name, kind, `,"value":${text}`)]);
      this.#journal.grow(text);
      return parseJson(text);
    } catch (error) {
      if (!(error instanceof JobboardError && hasCode(error, "invalid_argument", "too_large"))) {
        this.#journal.release(name);
        throw error;
      }
      await this.#record([newStep(name, "unstored")]).catch(ignore);
      throw unstored(name, error, this.#host.claimed);
    }
  }

  /** Reads the results of children that the steps only refer to. */
  async #resolve(names: string[]): Promise<void> {
    const { steps } = this.#journal;
    for (const name of names) {
      if (!steps.get(name)?.referenced) continue;
      const cursor = this.#host.claimed.steps?.findIndex((step) => step.name === name);
      for (const step of (await this.#host.read<Answers["listSteps"]>("steps", { cursor, limit: 1000 })).steps) {
        if (steps.get(step.name)?.referenced) steps.set(step.name, step);
      }
      if (steps.get(name)?.referenced)
        throw new JobboardError("not_found", `the result of the step ${shown(name)} can't be read`);
    }
  }
}
