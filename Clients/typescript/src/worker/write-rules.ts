// A handler starts from the top in every run, so what it posts outside a step is posted again.

import { Suspended } from "../errors.js";
import type { Rules } from "../rules.js";
import { final, invalid } from "../values/error.js";
import { isInternal } from "../workflow/core/steps.js";
import type { Host } from "../workflow/host.js";
import type { Workflow } from "../workflow/workflow.js";
import type { Write } from "../writes.js";

const REMEDIES = {
  post: 'post it in a step, as in run.step("mail", async () => (await mail.post(…)).uuid), or use run.followUp',
  signal: 'send it in a step, as in run.step("notify", () => job.signal(…)), or from a job of run.followUp',
};

/** Refuses a strict handler's post or signal outside a step. Another run gets a warning if it is repeating one. */
export function checkWrite(write: Write, host: Host, workflow: Workflow | undefined): void {
  const isOver = host.isPastHandler && !(host.abortReason instanceof Suspended);
  if (write === "other" || isOver || workflow?.steps.isCalledByStep) return;
  if (host.isStrict) throw final(invalid(`a ${write} outside a step would be repeated by each run; ${REMEDIES[write]}`));
  if (host.claimed.steps?.some(({ name }) => !isInternal(name) && !workflow?.replay.journal.isUsed(name)))
    host.suggestStrict(`has made a ${write} between its steps, which each run repeats`);
}

const advised = new WeakSet<Rules>();

/** True only the first time for each task. */
export const needsAdvice = (rules: Rules): boolean => !advised.has(rules) && Boolean(advised.add(rules));
