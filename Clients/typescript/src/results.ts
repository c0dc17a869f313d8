import { type Request, WAIT_SLICE } from "./net/cluster.js";
import type { Answers, WireJob } from "./net/wire.js";
import { after, now } from "./values/time.js";
import { abortable, ignore, pause } from "./values/waiting.js";

/** This many waits have a connection each. Further ones share one that watches their board's events. */
const MAX_WAITS = 32;
const MAX_WATCHES = 16;
/** A shared wait reads its job this often, in case the events are late. */
const RECHECK_TIME = 10_000;
/** It reads it this often if it can't watch events. */
const POLL_TIME = 1000;

type Send = <Answer>(request: Request) => Promise<Answer>;

/** Follows the jobs that end on one board, for as long as any is awaited. */
class Watch {
  /** Settles once no later event can be missed. */
  readonly begun: Promise<void>;
  readonly waiters = new Map<string, Set<() => void>>();
  /** It is aborted at any error, such as a token that may not read events. The waits then poll, and meet their own errors. */
  readonly over = new AbortController();

  constructor(send: Send, board: string) {
    const path = `/v1/boards/${board}/events`;
    const read = (from: string | undefined) => {
      const query = { from, kinds: "CONSUMED,TRASHED,PURGED,REPLACED", limit: 1000 };
      const wait = from === undefined ? 0 : WAIT_SLICE;
      return send<Answers["watchEvents"]>({ method: "GET", path, query, wait, signal: this.over.signal });
    };
    const first = read(undefined);
    this.begun = first.then(ignore, ignore);
    const follow = async () => {
      for (let page = await first; ; page = await read(page.cursor)) {
        for (const { uuid } of page.events) if (uuid) this.#wake(uuid);
      }
    };
    follow().catch(() => {
      this.over.abort();
      for (const uuid of this.waiters.keys()) this.#wake(uuid);
    });
  }

  #wake(uuid: string): void {
    for (const wake of this.waiters.get(uuid) ?? []) wake();
  }
}

/** Waits for the ends of any number of jobs, on a limited number of connections. */
export class Results {
  readonly #send: Send;
  readonly #watches = new Map<string, Watch>();
  #direct = 0;

  constructor(send: Send) {
    this.#send = send;
  }

  /** Reads a job, and returns it once it has ended, at `end` by the clock of `now`, or sooner. */
  async read(board: string, uuid: string, end: number, signal: AbortSignal | undefined): Promise<WireJob> {
    const read = (wait: number) => this.#send<WireJob>({ method: "GET", path: `/v1/boards/${board}/jobs/${uuid}`, wait, signal });
    if (end <= now()) return await read(0);
    if (this.#direct >= MAX_WAITS) return await this.#share(board, uuid.toLowerCase(), end, signal, () => read(0));
    this.#direct++;
    try {
      return await read(Math.max(end - now(), 0));
    } finally {
      this.#direct--;
    }
  }

  /** Reads the job whenever it may have ended. */
  async #share(board: string, uuid: string, end: number, signal: AbortSignal | undefined, read: () => Promise<WireJob>) {
    const watch = this.#watch(board);
    let isWoken = false;
    let onWoken = ignore;
    const wake = () => {
      isWoken = true;
      onWoken();
    };
    const waiters = watch?.waiters.get(uuid) ?? new Set();
    watch?.waiters.set(uuid, waiters.add(wake));
    try {
      if (watch) await abortable(watch.begun, signal);
      for (;;) {
        isWoken = false;
        const job = await read();
        if (job.state === "COMPLETE" || job.state === "TRASHED" || now() >= end) return job;
        if (watch && !watch.over.signal.aborted && !isWoken) {
          const woken = new Promise<void>((resolve) => {
            onWoken = resolve;
          });
          await abortable(woken, signal).finally(after(Math.min(RECHECK_TIME, end - now()), wake));
        }
        if (watch && !watch.over.signal.aborted) continue;
        await pause(Math.min(POLL_TIME, end - now()), signal);
        if (now() < end) return job;
      }
    } finally {
      if (waiters.delete(wake) && waiters.size === 0) watch?.waiters.delete(uuid);
      if (watch?.waiters.size === 0) watch.over.abort();
    }
  }

  #watch(board: string): Watch | undefined {
    for (const [name, watch] of this.#watches) if (watch.over.signal.aborted) this.#watches.delete(name);
    if (!this.#watches.has(board) && this.#watches.size < MAX_WATCHES) this.#watches.set(board, new Watch(this.#send, board));
    return this.#watches.get(board);
  }
}
