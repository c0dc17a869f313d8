import { randomUUID } from "node:crypto";
import type { AppOptions, Logger } from "../options.js";
import { toMilliseconds } from "../values/durations.js";
import { variable } from "../values/environment.js";
import { invalid, isDenied, isTransient, JobboardError } from "../values/error.js";
import { after, backoff, now } from "../values/time.js";
import { abortable, ignore, pause } from "../values/waiting.js";
import { answerOf, areAllUntrusted, givenUp, isFinal, mayHaveActed, refusal } from "./answers.js";
import { Credentials } from "./credentials.js";
import { STEPS_VERSION } from "./formats.js";
import { type History, isSettled, type Observation, Pin, parseHistory } from "./history.js";
import { type Attempt, Connections, isReply, type NoReply, type Reply } from "./http.js";
import { Nodes, parseUrls } from "./nodes.js";
import { Progress } from "./progress.js";
import { type ClaimRules, type Finish, Races } from "./race.js";

/** Long waits are made in slices, so that a silent node is noticed, and no proxy gives up. */
export const WAIT_SLICE = 2000;
/** How long the addresses get to say which cluster they belong to. */
const SURVEY_TIME = 1000;
/** The least time that the remaining ones get once that is settled. */
const SURVEY_GRACE = 50;
const SURVEY_INTERVAL = 15_000;

/** The cluster keeps keys with this prefix apart, so that they don't displace those that users give. */
export function automaticKey(): string {
  return `auto-${randomUUID()}`;
}

/** It is repeated until there is an answer, so it must be safe to repeat or have a `key`. */
export interface Request {
  method: "GET" | "POST" | "PUT" | "DELETE";
  path: string;
  query?: Record<string, unknown>;
  /** A function is called for each attempt, with the time that the node may wait, and whether an earlier one is still open. */
  body?: string | ((wait: number, isCopy: boolean) => string);
  key?: string | undefined;
  /** Asks the cluster to use up the key even for a refusal. Never for a caller's key. */
  keepsRefusals?: boolean;
  /** It is safe to repeat without the key too, should the cluster have no room for that. */
  isKeyOptional?: boolean;
  /** How long the node may wait for something to happen. That doesn't count towards the timeout. */
  wait?: number;
  timeout?: number;
  /** The caller can do without it, so it gets only one attempt. */
  isOptional?: boolean;
  /** `overloaded` means that its caller must slow down, so that is thrown at once, and not held against the node. */
  hasOwnRate?: boolean;
  claim?: ClaimRules;
  /** The id of a worker's cache. The jobs in the answer may then lack the steps that this seems to have. */
  stepsCache?: string | undefined;
  signal?: AbortSignal | undefined;
  /** Set by `send`: an attempt may have had an effect without an answer; and the last attempt's address. */
  wasRepeated?: boolean;
  url?: string;
  /** Set by `send`: the cluster has kept the answer under `key`. */
  isReplayed?: boolean;
  /**
   * Set by `send`: the answer is to an attempt that wasn't a repeat, and a copy was sent after it. The cluster doesn't keep such
   * an answer if it had no effect, so the request must then be sent once more.
   */
  hasLooseCopy?: boolean;
  /** Set by `send` for every other attempt, in case a proxy refuses the header `Expect` by closing the connection. */
  omitsExpect?: boolean;
}

/** Sends requests to whichever node of one cluster answers. */
export class Cluster {
  readonly credentials: Credentials;
  readonly pin: Pin;
  readonly nodes: Nodes;
  readonly timeout: number;
  readonly connections = new Connections();
  readonly #races: Races;
  #choosing: Promise<void> | undefined;
  #surveyedAt = 0;

  constructor(options: AppOptions, log: Logger) {
    this.timeout = toMilliseconds(options.timeout ?? 10_000, "timeout");
    if (this.timeout === 0) throw invalid("timeout must be above 0");
    this.credentials = new Credentials(options, log);
    this.pin = new Pin(log);
    this.nodes = new Nodes(parseUrls(options.url ?? variable("JOBBOARD_URL"), this.credentials.needForTls), this.pin);
    this.#races = new Races(this.connections, this.nodes);
  }

  close(): void {
    this.connections.close();
  }

  /** Returns the answer's JSON, which is trusted to be an `Answer` of `wire.ts`. Tries all nodes in turn until the timeout. */
  async send<Answer = unknown>(request: Request): Promise<Answer> {
    const { nodes, credentials } = this;
    const { signal, timeout = this.timeout } = request;
    const count = nodes.urls.length;
    const errors = new Map<string, JobboardError>();
    const waitUntil = now() + (request.wait ?? 0);
    let end = now() + timeout;
    // A silent node must not use up the call.
    let limit = Math.min(timeout / 3, 3000);
    let next: string | undefined;
    for (let failures = 0; ; ) {
      if (!this.pin.history && count > 1 && failures % count === 0) await abortable(this.#choose(), signal);
      signal?.throwIfAborted();
      const began = now();
      const wait = Math.ceil(Math.max(waitUntil - began, 0));
      // A follower notices a silent leader long before a wait is over.
      const shortcut = request.url || wait || count === 1 ? undefined : this.#shortcut(began);
      const allowed = Math.max(Math.min(limit, end - began), 10);
      credentials.reload();
      const token = credentials.token;
      const pinned = this.pin.history;
      const { attempt, reply, isOverdue } = await this.#race(shortcut ?? next ?? nodes.usual(began), request, wait, allowed);
      const { url, progress } = attempt;
      if (signal?.aborted && !isReply(reply)) {
        nodes.abandoned(url, now());
        throw signal.reason;
      }
      if (progress.expects && reply.status === 417) {
        this.connections.refusesExpect = true;
        continue;
      }
      request.omitsExpect = progress.expects && !isReply(reply) && reply.wasSent && !this.connections.meetsExpect;
      const other = isReply(reply) ? this.pin.meet(url, reply.history) : undefined;
      if (isReply(reply)) this.#answered(url, reply);
      const answer = this.#read(url, reply, other !== undefined);
      if (!(answer instanceof JobboardError)) return answer as Answer;

      const spent = now() - began;
      if (request.hasOwnRate && answer.code === "overloaded") throw answer;
      if (!isTransient(answer)) {
        if (request.hasLooseCopy && request.key !== undefined && !isDenied(answer)) {
          end += spent;
          continue;
        }
        credentials.reload();
        if (answer.code !== "unauthorized" || credentials.token === token) throw refusal(answer, request);
        // The token was replaced and revoked while the request was waiting, so the new one gets its turn.
        request.wasRepeated ||= answer.outcome !== "not_applied";
        if (isOverdue) throw answer;
        end += progress.excused(now());
        continue;
      }
      nodes.failed(url, now());
      if (request.isOptional || isOverdue) throw answer;
      // The last attempt may end before the node has heard from its peers.
      if (errors.get(url)?.details.reason !== "archive") errors.set(url, answer);
      request.wasRepeated ||= mayHaveActed(answer);
      if (request.isKeyOptional && answer.code === "overloaded" && !request.wasRepeated) request.key = undefined;
      const better = other && (await abortable(this.#consider(url, other, pinned), signal));
      next = better ?? nodes.next(url, now());
      // Once every node has had its turn, the cluster may be slow rather than silent.
      if (++failures >= count && spent >= wait + limit) limit *= 2;
      if (failures <= count) end += progress.excused(now());
      const rest = failures < count || better ? 0 : backoff(failures - count);
      if (now() + rest >= end || (errors.size === count && areAllUntrusted(errors))) throw givenUp(errors, request, timeout);
      if (rest) await pause(rest, signal);
    }
  }

  /** One attempt, and its copies if it is silent. They don't wait again. */
  async #race(url: string, request: Request, wait: number, limit: number): Promise<Finish> {
    request.url = url;
    const finish = await this.#races.run(this.#attempt(url, request, wait, limit), {
      isWrite: request.method === "POST",
      claim: request.claim,
      copy: (other) => this.#attempt(other, request, 0, limit, "copy"),
      isUsable: (attempt, reply) =>
        isReply(reply) && isFinal(attempt.url, reply) && !(attempt.isCopy && this.pin.meet(attempt.url, reply.history)),
    });
    const isInDoubt = finish.losers.some(([loser, reply]) => mayHaveActed(answerOf(loser.url, reply)));
    request.hasLooseCopy = isInDoubt && !finish.attempt.isCopy && !request.wasRepeated;
    if (isInDoubt) request.wasRepeated = true;
    request.url = finish.attempt.url;
    request.isReplayed = isReply(finish.reply) && finish.reply.isReplayed;
    return finish;
  }

  #answered(url: string, reply: Reply): void {
    this.nodes.answered(url, reply.node, reply.leader);
    if (reply.isSick) this.nodes.sick(url, now());
  }

  #attempt(url: string, request: Request, wait: number, limit: number, kind?: "copy" | "survey"): Attempt {
    const isCopy = kind === "copy";
    const { method, path, key, omitsExpect, signal } = request;
    const { token, caFile } = this.credentials;
    const headers: Record<string, string> = { Accept: "application/json", "Jobboard-Steps": "1" };
    headers["User-Agent"] = "jobboard-typescript";
    headers["Jobboard-Steps-Version"] = String(STEPS_VERSION);
    if (token) headers.Authorization = `Bearer ${token}`;
    if (key !== undefined) headers["Idempotency-Key"] = key;
    if (request.keepsRefusals) headers["Jobboard-Keep-Refusals"] = "1";
    if (request.stepsCache) headers["Jobboard-Steps-Cache"] = request.stepsCache;
    if (kind !== "survey" && this.pin.history) headers["Jobboard-Cluster"] = this.pin.history.text;
    const target = method === "GET" ? path + queryText({ ...request.query, wait_ms: wait || undefined }) : path;
    const body = typeof request.body === "function" ? request.body(wait, isCopy) : request.body;
    if (!wait && !isCopy) this.nodes.asked(url, now());
    const progress = new Progress(now(), wait, limit, request.claim?.overtime);
    const ca = caFile?.content;
    return this.connections.send({ url, method, target, headers, body, ca, progress, isCopy, omitsExpect, signal });
  }

  /** The answer's JSON, or an error. */
  #read(url: string, reply: Reply | NoReply, isOfStranger: boolean): object {
    const answer = answerOf(url, reply);
    if (isOfStranger) {
      const outcome = answer instanceof JobboardError ? answer.outcome : "unknown";
      return new JobboardError("unavailable", "it belongs to another cluster", { outcome });
    }
    // Only our own cluster can say that the token is wrong.
    if (reply.status === 401 && !isTransient(answer) && this.pin.history && !this.pin.members.has(url)) {
      return new JobboardError("unavailable", "it doesn't accept the token, and may belong to another cluster");
    }
    return answer;
  }

  #shortcut(time: number): string | undefined {
    const url = this.nodes.shortcut(time);
    if (!url && time - this.#surveyedAt > SURVEY_INTERVAL && this.nodes.mayHideLeader) {
      void this.#survey(false).then((observations) => {
        for (const each of observations) this.pin.meet(each.url, each.history.text);
      });
    }
    return url;
  }

  /** At first contact. Calls that begin together share one survey. */
  #choose(): Promise<void> {
    this.#choosing ??= this.#survey(true).then((observations) => {
      this.nodes.current = this.pin.decide(observations, undefined) ?? this.nodes.current;
      this.#choosing = undefined;
    });
    return this.#choosing;
  }

  /** Follows another cluster if it has replaced ours. Returns the address to try next, if one is known to be better. */
  async #consider(url: string, met: History, pinned: History | undefined): Promise<string | undefined> {
    return this.pin.mayFollow(url, met) ? this.pin.decide(await this.#survey(false), pinned) : undefined;
  }

  /** Asks all addresses at the same time which cluster they belong to. */
  async #survey(mayEndEarly: boolean): Promise<Observation[]> {
    const { urls } = this.nodes;
    const began = now();
    const over = new AbortController();
    const found = new Map<string, Observation>();
    let missing = urls.length;
    let cancelTimer = ignore;
    this.#surveyedAt = began;
    this.credentials.reload();
    const ask = async (url: string) => {
      // A secure node names its history only to a caller that it knows, and every token may use this route.
      const request: Request = { method: "GET", path: "/v1/whoami", signal: over.signal };
      const reply = await this.#attempt(url, request, 0, SURVEY_TIME, "survey").reply;
      missing--;
      if (!isReply(reply)) return this.nodes.failed(url, -Infinity);
      const history = parseHistory(reply.history);
      this.#answered(url, reply);
      if (history) found.set(url, { url, history, hasLeader: reply.leader !== undefined });
      if (mayEndEarly && cancelTimer === ignore && isSettled([...found.values()], missing)) {
        // The others get as long again, so that a silent node doesn't use up a short deadline.
        cancelTimer = after(Math.max(now() - began, SURVEY_GRACE), () => over.abort());
      }
    };
    await Promise.all(urls.map(ask));
    cancelTimer();
    return urls.flatMap((url) => found.get(url) ?? []);
  }
}

function queryText(fields: Record<string, unknown>): string {
  const given = Object.entries(fields).filter(([, value]) => value !== undefined && value !== null);
  return given.length ? `?${new URLSearchParams(given.map(([key, value]): [string, string] => [key, String(value)]))}` : "";
}
