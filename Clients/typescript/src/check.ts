import type { CallOptions } from "./options.js";

/** The options of `App.check`. */
export interface CheckOptions extends CallOptions {
  /** The boards whose unfinished jobs are checked. Default: those of the app's tasks. */
  boards?: readonly string[] | undefined;
  /** Check these instead, without a cluster: what `jobboard list --with-steps` prints as JSON or JSON lines, or that array. */
  jobs?: string | readonly unknown[] | undefined;
}

/** A job that an app's code would hold or break. */
export interface Finding {
  /** The job's id. */
  uuid: string;
  /** The job's name. */
  name: string;
  /** What differs, or why the job couldn't be checked. */
  reason: string;
}
