// The options of the calls that manage jobs, boards and groups, and the bodies of their requests.

import type { BoardOptions, CallOptions, JobQuery } from "./options.js";
import { type Duration, timestamp, toMilliseconds } from "./values/durations.js";
import { invalid } from "./values/error.js";
import { encode } from "./values/json.js";
import { checkKeys, shown } from "./values/text.js";

/** Which jobs `App.count` counts. */
export type CountQuery = Pick<JobQuery, "state" | "filter" | "onProgress" | "board" | "signal">;

/** The options of `JobHandle.restore`. Once the job's `onTrash` has fired, it needs `fromStep`, `afresh` or `keepSteps`. */
export interface RestoreOptions extends CallOptions {
  /** Also restore the jobs that were trashed because of this one. */
  withDependants?: boolean | undefined;
  /** Drop this step and all later ones. */
  fromStep?: string | undefined;
  /** Drop all steps and the checkpoint. */
  afresh?: boolean | undefined;
  /** Keep all steps. */
  keepSteps?: boolean | undefined;
}

/** What `App.resume` resumes. */
export interface ResumeOptions extends BoardOptions {
  /** End the pause of this job name, instead of the board's. */
  name?: string | undefined;
  /** Accept posts again. Default: true. */
  posts?: boolean | undefined;
  /** Let jobs be claimed again. Default: true. */
  claims?: boolean | undefined;
}

/** What `App.pause` pauses, and for how long. */
export interface PauseOptions extends BoardOptions {
  /** Only jobs of this name. */
  name?: string | undefined;
  /** Refuse posts with `paused`. Default: false. */
  posts?: boolean | undefined;
  /** Let no job be claimed. Default: true. */
  claims?: boolean | undefined;
  /** For the people who find the pause. */
  reason?: string | undefined;
  /** When the pause ends. Default: at `resume`. */
  until?: Date | string | undefined;
  /** How long the pause lasts; instead of `until`. */
  duration?: Duration | undefined;
}

/** Why `App.pauseGroup` pauses a group, and for how long. */
export type GroupPauseOptions = Omit<PauseOptions, "name" | "posts" | "claims">;

/** At most `count` claims in each period. */
export interface Rate {
  /** The claims in each period. */
  count: number;
  /** The period. */
  per: Duration;
  /** The claims at once after a quiet time. Default: 1, or 50 ms worth if that is more. */
  burst?: number | undefined;
}

/** Which of a pattern's two policies a call is about. */
export interface PolicyOptions extends BoardOptions {
  /**
   * The shared limit, which binds all matching groups in sum, besides each one's own policy. It can have only `running` and
   * `rates`. With the pattern `*`, it binds the whole board. Default: false.
   */
  together?: boolean | undefined;
}

/** The limits that `App.setGroup` gives each group. Omitted ones stay as they are. */
export interface GroupOptions extends PolicyOptions {
  /** How many of its jobs can be claimed at once. */
  running?: number | undefined;
  /** Up to 3 limits on how often its jobs are claimed. To remove them all, use `reset`. */
  rates?: readonly Rate[] | undefined;
  /** Its share of claims, compared with other busy groups. Default: 1. */
  weight?: number | undefined;
  /** With `fifo`, only its oldest job can be claimed. A policy that takes `fifo` from a group must set this. Default: `ready`. */
  order?: "ready" | "fifo" | undefined;
  /** How many unclaimed and claimed jobs it can have. */
  maxJobs?: number | undefined;
  /** Remove the omitted limits. */
  reset?: boolean | undefined;
}

/** The limits of the groups that match a pattern. */
export interface GroupPolicy {
  /** A group's name, or a prefix followed by `*`. */
  pattern: string;
  /** How many of a group's jobs can be claimed at once. */
  running?: number;
  /** How often its jobs can be claimed: `count` times in `perMs` milliseconds. */
  rates?: { count: number; perMs: number; burst?: number }[];
  /** Its share of claims, compared with other busy groups. */
  weight?: number;
  /** With `fifo`, only its oldest job can be claimed. */
  order?: "ready" | "fifo";
  /** How many unclaimed and claimed jobs it can have. */
  maxJobs?: number;
  /** It is a shared limit, which binds the groups in sum. */
  together?: boolean;
}

/** Unlike `JSON.stringify`, it doesn't turn `NaN` into null, which would count as omitted. */
const bodyOf = (fields: object) => encode(fields, "the options");

/** @internal */
export function restoration(options: RestoreOptions): { route: string; body: string } {
  checkKeys(options, ["withDependants", "fromStep", "afresh", "keepSteps", "signal"]);
  const { withDependants, fromStep, afresh, keepSteps } = options;
  const steps = { from_step: fromStep ?? undefined, afresh: afresh || undefined, keep_steps: keepSteps || undefined };
  const choices = Object.values(steps).filter((choice) => choice !== undefined).length;
  if (choices > 1) throw invalid("pass only one of fromStep, afresh and keepSteps");
  if (choices === 0) return { route: withDependants ? "restore-with-dependants" : "restore", body: "{}" };
  return { route: "restore-steps", body: bodyOf({ ...steps, with_dependants: withDependants || undefined }) };
}

/** @internal */
export function pauseBody(options: PauseOptions): string {
  checkKeys(options, ["name", "posts", "claims", "reason", "until", "duration", "board", "signal"]);
  const { name, posts = false, claims = true } = options;
  return bodyOf({ in: posts, out: claims, name, ...pauseFields(options) });
}

/** @internal */
export function groupPauseBody(group: string, options: GroupPauseOptions): string {
  return bodyOf({ group, ...pauseFields(checkKeys(options, ["reason", "until", "duration", "board", "signal"])) });
}

function pauseFields({ reason, until, duration }: GroupPauseOptions): object {
  return {
    reason,
    until: until === undefined ? undefined : timestamp(until, "until"),
    for_ms: duration === undefined ? undefined : toMilliseconds(duration, "duration"),
  };
}

/** @internal */
export function resumeBody(options: ResumeOptions): string {
  const { name, posts = true, claims = true } = checkKeys(options, ["name", "posts", "claims", "board", "signal"]);
  return bodyOf({ in: posts, out: claims, name });
}

/** @internal */
export function groupBody(pattern: string, options: GroupOptions): string {
  checkKeys(options, ["running", "rates", "weight", "order", "maxJobs", "reset", "together", "board", "signal"]);
  const { running, rates, weight, order, maxJobs, reset } = options;
  if (rates !== undefined && !Array.isArray(rates)) throw invalid(`rates must be an array; got ${shown(rates)}`);
  const limits = { running, rates: rates?.map(rateFields), weight, order, max_jobs: maxJobs };
  return bodyOf({ ...policyFields(pattern, options), ...limits, reset });
}

/** @internal */
export function deletionBody(pattern: string, options: PolicyOptions): string {
  return bodyOf(policyFields(pattern, checkKeys(options, ["together", "board", "signal"])));
}

/** Clusters before format 7 don't know `together`. */
function policyFields(pattern: string, { together }: PolicyOptions): object {
  return { pattern, together: together === false ? undefined : together };
}

function rateFields(rate: Rate): object {
  const { count, per, burst } = checkKeys(rate, ["count", "per", "burst"]);
  return { count, per_ms: toMilliseconds(per, "per"), burst };
}
