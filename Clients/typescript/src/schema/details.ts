// The details that the handler of a task with a schema gets, and what happens if they don't fit.

import { isDeepStrictEqual } from "node:util";
import { Reject, Retry } from "../errors.js";
import { isPlainPost } from "../guesses/index.js";
import type { Rules } from "../rules.js";
import { type StandardSchema, validated } from "../schema.js";
import { digestOfText } from "../values/digest.js";
import { SCHEMA_STEP } from "../values/envelope.js";
import { hasCode, isLoss, isTransient } from "../values/error.js";
import { messageOf } from "../values/text.js";
import { ignore } from "../values/waiting.js";
import type { CheckpointWriter } from "../workflow/checkpoint-writer.js";
import { misfitCount, storedStep } from "../workflow/core/checkpoint.js";
import { type ClaimedJob, UNKNOWN_DELAY } from "../workflow/core/claimed-job.js";
import { isInternal } from "../workflow/core/steps.js";
import type { Host } from "../workflow/host.js";
import type { Workflow } from "../workflow/workflow.js";
import { addedMembers, watched, withAdded } from "./defaults.js";
import { hasInstance, isDerived, type Note, noteOf, type Place, Restoration } from "./output.js";
import { isCurrent, mayBeTime, varying } from "./variation.js";

/** A job whose details don't fit is left to other workers for about an hour. */
const MAX_DELAYS = 360;
const STORED_ADVICE = 'The job has begun; to keep accepted details valid, give the task schemaOutput: "stored"';
const PLAIN_POST_ADVICE = "fails for its details, as it was posted without a task; waitForNewerWorker would delay it instead";
const NO_INSTANCES = 'a strict task can\'t store an instance of a class that its schema makes; use schemaOutput: "fresh"';

type DetailsHost = Host & { readonly checkpoints: CheckpointWriter; readonly workflow: Workflow };

/** A schema may change its argument. */
function copied(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map(copied);
  const copy: Record<string, unknown> = { ...value };
  for (const key of Object.keys(copy)) if (typeof copy[key] === "object") copy[key] = copied(copy[key]);
  return copy;
}

/** The schema's output, with the first run's random values and default times. An asynchronous schema keeps only defaults. */
export async function checkedDetails(
  host: DetailsHost,
  schema: StandardSchema<unknown, unknown>,
  rules: Rules,
): Promise<unknown> {
  const { name, details, checkpoint, steps } = host.claimed;
  let isAsync: boolean;
  let output: unknown;
  try {
    const result = validated(schema, copied(details), name);
    isAsync = result instanceof Promise;
    output = await result;
  } catch (error) {
    if (!hasCode(error, "invalid_argument")) throw error;
    const accepted = rules.schemaOutput === "stored" && acceptedOutput(host.claimed);
    if (accepted) return accepted.value;
    const hasSteps = steps?.some((step) => step.attempt_of || !isInternal(step.name));
    if (host.isStrict && hasSteps) return await host.workflow.hold(messageOf(error));
    throw await misfit(host, messageOf(error), rules);
  }
  const storesAll = rules.schemaOutput === "stored";
  const isNew = !storesAll && !checkpoint && !steps;
  if (rules.schemaOutput === "fresh" || (isNew && (host.isStrict || isDerived(output, details)))) return output;
  const step = stepFor(details);
  if (host.isStrict && storesAll && hasInstance(output)) throw new Reject(NO_INSTANCES);
  // A strict run stores nothing by default, but a job that began without `strict` keeps what it has.
  if (host.isStrict && !storesAll && !findStep(host.claimed, isAsync ? `${step}:defaults` : step)) return output;
  const again = (input: unknown) => (async () => await validated(schema, input, name))().catch(ignore);
  if (storesAll) return await pinned(host, step, output, { input: details, twin: await again(copied(details)) }, "all");
  const sought = new Set<string>();
  if (!isAsync) {
    if (!findStep(host.claimed, step) && isDerived(output, details)) return output;
    const twin = await again(copied(details));
    if (host.isStrict) return await pinned(host, step, output, { input: details, twin }, "nothing");
    // Only a default may be kept for its time. If there is one, other times may be derived from it, and must match it.
    if (mayBeTime(output, details, twin)) await again(watched(details, sought));
    const keepsTimes = details === null || mayBeTime(addedMembers(output, details, sought), {}, addedMembers(twin, details));
    return await pinned(host, step, output, { input: details, twin }, keepsTimes ? "times" : "random");
  }
  if (Object.keys(addedMembers(output, details)).length === 0) return output;
  const twin = addedMembers(await again(watched(details, sought)), details, sought);
  const kept = host.isStrict ? "nothing" : "times";
  const defaults = await pinned(host, `${step}:defaults`, addedMembers(output, details, sought), { input: {}, twin }, kept);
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

/** Which parts of an output are stored: its random values, also its times, or all. */
type Kept = "nothing" | "random" | "times" | "all";

/** Returns what the first run has got. It stores that before the handler can act on it. */
async function pinned<Output>(host: DetailsHost, name: string, fresh: Output, place: Place, kept: Kept): Promise<Output> {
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
    if (isRecorded || kept === "nothing" || (!stored && kept !== "all" && isDerived(output, input, twin))) return output;
    const earlier = stored?.value as Note | undefined;
    const whole = noteOf(output, input, twin);
    const note = kept === "all" ? whole : varying([whole, noteOf(twin, input, fresh), earlier], output, input, kept === "times");
    if (!isCurrent(note) && !isDeepStrictEqual(note, earlier)) await host.checkpoints.saveSchemaStep(name, note);
  } catch (error) {
    if (host.abortReason) throw host.abortReason;
    host.warn(`may get other values from its schema in another run, since they can't be stored: ${messageOf(error)}`);
  }
  return output;
}

/** The error that ends a run whose details don't fit. */
async function misfit(host: DetailsHost, problem: string, rules: Rules): Promise<Error> {
  const { uuid, claims, failures, max_failures: maxFailures } = host.claimed;
  const hasBegun = host.claimed.steps?.some(({ name }) => !isInternal(name));
  const advice = hasBegun && rules.schemaOutput !== "stored" ? `. ${STORED_ADVICE}` : "";
  // A task's post has checked them by its own version of the schema, and by default sets this limit.
  if (!maxFailures) {
    if (advice) host.warn(`has details that no longer fit${advice}`);
    return new Reject(problem);
  }
  if (!rules.waitForNewerWorker && !host.isStrict && isPlainPost(uuid)) {
    if (failures === 0 || advice) host.warn(`${PLAIN_POST_ADVICE}${advice}`);
    return new Retry(Math.min(1000 * 2 ** failures, UNKNOWN_DELAY), { failure: true, cause: problem });
  }
  const count = misfitCount(host.claimed, claims);
  if (count >= MAX_DELAYS) return new Reject(problem);
  try {
    await host.checkpoints.saveMisfit(count, claims);
  } catch (error) {
    if (!(host.abortReason || isTransient(error) || isLoss(error)) && claims >= MAX_DELAYS) return new Reject(problem);
  }
  host.link.log.warn(`${problem}; job ${uuid} is delayed by ${UNKNOWN_DELAY / 1000} s, for a worker with other code${advice}`);
  return new Retry(UNKNOWN_DELAY);
}
