// Which parts of a schema's output must be stored: those that may be different in the job's next run for no other reason than
// chance or time. The rest stays current, so that a retry gets a corrected default or a rotated secret, and none is stored.

import { isDeepStrictEqual } from "node:util";
import { isDerived, itemsOf, kindOf, memberOf, type Note } from "./schema-output.js";

/** The note for a value that each run takes from its own output. */
const CURRENT: Note = ["shared"];
const YEAR = 365 * 86_400_000;

export const isCurrent = (note: Note): boolean => isDeepStrictEqual(note, CURRENT);

const membersOf = (note: Note | undefined) =>
  Array.isArray(note) && note[0] === "Object" ? (note[1] as Record<string, Note>) : undefined;

/** In milliseconds or seconds, or as a year, perhaps with its month and day. */
function isNearNow(number: number): boolean {
  const isTime = [number, number * 1000].some((time) => Math.abs(time - Date.now()) < 10 * YEAR);
  return isTime || [1, 100, 10_000].some((scale) => Math.abs(Math.floor(number / scale) - new Date().getFullYear()) <= 1);
}

/** Two validations read nearly the same time, so they don't show that a value comes from the clock. */
function mayBeTime(value: unknown, input: unknown, seen: Set<unknown>): boolean {
  if (isDerived(value, input) || seen.has(value)) return false;
  const kind = kindOf(value);
  if (kind === "number" || kind === "bigint") return isNearNow(Number(value));
  if (kind === "string" || kind === "URL") {
    const numbers = String(value).match(/(?<![a-z\d])\d{4,13}(?![a-z\d])/gi) ?? [];
    // Not the end of an address and its port.
    return /(?<![\w.])[0-2]?\d:[0-5]\d\b/.test(String(value)) || numbers.map(Number).some(isNearNow);
  }
  if (typeof value !== "object" || value === null) return false;
  seen.add(value);
  const members = kind === "Object" || kind === "instance" ? Object.entries(value) : itemsOf(value).entries();
  return kind === "Date" || [...members].some(([key, member]) => mayBeTime(member, memberOf(input, String(key)), seen));
}

/**
 * The note of an output, with only its varying parts. `twin` is the note of a second validation, and `stored` that of an earlier
 * run, whose parts stay. A list is stored whole if at all, since its order may vary.
 */
export function varying(note: Note, twin: Note | undefined, stored: Note | undefined, output: unknown, input: unknown): Note {
  const members = membersOf(note);
  const others = membersOf(twin);
  if (members && others && isDeepStrictEqual(Object.keys(members), Object.keys(others))) {
    const parts = Object.entries(members).map(([key, member]): [string, Note] => {
      const earlier = memberOf(membersOf(stored), key) as Note | undefined;
      return [key, varying(member, others[key], earlier, memberOf(output, key), memberOf(input, key))];
    });
    return parts.every(([, part]) => isCurrent(part)) ? CURRENT : ["Object", Object.fromEntries(parts)];
  }
  if (isCurrent(note)) return note;
  const isStored = stored !== undefined && !isCurrent(stored);
  return isStored || !isDeepStrictEqual(note, twin) || mayBeTime(output, input, new Set()) ? note : CURRENT;
}
