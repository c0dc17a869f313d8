// The sessions in which a busy client numbers its exchanges. They cost the cluster less than an idempotency key for each.

/** A client is busy after this many exchanges with an effect and without a session, within `WINDOW`. */
const BUSY = 16;
const WINDOW = 60_000;
/** A client that was refused a session asks again after this long. */
const COOLDOWN = 60_000;
/** How long a new session is used unless it has an effect: half of what the cluster gives it. */
const TRIAL = 30_000;
const MAX_SESSIONS = 4;

/** It carries one exchange at a time, so each number acknowledges all before it. */
export interface Sequence {
  readonly token: string;
  readonly ttl: number;
  /** Well before it ends at the cluster, where a retry could no longer be recognised. */
  usableUntil: number;
  number: number;
}

export class Numbering {
  readonly #idle: Sequence[] = [];
  #open = 0;
  #count = 0;
  #countedSince = -Infinity;
  #refusedUntil = -Infinity;

  /** A session for the caller alone, until it gives it back or drops it. */
  take(now: number): Sequence | undefined {
    for (let sequence = this.#idle.pop(); sequence; sequence = this.#idle.pop()) {
      if (sequence.usableUntil > now) return sequence;
      this.drop();
    }
    return undefined;
  }

  release(sequence: Sequence): void {
    this.#idle.push(sequence);
  }

  drop(): void {
    this.#open--;
  }

  hadEffect(sequence: Sequence | undefined, sent: number): void {
    if (sequence) sequence.usableUntil = sent + sequence.ttl / 2;
    else if (sent <= this.#countedSince + WINDOW) this.#count++;
    else {
      this.#count = 1;
      this.#countedSince = sent;
    }
  }

  isRefused(now: number): boolean {
    return now < this.#refusedUntil;
  }

  /** True for only one of several callers, which must then call `opened` or `notOpened`. */
  shouldOpen(now: number, isNeeded: boolean): boolean {
    const isBusy = this.#count >= BUSY && now < this.#countedSince + WINDOW;
    if (!(isBusy || isNeeded) || this.isRefused(now) || this.#open >= MAX_SESSIONS) return false;
    this.#count = 0;
    this.#open++;
    return true;
  }

  opened(token: string, ttl: number, sent: number): Sequence {
    return { token, ttl, usableUntil: sent + TRIAL, number: 0 };
  }

  notOpened(now: number, wasRefused: boolean): void {
    this.drop();
    if (wasRefused) this.#refusedUntil = now + COOLDOWN;
  }
}
