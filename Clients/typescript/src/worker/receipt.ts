import { isRace } from "./open-step.js";

/** Unlike a user's callback, the function that resolves a promise takes a thenable for its value. */
const isResolver = (callback: { name: string }) => callback.name === "" && String(callback).includes("[native code]");

/** Whether the handler has got the value of a wait for a signal. A promise that has only lost a race gives it to no code. */
export class Receipt {
  /** The wait has ended while the handler was running. */
  isReleased = false;
  #isRaced = false;
  /** All uses of the promise, except by races that it hasn't won. */
  #uses = 0;

  get isReceived(): boolean {
    return this.isReleased && (this.#uses > 0 || !this.#isRaced);
  }

  watch<T>(promise: Promise<T>): Promise<T> {
    const then: Promise<T>["then"] = (onValue, onError) => {
      let callback = onValue;
      if (typeof onValue === "function" && onError && isResolver(onValue) && isRace(new Error())) {
        this.#isRaced = true;
        // The race has read the constructor, and `then` will.
        this.#uses -= 2;
        callback = (value) => onValue(this.#offer(value) as T);
      }
      return Promise.prototype.then.call(promise, callback, onError) as Promise<never>;
    };
    // `await` doesn't call `then`, but it reads this.
    const get = () => {
      this.#uses++;
      return Promise;
    };
    return Object.defineProperties(promise, {
      // biome-ignore lint/suspicious/noThenProperty: It is a promise.
      then: { value: then, configurable: true, writable: true },
      constructor: { get, configurable: true },
    });
  }

  /** A race that is over doesn't look at what it is resolved with. */
  #offer(value: unknown): object {
    const get = () => {
      this.#uses++;
      return (resolve: (value: unknown) => void) => resolve(value);
    };
    // biome-ignore lint/suspicious/noThenProperty: It stands in for the value.
    return Object.defineProperty({}, "then", { get });
  }
}
