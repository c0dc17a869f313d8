import type { NewJob } from "../new-job.js";
import { invalid } from "../values/error.js";
import { shown } from "../values/text.js";
import type { Host } from "../workflow/host.js";
import type { Workflow } from "../workflow/workflow.js";
import type { FollowUp } from "./endings.js";

const MAX_FOLLOW_UPS = 4096;
export const NO_FOLLOW_UPS = "a run that continues can't have follow-ups, since only a result posts them; post the job in a step";

/** Checks a job that a run adds to the `count` follow-ups that it has. */
export function followUpOf(job: NewJob, count: number, host: Host, workflow: Workflow | undefined): FollowUp {
  const step = workflow?.steps.enclosing;
  const { board } = host.claimed;
  if (step) throw invalid(`a follow-up in the step ${shown(step.name)} would be lost when a run skips it; add it after`);
  if (job.fields.board && host.link.boardOf(job) !== board) {
    throw invalid(`a follow-up must be on the board ${board}, but ${job.name} is on ${job.fields.board}`);
  }
  if (workflow?.replay.next !== undefined) throw invalid(NO_FOLLOW_UPS);
  if (count === MAX_FOLLOW_UPS)
    host.warn(`has over ${MAX_FOLLOW_UPS} follow-ups, which the cluster will refuse after the run; post a batch instead`);
  return { job, text: job.encode(undefined, host.trace()) };
}
