// The failed attempts of a run's steps. Each is recorded as a sleep, so the cluster counts them and keeps the backoff.

import { members } from "../../values/json.js";
import type { Journal } from "./journal.js";
import type { Plan } from "./planner.js";
import type { StoredError } from "./step-errors.js";
import { type NewStep, newStep, stem } from "./steps.js";

export interface Failure {
  readonly error: StoredError;
  readonly duration: number;
  /** Undefined leaves it to the board's backoff. */
  readonly delay: number | undefined;
}

export class Attempts {
  readonly #journal: Journal;
  /** For each step, the names of its attempts' sleeps. A restore withdraws them, and they then don't count. */
  readonly #sleeps = new Map<string, string[]>();
  /** Those that this run has made. */
  readonly #made = new Map<string, NewStep>();

  constructor(journal: Journal) {
    this.#journal = journal;
    for (const { name, attempt_of: step, state } of journal.steps.values())
      if (step && state !== "withdrawn") this.#add(step, name);
  }

  count(step: string): number {
    return this.#sleeps.get(step)?.length ?? 0;
  }

  /** What the step's next attempt must wait for. */
  pause(step: string): Plan | undefined {
    const name = this.#sleeps.get(step)?.at(-1);
    if (name === undefined || this.#journal.isSettled(name)) return undefined;
    const made = this.#journal.steps.has(name) ? undefined : this.#made.get(name);
    return { kind: "attempt", names: [name], missing: made ? [made] : [] };
  }

  /** Notes a failure that isn't the step's last. False if the job has no room for it. */
  fail(step: string, { error, duration, delay }: Failure, now: number): boolean {
    const prefix = `$attempt:${stem(step)}:`;
    let number = 1;
    while (this.#journal.steps.has(prefix + number) || this.#made.has(prefix + number)) number++;
    const name = prefix + number;
    const fields = members({ attempt_of: step, duration_ms: duration, delay_ms: delay });
    try {
      this.#journal.reserve(name, step + error.short);
    } catch {
      return false;
    }
    const sleep = newStep(name, "attempt", `,"value":${error.short}${fields}`);
    Object.assign(sleep.known, { kind: "sleep", attempt_of: step, due: now + (delay ?? 0) });
    this.#made.set(name, sleep);
    this.#add(step, name);
    return true;
  }

  /** The attempts that the cluster lacks. */
  get missing(): NewStep[] {
    return [...this.#made.values()].filter(({ name }) => !this.#journal.steps.has(name));
  }

  #add(step: string, name: string): void {
    if (!this.#sleeps.get(step)?.push(name)) this.#sleeps.set(step, [name]);
  }
}
