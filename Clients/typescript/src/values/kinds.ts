import { types } from "node:util";
import { isRecord } from "./json.js";

/** A value's type, built-in class or "instance". Classes are compared by name, since Jest has its own. */
export function kindOf(value: unknown): string {
  if (typeof value !== "object" || value === null) return value === null ? "null" : typeof value;
  if (isRecord(value)) return "Object";
  const name = value.constructor?.name;
  const isBuiltIn =
    Array.isArray(value) || types.isDate(value) || types.isMap(value) || types.isSet(value) || types.isUint8Array(value);
  return (isBuiltIn && /^(Array|Date|Map|Set|Buffer|Uint8Array)$/.test(name)) || value instanceof URL ? name : "instance";
}
