import { setImmediate } from "node:timers";
import { ignore } from "../values/waiting.js";

/** A step whose function is running. A run doesn't end before it, since the next run would do it a second time. */
export class OpenStep {
  isGivenUp = false;
  /** When its function was called, by `performance.now`. */
  began = Infinity;
  /** The step whose function has begun this one. */
  outer: OpenStep | undefined;
  /** The steps that its current attempt has begun, at any depth. */
  readonly inner: string[] = [];
  /** Set if a timeout applies to it. */
  signal: AbortSignal | undefined;
  /** It has long exceeded that. */
  isStuck = false;
  cancelTimers: () => void = ignore;
  #reject: (reason: Error) => void = ignore;
  readonly #innerOutcomes: Promise<unknown>[] = [];

  constructor(readonly name: string) {}

  /** The function's outcome, unless it is given up first. */
  outcome(result: unknown): Promise<unknown> {
    return new Promise((resolve, reject) => {
      this.#reject = reject;
      Promise.resolve(result).then(resolve, reject);
    });
  }

  /** Lets the enclosing step wait for this one's outcome. */
  track(outcome: Promise<unknown>): Promise<unknown> {
    if (this.outer) this.outer.#innerOutcomes.push(outcome);
    return outcome;
  }

  /** One attempt. It fails only once its inner steps have ended, since the next attempt would run those a second time. */
  async attempt(work: () => unknown): Promise<unknown> {
    try {
      return await work();
    } catch (error) {
      while (this.#innerOutcomes.length > 0) {
        await Promise.allSettled(this.#innerOutcomes.splice(0));
        // Their branches may go on to further steps.
        await new Promise((resolve) => setImmediate(resolve));
      }
      throw error;
    }
  }

  giveUp(reason: Error): void {
    this.isGivenUp = true;
    this.#reject(reason);
  }
}
