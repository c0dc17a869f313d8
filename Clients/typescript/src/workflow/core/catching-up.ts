import type { WireStep } from "../../net/wire.js";
import { isInternal } from "./steps.js";

const hasOutcome = ({ state }: WireStep) => state !== "pending" && state !== "reopened";

/** Tells whether a run is still repeating what earlier ones have done. */
export class CatchingUp {
  /** The steps that came with their outcome. */
  readonly #settled = new Set<string>();
  /** Those that the handler has yet to get, and the steps with failed attempts that it has yet to ask for. */
  readonly #ahead = new Set<string>();

  constructor(steps: readonly WireStep[]) {
    // Results are given in order, and a run never asks for those inside a finished step. So only the last one counts.
    let lastResult: string | undefined;
    for (const step of steps) {
      const { name, kind, state, attempt_of: owner } = step;
      if (owner && state !== "withdrawn") this.#ahead.add(owner);
      if (isInternal(name) || !hasOutcome(step)) continue;
      this.#settled.add(name);
      if (kind === "value") lastResult = name;
      else if (state !== "withdrawn") this.#ahead.add(name);
    }
    for (const { name, kind } of steps) if (kind === "value" && this.#settled.has(name)) this.#ahead.delete(name);
    if (lastResult !== undefined) this.#ahead.add(lastResult);
  }

  get isReplaying(): boolean {
    return this.#ahead.size > 0;
  }

  /** A branch has come as far as earlier runs did: to a step without an outcome, or a wait that isn't over. */
  reached(names: readonly string[]): void {
    if (this.isReplaying) for (const name of names) this.#ahead.delete(name);
  }

  /** The handler gets the outcome of these steps. A new one comes after all that other branches replay. */
  given(names: readonly string[]): void {
    if (this.isReplaying && names.some((name) => !this.#settled.has(name))) this.#ahead.clear();
    else this.reached(names);
  }
}
