import { StepRaces } from "../guesses/index.js";
import { ignore } from "../values/waiting.js";

/**
 * A step whose function is running. A run doesn't end before it, since the next run would do it a second time. But a handler
 * that has raced it against a timer may have given it up, and it may never end.
 */
export class OpenStep {
  isGivenUp = false;
  /** When its function was called, by `performance.now`. */
  began = Infinity;
  /** The step whose function has begun this one. */
  outer: OpenStep | undefined;
  readonly races = new StepRaces();
  #reject: (reason: Error) => void = ignore;

  constructor(readonly name: string) {}

  get isRaced(): boolean {
    return this.races.isRaced || this.outer?.isRaced === true;
  }

  /** The function's outcome, unless it is given up first. */
  outcome(result: unknown): Promise<unknown> {
    return new Promise((resolve, reject) => {
      this.#reject = reject;
      Promise.resolve(result).then(resolve, reject);
    });
  }

  giveUp(reason: Error): void {
    this.isGivenUp = true;
    this.#reject(reason);
  }
}
