import { randomUUID } from "node:crypto";
import { JobHandle } from "./handle.js";
import { type LostRange, modelOf } from "./models.js";
import { Cluster, type Request, WAIT_SLICE } from "./net/cluster.js";
import { defaultBoard } from "./net/credentials.js";
import { Exchange } from "./net/exchange.js";
import { Repeat } from "./net/operation.js";
import type { Answers, WireJob, WireOutcome, WirePostedJob } from "./net/wire.js";
import type { NewJob } from "./new-job.js";
import type { AppOptions, Logger, RepeatOptions } from "./options.js";
import { Results } from "./results.js";
import { invalid, JobboardError } from "./values/error.js";
import { encode, members, type Wire } from "./values/json.js";
import { boardName, checkedName, describe } from "./values/text.js";
import { now } from "./values/time.js";
import { abortable, Semaphore } from "./values/waiting.js";

const SIGNAL_BYTES = 64 << 10;
/** Ordinary requests, and those that wait. Bun queues all beyond 256 in a process, and heartbeats must not be among them. */
const [MAX_CALLS, MAX_WAITS] = [64, 128];
/** When many calls wait, they take turns of this length. */
const CROWDED_SLICE = 250;

type Lists = Pick<Answers["listJobs"], "jobs"> &
  Pick<Answers["listSteps"], "steps"> &
  Pick<Answers["listSchedules"], "schedules">;
/** It has only the list that was asked for. */
type Page = Lists & Pick<Answers["listJobs"], "cursor" | "lost_ranges">;
/** The outcome of a post that has succeeded. */
type Posted = { posted: [WirePostedJob, ...WirePostedJob[]] };

function safeLogger(given: Logger | undefined): Logger {
  if (given && (typeof given.warn !== "function" || typeof given.error !== "function")) {
    throw invalid("a logger must have the methods warn and error");
  }
  const at = (level: keyof Logger) => (message: string) => {
    try {
      if (given) given[level](message);
      else console.error(`jobboard: ${message}`);
    } catch {
      // A broken logger must not stop a worker.
    }
  };
  return { warn: at("warn"), error: at("error") };
}

function repeatOf({ fields }: NewJob): Repeat {
  if (!fields.key || fields.on_conflict === "refuse") return Repeat.Recognised;
  return (fields.on_conflict ?? "same") === "same" ? Repeat.Keyed : Repeat.KeyedHarmful;
}

/** An app's connection to its cluster, and the calls that several of the public classes make. */
export class Link {
  readonly log: Logger;
  readonly cluster: Cluster;
  readonly exchange: Exchange;
  readonly results = new Results((request) => this.send(request));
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

  trace(): string | undefined {
    try {
      return this.#traceparent?.() || undefined;
    } catch (error) {
      this.log.warn(`the traceparent hook has failed: ${describe(error)}`);
      return undefined;
    }
  }

  send<Answer = Wire>(request: Request): Promise<Answer> {
    const [since, { signal, wait = 0 }] = [now(), request];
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
    onLost = (ranges: LostRange[]) => this.#warnOfLoss(ranges),
  ): AsyncGenerator<Model, void> {
    let cursor: string | null = null;
    do {
      const page: Page = await this.send({ method: "GET", path, query: { ...query, limit: 1000, cursor }, signal });
      if (page.lost_ranges) onLost(page.lost_ranges);
      for (const item of page[name]) yield modelOf<Model>(item);
      cursor = page.cursor;
    } while (cursor !== null);
  }

  #warnOfLoss(ranges: LostRange[]): void {
    const positions = ranges.map(({ first, last }) => `${first} to ${last}`).join(", ");
    this.log.warn(`some finished jobs are lost, and can't be searched: positions ${positions}`);
  }

  /** Like `postAll` for one job, at less cost. */
  post<Result>(job: NewJob<Result>, signal: AbortSignal | undefined): Promise<JobHandle<Result>> {
    if (job.check) return this.postAll([job], { signal }).then(([handle]) => handle as JobHandle<Result>);
    const [board, uuid] = [this.boardOf(job), randomUUID()];
    const text = `{"action":"post",${this.#boardMember(board)}"job":${job.encode(uuid, this.trace())}}`;
    return new Promise((done, reject) => {
      const resolve = (outcome: WireOutcome) => done(this.#handle(board, (outcome as Posted).posted[0], uuid));
      this.exchange.submit(text, repeatOf(job), { resolve, reject }, signal);
    });
  }

  async postAll(jobs: readonly NewJob[], { signal, idempotencyKey }: RepeatOptions): Promise<JobHandle[]> {
    const [board, other] = new Set(jobs.map((job) => this.boardOf(job)));
    if (board === undefined) return [];
    if (other) throw invalid(`the jobs of one post must be on one board, not on ${board} and ${other}`);
    const trace = this.trace();
    if (jobs.some((job) => job.check)) await abortable(Promise.all(jobs.map((job) => job.check)), signal);
    // The caller's key must meet the same content in another call.
    const uuids = jobs.map(() => (idempotencyKey === undefined ? randomUUID() : undefined));
    const body = `[${jobs.map((job, index) => job.encode(uuids[index], trace)).join(",")}]`;
    let posted: WirePostedJob[];
    if (idempotencyKey === undefined) {
      const repeat = jobs.reduce((worst, job) => Math.max(worst, repeatOf(job)), Repeat.Recognised);
      const text = `{"action":"post",${this.#boardMember(board)}"jobs":${body}}`;
      ({ posted } = (await this.exchange.perform(text, repeat, signal)) as Posted);
    } else posted = (await this.once<{ jobs: WireJob[] }>(`/v1/boards/${board}/jobs`, body, { signal, idempotencyKey })).jobs;
    return posted.map((answer, index) => this.#handle(board, answer, uuids[index]));
  }

  async signal(board: string, job: { uuid: string } | { key: string }, name: string, value: unknown, options: RepeatOptions) {
    checkedName(name, "a signal's name");
    const fields = `"name":${JSON.stringify(name)},"value":${encode(value, "the value", SIGNAL_BYTES)}`;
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
  async once<Answer>(path: string, body: string, { signal, idempotencyKey: key = randomUUID() }: RepeatOptions): Promise<Answer> {
    if (typeof key !== "string" || !/^[!-~]{1,128}$/.test(key)) {
      throw invalid("an idempotency key must have 1 to 128 visible ASCII characters");
    }
    return await this.send<Answer>({ method: "POST", path, body, key, signal });
  }

  async close(): Promise<void> {
    await this.exchange.close();
    this.cluster.close();
  }

  #boardMember(board: string): string {
    return board === this.#board ? "" : `"board":"${board}",`;
  }

  #handle<Result>(board: string, answer: WirePostedJob, uuid: string | undefined): JobHandle<Result> {
    // A job that our own earlier attempt has posted is no duplicate to the caller.
    const isDuplicate = answer.duplicate === true && answer.uuid !== uuid;
    if (answer.after_unknown_group && !isDuplicate) {
      this.log.warn(`no job is known in the group ${answer.parent_group}, so job ${answer.uuid} doesn't wait for it`);
    }
    if (answer.state === "TRASHED" && isDuplicate) {
      this.log.warn(`nothing was posted: job ${answer.uuid} has this uuid or key, and was cancelled or has failed`);
    }
    return new JobHandle(this, board, answer.uuid, isDuplicate);
  }
}
