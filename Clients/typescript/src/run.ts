import type { Job, Stored } from "./models.js";
import type { NewJob } from "./new-job.js";
import type { JobOptions, TaskConfig } from "./options.js";
import type { Task } from "./task.js";
import type { Duration } from "./values/durations.js";
import type { ChildOptions, Wait, Winner } from "./wait.js";

/** Keeps a type out of the inference. */
type Given<T> = [T][T extends unknown ? 0 : never];

/** Does a job's work. What it returns is the job's result, and what it throws is a failure. `Input` is what a post takes. */
export type Handler<Details, Result, Input = unknown> = (details: Details, run: Run<Given<Input>>) => Result;

/** Wraps every run. `next` calls the handler, and rejects with its error, or with `Suspended` if it waits or continues. */
export type Middleware = (run: Run, next: () => Promise<void>) => unknown;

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
 * `sleep`, `waitFor`, `call`, `callAll` and `first` suspend the job once no step is open. Their promise then never settles, and
 * a later run starts from the top. Every run gets the outcomes in the same order, so `Promise.race` has the same
 * winner and `Promise.all` the same error.
 */
export interface Run<Input = unknown> {
  /** The job as it was claimed. */
  readonly job: Job;
  /** Increases with every claim. Pass it to the systems that you write to, so that they can refuse an earlier owner. */
  readonly fence: number;
  /** The job's W3C trace context. Its follow-ups and children inherit it. */
  readonly traceparent: string | undefined;
  /**
   * Tells the handler to end. The reason is `Suspended`, or has the code `timeout`, `claim_lost` or `worker_stopped`. Read inside
   * a step, it is also aborted at that step's timeout.
   */
  readonly signal: AbortSignal;
  /** What this or an earlier run has saved last, or undefined. */
  readonly checkpoint: unknown;

  /** Stores up to 64 KiB of JSON with the job until it is complete. */
  saveCheckpoint(value: unknown): Promise<void>;

  /** Reports up to 1 KiB of JSON; you needn't await it. If this run ends early, the next one finds it in `job.lastProgress`. */
  progress(value: unknown): Promise<void>;

  /** Adds a job that is posted to this job's board if this run succeeds, atomically with its result. */
  followUp(job: NewJob): void;

  /** The jobs that this one was posted after, with their results; or the job whose follow-up or `onTrash` it is. */
  parents(): Promise<Job[]>;

  /** Calls `work` and stores its result with the job. A later run gets that result without the call. */
  step<Result>(name: string, work: () => Result, options?: StepOptions): Promise<Stored<Awaited<Result>>>;

  /** Suspends the job for a duration, or until a time. If that is past, it ends at once. A loop may reuse the name. */
  sleep(name: string, time: Duration | Date): Promise<void>;

  /** Suspends the job until a signal comes, and gives its value unchecked. Throws `timeout`. A loop may reuse the name. */
  waitFor<Value = unknown>(name: string, options?: WaitOptions): Promise<Value>;

  /** Posts a child, and suspends the job until it has the child's result. Throws `job_failed` if the child is trashed. */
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

  /** Calls children side by side, as the steps `NAME[0]`, `NAME[1]`…. Once all have ended, throws for the first failure. */
  callAll<Jobs extends readonly NewJob[] | []>(name: string, jobs: Jobs, options?: ChildOptions): Promise<ResultsOf<Jobs>>;

  /**
   * Waits for the first of some signals, sleeps and children, as the steps `NAME[0]`, `NAME[1]`…. The other waits take no signal,
   * and the other children are cancelled. Throws `job_failed` if a trashed child wins. A loop may reuse the name.
   */
  first<Waits extends readonly Wait[]>(name: string, ...waits: Waits): Promise<Winner<Waits>>;

  /**
   * Starts the job again with these details, once no step is open. It drops the steps, the checkpoint and pending children, and
   * keeps the id, key, callers, `onTrash` and all signals that the handler hasn't got. It never returns.
   */
  continueWith(details: Input): Promise<never>;

  /** False for a job that had passed this point before the call was deployed, and true for others. The answer is recorded. */
  version(name: string): Promise<boolean>;
}
