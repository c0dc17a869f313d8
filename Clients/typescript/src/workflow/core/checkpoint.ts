// Reads and writes the parts of a checkpoint's envelope.

import { closed, type Envelope, isEnvelope, isObject, isOfSchema, without } from "../../values/envelope.js";
import { encode } from "../../values/json.js";
import type { RecordedStep } from "./steps.js";

export const CHECKPOINT_BYTES = 64 << 10;

/** What these functions need of a job. */
export interface Checkpointed {
  readonly checkpoint?: unknown;
  readonly steps?: readonly { readonly name: string; readonly state: string; readonly value?: unknown }[] | null;
}

/** The envelope from which a save starts. */
function opened({ checkpoint, steps }: Checkpointed): Envelope {
  if (!isEnvelope(checkpoint)) return { $steps: {}, $checkpoint: checkpoint ?? undefined };
  const { $misfit: _dropped, ...others } = checkpoint;
  // The cluster shows recorded steps in the envelope too.
  const recorded = new Set((steps ?? []).flatMap((step) => (step.state === "done" ? [step.name] : [])));
  return { ...others, $steps: without(checkpoint.$steps, (name) => recorded.has(name)) };
}

const textOf = (envelope: Envelope): string => encode(closed(envelope), "the checkpoint", CHECKPOINT_BYTES);

export function ownValue({ checkpoint }: Checkpointed): unknown {
  return (isEnvelope(checkpoint) ? checkpoint.$checkpoint : checkpoint) ?? undefined;
}

/** A step from the envelope, in the form of a recorded one. */
export function storedStep({ checkpoint }: Checkpointed, name: string): RecordedStep | undefined {
  if (!isEnvelope(checkpoint)) return undefined;
  const sections = [
    ["done", checkpoint.$steps],
    ["failed", checkpoint.$errors],
    ["unstored", checkpoint.$unstored],
  ] as const;
  for (const [state, section] of sections) {
    if (isObject(section) && Object.hasOwn(section, name)) return { name, kind: "value", state, value: section[name] };
  }
  return undefined;
}

export function storedNames({ checkpoint }: Checkpointed): string[] {
  if (!isEnvelope(checkpoint)) return [];
  return [checkpoint.$steps, checkpoint.$errors, checkpoint.$unstored].filter(isObject).flatMap(Object.keys);
}

/** The checkpoint as JSON, with a new value of the task's. */
export function withValue(job: Checkpointed, value: unknown): string {
  return textOf({ ...opened(job), $checkpoint: value });
}

/** The name and value of the schema's step in the envelope, if that has one. */
export function schemaStep(job: Checkpointed): [string, unknown] | undefined {
  return Object.entries(opened(job).$steps).find(([name]) => isOfSchema(name));
}

/** The checkpoint as JSON, with this as the schema's only step. */
export function withSchemaStep(job: Checkpointed, name: string, value: unknown): string {
  const envelope = opened(job);
  return textOf({ ...envelope, $steps: { [name]: value, ...without(envelope.$steps, isOfSchema) } });
}

/** How many claims in a row, up to the one with this number, have found that the details don't fit. */
export function misfitCount({ checkpoint }: Checkpointed, claims: number): number {
  const earlier = isEnvelope(checkpoint) && isObject(checkpoint.$misfit) ? checkpoint.$misfit : {};
  return earlier.claims === claims - 1 && Number.isInteger(earlier.count) ? Math.max(earlier.count as number, 0) + 1 : 1;
}

export function withMisfit(job: Checkpointed, count: number, claims: number): string {
  return textOf({ ...opened(job), $misfit: { count, claims } });
}
