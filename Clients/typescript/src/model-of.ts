import { shownCheckpoint } from "./values/envelope.js";

/** Users' values, which stay as they are. */
const OPAQUE = new Set(["details", "result", "progress", "last_progress", "checkpoint", "value"]);
const TIME = /_(on|until)$|^(at|last_(modified|run|success)|next|not_before|scheduled_for|since|time|until)$/;

/** @internal */
export function modelOf<Model>(wire: unknown): Model {
  if (typeof wire !== "object" || wire === null) return wire as Model;
  if (Array.isArray(wire)) return wire.map(modelOf) as Model;
  const model: Record<string, unknown> = {};
  for (const [key, value] of Object.entries(wire)) {
    const name = key.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase());
    if (OPAQUE.has(key)) model[name] = key === "checkpoint" ? shownCheckpoint(value) : value;
    else if (TIME.test(key) && typeof value === "string" && /^\d/.test(value)) model[name] = new Date(value);
    else if (value !== null) model[name] = modelOf(value);
  }
  return model as Model;
}
