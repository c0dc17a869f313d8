import { randomUUID } from "node:crypto";
import type { WireJob, WireStep } from "../net/wire.js";
import { isObject } from "../values/envelope.js";
import { measure } from "../workflow/core/journal.js";
import { isOutcomeStep } from "./kept-outcomes.js";

/** About what a step's JSON takes beyond its share of the job's room. */
const STEP_BYTES = 100;
const MODULUS = 2 ** 52;

/** The offset and the check of each step that was sent, and the count and the sum of the checks of all. */
interface StepChanges {
  readonly count: number;
  readonly sum: number;
  readonly offsets: readonly number[];
  readonly checks: readonly number[];
}

/** With `step_changes`, it has only the steps that the worker seems to lack. */
type SentJob = Pick<WireJob, "uuid" | "board" | "steps"> & { step_changes?: StepChanges | null };

interface Entry {
  readonly steps: { step: WireStep; check: number; bytes: number }[];
  bytes: number;
}

/** Keeps the steps of the jobs that a worker has claimed last. */
export class StepCache {
  /** In bytes. Tests lower it. */
  static size = 32 << 20;
  /** How the nodes know it. */
  readonly id: string = randomUUID();
  /** The last used is last. */
  readonly #entries = new Map<string, Entry>();
  #bytes = 0;

  /** Gives the job all its steps. If the cache doesn't hold what the node has guessed, it leaves it none, and returns false. */
  complete(job: SentJob): boolean {
    const { step_changes: changes, steps: sent } = job;
    if (!changes) return true;
    const key = keyOf(job);
    const entry = this.#take(key) ?? { steps: [], bytes: 0 };
    const holds = apply(entry, changes, sent ?? []);
    job.step_changes = null;
    job.steps = holds ? entry.steps.map(({ step }) => copyOfStep(step)) : null;
    if (!holds || entry.bytes > StepCache.size) return holds;
    this.#entries.set(key, entry);
    this.#bytes += entry.bytes;
    for (const oldest of this.#entries.keys()) {
      if (this.#bytes <= StepCache.size) break;
      this.#take(oldest);
    }
    return true;
  }

  drop(job: SentJob): void {
    if (this.#entries.size > 0) this.#take(keyOf(job));
  }

  #take(key: string): Entry | undefined {
    const entry = this.#entries.get(key);
    this.#entries.delete(key);
    this.#bytes -= entry?.bytes ?? 0;
    return entry;
  }
}

const keyOf = ({ uuid, board }: SentJob) => uuid + board;

/** Returns whether the entry then has exactly the job's steps. */
function apply(entry: Entry, { count, sum, offsets, checks }: StepChanges, sent: readonly WireStep[]): boolean {
  const { steps } = entry;
  steps.splice(count);
  for (const [index, step] of sent.entries()) {
    const offset = offsets[index] ?? -1;
    if (offset < 0 || offset > steps.length) return false;
    steps[offset] = { step, check: checks[index] as number, bytes: STEP_BYTES + measure(step) };
  }
  let total = 0;
  entry.bytes = 0;
  for (const { check, bytes } of steps) {
    total += total + check < MODULUS ? check : check - MODULUS;
    entry.bytes += bytes;
  }
  return steps.length === count && total === sum;
}

/** A handler may change the value, and a run may add the order. */
function copyOfStep(step: WireStep): WireStep {
  const { value } = step;
  // No handler gets a stored outcome, which `verbatim` knows by its identity.
  const own = isOutcomeStep(step) && isObject(value) ? value : copyOf(value);
  return own === value && step.order ? step : { ...step, value: own };
}

/** Unlike `structuredClone`, it shares the strings, so a long text costs nothing. */
function copyOf(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map(copyOf);
  const copy: Record<string, unknown> = { ...value };
  for (const key of Object.keys(copy)) if (typeof copy[key] === "object") copy[key] = copyOf(copy[key]);
  return copy;
}
