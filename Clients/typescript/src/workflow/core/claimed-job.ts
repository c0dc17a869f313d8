import type { WireJob } from "../../net/wire.js";
import { JobboardError } from "../../values/error.js";

/** A job that this worker's code doesn't know is offered again after this long. */
export const UNKNOWN_DELAY = 10_000;

/** A job in the answer to a claim. Unless it is `partial` or `gone`, these fields are set. */
export interface ClaimedJob extends WireJob {
  name: string;
  fence: number;
  claims: number;
  failures: number;
}

/** What the replay of a workflow reads of its job. */
export type ReplayedJob = Pick<WireJob, "uuid" | "board" | "checkpoint" | "steps" | "signals" | "steps_version">;

export const hasFormatFive = (job: Pick<WireJob, "steps_version">): boolean => (job.steps_version ?? 1) >= 2;

export const hasFormatSix = (job: Pick<WireJob, "steps_version">): boolean => (job.steps_version ?? 1) >= 3;

/** The error is not final, since the cluster may yet be finalized. */
export function demandFormatFive(job: Pick<WireJob, "steps_version">, call: string): void {
  if (hasFormatFive(job)) return;
  throw new JobboardError("unsupported", `${call} needs format 5; upgrade all nodes and run 'jobboard upgrade finalize'`);
}
