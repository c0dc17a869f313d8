// The cluster's answers, generated from /openapi.json by Tests/WorldTests/test_typescript_wire.py. Don't edit.

/** By the id of the operation. */
export interface Answers {
  claimFromBoards: { jobs: WireJob[] };
  countJobs: { count: number };
  exchange: { outcomes: WireOutcome[] };
  followJob: { entries: WireOutputEntry[]; cursor: number };
  getAnswer: { state: "pending" | "answered" | "refused" | "unanswered" | "trashed"; job: string; value: unknown };
  getCaller: { principal: string | null; roles: ("read" | "post" | "work" | "admin" | "cancel" | "schedule" | "signal")[];
    boards?: string[] | null; who_prefix?: string | null };
  keepSession: { session: number; expires_in_ms: number; fences: number[];
    claims: { board: string; uuid: string; fence: number }[] };
  listGroups: { policies: WireGroupPolicy[]; policy_count: number; groups: WireGroup[]; cursor: string | null };
  listJobs: { jobs: WireJob[]; cursor: string | null; position: number; lost_ranges?: WireLostRange[] | null;
    scanned?: number | null; unreadable?: number | null };
  listParents: { jobs: WireJob[]; cursor: string | null; total: number };
  listSchedules: { schedules: WireSchedule[]; cursor: string | null };
  listSteps: { steps: WireStep[]; cursor: string | null; total: number };
  openExchangeSession: { session: string; ttl_ms: number };
  openSession: { token: string; session: number; who: string; ttl_ms: number; expires_in_ms: number };
  watchEvents: { events: WireEvent[]; next: number; cursor: string };
}

export interface WireError {
  code: "invalid_argument" | "unauthorized" | "forbidden" | "not_found" | "unclaimable" | "not_owner" | "not_claimed" |
  "stale_fence" | "duplicate" | "not_trashed" | "paused" | "idempotency_key_reused" | "compacted" | "session_expired" | "moved" |
  "too_large" | "overloaded" | "quota_exceeded" | "internal" | "unsupported" | "unavailable" | "read_only"; message: string;
  outcome: "not_applied" | "applied" | "unknown"; key?: string | null; owner?: string | null; fence?: number | null;
  lease_until?: string | null; reason?: string | null; oldest?: number | null; limit?: number | null;
  retry_after_ms?: number | null;
}

export interface WireJob {
  uuid: string; board: string; name: string | null; state: "UNCLAIMED" | "CLAIMED" | "COMPLETE" | "TRASHED";
  priority: "VERY_HIGH" | "HIGH" | "NORMAL" | "LOW" | "VERY_LOW" | null; details: unknown; book: WireBook | null;
  created_on: string | null; last_modified: string | null; position: number | null; owner: string | null; fence: number | null;
  lease_until: string | null; session: number | null; not_before: string | null; expires_on: string | null; key: string | null;
  claims: number | null; failures: number | null; max_failures: number | null; last_failure: string | null; result: unknown;
  lost_claims: number | null; max_lost_claims: number | null; tags: string[]; progress: unknown; last_progress: unknown;
  traceparent: string | null; key_until: string | null; follow_ups: string[]; lease_ms?: number | null;
  max_failures_is_default?: boolean | null; steps_version?: number | null; claimed_on?: string | null; group?: string | null;
  after?: string[] | null; after_group?: string | null; after_failed?: "trash" | "run" | "wait" | null; schedule?: string | null;
  scheduled_for?: string | null; max_run_ms?: number | null; run_until?: string | null; checkpoint?: unknown;
  parents?: string[] | null; parent_group?: string | null; after_unknown_group?: boolean | null; posted_by?: string | null;
  on_trash?: WireTrashHook | null; on_trash_job?: string | null; called_by?: WireJobLink | null;
  suspended?: WireSuspension | null; steps?: WireStep[] | null; step_changes?: WireStepChanges | null;
  signals?: WireSignal[] | null; omitted_steps?: number | null; overcome_failures?: number | null; step_failures?: number | null;
  lost_signals?: number | null; strict?: string | null; held?: WireHold | null; group_inherited?: boolean | null;
  superseded?: boolean | null; warnings?: string[] | null; duplicate?: boolean | null; partial?: boolean | null;
  gone?: boolean | null; may_be_outdated?: boolean | null;
}

export interface WireOutcome {
  error?: WireError | null; posted?: WirePostedJob[] | null; jobs?: WireJob[] | null;
  state?: "UNCLAIMED" | "CLAIMED" | "COMPLETE" | "TRASHED" | null; follow_ups?: string[] | null; lease_until?: string | null;
  lost_signals?: number | null; job?: WireJob | null;
}

export interface WireOutputEntry {
  kind: "value" | "void" | "dropped" | "end"; position: number; time?: string | null; topic?: string | null;
  step?: string | null | null; attempt?: number | null; value?: unknown; from?: number | null;
  state?: "UNCLAIMED" | "CLAIMED" | "COMPLETE" | "TRASHED" | null; successor?: string | null;
}

export interface WireGroupPolicy {
  pattern: string; running?: number | null; rates?: { count: number; per_ms: number; burst?: number | null }[] | null;
  weight?: number | null; order?: "ready" | "fifo" | null; max_jobs?: number | null; together?: boolean | null;
}

export interface WireGroup {
  group: string; unclaimed: number; ready: number; claimed: number; trashed: number; complete: number; limited_by: string | null;
  limited_until: string | null; pause_reason: string | null; policy: WireGroupPolicy | null;
}

export interface WireLostRange {
  first: number; last: number;
}

export interface WireSchedule {
  schedule: string; cron?: string | null; tz?: string | null; every_ms?: number | null;
  overlap?: "allow" | "skip" | "queue_one" | null; catch_up?: "once" | "none" | "all" | null; jitter_ms?: number | null;
  job: WireNewJob; paused: boolean; next: string | null; last_run: string | null; runs: number; missed: number; skipped: number;
  live: number; problem: string | null; last_outcome: WireScheduleOutcome | null; last_success: string | null;
  warning?: string | null;
}

export interface WireStep {
  name: string; kind: "value" | "sleep" | "signal" | "child";
  state: "pending" | "done" | "failed" | "timed_out" | "unstored" | "reopened" | "withdrawn"; value: unknown; started_on: string;
  ended_on: string | null; until?: string | null; signal?: string | null; child?: WireJobLink | null; referenced?: boolean | null;
  order?: number | null; digest?: string | null; race?: number | null; unhandled?: boolean | null; late?: boolean | null;
  handled?: boolean | null; duration_ms?: number | null; attempt_of?: string | null; request?: string | null;
}

export interface WireEvent {
  position: number; event: "POSTED" | "CLAIMED" | "EXTENDED" | "ABANDONED" | "FAILED" | "LEASE_EXPIRED" | "CONSUMED" | "TRASHED" |
  "RESTORED" | "PURGED" | "PAUSED" | "RESUMED" | "CHANGED" | "REPLACED" | "BULK_STARTED" | "BULK_DONE" | "MISSED" | "SUSPENDED" |
  "WOKEN" | "SIGNALLED" | "CONTINUED" | "RECORDED_LATE" | "SIGNALS_LOST"; at: string; board: string; uuid: string | null;
  job: string | null; name: string | null; owner: string | null; fence: number | null; failure: string | null;
  group?: string | null; tags?: string[] | null; step?: string | null; in?: boolean | null; out?: boolean | null;
  bulk?: number | null; cursor: string;
}

export interface WireBook {
  uuid: string; name: string;
}

export interface WireTrashHook {
  name: string; priority?: "VERY_HIGH" | "HIGH" | "NORMAL" | "LOW" | "VERY_LOW" | null; details?: unknown; book?: WireBook | null;
  not_before?: string | null; max_failures?: number | null; max_lost_claims?: number | null; tags?: string[] | null;
  lease_ms?: number | null; max_failures_is_default?: boolean | null; group?: string | null; max_run_ms?: number | null;
  group_inherited?: boolean | null; inherit?: boolean | null; delay_ms?: number | null; expires_after_ms?: number | null;
}

export interface WireJobLink {
  uuid: string; board: string;
}

export interface WireSuspension {
  since: string; step: WireStep; count: number; all: boolean;
}

export interface WireStepChanges {
  count: number; sum: number; offsets: number[]; checks: number[];
}

export interface WireSignal {
  name: string; value: unknown; sent_on: string; request?: string | null;
}

export interface WireHold {
  reason: string; since: string; count: number;
}

export type WirePostedJob = Pick<WireJob, "uuid"> & { [Key in keyof WireJob]?: WireJob[Key] | null };

export interface WireNewJob {
  uuid?: string | null; name: string; priority?: "VERY_HIGH" | "HIGH" | "NORMAL" | "LOW" | "VERY_LOW" | null; details?: unknown;
  book?: WireBook | null; not_before?: string | null; key?: string | null; max_failures?: number | null;
  max_lost_claims?: number | null; tags?: string[] | null; traceparent?: string | null; key_until?: string | null;
  lease_ms?: number | null; max_failures_is_default?: boolean | null; group?: string | null; after?: string[] | null;
  after_group?: string | null; after_failed?: "trash" | "run" | "wait" | null; max_run_ms?: number | null;
  on_trash?: WireTrashHook | null; group_inherited?: boolean | null; key_for_ms?: number | null;
  on_conflict?: "same" | "refuse" | "replace" | "extend_delay" | "supersede" | null; inherit?: boolean | null;
  delay_ms?: number | null; expires_after_ms?: number | null; max_delay_ms?: number | null;
}

export interface WireScheduleOutcome {
  kind: "complete" | "failed" | "trashed"; job: string; time: string;
}
