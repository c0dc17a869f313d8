// Posts, signals, claims and endings are the operations of exchanges, which the cluster applies once however often they are sent.

import { clearImmediate, setImmediate } from "node:timers";
import { hasCode, isTransient, JobboardError } from "../values/error.js";
import { after, backoff, now } from "../values/time.js";
import { ignore } from "../values/waiting.js";
import { doubtfulRefusals, hadEffect, isOfProxy } from "./answers.js";
import { automaticKey, type Cluster, type Request } from "./cluster.js";
import { refusalOf, tooOld } from "./formats.js";
import { Numbering, type Sequence } from "./numbering.js";
import { Operation, type Receiver, Repeat } from "./operation.js";
import type { Answers, WireOutcome } from "./wire.js";

const PATH = "/v1/exchange";
/** An operation waits this long for the exchange before it, so that a slow one holds up no other. */
const GATHERING = 10;
/** In UTF-16 units. That keeps a shared request within the 1 MiB that proxies accept. A larger operation is sent alone. */
const MAX_LENGTH = 256 << 10;
const MAX_OPERATIONS = 512;
/** This many operations are worth a request of their own, even while another is unanswered. */
const ENOUGH = 64;
const MAX_IN_FLIGHT = 8;

/** Lets concurrent operations share requests. One that has no company is sent at once. */
export class Exchange {
  readonly #cluster: Cluster;
  /** The members that are the same in each request. */
  readonly #defaults: string;
  readonly #isOfWorker: boolean;
  readonly #stepsCache: string | undefined;
  readonly #numbering = new Numbering();
  readonly #inFlight = new Set<AbortController>();
  #queue: Operation[] = [];
  #immediate: ReturnType<typeof setImmediate> | undefined;
  #gathering: ReturnType<typeof setTimeout> | undefined;
  /** When the cluster last answered. Time in a queue that moves doesn't count towards a timeout. */
  #answeredAt = 0;
  #abortReason: JobboardError | undefined;

  constructor(cluster: Cluster, defaults: { board?: string; who?: string }, stepsCache?: string) {
    this.#stepsCache = stepsCache;
    this.#cluster = cluster;
    this.#defaults = JSON.stringify(defaults).slice(1, -1);
    this.#isOfWorker = defaults.who !== undefined;
  }

  /** `text` is the operation as JSON. */
  submit(text: string, repeat: Repeat, receiver: Receiver, signal?: AbortSignal): void {
    const operation = new Operation(text, repeat, receiver);
    if (signal) operation.watch(signal);
    this.#queue.push(operation);
    this.#schedule();
  }

  perform(text: string, repeat: Repeat, signal?: AbortSignal): Promise<WireOutcome> {
    return new Promise((resolve, reject) => this.submit(text, repeat, { resolve, reject }, signal));
  }

  #schedule(): void {
    this.#immediate ??= setImmediate(() => {
      // A claim that follows the posts of the same turn can get their jobs, which saves a round trip.
      if (this.#isOfWorker) this.#immediate = setImmediate(() => this.#flush());
      else this.#flush();
    });
  }

  /** Sends what is worth sending now, and the rest a little later. */
  #flush(isOverdue = false): void {
    if (this.#immediate) clearImmediate(this.#immediate);
    this.#immediate = undefined;
    // Timeouts begin only now, since the caller may have blocked the event loop after its call.
    const time = now();
    for (let index = this.#queue.length - 1; this.#queue[index]?.since === Infinity; index--) {
      (this.#queue[index] as Operation).since = time;
    }
    while (this.#queue.length > 0 && this.#inFlight.size < MAX_IN_FLIGHT) {
      if (this.#inFlight.size > 0 && this.#queue.length < ENOUGH && !isOverdue) {
        this.#gathering ??= setTimeout(() => {
          this.#gathering = undefined;
          this.#flush(true);
        }, GATHERING);
        return;
      }
      const batch = this.#take();
      if (batch.length > 0) void this.#send(batch);
    }
    clearTimeout(this.#gathering);
    this.#gathering = undefined;
  }

  /** Fails all operations, also later ones. */
  abort(error: JobboardError): void {
    this.#abortReason = error;
    for (const controller of this.#inFlight) controller.abort(error);
    this.#flush(true);
  }

  /** Ends the sessions that carry no exchange. If no node answers at once, they expire instead. */
  async close(): Promise<void> {
    const requests: Promise<unknown>[] = [];
    const take = () => this.#numbering.take(performance.now());
    for (let sequence = take(); sequence; sequence = take()) {
      this.#numbering.drop();
      const path = `${PATH}/sessions/${sequence.token}`;
      requests.push(this.#cluster.send({ method: "DELETE", path, isOptional: true, timeout: 3000 }).catch(ignore));
    }
    await Promise.all(requests);
  }

  #deadline(operation: Operation): number {
    return (operation.refusals ? operation.since : Math.max(operation.since, this.#answeredAt)) + this.#cluster.timeout;
  }

  /** The operations of the next request. They have about the same deadline. */
  #take(): Operation[] {
    const batch: Operation[] = [];
    const time = now();
    let taken = 0;
    let length = 0;
    let latest = Infinity;
    for (const operation of this.#queue) {
      const deadline = this.#deadline(operation);
      length += operation.text.length;
      const isFull = batch.length === MAX_OPERATIONS || length > MAX_LENGTH || deadline > latest;
      if (batch[0] && (isFull || operation.isAlone || batch[0].isAlone)) break;
      taken++;
      if (this.#abortReason) operation.fail(this.#abortReason);
      else if (deadline <= time && !operation.refusals)
        operation.fail(new JobboardError("unavailable", "no node answered in time"));
      else if (operation.receiver && batch.push(operation) === 1) latest = deadline + this.#cluster.timeout / 10;
    }
    this.#queue = this.#queue.slice(taken);
    return batch;
  }

  async #send(batch: Operation[]): Promise<void> {
    const controller = new AbortController();
    const request: Request = { method: "POST", path: PATH, signal: controller.signal, stepsCache: this.#stepsCache };
    const sent = performance.now();
    const end = this.#deadline(batch[0] as Operation);
    let callers = batch.length;
    const onLeave = () => {
      if (request.url) this.#cluster.nodes.abandoned(request.url, now());
      if (--callers === 0) controller.abort();
    };
    for (const operation of batch) operation.onLeave = onLeave;
    this.#inFlight.add(controller);
    let sequence: Sequence | undefined;
    try {
      sequence = await this.#identify(batch, request);
      const members = `${this.#defaults},"operations":[${batch.map((operation) => operation.text).join(",")}]}`;
      request.body = (_, isCopy) => `{${sequence ? numbered(sequence, isCopy || request.wasRepeated === true) : ""}${members}`;
      request.timeout = Math.max(Math.min(end - now(), this.#cluster.timeout), Math.min(this.#cluster.timeout, 1000));
      let { outcomes } = await this.#cluster.send<Answers["exchange"]>(request);
      const mayBeOvertaken = request.hasLooseCopy && (sequence || request.key) && mayHaveSkippedLog(outcomes);
      request.keepsRefusals = doubtfulRefusals(request, outcomes).length > 0;
      if (mayBeOvertaken || request.keepsRefusals) {
        ({ outcomes } = await this.#cluster.send<Answers["exchange"]>(request));
        for (const error of doubtfulRefusals(request, outcomes)) error.outcome = "unknown";
      }
      if (outcomes?.length !== batch.length) {
        throw new JobboardError("internal", `${request.url} has answered without outcomes`, { outcome: "unknown" });
      }
      this.#answeredAt = now();
      if (outcomes.some(hadEffect)) this.#numbering.hadEffect(sequence, sent);
      this.#deliver(batch, outcomes, request.wasRepeated === true, sequence !== undefined || request.key !== undefined);
    } catch (error) {
      if (sequence && hasCode(error, "session_expired")) {
        this.#numbering.drop();
        sequence = undefined;
      }
      // A session that has had to drop an answer refuses the retry as invalid.
      const isDropped = sequence !== undefined && request.wasRepeated === true && hasCode(error, "invalid_argument");
      // An earlier copy may have been applied, and the cluster wouldn't recognise the exchange in parts.
      const isSplit = batch.length > 1 && request.wasRepeated === true && isOfProxy(error);
      this.#refused(batch, error, request, isDropped || isSplit || hasCode(error, "session_expired"));
    }
    if (sequence) this.#numbering.release(sequence);
    this.#inFlight.delete(controller);
    // Callers often call again at once, and can then join those that have waited.
    if (this.#queue.length > 0) this.#schedule();
  }

  /** Chooses what lets the cluster recognise a repetition: a session's number, or a key. */
  async #identify(batch: Operation[], request: Request): Promise<Sequence | undefined> {
    const numbering = this.#numbering;
    const time = performance.now();
    const has = (...kinds: Repeat[]) => batch.some((operation) => kinds.includes(operation.repeat));
    // They may have been refused because the cluster has no room for keys.
    const avoidsKey = batch.some((operation) => operation.refusals > 0);
    if (avoidsKey || !has(Repeat.Keyed, Repeat.KeyedHarmful)) {
      const sequence = numbering.take(time) ?? (numbering.shouldOpen(time, avoidsKey) ? await this.#open(request) : undefined);
      if (sequence) return sequence;
    }
    request.isKeyOptional = !has(Repeat.Harmful, Repeat.KeyedHarmful);
    // Many busy workers could use up the cluster's keys.
    const savesKeys = numbering.isRefused(time) && batch.every((operation) => operation.repeat === Repeat.Fenced);
    if (!request.isKeyOptional || !(savesKeys || avoidsKey)) request.key = automaticKey();
    return undefined;
  }

  async #open({ signal }: Request): Promise<Sequence | undefined> {
    const sent = performance.now();
    try {
      const request: Request = { method: "POST", path: `${PATH}/sessions`, isOptional: true, signal };
      const answer = await this.#cluster.send<Answers["openExchangeSession"]>(request);
      return this.#numbering.opened(answer.session, answer.ttl_ms, sent);
    } catch (error) {
      this.#numbering.notOpened(sent, error instanceof JobboardError && error.code !== "unavailable");
      return undefined;
    }
  }

  #deliver(batch: Operation[], outcomes: WireOutcome[], wasRepeated: boolean, isRecognised: boolean): void {
    const leftOver: Operation[] = [];
    const refused: Operation[] = [];
    for (const [index, operation] of batch.entries()) {
      const outcome = outcomes[index] as WireOutcome;
      if (!outcome.error) {
        operation.receiver?.resolve(outcome);
        continue;
      }
      const error = refusalOf(outcome.error);
      const hasTime = now() + 100 < this.#deadline(operation);
      operation.wasRepeated ||= (wasRepeated && !isRecognised) || (isTransient(error) && error.outcome !== "not_applied");
      if (error.details.reason === "exchange_full" && operation.mayRepeat) leftOver.push(operation);
      else if (isTransient(error) && operation.mayRepeat && hasTime) refused.push(operation);
      else operation.fail(error);
    }
    for (const operation of refused) operation.refusals++;
    this.#again(leftOver);
    if (refused[0]) after(backoff(refused[0].refusals), () => this.#again(refused));
  }

  #refused(batch: Operation[], error: unknown, request: Request, isForgotten: boolean): void {
    // Every copy was refused, perhaps for a single operation.
    const isMalformed = !isForgotten && hasCode(error, "invalid_argument", "too_large");
    const again: Operation[] = [];
    for (const operation of batch) {
      operation.wasRepeated ||= request.wasRepeated === true && !isMalformed;
      operation.isAlone ||= isMalformed;
      if (hasCode(error, "not_found")) operation.fail(lackOfRoute(request));
      else if (isForgotten ? operation.mayRepeat : isMalformed && batch.length > 1) again.push(operation);
      else if (!isForgotten) operation.fail(error);
      else operation.fail(new JobboardError("unavailable", "the answer was lost, and the cluster can no longer repeat it"));
    }
    if (isForgotten || isMalformed) this.#answeredAt = now();
    this.#again(again);
  }

  #again(operations: Operation[]): void {
    if (operations.length === 0) return;
    for (const operation of operations) operation.onLeave = undefined;
    this.#queue = operations.concat(this.#queue);
    this.#schedule();
  }
}

/** What succeeds beside a refusal may have had no effect either, such as the post of a job that exists. */
function mayHaveSkippedLog(outcomes: WireOutcome[] = []): boolean {
  if (outcomes.some((outcome) => outcome.jobs?.length)) return false;
  return outcomes.some((outcome) => outcome.error) || !outcomes.some(hadEffect);
}

function lackOfRoute({ url = "" }: Request): JobboardError {
  return tooOld(new URL(url).pathname === "/" ? "" : `${url} has no route ${PATH}, so check the URL's path. If it is right, `);
}

/** A number whose copy was refused for certain may stay refused, so only a true retry keeps it. */
function numbered(sequence: Sequence, isRetry: boolean): string {
  if (!isRetry) sequence.number++;
  const { token, number } = sequence;
  return `"sequence":{"session":"${token}","number":${number},"acknowledged":${number - 1},"retry":${isRetry}},`;
}
