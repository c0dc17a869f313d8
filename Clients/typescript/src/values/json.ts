// JSON that changes no value silently. Both directions leave the common case to the engine.

import { randomUUID } from "node:crypto";
import { types } from "node:util";
import { invalid, JobboardError } from "./error.js";
import { byteLength, messageOf } from "./text.js";

/** The most for details, results and steps. */
export const VALUE_BYTES = 1 << 20;
/** The most for a signal or an answer, and for an emitted value. */
export const SIGNAL_BYTES = 64 << 10;
export const EMITTED_BYTES = 64 << 10;
const MAX_DEPTH = 128;
/** From 9e15 on. It may also match inside a string, which only costs time. Engines search five times as fast without `{15}`. */
const LONG_INTEGER = new RegExp(`(?:^|[\\s:,[-])(?:9|\\d\\d)${"\\d".repeat(15)}`);
const HALF_PAIR = /\p{Cs}/u;
const NUMBER = /-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/y;

/** Like `JSON.parse`, but an integer beyond `Number.MAX_SAFE_INTEGER` becomes a `bigint`. */
export function parseJson(text: string): unknown {
  return LONG_INTEGER.test(text) ? parseWithNumbers(text, isUnsafeInteger, integer) : JSON.parse(text);
}

const isUnsafeInteger = (number: string) => number.length >= 16 && !/[.eE]/.test(number) && !Number.isSafeInteger(Number(number));

/** A number as another program has written it. */
class Digits {
  constructor(readonly text: string) {}
}

/** For JSON that is only passed on: `encode` writes each of its numbers as it was. */
export function parseVerbatim(text: string): unknown {
  return parseWithNumbers(
    text,
    () => true,
    (number) => new Digits(number),
  );
}

/** The chosen numbers pass through the engine as strings, with a mark that no other string has, and then go to `read`. */
function parseWithNumbers(text: string, isChosen: (number: string) => boolean, read: (number: string) => unknown): unknown {
  const mark = randomUUID();
  let marked = "";
  let copied = 0;
  for (let at = 0; at < text.length; at++) {
    const char = text.charCodeAt(at);
    if (char === 0x22) {
      for (at++; at < text.length && text.charCodeAt(at) !== 0x22; at++) if (text.charCodeAt(at) === 0x5c) at++;
    } else if (char === 0x2d || (char >= 0x30 && char <= 0x39)) {
      NUMBER.lastIndex = at;
      const [number = "-"] = NUMBER.exec(text) ?? [];
      if (isChosen(number)) {
        marked += `${text.slice(copied, at)}"${mark}${number}"`;
        copied = at + number.length;
      }
      at += number.length - 1;
    }
  }
  if (copied === 0) return JSON.parse(text);
  const revive = (_: string, value: unknown) =>
    typeof value === "string" && value.startsWith(mark) ? read(value.slice(mark.length)) : value;
  return JSON.parse(marked + text.slice(copied), revive);
}

function integer(digits: string): bigint | number {
  try {
    return BigInt(digits);
  } catch {
    // Engines limit their length. One such job must not hide the others in an answer, and Infinity can't be stored again.
    return Number(digits);
  }
}

/**
 * Like `JSON.stringify`, but with the rules for details, results, steps and signals.
 *
 * A `bigint` is written exactly, so a small one arrives as a `number`. A `number` beyond ±2^53 gets an exponent, and stays a
 * `number`. A `Date`, or another object with `toJSON`, arrives as that JSON; details may have one only if their task has a
 * schema.
 *
 * It throws `invalid_argument` for `NaN`, `Infinity`, a function, or an instance of any other class, such as a `Map` or a
 * `Buffer`. It also refuses text with half of a surrogate pair, which `toWellFormed()` repairs.
 */
export function stringifyJson(value: unknown): string {
  return encode(value, "the value", Infinity);
}

/** `isExact`: refuse objects with `toJSON` too, since nothing tells the reader that they have changed. */
export function encode(value: unknown, what: string, limit = VALUE_BYTES, isExact = false): string {
  let text: string;
  try {
    const plain = isPlain(value, 0) ? (JSON.stringify(value) ?? "null") : undefined;
    // The engine escapes half of a surrogate pair, for which the cluster would refuse a whole request.
    text = plain === undefined || plain.includes("\\ud") ? write(value, [], isExact) : plain;
  } catch (error) {
    throw invalid(`${what} can't be stored as JSON: ${messageOf(error)}`);
  }
  if (text.length * 3 > limit && byteLength(text) > limit) {
    const message = `${what} must be at most ${limit} bytes as JSON, not ${byteLength(text)}`;
    throw new JobboardError("too_large", message, { details: { limit } });
  }
  return text;
}

/** Also true for the objects of another realm, as under Jest. */
export function isRecord(value: object): value is Record<string, unknown> {
  const prototype = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null || Object.getPrototypeOf(prototype) === null;
}

/** Whether the engine writes it faithfully. */
function isPlain(value: unknown, depth: number): boolean {
  if (typeof value === "number") return Math.abs(value) <= Number.MAX_SAFE_INTEGER;
  if (typeof value !== "object") return typeof value === "string" || typeof value === "boolean" || value === undefined;
  if (value === null) return true;
  if (depth >= MAX_DEPTH) return false;
  if (Array.isArray(value)) {
    for (const item of value) if (!isPlain(item, depth + 1)) return false;
    return true;
  }
  if (!isRecord(value)) return false;
  for (const key in value) if (!isPlain(value[key], depth + 1)) return false;
  return true;
}

function write(value: unknown, path: (string | number)[], isExact: boolean): string {
  const refusal = (kind: string, advice = "") => new Error(`${path.length ? path.join(".") : "it"} is ${kind}${advice}`);
  if (typeof value === "bigint") return String(value);
  if (value instanceof Digits) return value.text;
  if (typeof value === "string" && HALF_PAIR.test(value)) {
    throw refusal("text with half of a surrogate pair", ", as after a slice through an emoji; use toWellFormed()");
  }
  if (typeof value === "function" || typeof value === "symbol") throw refusal(`a ${typeof value}`);
  if (typeof value === "number" && !Number.isSafeInteger(value)) {
    if (!Number.isFinite(value)) throw refusal(String(value));
    // With all its digits, a reader would take it for an exact integer, and for another one than this.
    if (Number.isInteger(value)) return value.toExponential();
  }
  if (typeof value !== "object" || value === null) return JSON.stringify(value) ?? "null";
  if (path.length >= MAX_DEPTH) throw new Error(`it is circular, or nested over ${MAX_DEPTH} deep`);
  const inner = (key: string | number, item: unknown) => {
    path.push(key);
    const text = write(item, path, isExact);
    path.pop();
    return text;
  };
  if (Array.isArray(value)) return `[${Array.from(value, (item, index) => inner(index, item)).join(",")}]`;
  const kind = `an instance of ${value.constructor?.name || "a class"}`;
  const { toJSON } = value as { toJSON?: unknown };
  if (typeof toJSON === "function" && !ArrayBuffer.isView(value)) {
    if (isExact) throw refusal(kind, "; convert it, or give the task a schema that reads it back");
    if (types.isDate(value) && Number.isNaN(value.getTime())) throw refusal("an invalid Date");
    return inner("toJSON()", toJSON.call(value));
  }
  if (!isRecord(value)) throw refusal(kind, "; convert it to plain objects, arrays or text");
  const members = Object.entries(value).filter(([, item]) => item !== undefined);
  return `{${members.map(([key, item]) => `${inner("a key", key)}:${inner(key, item)}`).join(",")}}`;
}

/** The members of an object, each after a comma, without those that are undefined. */
export function members(fields: object): string {
  const text = JSON.stringify(fields);
  return text === "{}" ? "" : `,${text.slice(1, -1)}`;
}
