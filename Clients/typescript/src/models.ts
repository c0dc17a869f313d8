// What the cluster returns. The fields are those of HTTP in camel case, with dates for times. Unset ones are missing.

import type { Wire } from "./values/json.js";

/** Which jobs are claimed first. */
export type Priority = "VERY_HIGH" | "HIGH" | "NORMAL" | "LOW" | "VERY_LOW";

/** Where a job is. A delayed or suspended one is `UNCLAIMED`. */
export type JobState = "UNCLAIMED" | "CLAIMED" | "COMPLETE" | "TRASHED";

/** The type that a value has after it was stored as JSON. A `Date` becomes a string, and `undefined` becomes `null`. */
export type Stored<T> = unknown extends T
  ? T
  : T extends { toJSON(): infer Json }
    ? Json
    : T extends string | number | bigint | boolean | null
      ? T
      : T extends readonly unknown[]
        ? { [Index in keyof T]: Stored<T[Index]> }
        : T extends object
          ? { [Key in keyof T]: undefined extends T[Key] ? Stored<Exclude<T[Key], undefined>> | undefined : Stored<T[Key]> }
          : null;

/** A logbook that a job points to. */
export interface Book {
  uuid: string;
  name: string;
}

/** Names a job on any board. */
export interface JobLink {
  uuid: string;
  board: string;
}

/** A named entry of a job that is settled once. */
export interface Step {
  name: string;
  kind: "value" | "sleep" | "signal" | "child";
  state: "pending" | "done" | "failed" | "timed_out" | "unstored" | "reopened";
  /** The result, the signal's value, or the error of a failed step. */
  value: unknown;
  startedOn: Date;
  endedOn?: Date;
  /** When a sleep ends, or a wait times out. */
  until?: Date;
  /** The name of the awaited signal. */
  signal?: string;
  child?: JobLink;
  /** The child's result is too large for `value`. `JobHandle.steps` has it. */
  referenced?: boolean;
}

/** A job that the cluster will post: for a schedule, or when another is trashed. `JobOptions` describes the fields. */
export interface JobTemplate {
  name: string;
  details?: unknown;
  priority?: Priority;
  book?: Book;
  notBefore?: Date;
  delayMs?: number;
  expiresAfterMs?: number;
  leaseMs?: number;
  maxRunMs?: number;
  maxFailures?: number;
  maxLostClaims?: number;
  tags?: string[];
  group?: string;
  key?: string;
  keyUntil?: "claimed" | "ended" | Date;
  keyForMs?: number;
  onConflict?: "same" | "refuse" | "replace" | "extend_delay";
  maxDelayMs?: number;
  onTrash?: JobTemplate;
}

/** A job as it was when it was read or claimed. */
export interface Job<Result = unknown> {
  uuid: string;
  board: string;
  name: string;
  state: JobState;
  priority: Priority;
  /** As JSON has them, without a task's schema. */
  details: unknown;
  /** Null until the job is complete. */
  result: Result | null;
  book?: Book;
  tags: string[];
  createdOn: Date;
  lastModified: Date;
  /** Where its post is in the cluster's log. */
  position: number;
  notBefore?: Date;
  expiresOn?: Date;
  key?: string;
  keyUntil?: "claimed" | "ended" | Date;
  traceparent?: string;
  group?: string;

  /** The worker that has claimed it. */
  owner?: string;
  /** Increases with every claim. */
  fence?: number;
  /** The session that owns the claim, which then has no lease. */
  session?: number;
  leaseMs?: number;
  leaseUntil?: Date;
  maxRunMs?: number;
  /** When the current claim reaches `maxRunMs`. */
  runUntil?: Date;
  /** Its attempts, including the current one. Resuming after a suspension doesn't count. */
  claims: number;
  failures: number;
  maxFailures?: number;
  lastFailure?: string;
  lostClaims: number;
  maxLostClaims?: number;
  /** What the owner has reported, and what an earlier one did. */
  progress: unknown;
  lastProgress: unknown;
  /** As it is stored. A handler reads its own value from `run.checkpoint`. */
  checkpoint?: unknown;

  /** The jobs that it still waits for. */
  after?: string[];
  afterGroup?: string;
  afterFailed?: "trash" | "run" | "wait";
  /** The jobs and the group that it was posted after. */
  parents?: string[];
  parentGroup?: string;
  /** No job of `parentGroup` was known, so it didn't wait. */
  afterUnknownGroup?: boolean;
  /** The jobs that were posted when it was consumed. */
  followUps: string[];
  /** The job whose follow-up it is. */
  postedBy?: string;
  /** The schedule that has posted it, and the time of that run. */
  schedule?: string;
  scheduledFor?: Date;

  onTrash?: JobTemplate;
  /** The job that `onTrash` has posted. */
  onTrashJob?: string;
  /** The job whose child it is. */
  calledBy?: JobLink;
  /** What it waits for: the first pending step, how many there are, and whether it needs all of them. */
  suspended?: { since: Date; step: string; count: number; all: boolean };
  /** Lists have only their number, in `omittedSteps`. */
  steps?: Step[];
  omittedSteps?: number;
  /** The signals that no wait has taken yet. */
  signals?: { name: string; value: unknown; sentOn: Date }[];
}

/** What an event reports. Later releases may add more kinds. */
export type EventKind =
  | "POSTED"
  | "CLAIMED"
  | "EXTENDED"
  | "ABANDONED"
  | "FAILED"
  | "LEASE_EXPIRED"
  | "CONSUMED"
  | "TRASHED"
  | "RESTORED"
  | "PURGED"
  | "PAUSED"
  | "RESUMED"
  | "CHANGED"
  | "REPLACED"
  | "BULK_STARTED"
  | "BULK_DONE"
  | "MISSED"
  | "SUSPENDED"
  | "WOKEN"
  | "SIGNALLED";

/** A change of a job or a board. */
export interface BoardEvent {
  event: EventKind;
  /** Pass it as `from` to continue after this event. */
  cursor: string;
  position: number;
  at: Date;
  board: string;
  /** The job's id and name. Events of a whole board have neither. */
  uuid?: string;
  name?: string;
  owner?: string;
  fence?: number;
  /** Why the job failed or was trashed; or the name of a signal. */
  failure?: string;
  /** Whether a pause or resume affects posts, and claims. */
  in?: boolean;
  out?: boolean;
  /** The bulk operation that has caused it. */
  bulk?: number;
}

/** Posts a job at regular times. `ScheduleOptions` describes its settings. */
export interface Schedule {
  /** Its name. */
  schedule: string;
  job: JobTemplate;
  cron?: string;
  tz?: string;
  everyMs?: number;
  overlap?: "allow" | "skip" | "queue_one";
  catchUp?: "once" | "none" | "all";
  jitterMs?: number;
  paused: boolean;
  next?: Date;
  lastRun?: Date;
  lastSuccess?: Date;
  /** How an attempt at one of its jobs last ended. */
  lastOutcome?: { kind: "complete" | "failed" | "trashed"; job: string; time: Date };
  /** How many runs were posted, were too late or refused, and were left out because an earlier one had not ended. */
  runs: number;
  missed: number;
  skipped: number;
  /** Its unclaimed and claimed jobs. */
  live: number;
  /** Why the node can't compute its times. */
  problem?: string;
  /** From `setSchedule`: the expression may not mean what its author thinks. */
  warning?: string;
}

/** Users' values, which stay as they are. */
const OPAQUE = new Set(["details", "result", "progress", "last_progress", "checkpoint", "value"]);
const TIME = /_(on|until)$|^(at|last_(modified|run|success)|next|not_before|scheduled_for|since|time|until)$/;

/** @internal */
export function modelOf<Model>(wire: Wire): Model {
  if (typeof wire !== "object" || wire === null) return wire;
  if (Array.isArray(wire)) return wire.map(modelOf) as Model;
  const model: Wire = {};
  for (const [key, value] of Object.entries<Wire>(wire)) {
    const name = key.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase());
    if (OPAQUE.has(key)) model[name] = value;
    else if (value !== null) model[name] = TIME.test(key) && /^\d/.test(value) ? new Date(value) : modelOf(value);
  }
  return model;
}
