import process from "node:process";
import type { Turn, TurnQueue } from "./core/turn-queue.js";

/** Node runs a tick only once no promise callback is left. Elsewhere, and under fake timers, `onChange` leads to a release. */
const nextTick = process.versions.bun || process.versions.deno ? undefined : process.nextTick;

/** Resumes the branches in a `TurnQueue`. Each goes on only after all promise callbacks that the previous one has set off. */
export class Turns {
  readonly #queue: TurnQueue;
  readonly #onChange: () => void;
  #isDue = false;

  constructor(queue: TurnQueue, onChange: () => void) {
    this.#queue = queue;
    this.#onChange = onChange;
  }

  get isEmpty(): boolean {
    return this.#queue.isEmpty;
  }

  take(turn: Turn): Promise<void> {
    this.#schedule();
    return new Promise((resolve) => this.#queue.add(turn, resolve));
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
    const resume = this.#queue.next();
    if (!resume) return;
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
    this.release();
  };
}
