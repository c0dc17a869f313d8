import { members } from "../values/json.js";
import { afterRealTime } from "../values/time.js";
import { abortable, ignore } from "../values/waiting.js";
import type { Plan } from "./core/planner.js";
import type { Replay } from "./core/replay.js";
import { stepsBehind } from "./core/step-errors.js";
import { batches, type Continue, type Hold, MAX_AT_ONCE, type NewStep, recordMembers, type Suspend } from "./core/steps.js";
import type { Fate, Host } from "./host.js";
import type { Recorder } from "./recorder.js";

/** The pauses between two reads of the pending steps. */
const FIRST_PAUSE = 20;
const MAX_PAUSE = 1000;
/** Even sleeps are read this often, in case this machine's clock is slow. */
const MAX_SLEEP = 10_000;

/** The branches that wait. While other branches work, it records their waits and polls the cluster for their ends. */
export class Parking {
  readonly #host: Host;
  readonly #replay: Replay;
  readonly #recorder: Recorder;
  /** What to call when each wait is over. */
  readonly #parked = new Map<Plan, () => void>();
  /** A wait has begun since the last call of `attend`. */
  #hasNew = false;
  #isAsking = false;
  #innerWaits = 0;
  #pause = FIRST_PAUSE;
  #cancelTimer: (() => void) | undefined;

  constructor(host: Host, replay: Replay, recorder: Recorder) {
    this.#host = host;
    this.#replay = replay;
    this.#recorder = recorder;
  }

  add(plan: Plan, onOver: () => void): void {
    this.#parked.set(plan, onOver);
    this.#hasNew = true;
  }

  /** Waits for the next attempt of a step inside another. */
  async insideStep(over: Promise<unknown>, signal: AbortSignal): Promise<void> {
    this.#innerWaits++;
    try {
      await abortable(over, signal);
    } finally {
      this.#innerWaits--;
    }
  }

  /** Whether an open step may need a wait to end. The run's ending waits for that step, so polling outlasts the handler. */
  get holdsUpStep(): boolean {
    return this.#innerWaits > 0 && this.#host.isBusy;
  }

  /** The journal has changed. */
  review(): void {
    for (const plan of this.#replay.takeEnded()) {
      this.#parked.get(plan)?.();
      this.#parked.delete(plan);
    }
  }

  /** Other work keeps the claim. This records the new waits, so that their clocks and children run, and polls them. */
  attend(): void {
    if (this.#isAsking || this.#host.abortReason) return;
    if (this.#hasNew) {
      this.#hasNew = false;
      this.#pause = FIRST_PAUSE;
      this.stop();
      if (this.#missing.length > 0) this.#ask();
    }
    if (this.#isAsking) return;
    if (this.#recorder.canRead) this.#cancelTimer ??= afterRealTime(this.#nextPause(), () => this.#ask());
    else if (this.holdsUpStep) this.#host.fail(new Error("it can't read its steps to learn when an inner step's backoff ends"));
  }

  stop(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
  }

  /** The ending of a run that was left at its waits or at `continueWith`, or is held. Undefined if it was cut short. */
  async ending(): Promise<Suspend | Continue | Hold | undefined> {
    if (this.#replay.continuation && !this.#replay.isCutShort) this.#replay.returned();
    const { hold, isCutShort } = this.#replay;
    if (hold === undefined && !isCutShort) return this.#replay.continuation ?? (await this.#suspension());
    await this.#recordAttempts();
    return hold === undefined ? undefined : { action: "hold", reason: hold, steps: [] };
  }

  /** What precedes the ending of a handler that has returned, or has thrown `error`. It may give a hold to send instead. */
  async prepare(fate: Fate, error: unknown): Promise<Hold | undefined> {
    // A wait that the handler has left behind may have taken a signal since.
    if (fate === "result" && this.#replay.journal.unread.some(({ state }) => state === "pending")) await this.#recorder.refresh();
    const reason = fate === "result" ? this.#replay.returned() : undefined;
    if (fate !== "result" || reason) await this.#recordAttempts();
    else await this.#returnUnread();
    // A restore repeats the failed steps that have made the handler throw.
    const unhandled = fate === "failure" ? stepsBehind(error).slice(0, MAX_AT_ONCE) : [];
    if (unhandled.length > 0) await this.#host.write("record", members({ unhandled }), false).catch(ignore);
    return reason === undefined ? undefined : { action: "hold", reason, steps: [] };
  }

  /** Puts the signals that the handler hasn't got back into the inbox, from where a successor can get them. */
  async #returnUnread(): Promise<void> {
    const { steps, unreadAtEnd: waits } = this.#replay.journal;
    if (waits.length === 0) return;
    try {
      await this.#host.write("record", members({ unread: waits.map(({ name }) => name) }));
    } catch {
      // A cluster of format 6 refuses it. Otherwise the claim is over.
      return;
    }
    for (const wait of waits) steps.set(wait.name, { ...wait, state: "reopened" });
  }

  /** A failed attempt counts, even if the job isn't suspended for it. */
  async #recordAttempts(): Promise<void> {
    for (const batch of batches(this.#replay.attempts.missing)) await this.#recorder.record(batch).catch(ignore);
  }

  /** The ending that suspends the job. It first records whatever doesn't fit into that. */
  async #suspension(): Promise<Suspend> {
    const suspension = this.#replay.suspension();
    let next = suspension.next();
    while (!next.done) {
      const writing = this.#host.write("record", recordMembers(next.value, this.#host.claimed.board));
      next = suspension.next(await writing.then(() => true).catch(() => false));
    }
    return next.value;
  }

  /** The waits and calls that the handler has left behind must not begin. */
  get #missing(): NewStep[] {
    const isLeft = this.#host.isPastHandler || this.#replay.next !== undefined;
    return isLeft ? this.#replay.attempts.missing : this.#replay.missing;
  }

  #nextPause(): number {
    const pause = this.#pause;
    this.#pause = Math.min(2 * pause, MAX_PAUSE);
    let next = this.#missing.length > 0 ? MAX_PAUSE : MAX_SLEEP;
    for (const name of this.#replay.journal.pending) {
      const { kind, until, due = until ? Date.parse(until) : Infinity } = this.#replay.journal.recorded(name);
      const rest = due - Date.now();
      if (rest > 0) next = Math.min(next, rest);
      else if (next > pause) next = pause;
      if (kind !== "sleep") next = Math.min(next, pause);
      // The cluster ends the wait a little after this clock.
      if (rest > 0 && rest === next) this.#pause = FIRST_PAUSE;
    }
    return next;
  }

  /** The ending has to deal with a refusal that lasts. */
  #ask(): void {
    this.stop();
    if ((this.#host.isPastHandler && !this.holdsUpStep) || this.#host.abortReason) return;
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
