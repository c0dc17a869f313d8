// A workflow's handler starts from the top in every run, so what it posts outside a step would be posted again.

import { Suspended } from "../errors.js";
import { invalid, type JobboardError } from "../values/error.js";
import { hasSteps } from "../workflow/core/claimed-job.js";
import { misuse } from "../workflow/core/step-errors.js";
import type { Host } from "../workflow/host.js";
import type { Workflow } from "../workflow/workflow.js";
import type { Write } from "../writes.js";

/** A checkpoint counts only in a run that emits outside steps: a later run may or may not pass the code before it. */
export type Effect = Exclude<Write, "other"> | "checkpoint";

const REMEDIES = {
  post: 'post it in a step, as in run.step("mail", () => mail.post(…)), or use run.followUp',
  signal: 'send it in a step, as in run.step("notify", () => job.signal(…)), or from a job of run.followUp',
};

export const outsideStep = (write: Effect): JobboardError =>
  write === "checkpoint"
    ? invalid("a job with steps can't both emit and save a checkpoint outside steps; emit in a step")
    : invalid(`a ${write} outside a step would be repeated by each run; ${REMEDIES[write]}`);

/** Refuses a workflow's post or signal outside a step. It returns that of a plain task, which no step may follow. */
export function checkWrite(
  write: Write | Effect,
  host: Host & { workflow: Workflow },
  steps: Workflow | undefined,
): Effect | undefined {
  const isOver = host.isPastHandler && !(host.abortReason instanceof Suspended);
  if (write === "other" || isOver || steps?.steps.isCalledByStep) return undefined;
  if (!steps?.hasAsked && !hasSteps(host.claimed)) return write;
  const refusal = misuse(outsideStep(write));
  const { workflow } = host;
  if (write === "checkpoint") void workflow.hold(refusal.message);
  else if (workflow.replay.journal.lacksErrors) {
    void workflow.hold(`${refusal.message}. Skip that step for this job with run.version`);
  }
  throw refusal;
}
