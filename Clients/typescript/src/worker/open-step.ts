import { ignore } from "../values/waiting.js";

/** `caller` was made in a call of `then`. `Promise.all` subscribes just as a race does; only the frame tells them apart. */
export const isRace = (caller: Error): boolean => /\bat (\w+\.)?(race|any)\b/.test(String(caller.stack).split("\n")[2] ?? "");

/**
 * A step whose function is running. A run doesn't end before it, since the next run would do it a second time. But a handler
 * that has raced it against a timer may have given it up, and it may never end.
 */
export class OpenStep {
  isGivenUp = false;
  /** The step whose function has begun it. */
  outer: OpenStep | undefined;
  /** The callers of `then`. A stack is formatted only when it is read. */
  readonly #subscribers: Error[] = [];
  #reject: (reason: Error) => void = ignore;

  constructor(readonly name: string) {}

  get isRaced(): boolean {
    return this.#subscribers.some(isRace) || this.outer?.isRaced === true;
  }

  /** Notes who subscribes to the promise that the handler gets. `await` doesn't call `then`, so it costs nothing more. */
  watch<T>(promise: Promise<T>): Promise<T> {
    const then: Promise<T>["then"] = (onValue, onError) => {
      if (onValue && onError) this.#subscribers.push(new Error());
      return Promise.prototype.then.call(promise, onValue, onError) as Promise<never>;
    };
    // biome-ignore lint/suspicious/noThenProperty: It is a promise.
    return Object.defineProperty(promise, "then", { value: then, configurable: true, writable: true });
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
