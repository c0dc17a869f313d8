import { hasCode, isTransient, type JobboardError } from "../../values/error.js";
import { messageOf } from "../../values/text.js";
import type { Actions, ClaimRequest, CoreSettings, Work } from "./actions.js";

/** The longest wait of a claim. A silent node is noticed only after that. */
const SLICE = 600;
/** With `untilIdle`, that of a claim beside running jobs, since the idle time can only start with the next. */
const BUSY_SLICE = 50;
/** This many overdue claims stay open beside the current one. */
const MAX_OVERDUE = 12;
/** On slow disks a claim needs far more than its slice, so some get more time. All would fill the places of the overdue. */
const MAX_WITH_OVERTIME = 4;
const OVERTIME = 10_000;
/** After this long without an error, the next one counts as the first. */
const BACKOFF_RESET = 20_000;
const FIRST_BACKOFF = 20;
const MAX_BACKOFF = 2000;

const WITHOUT_WAIT = { wait: undefined, recovers: false, mayBeOverdue: false, overtime: 0 };

const slotsOf = (claim: ClaimRequest): number => (claim.fills === undefined ? claim.count : 1);

interface InFlight {
  readonly session: number;
  /** It was sent after `untilIdle` had passed, without any job, and none has come or ended since: it sees all follow-ups. */
  isLast: boolean;
  isOverdue: boolean;
}

/** When a worker opens a session, how it claims in it, and how it backs off. */
export class Claims<W extends Work> {
  /** The number of the open session, if there is one. */
  session: number | undefined;
  /** How many jobs the claims in flight may bring, except for the overdue. */
  expected = 0;
  /** How many slots those may take. */
  expectedSlots = 0;
  /** A claim has been answered, so the settings are right. */
  hasStarted = false;
  /** When the pause after an error ends. */
  resumesAt: number;
  readonly #untilIdle: number | undefined;
  readonly #actions: Actions<W>;
  readonly #inFlight = new Map<ClaimRequest, InFlight>();
  #sessions = 0;
  #isConnecting = false;
  #resumedAt = 0;
  #failures = 0;
  /** The last claim got fewer jobs than it asked for, so the next one should wait. */
  #isDry = false;
  /** The one that waits at a node and is not overdue. */
  #waiting: ClaimRequest | undefined;
  #idleSince: number | undefined;
  #overdue = 0;
  #withOvertime = 0;
  /** Waiting claims have no key, so the jobs of a lost answer are found only by a heartbeat. */
  #mayHaveStrays = false;

  constructor(settings: CoreSettings, actions: Actions<W>, now: number) {
    this.#untilIdle = settings.untilIdle;
    this.#actions = actions;
    this.resumesAt = now;
  }

  /** Ends a pause that is over, and asks for a session if there is none. Returns whether it can claim. */
  prepare(now: number): boolean {
    if (this.#isConnecting || (this.#isPaused && now < this.resumesAt)) return false;
    if (this.#isPaused || this.session === undefined) this.#resumedAt = now;
    this.resumesAt = Infinity;
    if (this.session !== undefined) return true;
    this.#isConnecting = true;
    this.#actions.add({ kind: "connect" });
    return false;
  }

  connected(): void {
    this.#isConnecting = false;
    this.session = ++this.#sessions;
  }

  /** Pauses. Returns false if the error won't pass. */
  backOff(error: unknown, now: number): boolean {
    this.#isConnecting = false;
    if (!this.#mayPass(error)) return false;
    this.#actions.warnOfOutage(`can't claim jobs, retrying: ${messageOf(error)}`, now);
    this.#failures = now - this.#resumedAt > BACKOFF_RESET ? 0 : this.#failures + 1;
    this.resumesAt = now + Math.min(MAX_BACKOFF, FIRST_BACKOFF * 2 ** this.#failures) * (1 - this.#actions.jitter() / 2);
    return true;
  }

  /** A claim travels with the endings if there are any, and otherwise waits if jobs are scarce, up to `maxWait`. */
  send(count: number, names: ClaimRequest["names"], hasEndings: boolean, hasJobs: boolean, maxWait: number, now: number): void {
    const waits = this.#isDry && !hasEndings;
    if (this.session === undefined || (waits && this.#waiting)) return;
    const isIdle = !hasJobs && this.expected === 0 && !this.#isInDoubt;
    if (isIdle) this.#idleSince ??= now;
    const idleLeft = (this.#idleSince ?? Infinity) + (this.#untilIdle ?? Infinity) - now;
    const longest = this.#untilIdle !== undefined && !isIdle ? BUSY_SLICE : idleLeft;
    const claim = waits ? this.#waitingClaim(count, names, Math.min(longest, maxWait)) : { count, names, ...WITHOUT_WAIT };
    this.#begin(claim, isIdle && idleLeft <= 0);
  }

  /** Asks for more jobs of a batch that is being gathered. */
  fill(name: string, count: number): void {
    this.#begin({ count, names: [name], fills: name, ...WITHOUT_WAIT }, false);
  }

  /** No claim in flight can show any more that the worker is idle. */
  mayMissFollowUps(): void {
    for (const state of this.#inFlight.values()) state.isLast = false;
  }

  /** The next claim may begin, though this one may still bring jobs. */
  overdue(claim: ClaimRequest): void {
    const state = this.#inFlight.get(claim);
    if (!state || state.isOverdue) return;
    state.isOverdue = true;
    this.#mayHaveStrays = true;
    this.#overdue++;
    this.#release(claim);
  }

  /** Returns whether its session is still open, and whether it has shown that there is nothing left to do. */
  answered(claim: ClaimRequest, jobs: number, wasRepeated: boolean): { isLive: boolean; isIdle: boolean } {
    const { session, isLast, isOverdue } = this.#end(claim, wasRepeated);
    this.hasStarted = true;
    if (claim.fills === undefined) this.#isDry = jobs < claim.count;
    if (jobs > 0) {
      this.#idleSince = undefined;
      this.mayMissFollowUps();
    }
    return { isLive: session === this.session, isIdle: isLast && jobs === 0 && !isOverdue && !this.#isInDoubt };
  }

  /** Returns whether the error calls for `backOff`. */
  failed(claim: ClaimRequest, error: unknown, wasRepeated: boolean): boolean {
    const { isOverdue } = this.#end(claim, wasRepeated);
    this.#mayHaveStrays ||= isOverdue || claim.recovers;
    return !(isOverdue || this.#isPaused || this.#isConnecting || hasCode(error, "session_expired"));
  }

  get #isPaused(): boolean {
    return this.resumesAt !== Infinity;
  }

  /** An earlier claim may have got jobs that have not arrived. */
  get #isInDoubt(): boolean {
    return this.#overdue > 0 || this.#mayHaveStrays || this.#waiting?.recovers === true;
  }

  #waitingClaim(count: number, names: ClaimRequest["names"], longest: number): ClaimRequest {
    const recovers = this.#mayHaveStrays;
    // After a loss it doesn't wait, so that another silent node is noticed sooner.
    const wait = recovers ? 0 : Math.max(Math.min(SLICE, longest), 0);
    const mayBeOverdue = this.#overdue < MAX_OVERDUE;
    const overtime = mayBeOverdue && this.#withOvertime < MAX_WITH_OVERTIME ? OVERTIME : 0;
    if (overtime) this.#withOvertime++;
    this.#mayHaveStrays = false;
    this.#waiting = { count, names, wait, recovers, mayBeOverdue, overtime };
    return this.#waiting;
  }

  #begin(claim: ClaimRequest, isLast: boolean): void {
    this.expected += claim.count;
    this.expectedSlots += slotsOf(claim);
    this.#inFlight.set(claim, { session: this.session as number, isLast, isOverdue: false });
    this.#actions.add({ kind: "claim", claim });
  }

  #release(claim: ClaimRequest): void {
    this.expected -= claim.count;
    this.expectedSlots -= slotsOf(claim);
    if (claim === this.#waiting) this.#waiting = undefined;
  }

  #end(claim: ClaimRequest, wasRepeated: boolean): InFlight {
    const state = this.#inFlight.get(claim) as InFlight;
    this.#inFlight.delete(claim);
    if (state.isOverdue) this.#overdue--;
    else this.#release(claim);
    if (claim.overtime) this.#withOvertime--;
    this.#mayHaveStrays ||= wasRepeated;
    return state;
  }

  /** A certificate may be renewed. At the start, a bad one means a wrong setting. */
  #mayPass(error: unknown): boolean {
    if (!isTransient(error)) return false;
    return this.hasStarted || ((error as JobboardError).details.reason !== "certificate" && this.#untilIdle === undefined);
  }
}
