// A job's checkpoint is the task's own value, or an envelope with the key `$steps`. That also holds the steps that workers of
// 0.3.0 have stored, and an outcome that the cluster has refused for now. All libraries share this format.

import { encode, stringifyJson, type Wire } from "../values/json.js";
import { byteLength } from "../values/text.js";
import { type Consume, consume } from "./endings.js";

const CHECKPOINT_BYTES = 64 << 10;

const isObject = (value: unknown): boolean => typeof value === "object" && value !== null && !Array.isArray(value);
const isEnvelope = (stored: Wire): boolean => isObject(stored) && isObject(stored.$steps);

export function ownValue(job: Wire): unknown {
  return (isEnvelope(job.checkpoint) ? job.checkpoint.$checkpoint : job.checkpoint) ?? undefined;
}

/** A step from the envelope, in the form of a recorded one. */
export function storedStep({ checkpoint }: Wire, name: string): Wire {
  if (!isEnvelope(checkpoint)) return undefined;
  const sections = { done: checkpoint.$steps, failed: checkpoint.$errors, unstored: checkpoint.$unstored };
  const found = Object.entries(sections).find(([, section]) => isObject(section) && Object.hasOwn(section, name));
  return found && { name, kind: "value", state: found[0], value: found[1][name] };
}

/** The checkpoint as JSON, with a new value of the task's. */
export function withValue(job: Wire, value: Wire): string {
  const { $steps = {}, $checkpoint: _earlier, ...others } = isEnvelope(job.checkpoint) ? job.checkpoint : ({} as Wire);
  // The cluster shows recorded steps in the envelope too.
  const recorded = new Set((job.steps ?? []).flatMap((step: Wire) => (step.state === "done" ? [step.name] : [])));
  const steps = Object.entries($steps).filter(([name]) => !recorded.has(name));
  const isBare = steps.length + Object.keys(others).length === 0 && !(isObject(value) && "$steps" in value);
  const stored = isBare ? value : { ...others, $steps: Object.fromEntries(steps), $checkpoint: value };
  return encode(stored, "the checkpoint", CHECKPOINT_BYTES);
}

/** The checkpoint as JSON, after which the next attempt only reports this outcome again. */
export function withOutcome(ending: Consume): string {
  return `{"$steps":{},"$outcome":{${ending.members.slice(1)}}}`;
}

export function canKeep(ending: Consume): boolean {
  return byteLength(withOutcome(ending)) <= CHECKPOINT_BYTES;
}

export function keptOutcome({ checkpoint }: Wire): Consume | undefined {
  if (!isEnvelope(checkpoint) || !isObject(checkpoint.$outcome)) return undefined;
  const { result, post } = checkpoint.$outcome;
  return consume(stringifyJson(result), Array.isArray(post) ? post.filter(isObject) : [], stringifyJson(post));
}
