// The errors of steps that every run would get.

import { final, JobboardError } from "../values/error.js";
import { messageOf, shown } from "../values/text.js";
import type { RecordedStep } from "./checkpoint.js";
import type { ClaimedJob } from "./claimed-job.js";

/** A plain restore or retry doesn't repeat a step that has run. */
function remedy(step: string, { uuid, board }: ClaimedJob): string {
  const word = /^\w[\w.:-]*$/.test(step) ? ` ${step}` : `='${step.replaceAll("'", "'\\''")}'`;
  return `to repeat it, run: jobboard restore ${uuid} --board ${board} --from-step${word}`;
}

export function stepFailed(step: string, kept: unknown, options: { cause?: unknown } = {}): JobboardError {
  // Another program may have kept any value.
  const fields: { type?: unknown; message?: unknown } = typeof kept === "object" && kept !== null ? kept : { message: kept };
  const { type = "an error", message = "" } = fields;
  const text = `the step ${shown(step)} has thrown ${messageOf(type)}: ${messageOf(message)}`;
  return final(new JobboardError("step_failed", text, { ...options, details: { step, type, message } }));
}

export function unstored(step: string, refusal: JobboardError, job: ClaimedJob): JobboardError {
  const problem = `the step ${shown(step)} has run, but its result can't be stored: ${refusal.message}`;
  const advice = "Return only the JSON that later code needs, such as (await fetch(url)).status, or nothing";
  return final(new JobboardError(refusal.code, `${problem}. ${advice}. Then, ${remedy(step, job)}`));
}

export function resultOf(step: RecordedStep, job: ClaimedJob): unknown {
  if (step.state === "done") return step.value;
  if (step.state === "failed") throw stepFailed(step.name, step.value);
  const problem = `an earlier run has done it, but couldn't store its result; ${remedy(step.name, job)}`;
  throw final(new JobboardError("too_large", `the step ${shown(step.name)} was not started: ${problem}`));
}
