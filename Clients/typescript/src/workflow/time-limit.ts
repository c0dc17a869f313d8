import { afterRealTime } from "../values/time.js";

/** A task's `timeout`. A run starts it again at each step, and leaves it out while steps are open. */
export class TimeLimit {
  cancel: () => void;
  readonly #length: number;
  readonly #onOver: () => void;
  #start = performance.now();
  #pauses = 0;

  constructor(length: number, onOver: () => void) {
    this.#length = length;
    this.#onOver = onOver;
    this.cancel = afterRealTime(length, () => this.#review());
  }

  restart(): void {
    this.#start = performance.now();
  }

  pause(): void {
    this.#pauses++;
  }

  resume(): void {
    this.#pauses--;
    this.restart();
  }

  #review(): void {
    const rest = this.#pauses > 0 ? this.#length : this.#start + this.#length - performance.now();
    if (rest > 0) this.cancel = afterRealTime(rest, () => this.#review());
    else this.#onOver();
  }
}
