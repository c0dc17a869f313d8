// The details that the handler of a task with a schema gets, and what happens if they don't fit.

import { isDeepStrictEqual } from "node:util";
import { Reject, Retry } from "../errors.js";
import { isPlainPost } from "../guesses/index.js";
import { type StandardSchema, validated } from "../schema.js";
import { digestOfText } from "../values/digest.js";
import { SCHEMA_STEP } from "../values/envelope.js";
import { hasCode, isLoss, isTransient } from "../values/error.js";
import { messageOf } from "../values/text.js";
import { ignore } from "../values/waiting.js";
import type { CheckpointWriter } from "../workflow/checkpoint-writer.js";
import { misfitCount, storedStep } from "../workflow/core/checkpoint.js";
import { type ClaimedJob, UNKNOWN_DELAY } from "../workflow/core/claimed-job.js";
import type { Host } from "../workflow/host.js";
import { addedMembers, watched, withAdded } from "./defaults.js";
import { isDerived, type Note, noteOf, type Place, Restoration } from "./output.js";
import { isCurrent, mayBeTime, varying } from "./variation.js";

/** A job whose details don't fit is left to other workers for about an hour. */
const MAX_DELAYS = 360;

type DetailsHost = Host & { readonly checkpoints: CheckpointWriter };

/** A schema may change its argument. */
function copied(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map(copied);
  const copy: Record<string, unknown> = { ...value };
  for (const key of Object.keys(copy)) if (typeof copy[key] === "object") copy[key] = copied(copy[key]);
  return copy;
}

/** The schema's output, with the first run's random values and default times. An asynchronous schema keeps only defaults. */
export async function checkedDetails(host: DetailsHost, schema: StandardSchema<unknown, unknown>): Promise<unknown> {
  const { name, details, checkpoint, steps } = host.claimed;
  let isAsync: boolean;
  let output: unknown;
  try {
    const result = validated(schema, copied(details), name);
    isAsync = result instanceof Promise;
    output = await result;
  } catch (error) {
    throw hasCode(error, "invalid_argument") ? await misfit(host, messageOf(error)) : error;
  }
  if (!checkpoint && !steps && isDerived(output, details)) return output;
  // A post with `replace` may change the details, and the job then starts from those.
  const step = SCHEMA_STEP + digestOfText(JSON.stringify(details, (_, each) => (typeof each === "bigint" ? `${each}` : each)));
  const again = (input: unknown) => (async () => await validated(schema, input, name))().catch(ignore);
  const sought = new Set<string>();
  if (!isAsync) {
    if (!findStep(host.claimed, step) && isDerived(output, details)) return output;
    const twin = await again(copied(details));
    // Only a default may be kept for its time. If there is one, other times may be derived from it, and must match it.
    if (mayBeTime(output, details, twin)) await again(watched(details, sought));
    const keepsTimes = details === null || mayBeTime(addedMembers(output, details, sought), {}, addedMembers(twin, details));
    return await pinned(host, step, output, { input: details, twin }, keepsTimes);
  }
  if (Object.keys(addedMembers(output, details)).length === 0) return output;
  const twin = addedMembers(await again(watched(details, sought)), details, sought);
  const defaults = await pinned(host, `${step}:defaults`, addedMembers(output, details, sought), { input: {}, twin });
  return withAdded(output, details, defaults);
}

const findStep = (job: ClaimedJob, name: string) => job.steps?.find((step) => step.name === name) ?? storedStep(job, name);

/** Returns what the first run has got. It stores that before the handler can act on it. */
async function pinned<Output>(host: DetailsHost, name: string, fresh: Output, place: Place, keepsTimes = true): Promise<Output> {
  const { input, twin } = place;
  const { claimed } = host;
  const stored = findStep(claimed, name);
  const isRecorded = claimed.steps?.some((step) => step.name === name);
  let output = fresh;
  try {
    if (stored) {
      const { value, misses } = new Restoration(stored.value as Note, fresh, input, twin);
      if (misses.length > 0) host.warn(`gets other values from its schema than an earlier run: ${misses.slice(0, 5).join(", ")}`);
      output = value as Output;
    }
    if (isRecorded || (!stored && isDerived(output, input, twin))) return output;
    const earlier = stored?.value as Note | undefined;
    const note = varying([noteOf(output, input, twin), noteOf(twin, input, fresh), earlier], output, input, keepsTimes);
    if (!isCurrent(note) && !isDeepStrictEqual(note, earlier)) await host.checkpoints.saveSchemaStep(name, note);
  } catch (error) {
    if (host.abortReason) throw host.abortReason;
    host.warn(`may get other values from its schema in another run, since they can't be stored: ${messageOf(error)}`);
  }
  return output;
}

/** The error that ends a run whose details don't fit. */
async function misfit(host: DetailsHost, problem: string): Promise<Error> {
  const { uuid, claims, failures, max_failures: maxFailures } = host.claimed;
  // A task's post has checked them by its own version of the schema, and by default sets this limit.
  if (!maxFailures) return new Reject(problem);
  if (isPlainPost(uuid)) return new Retry(Math.min(1000 * 2 ** failures, UNKNOWN_DELAY), { failure: true, cause: problem });
  const count = misfitCount(host.claimed, claims);
  if (count >= MAX_DELAYS) return new Reject(problem);
  try {
    await host.checkpoints.saveMisfit(count, claims);
  } catch (error) {
    if (!(host.abortReason || isTransient(error) || isLoss(error)) && claims >= MAX_DELAYS) return new Reject(problem);
  }
  host.link.log.warn(`${problem}; job ${uuid} is delayed by ${UNKNOWN_DELAY / 1000} s, for a worker with other code`);
  return new Retry(UNKNOWN_DELAY);
}
