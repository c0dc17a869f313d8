import { setImmediate } from "node:timers";
import { afterRealTime } from "../values/time.js";
import type { Postponement } from "./core/postponement.js";
import type { Host } from "./host.js";
import type { OpenStep } from "./open-step.js";

/** The share of its time limit after which a run is late, and after which its open steps are taken to need the postponed ones. */
const LATE = 1 / 2;
const OVERDUE = 7 / 8;
/** The share after which an open step is old. It may last long, and new steps need the time beside it. */
const OLD = 1 / 6;

/** The branches whose steps a `Postponement` has left to the next run. */
export class PostponedSteps {
  readonly #host: Host;
  readonly #postponement: Postponement;
  readonly #open: ReadonlySet<OpenStep>;
  readonly #waiting: (() => void)[] = [];
  #cancelTimer: (() => void) | undefined;

  constructor(host: Host, postponement: Postponement, open: ReadonlySet<OpenStep>) {
    this.#host = host;
    this.#postponement = postponement;
    this.#open = open;
  }

  get isLate(): boolean {
    return this.#host.timeUntil(LATE) < 0 && this.#timeLeft > 0;
  }

  /** For how much longer steps may be postponed. */
  get #timeLeft(): number {
    const now = performance.now();
    const [oldest] = this.#open;
    const oldAge = this.#host.timeUntil(OLD) - this.#host.timeUntil(0);
    return Math.min(this.#host.timeUntil(OVERDUE), (oldest?.began ?? now) + oldAge - now);
  }

  /** Settles only if the step is to run after all. */
  add(): Promise<void> {
    if (this.#waiting.length === 0) this.#setTimer();
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  #setTimer(): void {
    // The oldest step may have ended by then.
    const review = () => (this.#timeLeft > 0 ? this.#setTimer() : this.#release());
    this.#cancelTimer = afterRealTime(Math.max(this.#timeLeft, 0), review);
  }

  /** The run ends in another way, so no further step is postponed. */
  start(): void {
    if (this.#host.abortReason) return;
    this.#postponement.end();
    this.#release();
  }

  #release(): void {
    if (this.#host.abortReason) return;
    this.cancelTimer();
    this.#postponement.release();
    if (this.#waiting.length === 0) return;
    for (const resolve of this.#waiting.splice(0)) resolve();
    // The run must not end before the steps are open.
    void this.#host.busy(() => new Promise((resolve) => setImmediate(resolve)));
  }

  cancelTimer(): void {
    this.#cancelTimer?.();
  }
}
