// Finds the defaults in an asynchronous schema's output, for the jobs that have stored those alone. Unlike a row that the schema
// looks up, a default is a member that it has looked for in the details.

import { isRecord } from "../values/json.js";

type Members = Record<string, unknown>;

const hasMembers = (value: unknown): value is Members =>
  typeof value === "object" && value !== null && (Array.isArray(value) || isRecord(value));
const pathTo = (parent: string, key: string): string => (parent ? `${parent}.${key}` : key);

/** A copy of the details that adds to `sought` the path of each missing member that is looked for. */
export function watched(details: unknown, sought: Set<string>, path = ""): unknown {
  if (!hasMembers(details)) return details;
  const entries = Object.entries(details).map(([key, member]) => [key, watched(member, sought, pathTo(path, key))] as const);
  const seek = (target: object, key: string | symbol): object => {
    if (typeof key === "string" && !Object.hasOwn(target, key)) sought.add(pathTo(path, key));
    return target;
  };
  return new Proxy(Array.isArray(details) ? entries.map(([, item]) => item) : Object.fromEntries(entries), {
    get: (target, key) => Reflect.get(seek(target, key), key),
    has: (target, key) => Reflect.has(seek(target, key), key),
  });
}

/** Replaces each member that the details lack. It copies whatever would change. */
function mapAdded(output: unknown, details: unknown, change: (path: string, value: unknown) => unknown, parent = ""): unknown {
  if (!hasMembers(output) || !hasMembers(details)) return output;
  const entries = Object.entries(output).map(([key, value]) => {
    const path = pathTo(parent, key);
    return [key, Object.hasOwn(details, key) ? mapAdded(value, details[key], change, path) : change(path, value)] as const;
  });
  if (entries.every(([key, value]) => Object.is(value, output[key]))) return output;
  const copy = Array.isArray(output) ? entries.map(([, item]) => item) : Object.fromEntries(entries);
  return Object.isFrozen(output) ? Object.freeze(copy) : copy;
}

/** The members that the output has and the details lack, by their paths. */
export function addedMembers(output: unknown, details: unknown, only: Set<string>): Members {
  const added: [string, unknown][] = [];
  mapAdded(output, details, (path, value) => {
    if (value !== undefined && only.has(path)) added.push([path, value]);
    return value;
  });
  return Object.fromEntries(added);
}

export function withAdded(output: unknown, details: unknown, added: Members): unknown {
  return mapAdded(output, details, (path, value) => (Object.hasOwn(added, path) ? added[path] : value));
}
