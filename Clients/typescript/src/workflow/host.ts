import type { Link } from "../link.js";
import type { Rules } from "../rules.js";
import type { ClaimedJob } from "./core/claimed-job.js";
import type { Skipped } from "./core/planner.js";
import type { NewStep } from "./core/steps.js";
import type { TimeLimit } from "./time-limit.js";

/** How a run ends whose handler has returned or thrown. A `retry` or hold counts as no failure. */
export type Fate = "result" | "retry" | "failure";

/** What the parts of a run need of the worker that executes it. */
export interface Host {
  readonly claimed: ClaimedJob;
  readonly link: Link;
  readonly skipped: Skipped;
  readonly rules: Rules;
  /** Whether the worker is stopping. */
  readonly isStopping: boolean;
  readonly limit: TimeLimit | undefined;
  readonly signal: AbortSignal;
  /** Why the run has been told to end, if it has. */
  readonly abortReason: Error | undefined;
  /** The handler has returned, thrown or been left at a wait. */
  readonly isPastHandler: boolean;
  /** Whether steps or requests are open, which the run doesn't end without. */
  readonly isBusy: boolean;
  busy<T>(work: () => Promise<T>): Promise<T>;
  /** Sends an operation on the claim. It outlasts an outage for as long as the claim does, and by default a lack of room. */
  write(action: string, members: string, waitsForRoom?: boolean): Promise<unknown>;
  /** Keeps the next claim from voiding what the run has emitted outside steps. */
  finalizeOutput(): Promise<void> | undefined;
  read<Answer>(route: string, query: Record<string, unknown>): Promise<Answer>;
  /** The claim is gone. If the job was cancelled, its compensation must still see these results. True if it will. */
  recordLate(steps: readonly NewStep[]): Promise<boolean>;
  /** The handler asks for its first step or wait. It throws, and ends the run, if it has already posted as a plain task. */
  beginWorkflow(): void;
  /** A new step of the handler's was recorded. */
  progressed(): void;
  /** The milliseconds until the run has used this share of its time limit, which may be infinite. */
  timeUntil(share: number): number;
  trace(): string | undefined;
  /** Calls `start` inside the app's middleware for steps. Undefined if it has none. */
  throughStepMiddleware(name: string, number: number, start: () => Promise<unknown>): Promise<unknown> | undefined;
  /** Logs a warning, after the job's name and id. */
  warn(message: string): void;
  /** Logs an error with its whole stack. */
  logFailure(message: string, error: unknown): void;
  /** Ends the run as a failure, whatever the handler does. */
  fail(error: unknown): void;
  /** Warns of a missing `await`, if the handler has returned. */
  unawaited(what: string): void;
  /** The outcome of a step or wait that begins after the handler is over. */
  tooLate(): Promise<never>;
  suspend(): void;
}
