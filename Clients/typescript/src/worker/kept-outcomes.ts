// An outcome that the cluster refuses for now is stored with its job, so that the next attempt needn't run the task again.

import { isEnvelope, isObject } from "../values/envelope.js";
import { stringifyJson } from "../values/json.js";
import { OUTCOME_STEP, verbatim } from "../values/stored-outcomes.js";
import { byteLength } from "../values/text.js";
import { CHECKPOINT_BYTES, type Checkpointed } from "../workflow/core/checkpoint.js";
import type { ClaimedJob } from "../workflow/core/claimed-job.js";
import { type NewStep, newStep } from "../workflow/core/steps.js";
import { type Consume, consume } from "./endings.js";

/** The checkpoint as JSON, after which the next attempt only reports this outcome again. */
export function withOutcome(ending: Consume): string {
  return `{"$steps":{},"$outcome":{${ending.members.slice(1)}}}`;
}

export function canKeep(ending: Consume): boolean {
  return byteLength(withOutcome(ending)) <= CHECKPOINT_BYTES;
}

export function outcomeStep(ending: Consume): NewStep {
  return newStep(OUTCOME_STEP, "value", `,"value":{${ending.members.slice(1)}}`);
}

export const isOutcomeStep = (step: { name: string; state: string }): boolean =>
  step.name === OUTCOME_STEP && step.state === "done";

/** When an outcome was put into its step. */
export function startOfOutcomeStep({ steps }: ClaimedJob): string | undefined {
  return steps?.find(isOutcomeStep)?.started_on;
}

export function keptOutcome({ checkpoint, steps }: Checkpointed): Consume | undefined {
  const inCheckpoint = isEnvelope(checkpoint) ? checkpoint.$outcome : undefined;
  const outcome = inCheckpoint ?? steps?.find(isOutcomeStep)?.value;
  if (!isObject(outcome)) return undefined;
  const { result, post } = verbatim(outcome);
  return consume(stringifyJson(result), Array.isArray(post) ? post.filter(isObject) : [], stringifyJson(post));
}
