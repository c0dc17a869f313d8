import { setImmediate } from "node:timers";
import { ignore } from "../values/waiting.js";
import { Unawaited } from "./unawaited.js";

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
  /** Set once it has long exceeded its own: the message to record. */
  overrun: string | undefined;
  /** It, a step inside it or one around it has, so the run doesn't wait for its function. */
  isStuck = false;
  unawaited = new Unawaited();
  cancelTimers: () => void = ignore;
  readonly #rejects: ((reason: unknown) => void)[] = [];
  readonly #innerOutcomes: Promise<unknown>[] = [];

  /** `answer`: set if it answers a request, to the further members of its record. */
  constructor(
    readonly name: string,
    readonly answer?: string,
  ) {}

  /** The function's outcome, unless it is given up first. */
  outcome(result: unknown): Promise<unknown> {
    return new Promise((resolve, reject) => {
      this.#rejects.push(reject);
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
      this.unawaited = new Unawaited();
      const result = await work();
      if (!this.unawaited.isEmpty) await this.unawaited.join();
      return result;
    } catch (error) {
      while (this.#innerOutcomes.length > 0) {
        await Promise.allSettled(this.#innerOutcomes.splice(0));
        // Their branches may go on to further steps.
        await new Promise((resolve) => setImmediate(resolve));
      }
      throw error;
    }
  }

  /** Its current attempt has begun this step. */
  encloses(name: string): void {
    this.inner.push(name);
    this.outer?.encloses(name);
  }

  isInside(other: OpenStep): boolean {
    return this.outer === other || Boolean(this.outer?.isInside(other));
  }

  giveUp(reason: unknown): void {
    this.isGivenUp = true;
    for (const reject of this.#rejects.splice(0)) reject(reason);
  }
}
