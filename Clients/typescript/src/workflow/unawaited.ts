// A forgotten `await` must not let a job end before its step or child has succeeded.

import { ignore } from "../values/waiting.js";

/** `await` calls `then` only for a promise of another class than the built-in one. */
class Outcome<T> extends Promise<T> {
  static override get [Symbol.species](): PromiseConstructor {
    return Promise;
  }

  onUse = ignore;

  // biome-ignore lint/suspicious/noThenProperty: it is a promise
  override then<A = T, B = never>(
    onResult?: ((value: T) => A | PromiseLike<A>) | null,
    onError?: ((error: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    this.onUse();
    return super.then(onResult, onError);
  }
}

/** The steps and calls of a handler, or of a step's function, whose promises it has not used. */
export class Unawaited {
  readonly #outcomes = new Set<Promise<unknown>>();

  get isEmpty(): boolean {
    return this.#outcomes.size === 0;
  }

  /** The promise to give out for an outcome. It can't become an unhandled rejection. */
  track<T>(outcome: Promise<T>): Promise<T> {
    const given = new Outcome<T>((resolve, reject) => outcome.then(resolve, reject));
    given.catch(ignore);
    given.onUse = () => this.#outcomes.delete(outcome);
    this.#outcomes.add(outcome);
    return given;
  }

  /** Awaits them in their caller's place. */
  async join(): Promise<void> {
    // `Promise.all` and `await` use a promise a moment after they get it.
    await undefined;
    while (this.#outcomes.size > 0) {
      const outcomes = [...this.#outcomes];
      this.#outcomes.clear();
      await Promise.all(outcomes);
    }
  }
}
