import type { WireJob } from "../../net/wire.js";
import { storedNames } from "./checkpoint.js";
import { isInternal, MARK } from "./steps.js";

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
export type ReplayedJob = Pick<WireJob, "uuid" | "board" | "checkpoint" | "steps" | "signals" | "strict">;

/** The internal step that keeps `lacksErrors` true. */
export const ERRORS_MARK = `${MARK}unrecorded-errors`;

type Recorded = Pick<WireJob, "checkpoint" | "steps" | "strict">;

/** Whether it has steps only in its checkpoint, where the cluster shows the recorded ones too. */
function hasStoredSteps(job: Recorded): boolean {
  const stored = storedNames(job).filter((name) => !isInternal(name));
  const recorded = new Set(stored.length > 0 ? job.steps?.map(({ name }) => name) : []);
  return stored.some((name) => !recorded.has(name));
}

/** Whether the job has steps of its own. A failed attempt stands for its step. */
export function hasSteps(job: Recorded): boolean {
  return job.steps?.some(({ name, attempt_of: owner }) => owner || !isInternal(name)) || hasStoredSteps(job);
}

/** Whether earlier runs may have left errors unrecorded. The cluster sets `strict` without looking at the checkpoint. */
export function lacksErrors(job: Recorded): boolean {
  return job.steps?.some(({ name }) => name === ERRORS_MARK) || (job.strict ? hasStoredSteps(job) : hasSteps(job));
}
