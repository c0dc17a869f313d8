import { type JobLogger, jobLogger, LOG_TOPIC } from "../log.js";
import { modelOf } from "../model-of.js";
import type { Job } from "../models.js";
import type { Answers } from "../net/wire.js";
import { checkedJob, type NewJob } from "../new-job.js";
import type { JobOptions } from "../options.js";
import type { JobRequest, Run, StepOptions, WaitOptions } from "../run.js";
import { Task } from "../task.js";
import type { Duration } from "../values/durations.js";
import { invalid, withFinalErrors } from "../values/error.js";
import { EMITTED_BYTES, encode, parseJson } from "../values/json.js";
import { checkedName, checkKeys, shown } from "../values/text.js";
import { handled } from "../values/waiting.js";
import type { ChildOptions, Wait, Winner } from "../wait.js";
import type { Children } from "../workflow/arguments.js";
import type { CheckpointWriter } from "../workflow/checkpoint-writer.js";
import { checkedStepName } from "../workflow/core/step-errors.js";
import { isMark } from "../workflow/core/steps.js";
import type { Host } from "../workflow/host.js";
import type { Workflow } from "../workflow/workflow.js";
import type { Emitted } from "./output-buffer.js";
import type { Effects } from "./write-rules.js";

const PROGRESS_BYTES = 1 << 10;

interface ContextHost extends Host {
  /** That of the calling step, if it has its own. */
  readonly stepSignal: AbortSignal | undefined;
  /** The run is ending early, and the errors that the handler has got are not those of its work. */
  readonly isUnwinding: boolean;
  readonly isReplaying: boolean;
  /** The failures that count towards the job's limit. */
  readonly failures: number;
  readonly workflow: Workflow;
  readonly checkpoints: CheckpointWriter;
  readonly effects: Effects;
  emit(value: Emitted): void;
  followUp(job: NewJob): void;
  nextRound(details: unknown): NewJob;
}

/** What a handler sees of its execution. None of its promises can become an unhandled rejection. */
export class Context implements Run {
  readonly #execution: ContextHost;
  #job: Job | undefined;
  #log: JobLogger | undefined;
  #hasDropped = false;
  #unreported: string | undefined;
  #reporting: Promise<unknown> | undefined;

  constructor(execution: ContextHost) {
    this.#execution = execution;
  }

  get job(): Job {
    this.#job ??= this.#withTrueLimit(modelOf<Job>(this.#execution.claimed));
    return this.#job;
  }

  /**
   * A handler may refund an order if `failures + 1` reaches `maxFailures`. But a default limit counts only from the last new
   * step, so the job could go on and ship. From there on, `maxFailures` includes the failures that don't count.
   */
  #withTrueLimit(job: Job): Job {
    const { failures, maxFailures: limit = Infinity } = job;
    if (this.#execution.rules.atMostOnce) return { ...job, maxFailures: failures + 1 };
    if (!job.maxFailuresIsDefault || failures + 1 < limit) return job;
    const get = () => failures + Math.max(limit - this.#execution.failures, 1);
    return Object.defineProperty(job, "maxFailures", { get });
  }

  get fence(): number {
    return this.#execution.claimed.fence;
  }

  get traceparent(): string | undefined {
    return this.#execution.claimed.traceparent ?? undefined;
  }

  get signal(): AbortSignal {
    return this.#execution.stepSignal ?? this.#execution.signal;
  }

  get checkpoint(): unknown {
    return this.#execution.checkpoints.value;
  }

  get isReplaying(): boolean {
    return this.#execution.isReplaying;
  }

  get log(): JobLogger {
    this.#log ??= jobLogger((line) => (this.isReplaying ? undefined : this.#emit(LOG_TOPIC, line)));
    return this.#log;
  }

  emit(topic: string, value: unknown): void {
    withFinalErrors(() => {
      if (checkedName(topic, "a topic").startsWith("$")) throw invalid(`a topic can't begin with "$"; got ${shown(topic)}`);
      this.#emit(topic, encode(value, "an emitted value", EMITTED_BYTES));
    });
  }

  #emit(topic: string, text: string): void {
    const execution = this.#execution;
    const { steps, replay } = execution.workflow;
    const { step, isOver } = steps.caller ?? {};
    if (isOver) {
      if (!this.#hasDropped) execution.warn(`drops what the step ${shown(step?.name)} emits or logs after its attempt has ended`);
      this.#hasDropped = true;
    } else if (step || topic === LOG_TOPIC) execution.emit({ topic, text, step: step?.name });
    // No later run would emit it at this point, so it must not be counted.
    else if (!execution.isUnwinding) {
      execution.effects.beforeValue();
      const count = replay.emit(topic);
      if (count !== undefined) execution.emit({ topic, text, step: undefined, count });
    }
  }

  saveCheckpoint(given: unknown): Promise<void> {
    if (this.#execution.isUnwinding) return handled(Promise.reject(this.#execution.abortReason));
    return this.#execution.busy(async () => {
      if (given === undefined || given === null) throw invalid("a checkpoint needs a value; to start over, save one such as {}");
      const value = parseJson(encode(given, "the checkpoint"));
      await this.#execution.checkpoints.saveValue(value);
    });
  }

  progress(value: unknown): Promise<void> {
    if (this.#execution.isUnwinding) return Promise.resolve();
    return this.#execution.busy(async () => {
      const isQueued = this.#unreported !== undefined;
      const report = () => {
        const text = this.#unreported;
        this.#unreported = undefined;
        return this.#execution.write("extend", `,"progress":${text}`);
      };
      const given = encode(value, "the progress", PROGRESS_BYTES);
      if (this.isReplaying || (this.#execution.isUnwinding && !this.#execution.workflow.steps.caller)) return;
      this.#unreported = given;
      // One at a time, and then only the latest, since a loop may not await them.
      if (!isQueued) this.#reporting = this.#reporting ? this.#reporting.then(report, report) : report();
      await this.#reporting;
    });
  }

  followUp(job: NewJob): void {
    withFinalErrors(() => this.#execution.followUp(checkedJob(job)));
  }

  parents(): Promise<Job[]> {
    return this.#execution.busy(async () => {
      const jobs: Job[] = [];
      let cursor: string | null = null;
      do {
        const page: Answers["listParents"] = await this.#execution.read("parents", { cursor, limit: 1000 });
        // An `onTrash` job might take the marks for work to undo.
        for (const job of page.jobs) if (job.steps) job.steps = job.steps.filter((step) => !isMark(step));
        jobs.push(...modelOf<Job[]>(page.jobs));
        cursor = page.cursor;
      } while (cursor !== null);
      return jobs;
    });
  }

  step<Result>(name: string, work: () => unknown, options: StepOptions = {}): Promise<Result> {
    return this.#execution.workflow.step(name, work, options) as Promise<Result>;
  }

  sleep(name: string, time: Duration | Date): Promise<void> {
    return this.#given(this.#execution.workflow.sleep(name, time));
  }

  waitFor<Value>(name: string, options: WaitOptions = {}): Promise<Value> {
    return this.#given(this.#execution.workflow.waitFor(name, options)) as Promise<Value>;
  }

  nextRequest<Value>(name: string, options: WaitOptions = {}): Promise<JobRequest<Value> | undefined> {
    return this.#given(this.#execution.workflow.nextRequest(name, options)) as Promise<JobRequest<Value> | undefined>;
  }

  call<Result>(name: string, what: unknown, third?: unknown, fourth?: unknown): Promise<Result> {
    const plan = (): Children => {
      const given = what instanceof Task ? fourth : third;
      const { detach, ...options } = (given ?? {}) as JobOptions & ChildOptions;
      if (!(what instanceof Task)) checkKeys((third ?? {}) as object, ["detach"]);
      const job = what instanceof Task ? what.job(third, given === undefined ? undefined : options) : checkedJob(what);
      return [(position) => (position === 0 ? name : undefined), [job], detach];
    };
    return this.#called(this.#execution.workflow.call(plan).then(([result]) => result as Result));
  }

  callAll<Results>(name: string, jobs: readonly NewJob[], options: ChildOptions = {}): Promise<Results> {
    const plan = (): Children => {
      checkKeys(options, ["detach"]);
      checkedStepName(name);
      if (!Array.isArray(jobs)) throw invalid(`callAll takes an array of jobs; got ${shown(jobs)}`);
      return [(position) => `${name}[${position}]`, Array.from(jobs, checkedJob), options.detach, name];
    };
    return this.#called(this.#execution.workflow.call(plan)) as Promise<Results>;
  }

  first<Waits extends readonly Wait[]>(name: string, ...waits: Waits): Promise<Winner<Waits>> {
    return this.#given(this.#execution.workflow.first(name, waits)) as Promise<Winner<Waits>>;
  }

  continueWith(details: unknown): Promise<never> {
    return this.#given(this.#execution.workflow.continueWith(() => this.#execution.nextRound(details)));
  }

  version(name: string): Promise<boolean> {
    return this.#execution.workflow.version(name);
  }

  #called<T>(outcome: Promise<T>): Promise<T> {
    return this.#execution.workflow.unawaited.track(this.#given(outcome));
  }

  #given<T>(outcome: Promise<T>): Promise<T> {
    return this.#execution.workflow.forHandler(outcome);
  }
}
