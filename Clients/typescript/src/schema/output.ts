// What a schema has made of a job's details, as JSON, and how a later run gets that back.
//
// A later run validates the same details again. It takes from that output whatever the note leaves open, what JSON can't hold,
// such as classes, and what newer code has added.

import { Buffer } from "node:buffer";
import { inspect, isDeepStrictEqual, types } from "node:util";
import { digestOfText } from "../values/digest.js";
import { kindOf } from "../values/kinds.js";

type Members = Record<string, unknown>;
type Notes = { [key: string]: Note };

/** A plain value is its own note. The empty one stands for whatever the details have in that place. */
export type Note =
  | string
  | number
  | boolean
  | null
  | readonly []
  | readonly [kind: "undefined" | "shared"]
  | readonly [kind: "number" | "bigint" | "Date" | "URL" | "Buffer" | "Uint8Array" | "opaque", text: string]
  | readonly [kind: "Array" | "Set" | "Map", items: Note[]]
  | readonly [kind: "Object", members: Notes]
  | readonly [kind: "instance", members: Notes, name: string];

/** A place in an output: what the details have there, and what a second validation has. */
export interface Place {
  readonly input: unknown;
  readonly twin: unknown;
}

const MAX_DEPTH = 60;
const MAX_VALUES = 500_000;

const isObject = (value: unknown): value is object => typeof value === "object" && value !== null;
const itemsOf = (value: unknown): unknown[] =>
  Array.isArray(value) || types.isMap(value) || types.isSet(value) ? [...value] : [];
const memberOf = (value: unknown, key: string) =>
  isObject(value) && Object.hasOwn(value, key) ? (value as Members)[key] : undefined;
const within = ({ input, twin }: Place, key: string): Place => ({ input: memberOf(input, key), twin: memberOf(twin, key) });
const listed = ({ input, twin }: Place): Place => ({ input, twin: itemsOf(twin) });

/** A function, or an object that the schema only refers to, such as a connection. It belongs to the process, not the job. */
function isShared(value: unknown, twin: unknown): boolean {
  return typeof value === "function" || typeof value === "symbol" || (value === twin && kindOf(value) === "instance");
}

export function hasInstance(value: unknown, seen = new Set<unknown>()): boolean {
  if (!isObject(value) || seen.has(value)) return false;
  seen.add(value);
  const kind = kindOf(value);
  return (
    kind === "instance" || (kind === "Object" ? Object.values(value) : itemsOf(value)).some((each) => hasInstance(each, seen))
  );
}

function fingerprint(value: object): string {
  const shown = inspect(value, { showHidden: true, getters: true, depth: 4 });
  try {
    return digestOfText(`${shown} ${JSON.stringify(value)} ${value}`);
  } catch {
    return digestOfText(shown);
  }
}

/** Whether an instance is no more than its class and its properties. Stored notes of instances were made by this rule. */
function canCopy(value: object): boolean {
  if (Object.entries(value).some(([key, member]) => typeof member === "function" && key !== "constructor")) return false;
  for (let each = Object.getPrototypeOf(value); Object.getPrototypeOf(each); each = Object.getPrototypeOf(each)) {
    // Private fields, also as compilers rewrite them.
    if (Object.hasOwn(each, "constructor") && /#[\w$]|_(class)?private|\[native code\]/i.test(String(each.constructor)))
      return false;
  }
  return true;
}

/** Throws if the value is too large. */
export function noteOf(output: unknown, details: unknown, twin: unknown): Note {
  const ancestors = new Set<object>();
  let count = 0;
  const note = (value: unknown, place: Place): Note => {
    if (++count > MAX_VALUES || ancestors.size > MAX_DEPTH) throw new Error("it is too large");
    if (value === undefined) return ["undefined"];
    if (isDeepStrictEqual(value, place.input)) return [];
    if (isShared(value, place.twin) || ancestors.has(value as object)) return ["shared"];
    if (typeof value === "bigint") return ["bigint", String(value)];
    if (typeof value === "number" && !Number.isFinite(value)) return ["number", String(value)];
    if (!isObject(value)) return value as Note;
    ancestors.add(value);
    const result = ofObject(value, place);
    ancestors.delete(value);
    return result;
  };
  const ofObject = (value: object, place: Place): Note => {
    const kind = kindOf(value);
    if (kind === "Date") return [kind, String((value as Date).getTime())];
    if (kind === "URL") return [kind, String(value)];
    if (kind === "Buffer" || kind === "Uint8Array") return [kind, Buffer.from(value as Uint8Array).toString("base64")];
    if (kind === "Array" || kind === "Set" || kind === "Map") {
      const list = listed(place);
      return [kind, itemsOf(value).map((item, index) => note(item, within(list, String(index))))];
    }
    if (kind !== "Object" && !canCopy(value)) return ["opaque", fingerprint(value)];
    const members = Object.fromEntries(Object.entries(value).map(([key, member]) => [key, note(member, within(place, key))]));
    return kind === "Object" ? [kind, members] : ["instance", members, String(value.constructor?.name)];
  };
  return note(output, { input: details, twin });
}

/** The note for a value of the details, one level deep. */
function opened(input: unknown): Note {
  if (Array.isArray(input)) return ["Array", input.map(() => [])];
  if (isObject(input)) return ["Object", Object.fromEntries(Object.keys(input).map((key) => [key, []]))];
  return typeof input === "bigint" ? ["bigint", String(input)] : (input as Note);
}

/** Rebuilds an earlier output. It changes no object, since the schema may share them among jobs. */
export class Restoration {
  /** The paths at which that was not possible, and the fresh output stays. */
  readonly misses: string[] = [];
  readonly value: unknown;
  /** The names of all members of the details, at any depth. */
  readonly #posted: Set<string>;

  constructor(note: Note, fresh: unknown, details: unknown, twin: unknown) {
    this.#posted = keysIn(details);
    this.value = this.#restore(note, fresh, { input: details, twin }, [], false);
  }

  #restore(given: Note, fresh: unknown, place: Place, path: string[], isInList: boolean): unknown {
    if (isObject(fresh) && isDeepStrictEqual(noteOf(fresh, place.input, place.twin), given)) return fresh;
    const note = isObject(given) && given.length === 0 ? opened(place.input) : given;
    const kind = isObject(note) ? note[0] : kindOf(note);
    // Where the earlier run had nothing, newer code may have a default.
    if (kind === "shared" || kind === "undefined" || (note === null && given !== null && fresh !== undefined)) return fresh;
    // Newer code expects the type that its own schema gives.
    const isOptional = [kind, kindOf(fresh)].some((each) => each === "null" || each === "undefined");
    if (kind !== kindOf(fresh) && !isOptional) return this.#miss(path, fresh);
    if (!isObject(note)) return note;
    switch (note[0]) {
      case "number":
        return Number(note[1]);
      case "bigint":
        return BigInt(note[1]);
      case "Date":
        return new Date(Number(note[1]));
      case "URL":
        return new URL(note[1]);
      case "Buffer":
        return Buffer.from(note[1], "base64");
      case "Uint8Array":
        return new Uint8Array(Buffer.from(note[1], "base64"));
      case "Array":
      case "Set":
      case "Map": {
        const before = this.misses.length;
        const freshItems = itemsOf(fresh);
        const list = listed(place);
        const items = note[1].map((item, at) =>
          this.#restore(item, freshItems[at], within(list, `${at}`), [...path, `${at}`], true),
        );
        if (this.misses.length > before && items.length !== freshItems.length) return fresh;
        if (note[0] === "Array") return frozenLike(fresh, items);
        return note[0] === "Set" ? new Set(items) : new Map(items as [unknown, unknown][]);
      }
      case "Object":
        return frozenLike(fresh, this.#members(note[1], fresh, place, path, isInList));
      case "instance": {
        if (!isObject(fresh) || fresh === place.twin || fresh.constructor?.name !== note[2] || !canCopy(fresh))
          return this.#miss(path, fresh);
        const members = Object.getOwnPropertyDescriptors(this.#members(note[1], fresh, place, path, isInList));
        const copy = Object.create(Object.getPrototypeOf(fresh), { ...Object.getOwnPropertyDescriptors(fresh), ...members });
        return frozenLike(fresh, copy);
      }
      default:
        return this.#miss(path, fresh);
    }
  }

  #members(notes: Notes, fresh: unknown, place: Place, path: string[], isInList: boolean): Members {
    const isDropped = ([key, note]: [string, Note]) =>
      isObject(note) && note[0] === "shared" && !Object.hasOwn(Object(fresh), key);
    const entries = Object.entries(notes)
      .filter((entry) => !isDropped(entry))
      .map(([key, note]): [string, unknown] => [
        key,
        this.#restore(note, memberOf(fresh, key), within(place, key), [...path, key], isInList),
      ]);
    if (!isObject(fresh)) return Object.fromEntries(entries);
    // Further members come from newer code, unless this is another object, as in a list that was shuffled.
    const agrees = ([key, value]: [string, unknown]) =>
      Object.hasOwn(fresh, key) &&
      (isObject(value) || memberOf(place.input, key) === undefined || value === memberOf(fresh, key));
    const isSame = (isObject(place.input) && !isInList) || entries.every(agrees);
    // Even then, a member is a new default if it is neither posted nor random.
    const isNew = (key: string) => isSame || (!this.#posted.has(key) && memberOf(place.twin, key) !== undefined);
    return Object.fromEntries([...entries, ...Object.entries(fresh).filter(([key]) => !Object.hasOwn(notes, key) && isNew(key))]);
  }

  #miss(path: string[], fresh: unknown): unknown {
    this.misses.push(path.join(".") || "the details");
    return fresh;
  }
}

function keysIn(value: unknown, keys = new Set<string>()): Set<string> {
  for (const [key, member] of isObject(value) ? Object.entries(value) : []) keysIn(member, keys.add(key));
  return keys;
}

function frozenLike<T extends object>(fresh: unknown, value: T): T {
  return isObject(fresh) && Object.isFrozen(fresh) ? Object.freeze(value) : value;
}
