import { setImmediate } from "node:timers";
import { afterRealTime } from "../values/time.js";
import type { Host } from "./host.js";
import type { Turns } from "./turns.js";

/** How long a branch may await something other than a step before its job is held for the steps that it hasn't asked for. */
const BRANCH_GRACE = 2000;

/** Finds the moments at which no branch of a run is going on. */
export class Idling {
  readonly #host: Host;
  readonly #turns: Turns;
  readonly #onIdle: (hasWaited: boolean) => void;
  /** Changes whenever a branch shows that it is going on. */
  #activity = 0;
  #isConsidering = false;
  #cancelTimer: (() => void) | undefined;

  constructor(host: Host, turns: Turns, onIdle: (hasWaited: boolean) => void) {
    this.#host = host;
    this.#turns = turns;
    this.#onIdle = onIdle;
  }

  consider(hasWaited = false): void {
    const seen = ++this.#activity;
    this.cancelTimer();
    if (this.#isConsidering) return;
    this.#isConsidering = true;
    setImmediate(() => {
      this.#isConsidering = false;
      if (!this.#turns.isEmpty) this.#turns.release();
      else if (seen !== this.#activity) this.consider();
      else this.#onIdle(hasWaited);
    });
  }

  /** Gives slow branches time. That counts towards the task's timeout. */
  wait(): void {
    const time = Math.min(BRANCH_GRACE, (this.#host.rules.timeout || Infinity) / 4);
    this.#cancelTimer = afterRealTime(time, () => this.consider(true));
  }

  cancelTimer(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
  }
}
