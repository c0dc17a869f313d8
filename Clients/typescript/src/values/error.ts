import { types } from "node:util";
import { shareClass, shared } from "./copies.js";

/** Whether a failed request had an effect. After `unknown`, repeating it may apply it twice. */
export type Outcome = "not_applied" | "applied" | "unknown";

/** The cluster's codes, which `GET /errors/CODE` explains, and then the library's own. Later releases may add more. */
export type ErrorCode =
  | "invalid_argument"
  | "unauthorized"
  | "forbidden"
  | "not_found"
  | "unclaimable"
  | "not_owner"
  | "not_claimed"
  | "stale_fence"
  | "duplicate"
  | "not_trashed"
  | "paused"
  | "idempotency_key_reused"
  | "compacted"
  | "session_expired"
  | "moved"
  | "too_large"
  | "overloaded"
  | "quota_exceeded"
  | "internal"
  | "unsupported"
  | "unavailable"
  | "read_only"
  // The job whose result was awaited, or a child, is in the trash.
  | "job_failed"
  // A step has failed for good, and its error is recorded.
  | "step_failed"
  // The handler has refused a request. `details.reason` says why.
  | "request_refused"
  // The job has ended, continued or gone to the trash without answering a request.
  | "unanswered"
  // A wait for a result, an answer or a signal has run out, or a run has exceeded its time limit.
  | "timeout"
  // Reasons of `run.signal`.
  | "claim_lost"
  | "worker_stopped";

/** An error of the cluster or of this library. Switch on its `code`. */
export class JobboardError extends Error {
  override readonly name = "JobboardError";
  /** What kind of error it is. */
  readonly code: ErrorCode;
  /** Whether the request had an effect. */
  readonly outcome: Outcome;
  /** What else is known, such as `reason`, `key`, `limit` or `failure`. The keys are spelled as in HTTP. */
  readonly details: Readonly<Record<string, unknown>>;

  /** Makes such an error, as a test's mock might throw. The default `outcome` is `not_applied`. */
  constructor(code: ErrorCode, message: string, options: { outcome?: Outcome; details?: object; cause?: unknown } = {}) {
    super(message, "cause" in options ? { cause: options.cause } : undefined);
    this.code = code;
    this.outcome = options.outcome ?? "not_applied";
    this.details = { ...options.details };
  }
}

shareClass(JobboardError, "JobboardError");

/** Also true for the errors of another realm, as Node's own are under Jest. */
export function isError(value: unknown): value is Error {
  return value instanceof Error || types.isNativeError(value);
}

export function errorOf(error: { code: ErrorCode; message?: string; outcome?: Outcome }): JobboardError {
  const { code, message = code, outcome = "unknown", ...details } = error;
  return new JobboardError(code, message, { outcome, details });
}

export function withOutcome(error: JobboardError, outcome: Outcome): JobboardError {
  return new JobboardError(error.code, error.message, { outcome, details: error.details });
}

export function invalid(message: string): JobboardError {
  return new JobboardError("invalid_argument", message);
}

export function hasCode(error: unknown, ...codes: ErrorCode[]): boolean {
  return error instanceof JobboardError && codes.includes(error.code);
}

export const isTransient = (error: unknown): boolean => hasCode(error, "unavailable", "overloaded", "moved", "internal");
export const isDenied = (error: unknown): boolean => hasCode(error, "unauthorized", "forbidden");
export const isLoss = (error: unknown): boolean => hasCode(error, "not_owner", "not_claimed", "stale_fence", "session_expired");

const TRACEBACK = "Traceback (most recent call last)";

/** In format 6, a child's step has only the last 1 KiB, from the start of a character. */
function isCutTraceback(text: string): boolean {
  const bytes = new TextEncoder().encode(text).length;
  return bytes >= 1021 && bytes <= 1024 && !/^\S+: /.test(text) && /^ {2}.*\n\S/m.test(text);
}

/** For a trashed job or child. Its message has the first line of the failure. */
export function jobFailed(what: string, failure: unknown, details: object = {}): JobboardError {
  const lines = typeof failure === "string" ? failure.trim().split("\n") : [];
  // Python's workers up to 0.6.0 and scripts store a traceback, which ends with its error.
  const isTraceback = lines[0]?.startsWith(TRACEBACK) || (typeof failure === "string" && isCutTraceback(failure));
  const line = isTraceback ? lines.filter((each) => /^\S/.test(each)).at(-1) : lines[0];
  const isCancelled = failure === "cancelled" || failure === "superseded";
  const fate = isCancelled ? "was cancelled" : `is in the trash${line ? `: ${line}` : ""}`;
  return new JobboardError("job_failed", `${what} ${fate}`, { details: { ...details, failure } });
}

const finals = shared("finalErrors", () => new WeakSet<object>());

/** Marks an error that every run would meet. If the handler lets it pass, the job is trashed. */
export function final<E>(error: E): E {
  if (isError(error)) finals.add(error);
  return error;
}

/** Marks whatever `action` throws as final. */
export function withFinalErrors<T>(action: () => T): T {
  try {
    return action();
  } catch (error) {
    throw final(error);
  }
}

export function isFinal(error: unknown): boolean {
  return isError(error) && finals.has(error);
}
