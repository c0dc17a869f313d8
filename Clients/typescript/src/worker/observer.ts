// What an `Execution` needs of its worker, and what it tells the claim that it runs under.

import type { Link } from "../link.js";
import type { Exchange } from "../net/exchange.js";
import type { Middleware, StepMiddleware } from "../run.js";
import type { JobboardError } from "../values/error.js";
import type { Journal } from "../workflow/core/journal.js";
import type { Skipped } from "../workflow/core/planner.js";
import type { NewStep } from "../workflow/core/steps.js";
import type { Host } from "../workflow/host.js";
import type { Ending } from "./endings.js";
import type { Emitted, OutputBuffer } from "./output-buffer.js";

/** What the runs of one worker share. */
export interface Surroundings {
  readonly link: Link;
  readonly exchange: Exchange;
  readonly middleware: readonly Middleware[];
  readonly stepMiddleware: readonly StepMiddleware[];
  readonly skipped: Skipped;
  readonly isStopping: boolean;
}

export interface Observer {
  /** The failures that count towards the job's limit and backoff. */
  readonly failures: number;
  /** By `performance.now`. */
  readonly claimedAt: number;
  /** Set once the run has emitted something. */
  readonly output?: OutputBuffer | undefined;
  openOutput?(): OutputBuffer;
  emit(value: Emitted): void;
  /** Makes this claim the job's last. If it rejects, the handler must not start, and the run has its ending. */
  markLast(host: Host): Promise<void>;
  progressed(): void;
  recordLate(steps: readonly NewStep[]): Promise<boolean>;
  /** A step or child was refused for memory or a quota. */
  lacksRoom(error: JobboardError): void;
  /** A request has found that the claim is gone. Answered by `abort`, like the next. */
  lose(reason: string): void;
  /** This is the run's ending, whatever its handler does. */
  timedOut(verdict: Ending, reason: JobboardError): void;
  holdsUpCompensation(answer: Promise<boolean>): void;
  /** The handler and its steps are over. `value` is what it has returned or thrown. */
  finished(ending: Ending, journal?: Journal, value?: unknown): void;
}
