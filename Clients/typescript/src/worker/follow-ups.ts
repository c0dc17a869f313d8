import { isSameDetails } from "../constant-keys.js";
import { isEmpty, type NewJob, unkeyable } from "../new-job.js";
import { invalid } from "../values/error.js";
import { parseJson } from "../values/json.js";
import { shown } from "../values/text.js";
import { hasSteps } from "../workflow/core/claimed-job.js";
import { misuse } from "../workflow/core/step-errors.js";
import type { Host } from "../workflow/host.js";
import type { Workflow } from "../workflow/workflow.js";
import type { FollowUp } from "./endings.js";

const MAX_FOLLOW_UPS = 4096;
export const NO_FOLLOW_UPS = "a run that continues can't have follow-ups, since only a result posts them; post the job in a step";

type Run = Host & { workflow: Workflow };

/** Checks a job that a run adds to its follow-ups. */
export function followUpOf(job: NewJob, earlier: readonly FollowUp[], host: Run, workflow: Workflow | undefined): FollowUp {
  const step = workflow?.steps.enclosing;
  const { board } = host.claimed;
  if (step) throw invalid(`a follow-up in the step ${shown(step.name)} would be lost when a run skips it; add it after`);
  if (job.fields.board && host.link.boardOf(job) !== board) {
    throw invalid(`a follow-up must be on the board ${board}, but ${job.name} is on ${job.fields.board}`);
  }
  const rule = job.hasConstantKey && !isEmpty(job.details) ? conflictRule(job, earlier, host) : "";
  if (workflow?.replay.next !== undefined) throw invalid(NO_FOLLOW_UPS);
  if (earlier.length === MAX_FOLLOW_UPS)
    throw invalid(`a run can have ${MAX_FOLLOW_UPS} follow-ups; post more with postAll instead`);
  const text = job.encode(undefined, host.trace());
  return { job, text: rule ? `{${rule}${text.slice(1)}` : text };
}

/** For a job with a constant key. The consume frees the run's own key, so its successor normally meets no holder. */
function conflictRule(job: NewJob, earlier: readonly FollowUp[], host: Run): string {
  const { key } = job.fields;
  if (key === host.claimed.key) {
    const first = earlier.find((each) => each.job.fields.key === key)?.job;
    // The job may have freed the key at its claim, or keep it for a time.
    if (!first) return '"on_conflict":"refuse",';
    if (first.name === job.name && isSameDetails(parseJson(first.details), job)) return "";
  }
  const refusal = misuse(unkeyable(job, "follow-up"));
  if (hasSteps(host.claimed) && host.workflow.replay.journal.lacksErrors) void host.workflow.hold(refusal.message);
  throw refusal;
}
