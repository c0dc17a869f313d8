import { shareClass } from "./values/copies.js";
import { type Duration, toMilliseconds } from "./values/durations.js";

export { type ErrorCode, JobboardError, type Outcome } from "./values/error.js";

/** Throw it in a handler to run the job again. In a step, it sets the delay before the next attempt. */
export class Retry extends Error {
  override readonly name = "Retry";
  /** How long the job waits, in milliseconds. */
  readonly delay: number;
  /** Whether it counts towards `maxFailures`. */
  readonly failure: boolean;

  /** The job runs again after `delay`. That counts as a failure only with `failure`, which also records the `cause`. */
  constructor(delay: Duration = 1000, options: { failure?: boolean; cause?: unknown } = {}) {
    super("the task asked to run again", "cause" in options ? { cause: options.cause } : undefined);
    this.delay = toMilliseconds(delay, "delay");
    this.failure = options.failure ?? false;
  }
}

/** Throw it in a handler, with a reason, to move the job to the trash. In a step, it ends the attempts. */
export class Reject extends Error {
  override readonly name = "Reject";
}

/** The run ends without a result or failure, as at a wait. Middleware gets it from `next`, and `run.signal` as its reason. */
export class Suspended extends Error {
  override readonly name = "Suspended";

  constructor() {
    super("the job is suspended");
  }
}

shareClass(Retry, "Retry");
shareClass(Reject, "Reject");
shareClass(Suspended, "Suspended");
