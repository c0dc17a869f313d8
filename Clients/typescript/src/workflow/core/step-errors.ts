// The errors of steps that every run would get.

import { final, isError, JobboardError, jobFailed } from "../../values/error.js";
import { encode, parseJson } from "../../values/json.js";
import { checkedName, cut, describe, failureText, messageOf, shellOption, shown } from "../../values/text.js";
import type { ReplayedJob } from "./claimed-job.js";
import type { RecordedStep } from "./steps.js";

/** The room for an error's details; and in an attempt, of which there may be many, for each of message and details. */
const DETAILS_BYTES = 64 << 10;
const ATTEMPT_BYTES = 1 << 10;
const STACK_BYTES = 4 << 10;

/** The steps whose recorded failure each error stands for. */
const origins = new WeakMap<Error, string[]>();

function recorded(error: JobboardError, steps: string[]): JobboardError {
  origins.set(error, steps);
  return final(error);
}

/** The mistakes that a deployment can correct. They hold a job that has steps, instead of trashing it. */
const misuses = new WeakSet<Error>();

export function misuse(error: Error): Error {
  misuses.add(error);
  return final(error);
}

/** Marks whatever `check` throws as a misuse. */
export function withMisuses<T>(check: () => T): T {
  try {
    return check();
  } catch (error) {
    throw misuse(error as Error);
  }
}

export const checkedStepName = (name: string, what = "a step's name"): string => withMisuses(() => checkedName(name, what));

/** An error, its causes and the members of its groups. */
function errorsBehind(thrown: unknown): Error[] {
  const errors = new Set([thrown]);
  try {
    for (const error of errors) {
      if (!isError(error) || errors.size > 10_000) continue;
      const { cause, errors: members } = error as { cause?: unknown; errors?: unknown };
      for (const inner of [cause, ...(Array.isArray(members) ? members : [])]) errors.add(inner);
    }
  } catch {
    // A getter of the user's error has thrown.
  }
  return [...errors].filter(isError);
}

export const misuseBehind = (thrown: unknown): Error | undefined => errorsBehind(thrown).find((error) => misuses.has(error));

export const stepsBehind = (thrown: unknown): string[] => [
  ...new Set(errorsBehind(thrown).flatMap((error) => origins.get(error) ?? [])),
];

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
function remedy(step: string, { uuid, board }: ReplayedJob): string {
  return `to repeat it, run: jobboard restore ${uuid} ${shellOption("--board", board)} ${shellOption("--from-step", step)}`;
}

function detailsOf(error: unknown, room: number): { details?: unknown } {
  try {
    const details = isError(error) ? (error as { details?: unknown }).details : undefined;
    return details === undefined || details === null ? {} : { details: parseJson(encode(details, "the details", room)) };
  } catch {
    return {};
  }
}

/** The frames and causes, which follow the message. The innermost frames come first. */
function stackOf(error: unknown): { stack?: string } {
  const [text, message] = [describe(error), messageOf(error)];
  const start = isError(error) ? text.indexOf("\n", text.indexOf(message) + message.length) : -1;
  return start < 0 ? {} : { stack: cut(failureText(text.slice(start + 1)), STACK_BYTES) };
}

/** What a run records of an error: as a step's last, and as JSON for an attempt. */
export interface StoredError {
  readonly whole: object;
  readonly short: string;
}

export function storedError(error: unknown, hasStack: boolean): StoredError {
  const type = isError(error) ? error.constructor.name : "Error";
  const message = failureText(messageOf(error));
  const stack = hasStack ? stackOf(error) : {};
  const short = { type, message: cut(message, ATTEMPT_BYTES), ...detailsOf(error, ATTEMPT_BYTES), ...stack };
  return { whole: { type, message, ...detailsOf(error, DETAILS_BYTES), ...stack }, short: encode(short, "the error") };
}

/** Another program may have kept any value. */
function fieldsOf(kept: unknown): { type?: unknown; message?: unknown; attributes?: unknown; details?: unknown } {
  return typeof kept === "object" && kept !== null ? kept : { message: kept };
}

export function stepFailed(step: string, kept: unknown): JobboardError {
  // Workers up to 0.6.0 could store an error's properties as `attributes`.
  const { type = "an error", message = "", attributes, details: own = attributes } = fieldsOf(kept);
  const details = { step, type, message, ...(own !== undefined && { details: own }) };
  const text = `the step ${shown(step)} has thrown ${messageOf(type)}: ${messageOf(message)}`;
  return recorded(new JobboardError("step_failed", text, { details }), [step]);
}

export function unstored(step: string, refusal: JobboardError, job: ReplayedJob): JobboardError {
  const problem = `the step ${shown(step)} has run, but its result can't be stored: ${refusal.message}`;
  const advice = "Return only the JSON that later code needs, such as (await fetch(url)).status, or nothing";
  return final(new JobboardError(refusal.code, `${problem}. ${advice}. Then, ${remedy(step, job)}`));
}

export function resultOf(step: RecordedStep, job: ReplayedJob): unknown {
  if (step.state === "done") return step.value;
  if (step.state === "failed") throw stepFailed(step.name, step.value);
  const problem = `an earlier run has done it, but couldn't store its result; ${remedy(step.name, job)}`;
  throw final(new JobboardError("too_large", `the step ${shown(step.name)} was not started: ${problem}`));
}
