import { modelOf } from "./model-of.js";
import type { LostRange } from "./models.js";
import { automaticKey, Cluster, type Request, WAIT_SLICE } from "./net/cluster.js";
import { Exchange } from "./net/exchange.js";
import { Repeat } from "./net/operation.js";
import type { Answers } from "./net/wire.js";
import type { NewJob } from "./new-job.js";
import type { AppOptions, JobQuery, Logger, RepeatOptions } from "./options.js";
import { Results } from "./results.js";
import { defaultBoard } from "./values/environment.js";
import { invalid, JobboardError } from "./values/error.js";
import { encode, members, SIGNAL_BYTES } from "./values/json.js";
import { boardName, checkedName, describe, printable } from "./values/text.js";
import { now } from "./values/time.js";
import { Semaphore } from "./values/waiting.js";
import { announce, writeGuard } from "./writes.js";

// Bun queues all requests beyond 256 in a process, and heartbeats must not be among them.
const MAX_CALLS = 64;
const MAX_WAITS = 128;
/** When many calls wait, they take turns of this length. */
const CROWDED_SLICE = 250;

type Lists = Pick<Answers["listJobs"], "jobs"> &
  Pick<Answers["listSteps"], "steps"> &
  Pick<Answers["listSchedules"], "schedules">;
/** It has only the list that was asked for. */
type Page = Lists & Pick<Answers["listJobs"], "cursor" | "lost_ranges" | "scanned" | "unreadable">;

function safeLogger(given: Logger | undefined): Logger {
  if (given && (typeof given.warn !== "function" || typeof given.error !== "function")) {
    throw invalid("a logger must have the methods warn and error");
  }
  const at = (level: keyof Logger) => (message: string) => {
    try {
      if (given) given[level](printable(message));
      else console.error(`jobboard: ${printable(message)}`);
    } catch {
      // A broken logger must not stop a worker.
    }
  };
  return { warn: at("warn"), error: at("error") };
}

/** A signal as JSON members. With `request`, its sender waits for an answer. */
export function signalMembers(name: string, value: unknown, request?: string): string {
  checkedName(name, "a signal's name");
  return `"name":${JSON.stringify(name)},"value":${encode(value, "the value", SIGNAL_BYTES)}${members({ request })}`;
}

/** An app's connection to its cluster, and the calls that several of the public classes make. */
export class Link {
  readonly log: Logger;
  readonly cluster: Cluster;
  readonly exchange: Exchange;
  readonly results = new Results((request) => this.send(request));
  /** The calls of `ask` whose signals are on their way. A test's worker waits for them. */
  readonly unsentRequests = new Set<Promise<unknown>>();
  readonly #board: string;
  readonly #rename: ((board: string) => string) | undefined;
  readonly #traceparent: AppOptions["traceparent"];
  readonly #calls = new Semaphore(MAX_CALLS);
  readonly #waits = new Semaphore(MAX_WAITS);
  /** The last call that has ended found no node. */
  #isDown = false;

  /** `rename` gives the board that stands in for each of the program's in a test. */
  constructor(options: AppOptions, rename?: (board: string) => string) {
    const board = boardName(options.board ?? defaultBoard());
    this.log = safeLogger(options.logger);
    this.cluster = new Cluster(options, this.log);
    this.#rename = rename;
    this.#board = rename ? rename(board) : board;
    this.#traceparent = options.traceparent;
    this.exchange = new Exchange(this.cluster, { board: this.#board });
  }

  board(name: string | undefined | null): string {
    if (name === undefined || name === null) return this.#board;
    return this.#rename ? this.#rename(boardName(name)) : boardName(name);
  }

  boardOf(job: NewJob): string {
    return this.board(job.fields.board ?? job.home);
  }

  /** What the app's hook gives, or else the trace of the calling run if the post `inherits` it. */
  trace(inherits = true): string | undefined {
    const inherited = inherits ? writeGuard.getStore()?.traceparent : undefined;
    try {
      return this.#traceparent?.() || inherited;
    } catch (error) {
      this.log.warn(`the traceparent hook has failed: ${describe(error)}`);
      return inherited;
    }
  }

  send<Answer = unknown>(request: Request): Promise<Answer> {
    const since = now();
    const { signal, wait = 0 } = request;
    return (wait ? this.#waits : this.#calls).pass(signal, async () => {
      const waited = now() - since;
      // Time in a queue that moves doesn't count towards a timeout.
      if (this.#isDown && waited > this.cluster.timeout) throw new JobboardError("unavailable", "no node answered in time");
      const slice = Math.min(Math.max(wait - waited, 0), this.#waits.isCrowded ? CROWDED_SLICE : WAIT_SLICE);
      try {
        const answer = await this.cluster.send<Answer>({ ...request, wait: slice });
        this.#isDown = false;
        return answer;
      } catch (error) {
        if (error instanceof JobboardError) this.#isDown = error.code === "unavailable" && error.details.reason !== "archive";
        throw error;
      }
    });
  }

  /** The items under `name` in all pages of a list. */
  async *list<Model>(
    path: string,
    name: keyof Lists,
    query: object,
    signal: AbortSignal | undefined,
    { onLost = (ranges) => this.#warnOfLoss(ranges), onProgress }: Pick<JobQuery, "onLost" | "onProgress"> = {},
  ): AsyncGenerator<Model, void> {
    let [scanned, unreadable] = [0, 0];
    let cursor: string | null = null;
    do {
      const page: Page = await this.send({ method: "GET", path, query: { ...query, limit: 1000, cursor }, signal });
      if (page.lost_ranges) onLost(page.lost_ranges);
      if (page.unreadable && !unreadable && !onProgress)
        this.log.warn("a search has skipped jobs whose details can't be read now; onProgress gives their number");
      scanned += page.scanned ?? 0;
      unreadable += page.unreadable ?? 0;
      if (typeof page.scanned === "number") onProgress?.({ scanned, unreadable });
      for (const item of page[name]) yield modelOf<Model>(item);
      cursor = page.cursor;
    } while (cursor !== null);
  }

  #warnOfLoss(ranges: LostRange[]): void {
    const positions = ranges.map(({ first, last }) => `${first} to ${last}`).join(", ");
    this.log.warn(`some finished jobs are lost, and can't be searched: positions ${positions}`);
  }

  /** `fields`: from `signalMembers`. A request needs an idempotency key, since exchanges can't carry it. */
  async signal(board: string, job: { uuid: string } | { key: string }, fields: string, options: RepeatOptions): Promise<void> {
    announce("signal");
    if (options.idempotencyKey === undefined) {
      await this.exchange.perform(
        `{"action":"signal","board":"${board}",${fields}${members(job)}}`,
        Repeat.Harmful,
        options.signal,
      );
    } else if ("uuid" in job) await this.once(`/v1/boards/${board}/jobs/${job.uuid}/signal`, `{${fields}}`, options);
    else await this.once(`/v1/boards/${board}/signal`, `{${fields}${members(job)}}`, options);
  }

  /** A write under an idempotency key. The cluster has room for few of those. */
  async once<Answer>(
    path: string,
    body: string,
    { signal, idempotencyKey: key = automaticKey() }: RepeatOptions,
  ): Promise<Answer> {
    announce("other");
    if (typeof key !== "string" || !/^[!-~]{1,128}$/.test(key)) {
      throw invalid("an idempotency key must have 1 to 128 visible ASCII characters");
    }
    return await this.send<Answer>({ method: "POST", path, body, key, signal });
  }

  async close(): Promise<void> {
    await this.exchange.close();
    this.cluster.close();
  }

  /** For an operation of `exchange`. */
  boardMember(board: string): string {
    return board === this.#board ? "" : `"board":"${board}",`;
  }
}
