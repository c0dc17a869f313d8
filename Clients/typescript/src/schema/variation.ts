// Which parts of a schema's output must be stored: those that may be different in the job's next run for no other reason than
// chance or time. The rest stays current, so that a retry gets a corrected default or a rotated secret, and none is stored.

import { isDeepStrictEqual } from "node:util";
import { hasTimestamp, hasToday } from "../guesses/index.js";
import { kindOf } from "../values/kinds.js";
import { isDerived, itemsOf, memberOf, type Note } from "./output.js";

/** The note for a value that each run takes from its own output. */
const CURRENT: Note = ["shared"];

export const isCurrent = (note: Note): boolean => isDeepStrictEqual(note, CURRENT);

const membersOf = (note: Note | undefined) =>
  Array.isArray(note) && note[0] === "Object" ? (note[1] as Record<string, Note>) : undefined;

/** Two validations read nearly the same time, so they don't show that a value comes from the clock. */
export function mayBeTime(value: unknown, input: unknown, twin?: unknown, seen = new Set<unknown>()): boolean {
  if (isDerived(value, input, twin) || seen.has(value)) return false;
  if (hasTimestamp(value) || hasToday(value)) return true;
  if (typeof value !== "object" || value === null) return false;
  seen.add(value);
  const kind = kindOf(value);
  const members = kind === "Object" || kind === "instance" ? Object.entries(value) : itemsOf(value).entries();
  return [...members].some(([key, member]) => mayBeTime(member, memberOf(input, `${key}`), memberOf(twin, `${key}`), seen));
}

/** The notes of an output, of a second validation, and of an earlier run, whose parts stay. */
type Notes = [note: Note, twin: Note | undefined, stored: Note | undefined];

/**
 * The note of an output, with only its varying parts. A list is stored whole if at all, since its order may vary.
 * Without `keepsTimes`, what looks like a time stays current: it may be a deadline or a signed URL, which a retry needs afresh.
 */
export function varying([note, twin, stored]: Notes, output: unknown, input: unknown, keepsTimes: boolean): Note {
  const members = membersOf(note);
  const others = membersOf(twin);
  if (members && others && isDeepStrictEqual(Object.keys(members), Object.keys(others))) {
    const parts = Object.entries(members).map(([key, member]): [string, Note] => {
      const earlier = memberOf(membersOf(stored), key) as Note | undefined;
      return [key, varying([member, others[key], earlier], memberOf(output, key), memberOf(input, key), keepsTimes)];
    });
    return parts.every(([, part]) => isCurrent(part)) ? CURRENT : ["Object", Object.fromEntries(parts)];
  }
  if (isCurrent(note) || (stored !== undefined && !isCurrent(stored))) return note;
  const isRandom = !isDeepStrictEqual(note, twin) && !hasTimestamp(output);
  return isRandom || (keepsTimes && mayBeTime(output, input)) ? note : CURRENT;
}
