// What the worker's core knows of its settings and jobs, and what it asks its shell to do. Times are in milliseconds.

import type { BatchRules } from "../../rules.js";
import type { JobboardError } from "../../values/error.js";
import type { ClaimedJob } from "../../workflow/core/claimed-job.js";
import type { Consume, Ending } from "../endings.js";

/** Of one session. */
export const MAX_CLAIMS = 1000;
const WARNING_INTERVAL = 10_000;

export interface CoreSettings {
  readonly concurrency: number;
  readonly grace: number;
  /** `JOBBOARD_WORK_DRAIN` has shortened it, and may have been meant only for `jobboard work`. */
  readonly isGraceCut?: boolean;
  readonly untilIdle?: number | undefined;
  /** The names of the tasks. More may be added while the worker runs. */
  readonly tasks: Pick<ReadonlySet<string>, "has" | "keys" | "size">;
  readonly batchOf?: (name: string) => BatchRules | undefined;
  /** From 0 to 1. It makes the pauses of workers differ. */
  readonly seed?: number;
}

type JobFacts = Pick<ClaimedJob, "uuid" | "board" | "name" | "failures"> &
  Partial<Pick<ClaimedJob, "max_failures" | "max_failures_is_default" | "overcome_failures" | "max_run_ms">> &
  Partial<Pick<ClaimedJob, "checkpoint" | "steps" | "partial" | "on_trash" | "group">> &
  Partial<Pick<ClaimedJob, "fence" | "lost_claims" | "max_lost_claims">>;

/** Jobs that share a call of their handler, and a slot. */
export class Batch {
  /** Those that have not finished. */
  readonly works: Set<Work>;
  readonly size: number;
  readonly #logged = new Set<string>();

  constructor(works: readonly Work[]) {
    this.works = new Set(works);
    this.size = works.length;
  }

  /** True once for each text, so that what happens to all its jobs gets one line in the log. */
  isNews(text: string): boolean {
    return this.#logged.size < this.#logged.add(text).size;
  }
}

/** A claimed job, until the cluster has its ending and its handler has returned. Only the core changes it. */
export class Work<Job extends JobFacts = JobFacts> {
  /** The same for all claims of the job. */
  readonly key: string;
  /** The number of the session that has claimed it. */
  session = 0;
  claimedAt = 0;
  /** Its steps have yet to be read. */
  lacksSteps = false;
  /** An earlier attempt has stored its outcome. */
  isReplayed = false;
  /** If that is in a step, its age when the job was claimed. */
  outcomeAge: number | undefined;
  /** Set once the run has been told to end: what to report, whatever the handler does. */
  verdict: { ending: Ending | undefined; time: number } | undefined;
  /** It was reported, though its handler has not returned. */
  isStuck = false;
  /** What has been sent last. */
  ending: Ending | undefined;
  /** That may have taken effect, so a heartbeat that lacks the claim shows no loss. */
  isEnding = false;
  isForgotten = false;
  /** The run has recorded a new step. */
  hasProgressed = false;
  /** The cluster trashes the job unless this claim consumes it. */
  isLast = false;
  /** It has been gathered, and the batch that it has entered since. */
  isForBatch = false;
  batch: Batch | undefined;

  /** `isVoid`: the claim had ended when its answer arrived. */
  constructor(
    readonly job: Job,
    readonly isVoid = false,
  ) {
    this.key = job.uuid + job.board;
  }

  /** The failures that count towards the limit and the backoff. A default limit counts from the last new step. */
  get failures(): number {
    const { failures, max_failures_is_default: isDefault, overcome_failures: overcome } = this.job;
    if (!isDefault) return failures;
    return this.hasProgressed ? 0 : failures - (overcome ?? 0);
  }

  get title(): string {
    return `${this.job.name} ${this.job.uuid}${this.batch ? ` (in a batch of ${this.batch.size})` : ""}`;
  }
}

/** A request for jobs. */
export interface ClaimRequest {
  readonly count: number;
  /** Only jobs of these names. */
  readonly names: readonly string[] | undefined;
  /** It fills up the batch of this name, and so needs only one slot. */
  readonly fills?: string;
  /** How long the node may wait for jobs. Without it, the claim travels with the reports. */
  readonly wait: number | undefined;
  /** An earlier claim may have got jobs that never arrived. They must be abandoned first. */
  readonly recovers: boolean;
  /** Whether the core wants to know when it is `overdue`, and how much longer than usual its answer may take. */
  readonly mayBeOverdue: boolean;
  readonly overtime: number;
}

export type Action<W extends Work = Work> =
  // Opens a session. Answered by `connected` or `connectFailed`.
  | { readonly kind: "connect" }
  // Answered by `claimed` or `claimFailed`, perhaps after `overdue`.
  | { readonly kind: "claim"; readonly claim: ClaimRequest }
  // Reads the steps that the job lacks. Answered by `stepsRead`, or by `finished` if it can't go on.
  | { readonly kind: "read"; readonly work: W; readonly claim: ClaimRequest }
  // Answered by `finished`.
  | { readonly kind: "start"; readonly work: W }
  // Answered by `finished` for each job.
  | { readonly kind: "startBatch"; readonly works: readonly W[] }
  // Tells the handler to return.
  | { readonly kind: "end"; readonly work: W; readonly reason: JobboardError }
  // Answered by `reported`.
  | { readonly kind: "report"; readonly work: W; readonly ending: Ending }
  // Stores a refused outcome in the job's checkpoint, or in a step. Answered by `kept`.
  | { readonly kind: "keep"; readonly work: W; readonly ending: Consume; readonly isInStep: boolean }
  // The worker no longer holds the claim. `isDoubted`: the cluster may think that it does.
  | { readonly kind: "forget"; readonly work: W; readonly isDoubted: boolean }
  | { readonly kind: "log"; readonly level: "warn" | "error"; readonly message: string }
  // The worker is stopping: ends a `connect` and the claims that wait.
  | { readonly kind: "cancel" }
  // The worker is done: closes its session, which returns the jobs that it still has. The `running` handlers go on.
  | { readonly kind: "close"; readonly running: readonly W[]; readonly failure: { error: unknown } | undefined };

/** Collects the actions of an event from the parts of the core. */
export class Actions<W extends Work> {
  #list: Action<W>[] = [];
  readonly #warnedAt = { outage: -Infinity, room: -Infinity };
  #jitter: number;

  constructor(seed = 0) {
    this.#jitter = seed;
  }

  add(action: Action<W>): void {
    this.#list.push(action);
  }

  log(level: "warn" | "error", message: string): void {
    this.add({ kind: "log", level, message });
  }

  /** An outage gets a line now and then, however many requests fail. */
  warnOfOutage(message: string, now: number): void {
    this.#warnRarely("outage", message, now);
  }

  /** So does a lack of memory or a full quota. */
  warnOfRoom(message: string, now: number): void {
    this.#warnRarely("room", message, now);
  }

  #warnRarely(topic: "outage" | "room", message: string, now: number): void {
    if (now - this.#warnedAt[topic] < WARNING_INTERVAL) return;
    this.#warnedAt[topic] = now;
    this.log("warn", message);
  }

  /** From 0 to 1. Steps of the golden ratio spread evenly. */
  jitter(): number {
    this.#jitter = (this.#jitter + 0.618) % 1;
    return this.#jitter;
  }

  take(): Action<W>[] {
    const list = this.#list;
    this.#list = [];
    return list;
  }
}
