// What the cluster returns. The fields are those of HTTP in camel case, with dates for times. Unset ones are missing.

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
  /** The logbook's id. */
  uuid: string;
  /** The logbook's name. */
  name: string;
}

/** Names a job on any board. */
export interface JobLink {
  /** The job's id. */
  uuid: string;
  /** The job's board. */
  board: string;
}

/** A named entry of a job that is settled once. */
export interface Step {
  /** Unique within its job. */
  name: string;
  /** Which call has made it: `step`, `sleep`, `waitFor` or `call`. */
  kind: "value" | "sleep" | "signal" | "child";
  /**
   * `unstored`: its work was done, but the result couldn't be stored. `reopened`: a restore has made the job try it again.
   * `withdrawn`: it has lost a race of `first`.
   */
  state: "pending" | "done" | "failed" | "timed_out" | "unstored" | "reopened" | "withdrawn";
  /** The result, the signal's value, or the error of a failed step with its `type`, `message` and `stack`. */
  value: unknown;
  /** When it was recorded. */
  startedOn: Date;
  /** When it was settled. */
  endedOn?: Date;
  /** When a sleep ends, or a wait times out. */
  until?: Date;
  /** The name of the awaited signal. */
  signal?: string;
  /** The id of the request that it has taken, if its signal came from `ask`. */
  request?: string;
  /** The job that it has called. */
  child?: JobLink;
  /** The child's result is too large for `value`. `JobHandle.steps` has it. */
  referenced?: boolean;
  /** It rises with each step of the job that is settled. */
  order?: number;
  /** What later runs recognise it by. For a child, it is a hash of the name and the details. */
  digest?: string;
  /** The same for all waits of one `first`. */
  race?: number;
  /** Its error has ended the job, so a restore reopens it. */
  unhandled?: boolean;
  /** It ended after its run was cancelled. The next run repeats it. */
  late?: boolean;
  /** The job has begun another step after it got this one's error. */
  handled?: boolean;
  /** How long its function ran, if its worker has recorded that. */
  durationMs?: number;
  /** In the sleep after a failed attempt: the step that has failed. `value` is the error. */
  attemptOf?: string;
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
  maxFailuresIsDefault?: boolean;
  maxLostClaims?: number;
  tags?: string[];
  group?: string;
  key?: string;
  keyUntil?: "claimed" | "ended" | Date;
  keyForMs?: number;
  onConflict?: "same" | "refuse" | "replace" | "extend_delay" | "supersede";
  maxDelayMs?: number;
  inherit?: boolean;
  onTrash?: JobTemplate;
}

/** A job as it was when it was read or claimed. */
export interface Job<Result = unknown> {
  /** Its id. */
  uuid: string;
  /** The board that it is on. */
  board: string;
  /** The kind of work, which selects the task. */
  name: string;
  /** Where it is. */
  state: JobState;
  /** Jobs of a higher priority are claimed first. */
  priority: Priority;
  /** As JSON has them, without a task's schema. */
  details: unknown;
  /** Null until the job is complete. */
  result: Result | null;
  /** The logbook that it points to. */
  book?: Book;
  /** Its labels, for filters. */
  tags: string[];
  /** When it was posted. */
  createdOn: Date;
  /** When it last changed. */
  lastModified: Date;
  /** Where its post is in the cluster's log. */
  position: number;
  /** When it can first be claimed. */
  notBefore?: Date;
  /** When it goes to the trash if it is unfinished. */
  expiresOn?: Date;
  /** Only one job can hold this at a time. */
  key?: string;
  /** When the key becomes free. */
  keyUntil?: "claimed" | "ended" | Date;
  /** Its W3C trace context. */
  traceparent?: string;
  /** The group whose limits apply to it. */
  group?: string;
  /** It has `group` from its caller, so that group's `fifo`, `maxJobs` and fan-ins ignore it. */
  groupInherited?: boolean;
  /** A newer job with its key has taken its place. It can't be restored. */
  superseded?: boolean;

  /** The worker that has claimed it. */
  owner?: string;
  /** Increases with every claim. */
  fence?: number;
  /** When the current claim began. */
  claimedOn?: Date;
  /** The session that owns the claim, which then has no lease. */
  session?: number;
  /** While it is claimed: the version of the rules for steps that its worker knows. This library's is 3. */
  stepsVersion?: number;
  /** The lease of claims that name none. */
  leaseMs?: number;
  /** When the current claim's lease ends. */
  leaseUntil?: Date;
  /** A claim that has lasted this long ends as a failure. */
  maxRunMs?: number;
  /** When the current claim reaches `maxRunMs`. */
  runUntil?: Date;
  /** Its attempts, including the current one. Resuming after a suspension doesn't count. */
  claims: number;
  /** How many attempts have failed. */
  failures: number;
  /** How many attempts of its steps have failed. They don't count towards `maxFailures`. */
  stepFailures?: number;
  /** It is trashed after this many failures. */
  maxFailures?: number;
  /** `maxFailures` is a library's default, which doesn't count `overcomeFailures`. */
  maxFailuresIsDefault?: boolean;
  /** How many of its failures came before its last new step. */
  overcomeFailures?: number;
  /** Why it or one of its steps last failed, or why it was trashed. */
  lastFailure?: string;
  /** How many of its leases or sessions have expired. */
  lostClaims: number;
  /** It is trashed after this many lost claims. */
  maxLostClaims?: number;
  /** What the owner has reported last. */
  progress: unknown;
  /** What an earlier owner reported last, as before a suspension. */
  lastProgress: unknown;
  /** It may also hold steps. A handler reads its own value from `run.checkpoint`. */
  checkpoint?: unknown;

  /** The jobs that it still waits for. */
  after?: string[];
  /** The group that it still waits for. */
  afterGroup?: string;
  /** What happens to it if a job that it waits for is trashed. */
  afterFailed?: "trash" | "run" | "wait";
  /** The jobs that it was posted after. */
  parents?: string[];
  /** The group that it was posted after. */
  parentGroup?: string;
  /** No job of `parentGroup` was known, so it didn't wait. */
  afterUnknownGroup?: boolean;
  /** The jobs that were posted when it was consumed. */
  followUps: string[];
  /** The job whose follow-up it is. */
  postedBy?: string;
  /** The schedule that has posted it. */
  schedule?: string;
  /** The time of the schedule's run. */
  scheduledFor?: Date;

  /** The job that is posted if this one is trashed. */
  onTrash?: JobTemplate;
  /** The job that `onTrash` has posted. */
  onTrashJob?: string;
  /** The job whose child it is. */
  calledBy?: JobLink;
  /** What it waits for: the first pending step, how many there are, and whether it needs all of them. */
  suspended?: { since: Date; step: Step; count: number; all: boolean };
  /** Its steps in order, except in a list. */
  steps?: Step[];
  /** In a list, the number of its steps and signals. */
  omittedSteps?: number;
  /** The signals that no wait has taken yet. */
  signals?: { name: string; value: unknown; sentOn: Date; request?: string }[];
  /** How many signals were still in its inbox when it became complete. */
  lostSignals?: number;
  /** `begun` if all its runs have recorded their errors, and `required` if only a worker that does can go on with it. */
  strict?: "begun" | "required";
  /** Why a worker couldn't go on with it, and how often in a row. It is offered again later. */
  held?: { reason: string; since: Date; count: number };
  /** A lost part of the archive may have had a later run of the job, or its purge. */
  mayBeOutdated?: boolean;
}

/** Event positions whose finished jobs no node has any more. */
export interface LostRange {
  /** The first lost position. */
  first: number;
  /** The last lost position. */
  last: number;
}

/** How far a search of jobs' details has come. */
export interface SearchProgress {
  /** How many jobs it has examined so far. */
  scanned: number;
  /** How many of those had details that couldn't be read, and may have matched. */
  unreadable: number;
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
  | "SIGNALLED"
  | "CONTINUED"
  | "RECORDED_LATE"
  | "SIGNALS_LOST";

/** A change of a job or a board. */
export interface BoardEvent {
  /** What has happened. */
  event: EventKind;
  /** Pass it as `from` to continue after this event. */
  cursor: string;
  /** Where it is in the cluster's log. */
  position: number;
  /** When it happened. */
  at: Date;
  /** Where it happened. */
  board: string;
  /** The job's id. Events of a whole board have none. */
  uuid?: string;
  /** The job's name. */
  name?: string;
  /** The job's group. */
  group?: string;
  /** The job's tags, if it has any. */
  tags?: string[];
  /** The worker whose claim it concerns. */
  owner?: string;
  /** The fence of that claim. */
  fence?: number;
  /** Why the job or a step failed, or the job was trashed; or the name of a signal. */
  failure?: string;
  /** The steps that were recorded, waited for or settled. */
  step?: string;
  /** Whether a pause or resume affects posts. */
  in?: boolean;
  /** Whether a pause or resume affects claims. */
  out?: boolean;
  /** The bulk operation that has caused it. */
  bulk?: number;
}

/** Posts a job at regular times. `ScheduleOptions` describes its settings. */
export interface Schedule {
  /** Its name. */
  schedule: string;
  /** What it posts. */
  job: JobTemplate;
  /** Its times, unless it has `everyMs`. */
  cron?: string;
  /** The time zone of `cron`. */
  tz?: string;
  /** Its interval. */
  everyMs?: number;
  /** What it does if an earlier job has not ended. */
  overlap?: "allow" | "skip" | "queue_one";
  /** What it does about late runs. */
  catchUp?: "once" | "none" | "all";
  /** Each job is delayed by up to this long. */
  jitterMs?: number;
  /** Whether its runs are dropped for now. */
  paused: boolean;
  /** When it runs next. */
  next?: Date;
  /** When it last ran. */
  lastRun?: Date;
  /** When one of its jobs was last consumed. */
  lastSuccess?: Date;
  /** How an attempt at one of its jobs last ended. */
  lastOutcome?: { kind: "complete" | "failed" | "trashed"; job: string; time: Date };
  /** How many jobs it has posted. */
  runs: number;
  /** How many runs were too late or refused. */
  missed: number;
  /** How many runs were left out because an earlier one had not ended. */
  skipped: number;
  /** Its unclaimed and claimed jobs. */
  live: number;
  /** Why the node can't compute its times. */
  problem?: string;
  /** From `setSchedule`: the expression may not mean what its author thinks. */
  warning?: string;
}
