import { afterRealTime } from "../values/time.js";
import { ignore } from "../values/waiting.js";
import type { Journal } from "./core/journal.js";
import { batches, MAX_AT_ONCE, type NewStep, recordMembers, type Suspend } from "./core/steps.js";
import type { Host } from "./host.js";
import type { Plan } from "./planner.js";
import type { Recorder } from "./recorder.js";

/** The pauses between two reads of the pending steps. */
const FIRST_PAUSE = 20;
const MAX_PAUSE = 1000;
/** Even sleeps are read this often, in case this machine's clock is slow. */
const MAX_SLEEP = 10_000;

/** The waits that aren't over. They either end while other branches work, or the job is suspended for them. */
export class Parking {
  readonly #host: Host;
  readonly #journal: Journal;
  readonly #recorder: Recorder;
  /** With what to call when each is over. */
  readonly #parked = new Map<Plan, () => void>();
  /** A wait has begun since the last call of `attend`. */
  #hasNew = false;
  #isAsking = false;
  #pause = FIRST_PAUSE;
  #cancelTimer: (() => void) | undefined;

  constructor(host: Host, journal: Journal, recorder: Recorder) {
    this.#host = host;
    this.#journal = journal;
    this.#recorder = recorder;
  }

  get isEmpty(): boolean {
    return this.#parked.size === 0;
  }

  add(plan: Plan, onOver: () => void): void {
    this.#parked.set(plan, onOver);
    this.#hasNew = true;
  }

  /** The journal has changed. */
  review(): void {
    for (const [plan, onOver] of this.#parked) {
      if (plan.missing.length > 0) plan.missing = plan.missing.filter(({ name }) => !this.#journal.steps.has(name));
      if (!plan.names.every((name) => this.#journal.isSettled(name))) continue;
      this.#parked.delete(plan);
      onOver();
    }
  }

  /** Other work keeps the claim. It records the new waits, so that their clocks and children run, and polls them. */
  attend(): void {
    if (this.#isAsking || this.#host.abortReason) return;
    if (this.#hasNew) {
      this.#hasNew = false;
      this.#pause = FIRST_PAUSE;
      this.#host.heldUp();
      this.stop();
      if (this.#missing.length > 0) this.#ask();
    }
    if (!this.#isAsking && this.#recorder.canRead) this.#cancelTimer ??= afterRealTime(this.#nextPause(), () => this.#ask());
  }

  stop(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
  }

  /** The ending that suspends the job. It first records whatever doesn't fit into that. */
  async ending(): Promise<Suspend> {
    const all = batches(this.#missing);
    const steps = all.pop() ?? [];
    for (const batch of all) {
      try {
        await this.#host.write("record", recordMembers(batch, this.#host.claimed.board));
      } catch {
        // The ending meets the same refusal, and the worker knows what to do about that.
        return { action: "record", steps: batch, names: batch.slice(-1).map((step) => step.name), needsAll: true };
      }
    }
    const pending = ({ names }: Plan) => names.filter((name) => !this.#journal.isSettled(name));
    const plans = [...this.#parked.keys()];
    const [only, second] = plans;
    if (only && !second && only.kind !== "race")
      return { action: "record", steps, names: pending(only).slice(-MAX_AT_ONCE), needsAll: true };
    // Each can go on alone, but not before its last step is settled. If they are too many, some children are left out.
    plans.sort((a, b) => Number(a.kind === "children") - Number(b.kind === "children"));
    const names = plans.flatMap((plan) => pending(plan).slice(plan.kind === "race" ? 0 : -1));
    return { action: "record", steps, names: names.slice(0, MAX_AT_ONCE), needsAll: false };
  }

  get #missing(): NewStep[] {
    return [...this.#parked.keys()].flatMap((plan) => plan.missing);
  }

  #nextPause(): number {
    const pause = this.#pause;
    this.#pause = Math.min(2 * pause, MAX_PAUSE);
    let next = this.#missing.length > 0 ? MAX_PAUSE : MAX_SLEEP;
    for (const name of this.#journal.pending) {
      const { kind, until, due = until ? Date.parse(until) : Infinity } = this.#journal.recorded(name);
      const rest = due - Date.now();
      if (rest > 0) next = Math.min(next, rest);
      else if (next > pause) next = pause;
      if (kind !== "sleep") next = Math.min(next, pause);
      // The cluster ends it a little after this clock.
      if (rest > 0 && rest === next) this.#pause = FIRST_PAUSE;
    }
    return next;
  }

  /** The ending has to deal with a refusal that lasts. */
  #ask(): void {
    this.stop();
    if (this.#host.isPastHandler || this.#host.abortReason) return;
    const ask = async () => {
      const all = batches(this.#missing);
      for (const batch of all) await this.#recorder.record(batch).catch(ignore);
      if (all.length === 0 || this.#missing.length > 0) await this.#recorder.refresh();
      this.#isAsking = false;
    };
    this.#isAsking = true;
    void this.#host.busy(ask);
  }
}
