import process from "node:process";
import type { Turn, TurnQueue } from "./core/turn-queue.js";

/** Node runs a tick only once no promise callback is left. Elsewhere, and under fake timers, `onChange` leads to a release. */
const nextTick = process.versions.bun || process.versions.deno ? undefined : process.nextTick;

/** Elsewhere a tick may come earlier. A branch then forgets its position too soon, which can only hold its job. */
const anyTick = process.nextTick;

/** Resumes the branches in a `TurnQueue`. Each goes on only after all promise callbacks that the previous one has set off. */
export class Turns {
  readonly #queue: TurnQueue;
  readonly #onChange: () => void;
  readonly #hasPositions: boolean;
  #releases = 0;
  #isDue = false;

  /** `hasPositions`: the job has unrecorded errors, so it matters how far each branch has come. */
  constructor(queue: TurnQueue, hasPositions: boolean, onChange: () => void) {
    this.#queue = queue;
    this.#hasPositions = hasPositions;
    this.#onChange = onChange;
  }

  get isEmpty(): boolean {
    return this.#queue.isEmpty;
  }

  take(turn: Turn): Promise<void> {
    this.#schedule();
    return new Promise((resolve) => this.#queue.add(turn, resolve));
  }

  /**
   * Lets the branch that awaits `outcome` go on from its present position. Promises don't show their branch, so a position
   * lasts only for the promise callbacks that an outcome sets off. After other I/O or a timer, a branch is at the start.
   */
  carry<T>(outcome: Promise<T>): Promise<T> {
    if (!this.#hasPositions) return outcome;
    const { position } = this.#queue;
    const restore = () => {
      this.#queue.position = Math.max(this.#queue.position, position);
      this.#forgetSoon();
    };
    outcome.then(restore, restore);
    return outcome;
  }

  /** To be called from a promise callback. The next turn's tick may come first, and its position must stay. */
  #forgetSoon(): void {
    const releases = this.#releases;
    anyTick(() => {
      if (releases === this.#releases) this.#queue.position = -Infinity;
    });
  }

  /** Takes each turn that a question needs, and gives its answer. */
  async through<Answer>(question: Generator<Turn, Answer>): Promise<Answer> {
    for (let next = question.next(); ; next = question.next()) {
      if (next.done) return next.value;
      await this.take(next.value);
    }
  }

  /** Lets nothing overtake an outcome that needs a request first. */
  hold(until: Promise<unknown>): void {
    const end = () => {
      this.#queue.holds--;
      this.#schedule();
    };
    this.#queue.holds++;
    until.then(end, end);
  }

  /** To be called only while the handler is idle. */
  release(): void {
    this.#releases++;
    this.#queue.position = -Infinity;
    const resume = this.#queue.next();
    if (!resume) return;
    if (this.#hasPositions) void Promise.resolve().then(() => this.#forgetSoon());
    resume();
    if (this.#queue.isEmpty) this.#onChange();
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
    // Another branch's tick may run with this one, so such a turn is left to the event loop.
    if (!this.#queue.isNextAlone) this.release();
  };
}
