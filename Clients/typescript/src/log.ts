// A job's log, which is its output on a reserved topic.

import { Buffer } from "node:buffer";
import { inspect } from "node:util";
import { isError } from "./values/error.js";
import { EMITTED_BYTES, encode } from "./values/json.js";
import { byteLength, cut, describe } from "./values/text.js";

/** @internal */
export const LOG_TOPIC = "$log";

/** A line of a job's log. */
export interface LogLine {
  /** How serious it is. */
  level: "debug" | "info" | "warning" | "error";
  /** What has happened. */
  message: string;
  /** The name of its logger, in languages where those have one. */
  logger?: string;
  /** The values that were logged with it. */
  fields?: Record<string, unknown>;
  /** The error that was logged with it. */
  stack?: string;
}

/**
 * Writes to a job's log, which all who may read the job can see. `extra` is an object with fields, or an error for the line's
 * `stack`. It never throws or waits: a line beyond 64 KiB is cut, and a field that is not JSON becomes text.
 */
export interface JobLogger {
  /** Logs at the level `debug`. */
  debug(message: string, extra?: unknown): void;
  /** Logs at the level `info`. */
  info(message: string, extra?: unknown): void;
  /** Logs at the level `warning`. */
  warn(message: string, extra?: unknown): void;
  /** Logs at the level `error`. */
  error(message: string, extra?: unknown): void;
}

/** As JSON. An error's other properties are left out, since they may hold secrets. */
function asText(value: unknown, room: number): string {
  const text = typeof value === "string" || isError(value) ? describe(value) : inspect(value, { breakLength: Infinity });
  // The buffer repairs half of a surrogate pair.
  return JSON.stringify(Buffer.from(byteLength(text) > room ? `${cut(text, room)}…` : text).toString());
}

function fieldOf(value: unknown, room: number): string {
  try {
    // It is nested as deeply as in its line.
    if (!isError(value)) return encode([[value]], "it", room).slice(2, -2);
  } catch {
    // It is too large, or not JSON.
  }
  return asText(value, room);
}

/** The members for a call's second argument, each after a comma. */
function membersOf(extra: unknown, room: number): string {
  if (extra === undefined || extra === null) return "";
  if (isError(extra)) return `,"stack":${asText(extra, room)}`;
  try {
    const isFields = Object.prototype.toString.call(extra) === "[object Object]";
    const fields = Object.entries(isFields ? extra : { value: extra }).slice(0, room >> 3);
    const texts = new Map(fields.map(([key, value]) => [asText(key, room), fieldOf(value, room)]));
    return `,"fields":{${Array.from(texts, ([key, value]) => `${key}:${value}`).join(",")}}`;
  } catch (error) {
    return `,"fields":{"error":${asText(error, room)}}`;
  }
}

function lineOf(level: LogLine["level"], message: unknown, extra: unknown): string {
  for (let room = EMITTED_BYTES; ; room >>= 1) {
    const line = `{"level":"${level}","message":${asText(message, room)}${membersOf(extra, room)}}`;
    if (byteLength(line) <= EMITTED_BYTES) return line;
  }
}

/** @internal `write` gets each line as JSON. */
export function jobLogger(write: (line: string) => void): JobLogger {
  const at = (level: LogLine["level"]) => (message: string, extra?: unknown) => {
    try {
      write(lineOf(level, message, extra));
    } catch {
      // The message's own `inspect` method has thrown.
    }
  };
  return { debug: at("debug"), info: at("info"), warn: at("warning"), error: at("error") };
}
