import { setImmediate } from "node:timers";
import { afterRealTime } from "../values/time.js";
import type { Postponement } from "./core/postponement.js";
import type { Host } from "./host.js";

/** The share of its time limit after which a run is late, and after which its open steps are taken to need the postponed ones. */
const LATE = 1 / 2;
const OVERDUE = 7 / 8;

/** The branches whose steps a `Postponement` has left to the next run. */
export class PostponedSteps {
  readonly #host: Host;
  readonly #postponement: Postponement;
  readonly #waiting: (() => void)[] = [];
  #cancelTimer: (() => void) | undefined;

  constructor(host: Host, postponement: Postponement) {
    this.#host = host;
    this.#postponement = postponement;
  }

  get isLate(): boolean {
    return this.#host.timeUntil(LATE) < 0 && this.#host.timeUntil(OVERDUE) > 0;
  }

  /** Settles only if the step is to run after all. */
  add(): Promise<void> {
    this.#cancelTimer ??= afterRealTime(Math.max(this.#host.timeUntil(OVERDUE), 0), () => this.start());
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** The run can't be suspended in time, or ends in another way. */
  start(): void {
    if (this.#host.abortReason) return;
    this.#postponement.end();
    if (this.#waiting.length === 0) return;
    for (const resolve of this.#waiting.splice(0)) resolve();
    // The run must not end before the steps are open.
    void this.#host.busy(() => new Promise((resolve) => setImmediate(resolve)));
  }

  cancelTimer(): void {
    this.#cancelTimer?.();
  }
}
