// A job's checkpoint is the task's own value, or an envelope with the key `$steps`. That also holds the steps that workers of
// 0.3.0 have stored, an outcome that the cluster has refused for now, and how often the details have not fitted. All libraries
// share this format.

/** The names of the steps that hold a schema's output begin with this. Being steps, they outlast `restore --from-step`. */
export const SCHEMA_STEP = "$schema:";

type Members = Record<string, unknown>;
export type Envelope = Members & { $steps: Members };

export const isObject = (value: unknown): value is Members =>
  typeof value === "object" && value !== null && !Array.isArray(value);
export const isEnvelope = (stored: unknown): stored is Envelope => isObject(stored) && isObject(stored.$steps);
export const isOfSchema = (name: string): boolean => name.startsWith(SCHEMA_STEP);

export function without(members: Members, isDropped: (name: string) => boolean): Members {
  return Object.fromEntries(Object.entries(members).filter(([name]) => !isDropped(name)));
}

/** The task's value alone, if that says the same. */
export function closed(envelope: Envelope): unknown {
  const { $steps, $checkpoint: value, ...others } = envelope;
  const isBare = Object.keys($steps).length + Object.keys(others).length === 0 && !(isObject(value) && "$steps" in value);
  return isBare ? value : envelope;
}

/** The checkpoint as a program sees it in a job: without what the worker keeps about the details. */
export function shownCheckpoint(checkpoint: unknown): unknown {
  if (!isEnvelope(checkpoint) || !("$misfit" in checkpoint || Object.keys(checkpoint.$steps).some(isOfSchema))) return checkpoint;
  const { $misfit: _dropped, ...others } = checkpoint;
  return closed({ ...others, $steps: without(checkpoint.$steps, isOfSchema) });
}
