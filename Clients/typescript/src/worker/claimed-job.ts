import type { WireJob } from "../net/wire.js";
import type { NewJob } from "../new-job.js";
import { unmarked } from "../values/default-mark.js";
import { JobboardError } from "../values/error.js";

/** A job in the answer to a claim. Unless it is `partial` or `gone`, these fields are set. */
export interface ClaimedJob extends WireJob {
  name: string;
  fence: number;
  claims: number;
  failures: number;
}

export const hasFormatFive = (job: Pick<WireJob, "steps_version">): boolean => (job.steps_version ?? 1) >= 2;

/** The error is not final, since the cluster may yet be finalized. */
export function demandFormatFive(job: ClaimedJob, call: string): void {
  if (hasFormatFive(job)) return;
  throw new JobboardError("unsupported", `${call} needs format 5; upgrade all nodes and run 'jobboard upgrade finalize'`);
}

/** A child or follow-up as JSON. It may be stored, and later be sent to an older node by an older worker. */
export function encodedFor(claimed: ClaimedJob, job: NewJob, uuid: string | undefined, trace: string | undefined): string {
  const text = job.encode(uuid, trace);
  return hasFormatFive(claimed) ? text : unmarked(text);
}
