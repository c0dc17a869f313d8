import type { Job, Stored } from "./models.js";
import type { NewJob } from "./new-job.js";
import type { JobOptions } from "./options.js";
import type { Task } from "./task.js";
import type { Duration } from "./values/durations.js";

/** Does a job's work. What it returns is the job's result, and what it throws is a failure. */
export type Handler<Details, Result> = (details: Details, run: Run) => Result;

/** Wraps every run. `next` calls the handler, and rejects with its error, or with `Suspended` if the job has to wait. */
export type Middleware = (run: Run, next: () => Promise<void>) => unknown;

/** The options of `Run.step`. */
export interface StepOptions {
  /** Whether to store an error. This run and all later ones then get `step_failed`. By default, a retry repeats the step. */
  keepIf?: ((error: unknown) => boolean) | undefined;
}

/** The options of `Run.waitFor`. */
export interface WaitOptions {
  /** How long to wait. Default: forever. */
  timeout?: Duration | undefined;
  /** When to give up; instead of `timeout`. */
  until?: Date | undefined;
  /** The signal to wait for. Default: the step's name. */
  signalName?: string | undefined;
}

/** The options of `Run.call` and `Run.callAll`. */
export interface ChildOptions {
  /** Let the child go on if this job is trashed. By default, it is cancelled. */
  detach?: boolean | undefined;
}

/** The results of some jobs, in order. */
export type ResultsOf<Jobs extends readonly NewJob[]> = {
  -readonly [Index in keyof Jobs]: Jobs[Index] extends NewJob<infer Result> ? Result : never;
};

/**
 * One run of a job: what its handler can see and do.
 *
 * `sleep`, `waitFor`, `call` and `callAll` suspend the job if they have to wait. Their promise then never settles, and a later
 * run starts from the top and gets the outcome at once.
 */
export interface Run {
  /** The job as it was claimed. */
  readonly job: Job;
  /** Increases with every claim. Pass it to the systems that you write to, so that they can refuse an earlier owner. */
  readonly fence: number;
  /** The job's W3C trace context. Its follow-ups and children inherit it. */
  readonly traceparent: string | undefined;
  /** Tells the handler to end. The reason is `Suspended`, or has the code `timeout`, `claim_lost` or `worker_stopped`. */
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

  /** Suspends the job for a duration, or until a time. Unlike a step, it can repeat its name in a loop. */
  sleep(name: string, time: Duration | Date): Promise<void>;

  /** Suspends the job until a signal comes, and gives its value unchecked. Throws `timeout`. It can repeat its name too. */
  waitFor<Value = unknown>(name: string, options?: WaitOptions): Promise<Value>;

  /** Posts a child, and suspends the job until it has the child's result. Throws `job_failed` if the child is trashed. */
  call<Details, Result>(
    name: string,
    task: Task<Details, Result>,
    // This keeps the details out of the inference, so that wrong ones are an error.
    details: [Details][Details extends unknown ? 0 : never],
    options?: JobOptions & ChildOptions,
  ): Promise<Result>;
  /** The same for a task without details. */
  call<Result>(name: string, task: Task<void, Result>): Promise<Result>;
  /** The same for a job from `Task.job` or `App.job`. */
  call<Result>(name: string, job: NewJob<Result>, options?: ChildOptions): Promise<Result>;

  /** Calls children side by side, as the steps `NAME[0]`, `NAME[1]`…. Once all have ended, throws for the first failure. */
  callAll<Jobs extends readonly NewJob[] | []>(name: string, jobs: Jobs, options?: ChildOptions): Promise<ResultsOf<Jobs>>;
}
