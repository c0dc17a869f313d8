import { AsyncLocalStorage } from "node:async_hooks";
import { setImmediate } from "node:timers";
import { hasCode, JobboardError } from "../values/error.js";
import { members } from "../values/json.js";
import { messageOf, shown } from "../values/text.js";
import { afterRealTime } from "../values/time.js";
import { ignore, onAbort } from "../values/waiting.js";
import type { Replay } from "./core/replay.js";
import { stepFailed, storedError, unstored } from "./core/step-errors.js";
import { MAX_AT_ONCE } from "./core/steps.js";
import { missingMark } from "./core/unrecorded-errors.js";
import type { Host } from "./host.js";
import type { OpenStep } from "./open-step.js";
import type { Recorder } from "./recorder.js";
import type { StepPolicy } from "./step-policy.js";

/** One call of a step's function. What that has set off may outlast it. */
export interface Attempt {
  readonly runner: StepRunner;
  readonly step: OpenStep;
  isOver: boolean;
}

/** It slows down promises, but only in a process that uses steps. */
const runningAttempt = new AsyncLocalStorage<Attempt>();

/** The outcome of an attempt that has failed, and is not the step's last. */
export const AGAIN = Symbol("again");
/** The outcome of an attempt whose function is still running. Its branch goes no further in this run. */
export const STUCK = Symbol("stuck");

/** All libraries record this type for such an attempt. */
class Timeout extends JobboardError {
  constructor(message: string) {
    super("timeout", message, { outcome: "unknown" });
  }
}

type Place = Pick<OpenStep, "name" | "outer"> & { answer?: string | undefined };

/** Calls the functions of a run's steps, and records their outcomes. */
export class StepRunner {
  /** A step that hasn't returned this long after its timeout has failed. Tests shorten it. */
  static overtime = 60_000;
  readonly open = new Set<OpenStep>();
  readonly #host: Host;
  readonly #replay: Replay;
  readonly #recorder: Recorder;
  #marking: Promise<void> = Promise.resolve();
  /** The record of what must precede the job's first attempt or error. */
  #preparing: Promise<unknown> | undefined;

  constructor(host: Host, replay: Replay, recorder: Recorder) {
    this.#host = host;
    this.#replay = replay;
    this.#recorder = recorder;
  }

  /** The step whose function has made the current call. */
  get enclosing(): OpenStep | undefined {
    const step = runningAttempt.getStore()?.step;
    return step && this.open.has(step) ? step : undefined;
  }

  /** The attempt of this run that has set off the current call, even if it is over. */
  get caller(): Attempt | undefined {
    const attempt = runningAttempt.getStore();
    return attempt?.runner === this ? attempt : undefined;
  }

  /** Whether a step's function has set off the current call, even if that step is over. A replay doesn't repeat such a call. */
  get isCalledByStep(): boolean {
    return runningAttempt.getStore() !== undefined;
  }

  /** One attempt. It gives the result, `AGAIN` or `STUCK`, or throws the recorded error. */
  async attempt(step: OpenStep, work: () => unknown, policy: StepPolicy): Promise<unknown> {
    const { timeout } = policy;
    this.#host.limit?.pause();
    if (timeout) this.#limit(step, timeout);
    else step.signal = step.outer?.signal;
    const attempt = { runner: this, step, isOver: false };
    const end = () => {
      attempt.isOver = true;
      step.cancelTimers();
      this.open.delete(step);
      return Math.max(Math.round(performance.now() - step.began), 1);
    };
    try {
      return await this.#begin(attempt, work).then(
        (result) => this.#keep(step, result, end()),
        (error) => (error === STUCK ? this.#stuck(step, end(), policy) : this.#failed(step, error, end(), policy)),
      );
    } finally {
      this.#host.limit?.resume();
      this.#reviewStuck();
    }
  }

  /** Records the marks that must precede a step. Undefined if there are none. */
  mark({ name, outer }: OpenStep): Promise<void> | undefined {
    const due = () => this.#replay.marksBefore(name, outer !== undefined);
    if (due().length === 0) return undefined;
    return this.#host.busy(async () => {
      // Other branches may be about to ask for what seems skipped.
      await new Promise((resolve) => setImmediate(resolve));
      await this.#recorder.recordAll(due()).catch((error) => (hasCode(error, "too_large") ? undefined : Promise.reject(error)));
    });
  }

  /** Tells the cluster which errors the handler has got so far, since a new step may make up for them. */
  markHandled(): Promise<void> {
    const { raised } = this.#replay.journal;
    const names = [...raised];
    const send = async () => {
      for (const rest = names.filter((name) => raised.has(name)); rest.length > 0; ) {
        const handled = rest.splice(0, MAX_AT_ONCE);
        await this.#host.write("record", members({ handled }));
        for (const name of handled) raised.delete(name);
      }
    };
    this.#marking = this.#marking.then(send);
    return this.#host.busy(() => this.#marking);
  }

  /** Returns the value as a later run will get it. */
  async store({ name, outer, answer }: Place, kind: "value" | "error", value: unknown, duration?: number): Promise<unknown> {
    try {
      const { step, recorded } = this.#replay.record(name, kind, value, duration, answer);
      await this.#recorder.recordAll([...(outer ? this.#replay.innerMark(name, kind === "error") : []), step]);
      return recorded();
    } catch (error) {
      const mark = this.#replay.unrecorded(name, error);
      if (!mark) throw error;
      await this.#recorder.record([mark]).catch(ignore);
      throw unstored(name, error as JobboardError, this.#host.claimed);
    }
  }

  #begin(attempt: Attempt, work: () => unknown): Promise<unknown> {
    const { step } = attempt;
    const { name } = step;
    // Middleware must also learn of an attempt that doesn't return.
    const overrun = () => new Timeout(step.overrun ?? `outcome unknown: a step in or around ${shown(name)} has not returned`);
    const start = () => step.outcome(step.attempt(work)).catch((error) => Promise.reject(error === STUCK ? overrun() : error));
    const wrapped = () => this.#host.throughStepMiddleware(name, this.#replay.attempts.count(name) + 1, start);
    step.began = performance.now();
    this.open.add(step);
    return step.outcome(runningAttempt.run(attempt, () => (step.answer ? undefined : wrapped()) ?? step.attempt(work)));
  }

  #keep(step: OpenStep, result: unknown, duration?: number): Promise<unknown> {
    const { name } = step;
    if (hasCode(this.#host.abortReason, "timeout", "worker_stopped"))
      this.#host.warn(`may keep the step ${shown(name)}, which returned after run.signal was aborted; if it stops early, throw`);
    return this.store(step, "value", result, duration);
  }

  async #failed(step: OpenStep, thrown: unknown, duration: number, policy: StepPolicy): Promise<unknown> {
    const { name } = step;
    if (this.#host.abortReason || step.isGivenUp) {
      this.#replay.unrecorded(name);
      throw this.#host.abortReason ?? thrown;
    }
    this.#host.unawaited(`the step ${shown(name)}, which has failed: ${messageOf(thrown)}`);
    const last = await this.#count(step, thrown, duration, policy);
    if (last) throw last;
    // The next attempt asks for them again.
    for (const inner of step.inner.splice(0)) this.#replay.journal.used.delete(inner);
    return AGAIN;
  }

  async #stuck(step: OpenStep, duration: number, policy: StepPolicy): Promise<typeof STUCK> {
    if (step.overrun && !this.#host.abortReason) await this.#count(step, new Timeout(step.overrun), duration, policy);
    return STUCK;
  }

  /** Counts a failed attempt. If it is the last, this records it, and gives the handler's error. */
  async #count(step: OpenStep, thrown: unknown, duration: number, policy: StepPolicy): Promise<Error | undefined> {
    const { name } = step;
    const { attempts } = this.#replay;
    this.#preparing ??= Promise.all(missingMark(this.#host.claimed).map((mark) => this.#recorder.record([mark])));
    await this.#preparing;
    const error = storedError(thrown, this.#replay.journal.keepsStacks);
    const failures = attempts.count(name);
    const retry = policy.retry(thrown, failures);
    if (!retry || !attempts.fail(name, { error, duration, delay: retry.delay }, Date.now())) {
      this.#host.logFailure(`has failed in its step ${shown(name)} for good (attempt ${failures + 1})`, thrown);
      return stepFailed(name, await this.store(step, "error", error.whole, duration));
    }
    this.#host.logFailure(`has failed in its step ${shown(name)}, and will try it again (attempt ${failures + 1})`, thrown);
    return undefined;
  }

  /** Asks the step to stop at its timeout. The claim is kept, since another attempt must not run beside this one. */
  #limit(step: OpenStep, timeout: number): void {
    const controller = new AbortController();
    const outside = step.outer?.signal ?? this.#host.signal;
    const stopListening = onAbort(outside, () => controller.abort(outside.reason));
    if (outside.aborted) controller.abort(outside.reason);
    const problem = `the step ${shown(step.name)} exceeded its timeout of ${timeout / 1000} s`;
    let cancel = afterRealTime(timeout, () => {
      cancel = afterRealTime(StepRunner.overtime, () => {
        step.overrun = `outcome unknown: ${problem}, and had not returned ${StepRunner.overtime / 1000} s later`;
        for (const each of this.open) each.isStuck ||= each === step || each.isInside(step) || step.isInside(each);
        this.#replay.isCutShort = true;
        // No later run could go on from the record.
        if (this.#host.rules.atMostOnce) this.#replay.hold ??= step.overrun;
        this.#reviewStuck();
      });
      controller.abort(new JobboardError("timeout", problem));
    });
    step.signal = controller.signal;
    step.cancelTimers = () => {
      stopListening();
      cancel();
    };
  }

  /** Stops waiting for such steps, from the inside out. The others inside them may still end. */
  #reviewStuck(): void {
    if (!this.#replay.isCutShort) return;
    const all = [...this.open];
    for (const step of all) if (step.isStuck && !all.some((each) => each.isInside(step))) step.giveUp(STUCK);
  }
}
