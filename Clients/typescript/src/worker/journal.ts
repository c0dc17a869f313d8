import type { WireSignal } from "../net/wire.js";
import { final, invalid, JobboardError } from "../values/error.js";
import { stringifyJson } from "../values/json.js";
import { byteLength, shown } from "../values/text.js";
import { type Checkpointed, type RecordedStep, storedStep } from "./checkpoint.js";

/** A job's room for steps and signals, and what each takes besides its names and value. */
const MAX_STEPS = 10_000;
const MAX_BYTES = 3 << 20;
const OVERHEAD = 96;
const KINDS: Record<string, string> = { value: "a result", sleep: "a sleep", signal: "a wait for a signal", child: "a call" };

function sizeOf({ name, value, signal, child }: Partial<RecordedStep> & { name: string }): number {
  let text = "";
  try {
    if (value !== null && value !== undefined) text = stringifyJson(value);
  } catch {
    // Another program may have stored a number that is infinite here. The cluster has the last word on room anyway.
  }
  return OVERHEAD + byteLength(name + (child?.board ?? signal ?? "") + text);
}

/** A run's view of its job's steps: which are recorded, which names it has used, and how much room is left. */
export class Journal {
  readonly #job: Checkpointed;
  /** Those that the cluster has. A reopened one must be recorded again. */
  readonly steps = new Map<string, RecordedStep>();
  readonly #inbox: WireSignal[];
  readonly #used = new Set<string>();
  readonly #repeats = new Map<string, number>();
  /** What the steps and signals take, with those that have only begun. The bytes are counted when the first one begins. */
  #count: number;
  #bytes: number | undefined;

  constructor(job: Checkpointed & { readonly signals?: readonly WireSignal[] | null }) {
    this.#job = job;
    for (const step of job.steps ?? []) if (step.state !== "reopened") this.steps.set(step.name, step as RecordedStep);
    this.#inbox = [...(job.signals ?? [])];
    this.#count = this.steps.size + this.#inbox.length;
  }

  /** A wait that `take` has found settled. */
  recorded(name: string): RecordedStep {
    return this.steps.get(name) as RecordedStep;
  }

  /** The step's name for a sleep or wait, which may repeat its own. */
  numbered(name: string): string {
    const count = (this.#repeats.get(name) ?? 0) + 1;
    this.#repeats.set(name, count);
    return count === 1 ? name : `${name}#${count}`;
  }

  /** Uses up a name. Returns its step, if that is recorded. */
  take(name: string, kind: string): RecordedStep | undefined {
    if (this.#used.has(name)) throw final(invalid(`the step ${shown(name)} is used twice in one run; give each its own name`));
    const [own, stored] = [this.steps.get(name), storedStep(this.#job, name)];
    // Python stores a result in the checkpoint if an error or a mark has taken its name.
    const step = own?.kind === "value" && own.state !== "done" && stored?.state === "done" ? stored : (own ?? stored);
    if (step && step.kind !== kind) {
      throw final(invalid(`the step ${shown(name)} was recorded as ${KINDS[step.kind]}, but is now ${KINDS[kind]}; rename it`));
    }
    this.#used.add(name);
    return step;
  }

  /** Keeps room for a step without its value, so that it can at least be marked as unstored. `subject`: its signal or board. */
  reserve(name: string, subject = ""): void {
    const size = sizeOf({ name, signal: subject });
    const bytes = this.#bytes ?? [...this.steps.values(), ...this.#inbox].reduce((sum: number, each) => sum + sizeOf(each), 0);
    if (this.#count >= MAX_STEPS || bytes + size > MAX_BYTES) {
      const limit = `a job has room for ${MAX_STEPS} steps and signals, and ${MAX_BYTES >> 20} MiB`;
      throw final(
        new JobboardError("too_large", `the step ${shown(name)} was not started: ${limit}; go on in a child or a follow-up`),
      );
    }
    this.#count++;
    this.#bytes = bytes + size;
  }

  /** A reserved step's value has been recorded. */
  grow(value: string): void {
    this.#bytes = (this.#bytes ?? 0) + byteLength(value);
  }

  /** A reserved step has failed without a record, and may be tried again under its name. */
  release(name: string): void {
    this.#used.delete(name);
    this.#free(name);
  }

  /** The oldest signal of this name that came with the claim. Only this run can take it, so a wait's value is known. */
  takeSignal(name: string): WireSignal | undefined {
    const index = this.#inbox.findIndex((signal) => signal.name === name);
    if (index < 0) return undefined;
    this.#free(name);
    return this.#inbox.splice(index, 1)[0];
  }

  #free(name: string): void {
    this.#count--;
    if (this.#bytes !== undefined) this.#bytes -= sizeOf({ name });
  }
}
