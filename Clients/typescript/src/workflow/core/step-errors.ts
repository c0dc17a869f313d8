// The errors of steps that every run would get.

import { final, isError, JobboardError, jobFailed } from "../../values/error.js";
import { encode, parseJson } from "../../values/json.js";
import { cut, failureText, messageOf, shown } from "../../values/text.js";
import { hasFormatFive, type ReplayedJob } from "./claimed-job.js";
import type { RecordedStep } from "./steps.js";

const MAX_ATTRIBUTES = 64;
/** The room for an error's details; and in an attempt, of which there may be many, for each of message and details. */
const DETAILS_BYTES = 64 << 10;
const ATTEMPT_BYTES = 1 << 10;

/** The steps whose recorded failure each error stands for. */
const origins = new WeakMap<Error, string[]>();

function recorded(error: JobboardError, steps: string[]): JobboardError {
  origins.set(error, steps);
  return final(error);
}

/** The failed steps behind an error, its causes and the members of its groups. */
export function stepsBehind(thrown: unknown): string[] {
  const errors = new Set([thrown]);
  const steps = new Set<string>();
  try {
    for (const error of errors) {
      if (!isError(error) || errors.size > 10_000) continue;
      for (const step of origins.get(error) ?? []) steps.add(step);
      const { cause, errors: members } = error as { cause?: unknown; errors?: unknown };
      for (const inner of [cause, ...(Array.isArray(members) ? members : [])]) errors.add(inner);
    }
  } catch {
    // A getter of the user's error has thrown.
  }
  return [...steps];
}

export function timedOut({ name, signal }: RecordedStep): JobboardError {
  const message = `the signal ${shown(signal)} has not come in time`;
  return recorded(new JobboardError("timeout", message, { details: { step: name } }), [name]);
}

/** The error describes the first of the failed steps. */
export function childFailed(failed: readonly RecordedStep[]): JobboardError {
  const { name: step, child, value } = failed[0] as RecordedStep;
  const uuid = child?.uuid;
  const names = failed.map(({ name }) => name);
  return recorded(jobFailed(`the child ${uuid} of the step ${shown(step)}`, value, { step, uuid }), names);
}

/** A plain restore or retry doesn't repeat a step that has run. */
export function remedy(step: string, { uuid, board }: ReplayedJob): string {
  const word = /^\w[\w.:-]*$/.test(step) ? ` ${step}` : `='${step.replaceAll("'", "'\\''")}'`;
  return `to repeat it, run: jobboard restore ${uuid} --board ${board} --from-step${word}`;
}

/**
 * What is stored of a kept error's properties, so that code which reads `cause.response.status` works in later runs. Texts other
 * than a `code` may be secrets.
 */
function attributesOf(error: unknown): object {
  const attributes = {};
  const queue: [from: unknown, to: object, depth: number][] = [[isError(error) ? error : {}, attributes, 0]];
  let room = MAX_ATTRIBUTES;
  for (const [from, to, depth] of queue) {
    for (const [key, { value, enumerable }] of Object.entries(Object.getOwnPropertyDescriptors(from))) {
      const isObject = typeof value === "object" && value !== null && depth < 3 && !ArrayBuffer.isView(value);
      const isCode = key === "code" && typeof value === "string" && /^[ -~]{0,64}$/.test(value);
      const isKept = isObject || isCode || typeof value === "boolean" || Number.isFinite(value);
      if (!enumerable || !isKept || !/^[A-Za-z]\w{0,63}$/.test(key) || room-- <= 0) continue;
      const kept = isObject ? (Array.isArray(value) ? [] : {}) : value;
      Object.assign(to, { [key]: kept });
      if (isObject && !Array.isArray(value)) queue.push([value, kept, depth + 1]);
    }
  }
  return attributes;
}

function typeAndMessage(error: unknown): { type: string; message: string } {
  return { type: isError(error) ? error.constructor.name : "Error", message: failureText(messageOf(error)) };
}

function detailsOf(error: unknown, room: number): { details?: unknown } {
  try {
    const details = isError(error) ? (error as { details?: unknown }).details : undefined;
    return details === undefined || details === null ? {} : { details: parseJson(encode(details, "the details", room)) };
  } catch {
    return {};
  }
}

/** What a strict run records of an error: as a step's last, and as JSON for an attempt. */
export interface StoredError {
  readonly whole: object;
  readonly short: string;
}

export function storedError(error: unknown): StoredError {
  const { type, message } = typeAndMessage(error);
  const short = { type, message: cut(message, ATTEMPT_BYTES), ...detailsOf(error, ATTEMPT_BYTES) };
  return { whole: { type, message, ...detailsOf(error, DETAILS_BYTES) }, short: encode(short, "the error") };
}

/** What is stored of an error without `strict`. Before format 5 it always has attributes, unlike those of 0.4.0. */
export function keptError(error: unknown, job: ReplayedJob): object {
  const attributes = attributesOf(error);
  const kept = typeAndMessage(error);
  return Object.keys(attributes).length > 0 || !hasFormatFive(job) ? { ...kept, attributes } : kept;
}

/** A later run has only what was kept. An error that 0.4.0 may have stored gets no cause, as in that release. */
function standIn({ value, order }: RecordedStep): { cause?: Error } {
  const { type = "an error", message = "", attributes } = fieldsOf(value);
  if (!attributes && !order) return {};
  return { cause: Object.assign(new Error(messageOf(message)), attributes, { name: messageOf(type) }) };
}

/** Another program may have kept any value. */
function fieldsOf(kept: unknown): { type?: unknown; message?: unknown; attributes?: unknown; details?: unknown } {
  return typeof kept === "object" && kept !== null ? kept : { message: kept };
}

export function stepFailed(step: string, kept: unknown, options: { cause?: unknown }, isStrict = false): JobboardError {
  const { type = "an error", message = "", details: own } = fieldsOf(kept);
  const details = { step, type, message, ...(isStrict && own !== undefined && { details: own }) };
  const text = `the step ${shown(step)} has thrown ${messageOf(type)}: ${messageOf(message)}`;
  return recorded(new JobboardError("step_failed", text, { ...options, details }), [step]);
}

export function unstored(step: string, refusal: JobboardError, job: ReplayedJob): JobboardError {
  const problem = `the step ${shown(step)} has run, but its result can't be stored: ${refusal.message}`;
  const advice = "Return only the JSON that later code needs, such as (await fetch(url)).status, or nothing";
  return final(new JobboardError(refusal.code, `${problem}. ${advice}. Then, ${remedy(step, job)}`));
}

export function resultOf(step: RecordedStep, job: ReplayedJob, hasCause = true, isStrict = false): unknown {
  if (step.state === "done") return step.value;
  if (step.state === "failed") throw stepFailed(step.name, step.value, hasCause && !isStrict ? standIn(step) : {}, isStrict);
  const problem = `an earlier run has done it, but couldn't store its result; ${remedy(step.name, job)}`;
  throw final(new JobboardError("too_large", `the step ${shown(step.name)} was not started: ${problem}`));
}
