// JavaScript doesn't tell a promise that it is in a race, as in `Promise.race([run.step(…), timer])`. These classes watch the
// promises that a handler gets, and read the stack of each call of `then`.

/** `caller` was made in a call of `then`. `Promise.all` subscribes just as a race does; only the frame tells them apart. */
const isRace = (caller: Error): boolean => /\bat (\w+\.)?(race|any)\b/.test(String(caller.stack).split("\n")[2] ?? "");

/** Unlike a user's callback, the function that resolves a promise takes a thenable for its value. */
const isResolver = (callback: { name: string }) => callback.name === "" && String(callback).includes("[native code]");

/** Guesses whether the handler has raced a step, and so may no longer need it. */
export class StepRaces {
  /** The callers of `then`. A stack is formatted only when it is read. */
  readonly #subscribers: Error[] = [];
  /** Told when the step enters a race. */
  onRace: (() => void) | undefined;

  get isRaced(): boolean {
    return this.#subscribers.some(isRace);
  }

  /** `await` doesn't call `then`, so it costs nothing more. */
  watch<T>(promise: Promise<T>): Promise<T> {
    const then: Promise<T>["then"] = (onValue, onError) => {
      if (onValue && onError) this.#subscribers.push(new Error());
      if (this.onRace && this.isRaced) this.onRace();
      return Promise.prototype.then.call(promise, onValue, onError) as Promise<never>;
    };
    // biome-ignore lint/suspicious/noThenProperty: It is a promise.
    return Object.defineProperty(promise, "then", { value: then, configurable: true, writable: true });
  }
}

/** Guesses whether a wait for a signal has only lost races, and so has given its value to no code. */
export class WaitRaces {
  #isRaced = false;
  /** All uses of the promise, except by races that it hasn't won. */
  #uses = 0;

  get hasOnlyLost(): boolean {
    return this.#isRaced && this.#uses <= 0;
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
