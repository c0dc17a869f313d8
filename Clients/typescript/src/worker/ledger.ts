import { without } from "../values/maps.js";

const MAX_DISOWNED = 10_000;

/** A claim as a heartbeat names it. */
export interface ClaimName {
  readonly board: string;
  readonly uuid: string;
  readonly fence: number;
}

export interface Claim {
  readonly fence: number;
  /** Its ending has been sent, so a heartbeat that lacks it shows no loss. */
  readonly isEnding: boolean;
  lose(reason: string): void;
}

/** The claims of one session as the worker knows them, to compare with those that the cluster knows. */
export class Ledger {
  claims = new Map<number, Claim>();
  /** The fences that heartbeats name and that no answer has brought: since when, and from when they count as strays. */
  #unknown = new Map<number, { since: number; due: number }>();
  /** The requests in flight that may bring claims. */
  readonly #awaited = new Set<{ sent: number; isAlive: () => boolean }>();
  /** The fences that were given back for that reason. Their answer may still arrive. */
  readonly #disowned = new Set<number>();
  /** The highest fence whose ending has failed. A stray above it has never reached a handler. */
  #lastDoubted = 0;

  get hasUnknown(): boolean {
    return this.#unknown.size > 0;
  }

  /** Notes a request that may bring claims, until the result is called. Its answer may take long on a slow link. */
  expect(sent: number, isAlive = () => true): () => void {
    const request = { sent, isAlive };
    this.#awaited.add(request);
    return () => this.#awaited.delete(request);
  }

  /** Whether a claim that has just arrived may be worked on. */
  admits(fence: number): boolean {
    return !this.#disowned.has(fence) && !this.claims.has(fence);
  }

  /** `isDoubted`: the cluster may still have it. */
  remove(fence: number, isDoubted = false): void {
    this.claims = without(this.claims, fence);
    if (isDoubted) this.#lastDoubted = Math.max(this.#lastDoubted, fence);
  }

  /** `known`: the claims from before the heartbeat was sent. It may be older than any other. */
  takeLost(known: readonly Claim[], fences: readonly number[]): Claim[] {
    const held = new Set(fences);
    return known.filter((claim) => !held.has(claim.fence) && !claim.isEnding && this.claims.delete(claim.fence));
  }

  /** The claims to give back: they have been unknown for `timeout`, and no request in flight can bring them. */
  takeStrays(named: readonly ClaimName[], now: number, timeout: number): (ClaimName & { isUnstarted: boolean })[] {
    const unknown = named.filter(({ fence }) => !this.claims.has(fence));
    const earliest = Math.min(...[...this.#awaited].map(({ sent, isAlive }) => (isAlive() ? sent : Infinity)));
    const before = this.#unknown;
    this.#unknown = new Map();
    const strays = unknown.filter(({ fence }) => {
      const { since, due } = before.get(fence) ?? { since: now, due: Infinity };
      this.#unknown.set(fence, { since, due: Math.min(due, now + timeout) });
      return now >= Math.min(due, now + timeout) && since < earliest;
    });
    for (const { fence } of strays) this.#disowned.add(fence);
    for (const oldest of this.#disowned) {
      if (this.#disowned.size <= MAX_DISOWNED) break;
      this.#disowned.delete(oldest);
    }
    return strays.map((stray) => ({ ...stray, isUnstarted: stray.fence > this.#lastDoubted }));
  }
}
