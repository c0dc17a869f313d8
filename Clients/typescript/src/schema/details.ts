// The details that the handler of a task with a schema gets, and what happens if they don't fit.

import { isDeepStrictEqual } from "node:util";
import { Reject, Retry } from "../errors.js";
import type { Rules } from "../rules.js";
import { type StandardSchema, validated } from "../schema.js";
import { digestOfText } from "../values/digest.js";
import { SCHEMA_STEP } from "../values/envelope.js";
import { hasCode, isLoss, isTransient } from "../values/error.js";
import { messageOf } from "../values/text.js";
import { ignore } from "../values/waiting.js";
import type { CheckpointWriter } from "../workflow/checkpoint-writer.js";
import { misfitCount, storedStep } from "../workflow/core/checkpoint.js";
import { type ClaimedJob, hasSteps, UNKNOWN_DELAY } from "../workflow/core/claimed-job.js";
import type { Host } from "../workflow/host.js";
import type { Workflow } from "../workflow/workflow.js";
import { addedMembers, watched, withAdded } from "./defaults.js";
import { hasInstance, type Note, noteOf, type Place, Restoration } from "./output.js";

/** A job whose details don't fit is left to other workers for about an hour. */
const MAX_DELAYS = 360;
const STORED_ADVICE = 'To keep accepted details valid, give the task schemaOutput: "stored"';
const NO_INSTANCES = 'an instance of a class that a schema makes can\'t be stored; use schemaOutput: "fresh"';

type DetailsHost = Host & { readonly checkpoints: CheckpointWriter; readonly workflow: Workflow };

/** A schema may change its argument. */
function copied(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map(copied);
  const copy: Record<string, unknown> = { ...value };
  for (const key of Object.keys(copy)) if (typeof copy[key] === "object") copy[key] = copied(copy[key]);
  return copy;
}

/** The schema's output, with whatever an earlier run has stored of its own. */
export async function checkedDetails(
  host: DetailsHost,
  schema: StandardSchema<unknown, unknown>,
  rules: Rules,
): Promise<unknown> {
  const { name, details, checkpoint, steps } = host.claimed;
  const storesAll = rules.schemaOutput === "stored";
  let isAsync: boolean;
  let output: unknown;
  try {
    const result = validated(schema, copied(details), name);
    isAsync = result instanceof Promise;
    output = await result;
  } catch (error) {
    if (!hasCode(error, "invalid_argument")) throw error;
    const accepted = storesAll && acceptedOutput(host.claimed);
    if (accepted) return accepted.value;
    if (!hasSteps(host.claimed)) throw await misfit(host, messageOf(error));
    return await host.workflow.hold(storesAll ? messageOf(error) : `${messageOf(error)}. ${STORED_ADVICE}`);
  }
  if (rules.schemaOutput === "fresh" || !(storesAll || checkpoint || steps)) return output;
  const onlyDefaults = isAsync && !storesAll;
  const step = stepFor(details) + (onlyDefaults ? ":defaults" : "");
  if (!findStep(host.claimed, step)) {
    if (!storesAll) return output;
    if (hasInstance(output))
      return hasSteps(host.claimed) ? host.workflow.hold(NO_INSTANCES) : Promise.reject(new Reject(NO_INSTANCES));
  }
  const again = (input: unknown) => (async () => await validated(schema, input, name))().catch(ignore);
  if (!onlyDefaults) return await pinned(host, step, output, { input: details, twin: await again(copied(details)) }, storesAll);
  const sought = new Set<string>();
  const twin = addedMembers(await again(watched(details, sought)), details, sought);
  const defaults = await pinned(host, step, addedMembers(output, details, sought), { input: {}, twin }, false);
  return withAdded(output, details, defaults);
}

const findStep = (job: ClaimedJob, name: string) => job.steps?.find((step) => step.name === name) ?? storedStep(job, name);

/** A post with `replace` may change the details, and the job then starts from those. */
function stepFor(details: unknown): string {
  return SCHEMA_STEP + digestOfText(JSON.stringify(details, (_, each) => (typeof each === "bigint" ? `${each}` : each)));
}

/** The output of an earlier run, if it can be rebuilt without a fresh one. */
function acceptedOutput(job: ClaimedJob): Restoration | undefined {
  const note = findStep(job, stepFor(job.details))?.value as Note | undefined;
  if (note === undefined || JSON.stringify(note).includes('["shared"]')) return undefined;
  const restoration = new Restoration(note, undefined, job.details, undefined);
  return restoration.misses.length === 0 ? restoration : undefined;
}

/** Returns what the first run has got. With `stores`, it stores that before the handler can act on it. */
async function pinned<Output>(host: DetailsHost, name: string, fresh: Output, place: Place, stores: boolean): Promise<Output> {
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
    if (isRecorded || !stores) return output;
    const note = noteOf(output, input, twin);
    if (!isDeepStrictEqual(note, stored?.value)) await host.checkpoints.saveSchemaStep(name, note);
  } catch (error) {
    if (host.abortReason) throw host.abortReason;
    host.warn(`may get other values from its schema in another run, since they can't be stored: ${messageOf(error)}`);
  }
  return output;
}

/** The error that ends a run whose details don't fit. */
async function misfit(host: DetailsHost, problem: string): Promise<Error> {
  const { uuid, claims, max_failures: maxFailures } = host.claimed;
  // A task's post has checked them by its own version of the schema, and by default sets this limit.
  if (!maxFailures) return new Reject(problem);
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
