import { after } from "./time.js";

export function ignore(): void {}

/** For a promise that its receiver may never await. */
export function handled<T>(promise: Promise<T>): Promise<T> {
  promise.catch(ignore);
  return promise;
}

const listeners = new WeakMap<AbortSignal, Set<() => void>>();

function notify(this: AbortSignal): void {
  for (const action of listeners.get(this) ?? []) action();
}

/** Returns a function that stops listening. A signal gets one listener for all calls, since Node warns of more than ten. */
export function onAbort(signal: AbortSignal | undefined, action: () => void): () => void {
  if (!signal) return ignore;
  const actions = listeners.get(signal) ?? new Set();
  if (actions.size === 0) {
    listeners.set(signal, actions);
    signal.addEventListener("abort", notify);
  }
  actions.add(action);
  return () => {
    if (actions.delete(action) && actions.size === 0) signal.removeEventListener("abort", notify);
  };
}

/** Stops waiting when the signal is aborted. The work goes on, unless `cancel` ends it. */
export function abortable<T>(promise: Promise<T>, signal: AbortSignal | undefined, cancel = ignore): Promise<T> {
  if (!signal) return promise;
  return new Promise((resolve, reject) => {
    const abort = () => {
      cancel();
      reject(signal.reason);
    };
    promise.then(resolve, reject).finally(onAbort(signal, abort));
    if (signal.aborted) abort();
  });
}

export function pause(milliseconds: number, signal?: AbortSignal): Promise<void> {
  let cancel = ignore;
  const over = new Promise<void>((resolve) => {
    const clear = after(milliseconds, resolve);
    cancel = () => {
      clear();
      resolve();
    };
  });
  return abortable(over, signal, cancel);
}

/** Lets a limited number of calls run at once, and the others in their turn. */
export class Semaphore {
  readonly #places: number;
  #free: number;
  readonly #waiting = new Set<() => void>();
  /** A new iterator for each turn would pass all the deleted entries again, which takes quadratic time. */
  readonly #turns = this.#waiting.values();

  constructor(places: number) {
    this.#places = places;
    this.#free = places;
  }

  /** Most places are taken, so a call should give its own up soon. */
  get isCrowded(): boolean {
    return this.#free < this.#places / 4;
  }

  async pass<T>(signal: AbortSignal | undefined, call: () => Promise<T>): Promise<T> {
    signal?.throwIfAborted();
    if (this.#free > 0) this.#free--;
    else await this.#turn(signal);
    try {
      return await call();
    } finally {
      if (this.#waiting.size > 0) this.#turns.next().value?.();
      else this.#free++;
    }
  }

  #turn(signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve, reject) => {
      const leave = () => {
        this.#waiting.delete(leave);
        stopListening();
        if (signal?.aborted) reject(signal.reason);
        else resolve();
      };
      const stopListening = onAbort(signal, leave);
      this.#waiting.add(leave);
    });
  }
}
