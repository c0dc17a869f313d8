import type { Cluster } from "../net/cluster.js";
import type { Exchange } from "../net/exchange.js";
import { Repeat } from "../net/operation.js";
import type { Answers } from "../net/wire.js";
import { hasCode, isDenied } from "../values/error.js";
import { messageOf } from "../values/text.js";
import { after, now } from "../values/time.js";
import { ignore } from "../values/waiting.js";
import { abandon, operationOf } from "./endings.js";
import type { HeartbeatThread } from "./heartbeat-thread.js";
import { Ledger } from "./ledger.js";

/** While a job runs for longer than this, heartbeats come as often, so that a cancel is noticed soon. */
const CHECK_INTERVAL = 1000;
const CLOSING_TIME = 3000;

export interface SessionOwner {
  readonly cluster: Cluster;
  readonly exchange: Exchange;
  readonly heartbeats: HeartbeatThread;
  readonly ttl: number;
  /** The session has ended, and its claims are lost. */
  onEnd(session: Session, reason: string, error: unknown): void;
}

/** A session at the cluster, which owns a worker's claims for as long as heartbeats reach it. */
export class Session {
  readonly token: string;
  readonly ledger = new Ledger();
  readonly #owner: SessionOwner;
  readonly #over = new AbortController();
  /** When the last heartbeat that was answered had been sent, by either thread. */
  #confirmed: number;
  #cancelExpiry = ignore;
  readonly #ticker: ReturnType<typeof setInterval>;
  #lastBeat = performance.now();
  #isBeating = false;
  #oldestFence: number | undefined;

  /** `sent`: when it was asked for. */
  constructor(owner: SessionOwner, token: string, sent: number) {
    this.token = token;
    this.#owner = owner;
    this.#confirmed = sent;
    this.#ticker = setInterval(() => this.#tick(), Math.min(owner.ttl / 4, CHECK_INTERVAL));
    this.#watchExpiry();
    owner.heartbeats.keep(owner.cluster, token, owner.ttl);
    owner.heartbeats.onAnswer = (session, age) => {
      if (session === token) this.#confirmed = Math.max(this.#confirmed, now() - age);
    };
  }

  get isLive(): boolean {
    return !this.#over.signal.aborted;
  }

  /** Gives the session up, and tells the handlers. */
  end(reason: string, error?: unknown): void {
    if (!this.isLive) return;
    void this.close();
    this.#owner.onEnd(this, reason, error);
    for (const claim of [...this.ledger.claims.values()]) claim.lose(reason);
  }

  /** Returns all claims to the board, without a failure. If no node answers, the session expires instead. */
  async close(): Promise<void> {
    this.#over.abort();
    clearInterval(this.#ticker);
    this.#cancelExpiry();
    this.#owner.heartbeats.rest();
    await this.#owner.cluster.send({ method: "DELETE", path: `/v1/sessions/${this.token}`, timeout: CLOSING_TIME }).catch(ignore);
  }

  #watchExpiry(): void {
    const rest = () => this.#confirmed + this.#owner.ttl - now();
    this.#cancelExpiry = after(Math.max(rest(), 0), () => {
      if (rest() > 0) this.#watchExpiry();
      else this.end("no heartbeat was answered in time");
    });
  }

  #tick(): void {
    const [oldest] = this.ledger.claims.keys();
    const hasLongJob = oldest !== undefined && oldest === this.#oldestFence;
    this.#oldestFence = oldest;
    // A little under a quarter, since the tick may be early.
    const interval = this.#owner.ttl / 5;
    if (this.#isBeating || !(hasLongJob || this.ledger.hasUnknown || performance.now() - this.#lastBeat >= interval)) return;
    this.#isBeating = true;
    void this.#beat(interval)
      .catch(ignore)
      .then(() => {
        this.#isBeating = false;
      });
  }

  /** Abandons at once what a claim without an answer may have got, so that the next claim can have it. */
  async recover(): Promise<void> {
    await Promise.all(await this.#beat(0));
  }

  /** Returns the abandons that it has begun, of the claims that have been unknown for `strayTime`. */
  async #beat(strayTime: number): Promise<Promise<unknown>[]> {
    const { cluster, exchange, heartbeats, ttl } = this.#owner;
    const known = [...this.ledger.claims.values()];
    const sent = now();
    const path = `/v1/sessions/${this.token}`;
    const timeout = Math.min(ttl * 0.75, 9000);
    this.#lastBeat = performance.now();
    try {
      const answer = await cluster.send<Answers["keepSession"]>({ method: "PUT", path, timeout, signal: this.#over.signal });
      if (!this.isLive) return [];
      this.#confirmed = Math.max(this.#confirmed, sent);
      heartbeats.keep(cluster, this.token, ttl);
      for (const claim of this.ledger.takeLost(known, answer.fences)) claim.lose("it was cancelled, released or ran too long");
      // If one fails, the next heartbeat names its claim again.
      return this.ledger
        .takeStrays(answer.claims ?? [], now(), strayTime)
        .map((stray) =>
          exchange.perform(operationOf(stray, abandon({ unstarted: stray.isUnstarted })), Repeat.Fenced).catch(ignore),
        );
    } catch (error) {
      if (hasCode(error, "session_expired") || isDenied(error)) this.end(messageOf(error), error);
      if (this.isLive) throw error;
      return [];
    }
  }
}
