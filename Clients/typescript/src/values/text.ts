import { Buffer } from "node:buffer";
import { inspect, TextEncoder } from "node:util";
import { invalid, isError } from "./error.js";

const FAILURE_BYTES = 16 << 10;
const BOARD = /^(?!\.\.?$)[A-Za-z0-9._-]{1,128}$/;
const UUID = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;
const UNFIT = /[\p{Cc}\p{Cs}]/u;
const HIDDEN = /(?! )[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}]/u;

export const byteLength = (text: string): number => Buffer.byteLength(text);

/** As many whole characters as fit into that many bytes. */
export function cut(text: string, bytes: number): string {
  return text.slice(0, new TextEncoder().encodeInto(text, new Uint8Array(bytes)).read);
}

/** A user's value, for a message of one line. */
export function shown(value: unknown): string {
  const text = typeof value === "string" ? JSON.stringify(value) : inspect(value, { depth: 0 }).replace(/\s+/g, " ");
  return withoutTokens(text).slice(0, 100);
}

/**
 * An option of `jobboard` with its value, as visible text from which any POSIX shell reads the same bytes.
 * The value must not end with a line feed, which no name does.
 */
export function shellOption(name: string, value: string): string {
  const option = name + (value.startsWith("-") ? "=" : " ");
  if (/^[\w./-]+$/.test(value)) return option + value;
  if (!HIDDEN.test(value)) return `${option}'${value.replaceAll("'", "'\\''")}'`;
  // Not all shells know $'…'.
  const octal = (text: string) => Array.from(Buffer.from(text), (byte) => `\\${byte.toString(8).padStart(3, "0")}`).join("");
  return `${option}"$(printf '${value.replace(/[^\w./]+/g, octal)}')"`;
}

export function withoutTokens(text: string): string {
  return text.replace(/jbt_[\w-]{16,}/g, "<token>");
}

export function messageOf(error: unknown): string {
  return isError(error) ? String(error.message) : typeof error === "string" ? error : shown(error);
}

/** Readers take the first line for the type and message. A stack's may have neither, and lacks the name of a subclass. */
function withStack({ name, message, stack = "", constructor: own }: Error): string {
  const type = (name === "Error" && own?.name) || name;
  const text = message ? `: ${message}` : "";
  const start = stack.search(/: |\n|$/);
  const hasHead = stack.startsWith(text, start) && !stack.startsWith(" ");
  return `${type}${text}${hasHead ? stack.slice(start + text.length) : `\n${stack}`}`.trim();
}

/** Text for a log, whose control characters a terminal would obey. */
export function printable(text: string): string {
  return text.replace(/(?![\n\t])[\p{Cc}\p{Bidi_Control}]/gu, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

/** Anything that was thrown, with its stack and causes. Its other properties are left out, since they may hold secrets. */
export function describe(error: unknown, depth = 0): string {
  try {
    if (!isError(error)) return messageOf(error);
    const causes = [...(error instanceof AggregateError ? error.errors.slice(0, 3) : []), error.cause];
    const known = depth < 4 ? causes.filter((cause) => cause !== undefined) : [];
    return [withStack(error), ...known.map((cause) => describe(cause, depth + 1))].join("\nCaused by: ");
  } catch {
    return "an error that can't be described";
  }
}

/** Makes any text acceptable as a failure: well-formed, and without its middle if it is long. */
export function failureText(text: string): string {
  const data = Buffer.from(text);
  if (data.length <= FAILURE_BYTES) return data.toString();
  const half = FAILURE_BYTES / 2 - 16;
  return `${data.subarray(0, half)}\n[...]\n${data.subarray(-half)}`;
}

export function boardName(name: string): string {
  if (typeof name === "string" && BOARD.test(name)) return name;
  throw invalid(`a board's name must have 1 to 128 ASCII letters, digits, ".", "_" and "-"; got ${shown(name)}`);
}

export function uuidText(uuid: string): string {
  const text = typeof uuid === "string" ? uuid.trim().toLowerCase() : "";
  if (UUID.test(text)) return text;
  throw invalid(`${shown(uuid)} is not a UUID`);
}

/** The name of a task, step, signal or schedule. */
export function checkedName(name: string, what: string): string {
  if (typeof name === "string" && name && !UNFIT.test(name) && (name.length <= 85 || byteLength(name) <= 255)) return name;
  throw invalid(`${what} must be a string of 1 to 255 bytes without control characters; got ${shown(name)}`);
}

export function wholeNumber(value: number, what: string, min: number, max: number): number {
  if (Number.isInteger(value) && value >= min && value <= max) return value;
  throw invalid(`${what} must be a whole number from ${min} to ${max}; got ${shown(value)}`);
}

/** A misspelled option would otherwise be ignored. It also checks `signal`, which all calls take. */
export function checkKeys<Options extends object>(options: Options, known: readonly string[]): Options {
  if (typeof options !== "object" || options === null) throw invalid(`options must be an object; got ${shown(options)}`);
  for (const key in options) {
    if (!known.includes(key)) throw invalid(`unknown option ${shown(key)}; the options are ${known.join(", ")}`);
  }
  const { signal } = options as { signal?: AbortSignal };
  if (signal && typeof signal.addEventListener !== "function")
    throw invalid(`signal must be an AbortSignal; got ${shown(signal)}`);
  return options;
}
