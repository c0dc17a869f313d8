import { AsyncLocalStorage } from "node:async_hooks";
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

/** The step whose function is running. It slows down promises, but only in a process that uses steps. */
const runningStep = new AsyncLocalStorage<OpenStep>();

/** The outcome of an attempt that has failed, and is not the step's last. */
export const AGAIN = Symbol("again");

/** Calls the functions of a run's steps, and records their outcomes. */
export class StepRunner {
  /** A step that hasn't returned this long after its timeout holds the job. Tests shorten it. */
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
    const step = runningStep.getStore();
    return step && this.open.has(step) ? step : undefined;
  }

  /** Whether a step's function has set off the current call, even if that step is over. A replay doesn't repeat such a call. */
  get isCalledByStep(): boolean {
    return runningStep.getStore() !== undefined;
  }

  /** One attempt. It gives the result or `AGAIN`, or throws the recorded error. */
  async attempt(step: OpenStep, work: () => unknown, policy: StepPolicy): Promise<unknown> {
    const { timeout } = policy;
    this.#host.limit?.pause();
    if (timeout) this.#limit(step, timeout);
    else step.signal = step.outer?.signal;
    const end = () => {
      step.cancelTimers();
      this.open.delete(step);
      return Math.max(Math.round(performance.now() - step.began), 1);
    };
    try {
      return await this.#begin(step, () => step.attempt(work)).then(
        (result) => this.#keep(step.name, result, end()),
        (error) => this.#failed(step, error, end(), policy),
      );
    } finally {
      this.#host.limit?.resume();
      this.#reviewStuck();
    }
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
  async store(name: string, kind: "value" | "error", value: unknown, duration?: number): Promise<unknown> {
    try {
      const { step, recorded } = this.#replay.record(name, kind, value, duration);
      await this.#recorder.record([step]);
      return recorded();
    } catch (error) {
      const mark = this.#replay.unrecorded(name, error);
      if (!mark) throw error;
      await this.#recorder.record([mark]).catch(ignore);
      throw unstored(name, error as JobboardError, this.#host.claimed);
    }
  }

  #begin(step: OpenStep, work: () => unknown): Promise<unknown> {
    step.began = performance.now();
    this.open.add(step);
    return step.outcome(runningStep.run(step, work));
  }

  #keep(name: string, result: unknown, duration?: number): Promise<unknown> {
    if (hasCode(this.#host.abortReason, "timeout", "worker_stopped"))
      this.#host.warn(`may keep the step ${shown(name)}, which returned after run.signal was aborted; if it stops early, throw`);
    return this.store(name, "value", result, duration);
  }

  async #failed(step: OpenStep, thrown: unknown, duration: number, policy: StepPolicy): Promise<unknown> {
    const { name } = step;
    const { attempts, journal } = this.#replay;
    if (this.#host.abortReason || step.isGivenUp) {
      this.#replay.unrecorded(name);
      throw this.#host.abortReason ?? thrown;
    }
    this.#host.unawaited(`the step ${shown(name)}, which has failed: ${messageOf(thrown)}`);
    this.#preparing ??= Promise.all(missingMark(this.#host.claimed).map((mark) => this.#recorder.record([mark])));
    await this.#preparing;
    const error = storedError(thrown);
    const failures = attempts.count(name);
    const retry = policy.retry(thrown, failures);
    if (!retry || !attempts.fail(name, { error, duration, delay: retry.delay }, Date.now())) {
      this.#host.logFailure(`has failed in its step ${shown(name)} for good (attempt ${failures + 1})`, thrown);
      throw stepFailed(name, await this.store(name, "error", error.whole, duration));
    }
    this.#host.logFailure(`has failed in its step ${shown(name)}, and will try it again (attempt ${failures + 1})`, thrown);
    // The next attempt asks for them again.
    for (const inner of step.inner.splice(0)) journal.used.delete(inner);
    return AGAIN;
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
        for (let each: OpenStep | undefined = step; each; each = each.outer) each.isStuck = true;
        this.#replay.hold ??= `${problem}, and had not returned ${StepRunner.overtime / 1000} s later`;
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

  /** The job is held once only such steps are open. */
  #reviewStuck(): void {
    const { hold } = this.#replay;
    if (hold && this.open.size > 0 && [...this.open].every(({ isStuck }) => isStuck)) this.#host.holdNow(hold);
  }
}
