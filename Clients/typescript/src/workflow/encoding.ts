import { unmarked } from "../guesses/index.js";
import type { NewJob } from "../new-job.js";
import { type ClaimedJob, hasFormatFive } from "./core/claimed-job.js";

/** A child or follow-up as JSON. It may be stored, and later be sent to an older node by an older worker. */
export function encodedFor(claimed: ClaimedJob, job: NewJob, uuid: string | undefined, trace: string | undefined): string {
  const text = job.encode(uuid, trace);
  return hasFormatFive(claimed) ? text : unmarked(text);
}
