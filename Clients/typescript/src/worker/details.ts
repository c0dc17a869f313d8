// The details that the handler of a task with a schema gets, and what happens if they don't fit.

import { isDeepStrictEqual } from "node:util";
import { Reject, Retry } from "../errors.js";
import { type StandardSchema, validated } from "../schema.js";
import { SCHEMA_STEP } from "../values/envelope.js";
import { hasCode, isLoss, isTransient } from "../values/error.js";
import { messageOf } from "../values/text.js";
import { misfitCount, storedStep } from "./checkpoint.js";
import type { CheckpointWriter } from "./checkpoint-writer.js";
import { UNKNOWN_DELAY } from "./endings.js";
import type { Host } from "./host.js";
import { digest, hasInstance, isDerived, type Note, noteOf, Restoration } from "./schema-output.js";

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

/** The schema's output. If an earlier run has got another, it is that one. */
export async function checkedDetails(host: DetailsHost, schema: StandardSchema<unknown, unknown>): Promise<unknown> {
  const { name, details, checkpoint, steps } = host.claimed;
  const validate = async () => await validated(schema, copied(details), name);
  let output: unknown;
  try {
    output = await validate();
  } catch (error) {
    throw hasCode(error, "invalid_argument") ? await misfit(host, messageOf(error)) : error;
  }
  if (!checkpoint && !steps && isDerived(output, details)) return output;
  const twin = hasInstance(output) ? await validate().catch(() => undefined) : undefined;
  return await pinned(host, output, twin);
}

/** Returns what the first run has got. It stores that before the handler can act on it. */
async function pinned(host: DetailsHost, fresh: unknown, twin: unknown): Promise<unknown> {
  const { claimed } = host;
  // A post with `replace` may change the details, and the job then starts from those.
  const name = SCHEMA_STEP + digest(JSON.stringify(claimed.details, (_, each) => (typeof each === "bigint" ? `${each}` : each)));
  const recorded = claimed.steps?.find((step) => step.name === name);
  const stored = recorded ?? storedStep(claimed, name);
  let output = fresh;
  try {
    if (stored) {
      const { value, misses } = new Restoration(stored.value as Note, fresh, claimed.details, twin);
      if (misses.length > 0) host.warn(`gets other values from its schema than an earlier run: ${misses.slice(0, 5).join(", ")}`);
      output = value;
    }
    if (recorded || (!stored && isDerived(output, claimed.details, twin))) return output;
    const note = noteOf(output, claimed.details, twin);
    if (!isDeepStrictEqual(note, stored?.value)) await host.checkpoints.saveSchemaStep(name, note);
  } catch (error) {
    if (host.abortion) throw host.abortion;
    host.warn(`may get other values from its schema in another run, since they can't be stored: ${messageOf(error)}`);
  }
  return output;
}

/** Other libraries mark the id of a job that no task has made. Ours can't, since programs of 0.4.0 rely on the delays. */
const isPlainPost = (uuid: string): boolean => uuid.endsWith(uuid.slice(0, 6));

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
    if (!(host.abortion || isTransient(error) || isLoss(error)) && claims >= MAX_DELAYS) return new Reject(problem);
  }
  host.link.log.warn(`${problem}; job ${uuid} is delayed by ${UNKNOWN_DELAY / 1000} s, for a worker with other code`);
  return new Retry(UNKNOWN_DELAY);
}
