import process from "node:process";

/** Node runs a tick only once no promise callback is left. Elsewhere, and under fake timers, `onChange` leads to a release. */
const nextTick = process.versions.bun || process.versions.deno ? undefined : process.nextTick;

/**
 * Gives a handler the outcomes that it has asked for, in the order in which the cluster has settled them. Each gets its turn
 * only after all that the previous one has set off, so that `Promise.race` and `Promise.all` end alike in every run.
 */
export class Turns {
  /** The order of the latest step of an earlier run that has had its turn. */
  reached = -Infinity;
  /** The next is last. */
  readonly #queue: { order: number; isReplay: boolean; resolve: () => void }[] = [];
  readonly #onChange: () => void;
  #holds = 0;
  #isDue = false;

  constructor(onChange: () => void) {
    this.#onChange = onChange;
  }

  get isEmpty(): boolean {
    return this.#queue.length === 0;
  }

  /** `isReplay`: the step came with the claim. A new one doesn't show how far earlier runs had got. */
  take(order: number, isReplay = false): Promise<void> {
    let low = 0;
    let high = this.#queue.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#queue[middle]?.order as number) > order) low = middle + 1;
      else high = middle;
    }
    this.#schedule();
    return new Promise((resolve) => this.#queue.splice(low, 0, { order, isReplay, resolve }));
  }

  /** Lets nothing overtake an outcome that needs a request first. */
  hold(until: Promise<unknown>): void {
    const end = () => {
      this.#holds--;
      this.#schedule();
    };
    this.#holds++;
    until.then(end, end);
  }

  /** To be called only while the handler is idle. */
  release(): void {
    const next = this.#holds === 0 ? this.#queue.pop() : undefined;
    if (!next) return;
    if (next.isReplay) this.reached = Math.max(this.reached, next.order);
    next.resolve();
    if (this.isEmpty) this.#onChange();
    else this.#schedule();
  }

  /** A replay doesn't wait for the event loop, where a timer that it is raced against could overtake it. */
  #schedule(): void {
    this.#onChange();
    if (this.#isDue || !nextTick) return;
    this.#isDue = true;
    void Promise.resolve().then(() => nextTick(this.#tick));
  }

  readonly #tick = (): void => {
    this.#isDue = false;
    this.release();
  };
}
