import type { JobLogger } from "./log.js";
import type { Job, Stored } from "./models.js";
import type { NewJob } from "./new-job.js";
import type { JobOptions, TaskConfig } from "./options.js";
import type { Task } from "./task.js";
import type { Duration } from "./values/durations.js";
import type { ChildOptions, Wait, Winner } from "./wait.js";

/** Keeps a type out of the inference. */
type Given<T> = [T][T extends unknown ? 0 : never];

/**
 * Does a job's work. What it returns is the job's result, and what it throws is a failure. `Input` is what a post takes.
 *
 * A mistake that would only recur, such as an invalid follow-up or a step's name that is used twice, trashes the job unless the
 * handler catches its error. Each run begins in the asynchronous context in which `App.work` was called.
 */
export type Handler<Details, Result, Input = unknown> = (details: Details, run: Run<Given<Input>>) => Result;

/** What the handler of a batch can see. A batch has no steps, checkpoints, output or follow-ups, but it can post jobs. */
export interface Batch {
  /** The job of each item, as it was claimed. The handler's posts inherit none of their traces. */
  readonly jobs: readonly Job[];
  /** Like `Run.signal`. If only some jobs are cancelled or lost, the handler goes on, and their outcomes are dropped. */
  readonly signal: AbortSignal;
}

/**
 * Does the work of several jobs, whose details it gets in the order of their claims. It returns nothing, or an array with each
 * job's result or `Error`. Such an error means what it would if a `Handler` threw it.
 *
 * If it throws, all jobs fail, or after a `Retry` run again. `Reject` and `retryIf` then trash only a job that was alone.
 */
export type BatchHandler<Details, Outcomes> = (items: Details[], batch: Batch) => Outcomes;

/** What a `BatchHandler` may return. */
// biome-ignore lint/suspicious/noConfusingVoidType: a handler without `return` gives void.
export type BatchOutcomes = readonly unknown[] | void | PromiseLike<readonly unknown[] | void>;

/** The result of one job, if its `BatchHandler` returns these outcomes. */
export type BatchResult<Outcomes> = Outcomes extends readonly (infer Outcome)[]
  ? Stored<Outcome extends Error ? ("stack" extends keyof Outcome ? never : Outcome) : Outcome>
  : null;

/** Wraps every call of a `BatchHandler`, as `Middleware` does a run. `next` doesn't reject for the errors of single jobs. */
export type BatchMiddleware = (batch: Batch, next: () => Promise<void>) => unknown;

/**
 * Wraps every run. `next` calls the handler, and rejects with its error, or with `Suspended` if it waits or continues. Catching
 * that doesn't change the job's outcome, but throwing another error does. Without a call of `next`, the job is complete without a
 * result.
 */
export type Middleware = (run: Run, next: () => Promise<void>) => unknown;

/** One call of a step's function. */
export interface StepAttempt {
  /** The run that makes it. */
  readonly run: Run;
  /** The step's name. */
  readonly name: string;
  /** From 1, over all runs. */
  readonly number: number;
}

/**
 * Wraps every attempt of a step, as for a span or an error report. A replay doesn't call it. It must call `next`, which calls the
 * step's function and rejects with its original error. Catching that doesn't change the attempt's outcome, but throwing another
 * error does.
 */
export type StepMiddleware = (attempt: StepAttempt, next: () => Promise<void>) => unknown;

/** A signal whose sender may be waiting for an answer. If it isn't from `ask`, answering records nothing. */
export interface JobRequest<Value = unknown> {
  /** The signal's value. It is not checked. */
  readonly value: Value;
  /** 1 for the first request of its name, and again after `continueWith`. Use it in the names of steps. */
  readonly number: number;
  /** Gives the asker up to 64 KiB of JSON. That is recorded as a step, so a later run changes nothing. Answer only once. */
  answer(value?: unknown): Promise<void>;
  /** Makes the asker's call throw `request_refused`; instead of `answer`. */
  refuse(reason: string): Promise<void>;
}

/** The options of `Run.step`. */
export interface StepOptions {
  /** How often the step is tried. Then its error is recorded, and thrown as `step_failed`. Default: `maxFailures`, or 20. */
  attempts?: number | undefined;
  /** The delay after a failed attempt, in which the job holds no worker. Default: the task's. */
  backoff?: TaskConfig["backoff"];
  /** How long an attempt may take. Then `run.signal`, if read inside the step, is aborted. Default: the task's. */
  timeout?: Duration | undefined;
  /** Whether an error is worth another attempt. Default: the task's. */
  retryIf?: ((error: unknown) => boolean) | undefined;
  /** Whether to record an error at once. The step then gets no further attempt. */
  keepIf?: ((error: unknown) => boolean) | undefined;
}

/** The options of `Run.waitFor`. */
export interface WaitOptions {
  /** How long to wait; less than 0 counts as 0. Default: forever. */
  timeout?: Duration | undefined;
  /** When to give up; instead of `timeout`. */
  until?: Date | undefined;
  /** The signal to wait for. Default: the step's name. */
  signalName?: string | undefined;
}

/** The results of some jobs, in order. */
export type ResultsOf<Jobs extends readonly NewJob[]> = {
  -readonly [Index in keyof Jobs]: Jobs[Index] extends NewJob<infer Result> ? Result : never;
};

/**
 * One run of a job: what its handler can see and do.
 *
 * `sleep`, `waitFor`, `nextRequest`, `call`, `callAll` and `first` suspend the job once no step is open. Their promise then
 * never settles, and a later run starts from the top. Every run gets the outcomes in the same order, so `Promise.race` has the
 * same winner and `Promise.all` the same error. Branches can even share the name of a sleep or wait.
 *
 * Once the handler has ended, no further step starts, and the job stays claimed until the open steps have ended. So give a step a
 * `timeout`, instead of racing it against a timer. If the handler has returned, the run awaits each step and call whose promise
 * was never used, and ignores the failures of the others. If the handler has thrown, `signal` is aborted after 60 s.
 */
export interface Run<Input = unknown> {
  /** The job as it was claimed. A failure at this point is its last if `failures + 1 >= maxFailures`. */
  readonly job: Job;
  /** Increases with every claim. Pass it to the systems that you write to, so that they can refuse an earlier owner. */
  readonly fence: number;
  /** The job's W3C trace context. Its posts, follow-ups and children inherit it. */
  readonly traceparent: string | undefined;
  /**
   * Tells the handler to end. The reason is `Suspended`, or has the code `timeout`, `claim_lost` (the job was cancelled,
   * superseded or released, or the session has expired) or `worker_stopped` (the grace period is over). Read inside a step, it is
   * also aborted at that step's timeout.
   */
  readonly signal: AbortSignal;
  /** What this or an earlier run has saved last, or undefined. */
  readonly checkpoint: unknown;
  /**
   * Whether the handler is still passing the steps of earlier runs. Meanwhile `progress` and `log` do nothing. It is false
   * inside a step.
   */
  readonly isReplaying: boolean;
  /** Writes to the job's log, for `JobHandle.logs`. */
  readonly log: JobLogger;

  /**
   * Stores up to 64 KiB of JSON with the job until it is complete. Once the run is suspended, or a step has thrown the reason of
   * `signal`, it throws that reason, and `progress` does nothing.
   */
  saveCheckpoint(value: unknown): Promise<void>;

  /** Reports up to 1 KiB of JSON; you needn't await it. If this run ends early, the next one finds it in `job.lastProgress`. */
  progress(value: unknown): Promise<void>;

  /**
   * Adds up to 64 KiB of JSON to the job's output, for `JobHandle.follow`. It doesn't wait, and a topic can't begin with `$`.
   *
   * If a step or a plain job is tried again, readers learn that the failed attempt's values are void. Outside steps, a later run
   * skips as many values on each topic as earlier ones have emitted, so every run must emit them in the same order.
   * A job with steps is held if it also saves a checkpoint there.
   */
  emit(topic: string, value: unknown): void;

  /** Adds a job that is posted to this job's board if this run succeeds, atomically with its result. */
  followUp(job: NewJob): void;

  /**
   * The jobs that this one was posted after, with their results; or the job whose follow-up it is. In an `onTrash` job, it is the
   * trashed job with its `steps`.
   */
  parents(): Promise<Job[]>;

  /**
   * Calls `work` and stores its result with the job. A later run gets that result without the call. A result that is not JSON
   * trashes the job, and the failure names the command that repeats the step.
   *
   * The last error is thrown as `step_failed`. That has no `cause`, but the step keeps the stack. Its `details` have the
   * original's `type`, `message` and up to 64 KiB of `details`. An attempt that still runs 60 s after its `timeout` fails with
   * the type `Timeout` and an unknown outcome, and may overlap with the next.
   *
   * A step inside another has its own attempts, between which the outer step stays open, up to its `timeout`. A step can await a
   * wait that began outside it, but the job keeps its claim meanwhile.
   */
  step<Result>(name: string, work: () => Result, options?: StepOptions): Promise<Stored<Awaited<Result>>>;

  /** Suspends the job for a duration, or until a time. If that is past, it ends at once. A loop may reuse the name. */
  sleep(name: string, time: Duration | Date): Promise<void>;

  /** Suspends the job until a signal comes, and gives its value unchecked. Throws `timeout`. A loop may reuse the name. */
  waitFor<Value = unknown>(name: string, options?: WaitOptions): Promise<Value>;

  /** Like `waitFor`, for a signal that the handler can answer. It gives undefined at the timeout. */
  nextRequest<Value = unknown>(name: string, options?: WaitOptions): Promise<JobRequest<Value> | undefined>;

  /**
   * Posts a child, and suspends the job until it has the child's result. Throws `job_failed` if the child is trashed. The child
   * goes to the board where `Task.post` would send it.
   */
  call<Details, Result>(
    name: string,
    task: Task<Details, Result>,
    details: [Details][Details extends unknown ? 0 : never],
    options?: JobOptions & ChildOptions,
  ): Promise<Result>;
  /** The same for a task without details. */
  call<Result>(name: string, task: Task<void, Result>): Promise<Result>;
  /** The same for a job from `Task.job` or `App.job`. */
  call<Result>(name: string, job: NewJob<Result>, options?: ChildOptions): Promise<Result>;

  /**
   * Calls children side by side, as the steps `NAME[0]`, `NAME[1]`…. Once all have ended, throws for the first failure. A later
   * run finds each child by its name and details, so the order may change.
   */
  callAll<Jobs extends readonly NewJob[] | []>(name: string, jobs: Jobs, options?: ChildOptions): Promise<ResultsOf<Jobs>>;

  /**
   * Waits for the first of some signals, sleeps and children, as the steps `NAME[0]`, `NAME[1]`…. The other waits take no signal,
   * and the other children are cancelled. Throws `job_failed` if a trashed child wins. A loop may reuse the name. The children
   * must be on one board.
   */
  first<Waits extends readonly Wait[]>(name: string, ...waits: Waits): Promise<Winner<Waits>>;

  /**
   * Starts the job again with these details, once no step is open. It drops the steps, the checkpoint and pending children, and
   * keeps the id, key, callers, `onTrash` and all signals that the handler hasn't got. It checks the details as a post does, and
   * never returns. A run that continues can't add follow-ups.
   */
  continueWith(details: Input): Promise<never>;

  /**
   * False for a job that had passed this point before the call was deployed, and true for others. The answer is recorded.
   *
   * Ask before you start branches. A job counts as old if it has a step that no branch asks for, and none asks for a step inside
   * a finished one. So a nested step of another branch can make a new job look old.
   */
  version(name: string): Promise<boolean>;
}
