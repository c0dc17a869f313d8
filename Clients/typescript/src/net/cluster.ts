import type { AppOptions, Logger } from "../options.js";
import { toMilliseconds } from "../values/durations.js";
import { errorOf, hasCode, invalid, isDenied, isTransient, JobboardError, withOutcome } from "../values/error.js";
import { parseJson, type Wire } from "../values/json.js";
import { after, backoff, now } from "../values/time.js";
import { abortable, ignore, pause } from "../values/waiting.js";
import { Credentials, variable } from "./credentials.js";
import { type History, isSettled, Pin, parseHistory, type Sighting } from "./history.js";
import { Connections, isReply, type NoReply, type Reply } from "./http.js";
import { Nodes, parseUrls } from "./nodes.js";

/** Long waits are made in slices, so that a silent node is noticed. */
export const WAIT_SLICE = 10_000;
/** How long the addresses get to say which cluster they belong to, and the least for the rest once that is settled. */
const [SURVEY_TIME, SURVEY_GRACE] = [1000, 50];
const SURVEY_INTERVAL = 15_000;
/** A silent leader is given up after this long, by when the others have about replaced it. */
const SHORTCUT_TIME = 1000;

/** It is repeated until there is an answer, so it must be safe to repeat or have a `key`. */
export interface Request {
  method: "GET" | "POST" | "PUT" | "DELETE";
  path: string;
  query?: Record<string, unknown>;
  /** A function is called for each attempt, with the time that the node may wait. */
  body?: string | ((wait: number) => string);
  key?: string | undefined;
  /** It is safe to repeat without the key too, should the cluster have no room for that. */
  isKeyOptional?: boolean;
  /** How long the node may wait for something to happen. That doesn't count towards the timeout. */
  wait?: number;
  timeout?: number;
  /** The caller can do without it, so it gets only one attempt. */
  isOptional?: boolean;
  signal?: AbortSignal | undefined;
  /** Set by `send`: an attempt may have had an effect without an answer; and the last attempt's address and status. */
  wasRepeated?: boolean;
  url?: string;
  status?: number;
}

/** Sends requests to whichever node of one cluster answers. */
export class Cluster {
  readonly credentials: Credentials;
  readonly pin: Pin;
  readonly nodes: Nodes;
  readonly timeout: number;
  readonly #connections = new Connections();
  #choosing: Promise<void> | undefined;
  #surveyedAt = 0;

  constructor(options: AppOptions, log: Logger) {
    this.timeout = toMilliseconds(options.timeout ?? 10_000, "timeout");
    if (this.timeout === 0) throw invalid("timeout must be above 0");
    this.credentials = new Credentials(options, log);
    this.pin = new Pin(log);
    this.nodes = new Nodes(parseUrls(options.url ?? variable("JOBBOARD_URL"), this.credentials.needForTls), this.pin);
  }

  close(): void {
    this.#connections.close();
  }

  /** Returns the answer's JSON. Tries all nodes in turn until the timeout. */
  async send(request: Request): Promise<Wire> {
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
      const url = shortcut ?? next ?? nodes.usual(began);
      const allowed = Math.max(Math.min(shortcut ? Math.min(limit, SHORTCUT_TIME) : limit, end - began), 10);
      credentials.reload();
      const [token, pinned] = [credentials.token, this.pin.history];
      const reply = await this.#attempt(url, request, wait, wait + allowed);
      if (signal?.aborted && !isReply(reply)) {
        nodes.abandoned(url, now());
        throw signal.reason;
      }
      const other = isReply(reply) ? this.pin.meet(url, reply.history) : undefined;
      if (isReply(reply)) nodes.answered(url, reply.node, reply.leader);
      const answer = this.#read(url, reply, other !== undefined);
      if (!(answer instanceof JobboardError)) return answer;

      const spent = now() - began;
      if (!isTransient(answer)) {
        credentials.reload();
        if (answer.code !== "unauthorized" || credentials.token === token) throw refusal(answer, request);
        // The token was replaced and revoked while the request was waiting, so the new one gets its turn.
        request.wasRepeated ||= answer.outcome !== "not_applied";
        end += Math.min(spent, wait);
        continue;
      }
      nodes.failed(url, now());
      if (request.isOptional) throw answer;
      // The last attempt may end before the node has heard from its peers.
      if (errors.get(url)?.details.reason !== "archive") errors.set(url, answer);
      request.wasRepeated ||= answer.outcome !== "not_applied" || answer.code === "internal";
      if (request.isKeyOptional && answer.code === "overloaded" && !request.wasRepeated) request.key = undefined;
      const better = other && (await abortable(this.#consider(url, other, pinned), signal));
      next = better ?? nodes.next(url);
      // Once every node has had its turn, the cluster may be slow rather than silent.
      if (++failures >= count && spent >= wait + limit) limit *= 2;
      if (failures <= count) end += Math.min(spent, wait);
      const rest = failures < count || better ? 0 : backoff(failures - count);
      if (now() + rest >= end || (errors.size === count && areAllUntrusted(errors))) throw givenUp(errors, request, timeout);
      if (rest) await pause(rest, signal);
    }
  }

  #attempt(url: string, request: Request, wait: number, timeout: number, isPinned = true): Promise<Reply | NoReply> {
    const { method, path, key, signal } = request;
    const { token, caFile } = this.credentials;
    const headers: Record<string, string> = { Accept: "application/json", "Jobboard-Steps": "1" };
    if (token) headers.Authorization = `Bearer ${token}`;
    if (key !== undefined) headers["Idempotency-Key"] = key;
    if (isPinned && this.pin.history) headers["Jobboard-Cluster"] = this.pin.history.text;
    const target = method === "GET" ? path + queryText({ ...request.query, wait_ms: wait || undefined }) : path;
    const body = typeof request.body === "function" ? request.body(wait) : request.body;
    if (!wait) this.nodes.asked(url, now());
    request.url = url;
    return this.#connections.send({ url, method, target, headers, body, ca: caFile?.content, timeout, signal }).then((reply) => {
      request.status = reply.status;
      return reply;
    });
  }

  /** The answer's JSON, or an error. */
  #read(url: string, reply: Reply | NoReply, isOfStranger: boolean): Wire {
    const answer = answerOf(url, reply);
    if (isOfStranger) {
      const outcome = answer instanceof JobboardError ? answer.outcome : "unknown";
      return new JobboardError("unavailable", "it belongs to another cluster", { outcome });
    }
    // Only our own cluster can say that the token is wrong.
    if (reply.status === 401 && this.pin.history && !this.pin.members.has(url)) {
      return new JobboardError("unavailable", "it doesn't accept the token, and may belong to another cluster");
    }
    return answer;
  }

  #shortcut(time: number): string | undefined {
    const url = this.nodes.shortcut(time);
    if (!url && time - this.#surveyedAt > SURVEY_INTERVAL && this.nodes.mayHideLeader) {
      void this.#survey(false).then((sightings) => {
        for (const each of sightings) this.pin.meet(each.url, each.history.text);
      });
    }
    return url;
  }

  /** At first contact. Calls that begin together share one survey. */
  #choose(): Promise<void> {
    this.#choosing ??= this.#survey(true).then((sightings) => {
      this.nodes.current = this.pin.decide(sightings, undefined) ?? this.nodes.current;
      this.#choosing = undefined;
    });
    return this.#choosing;
  }

  /** Follows another cluster if it has replaced ours. Returns the address to try next, if one is known to be better. */
  async #consider(url: string, met: History, pinned: History | undefined): Promise<string | undefined> {
    return this.pin.mayFollow(url, met) ? this.pin.decide(await this.#survey(false), pinned) : undefined;
  }

  /** Asks all addresses at the same time which cluster they belong to. */
  async #survey(mayEndEarly: boolean): Promise<Sighting[]> {
    const { urls } = this.nodes;
    const [began, over] = [now(), new AbortController()];
    const found = new Map<string, Sighting>();
    let [missing, cancelTimer] = [urls.length, ignore];
    this.#surveyedAt = began;
    this.credentials.reload();
    const ask = async (url: string) => {
      // A secure node names its history only to a caller that it knows, and every token may use this route.
      const reply = await this.#attempt(url, { method: "GET", path: "/v1/whoami", signal: over.signal }, 0, SURVEY_TIME, false);
      missing--;
      if (!isReply(reply)) return this.nodes.failed(url, -Infinity);
      const history = parseHistory(reply.history);
      this.nodes.answered(url, reply.node, reply.leader);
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

function answerOf(url: string, reply: Reply | NoReply): Wire {
  if (!isReply(reply)) {
    const details = reply.isBadCertificate ? { reason: "certificate" } : {};
    return new JobboardError("unavailable", reply.reason, { outcome: reply.wasSent ? "unknown" : "not_applied", details });
  }
  if (reply.status === 204) return {};
  let data: Wire;
  try {
    data = parseJson(reply.body);
  } catch {
    // It is not from a node.
  }
  if (reply.status < 300 && typeof data === "object" && data !== null) return data;
  if (typeof data?.error?.code === "string") return errorOf(data.error);
  if (reply.status === 413) return new JobboardError("too_large", `a proxy at ${url} has refused the request as too large`);
  const message = `HTTP status ${reply.status} without a jobboard answer; is this a node's HTTP port?`;
  return new JobboardError("unavailable", message, { outcome: "unknown" });
}

/** An earlier attempt may have had an effect. A key would have shown that, unless access is denied before it is looked up. */
function refusal(error: JobboardError, { wasRepeated, method, key }: Request): JobboardError {
  return wasRepeated && method !== "GET" && (key === undefined || isDenied(error)) ? withOutcome(error, "unknown") : error;
}

function areAllUntrusted(errors: Map<string, JobboardError>): boolean {
  return [...errors.values()].every((error) => error.details.reason === "certificate");
}

function givenUp(errors: Map<string, JobboardError>, request: Request, timeout: number): JobboardError {
  const outcome = request.wasRepeated && request.method !== "GET" ? "unknown" : "not_applied";
  const reasons = [...errors].map(([url, error]) => `${url}: ${error.message}`).join("; ");
  if (areAllUntrusted(errors)) return new JobboardError("unavailable", reasons, { outcome, details: { reason: "certificate" } });
  // Such a node has answered, and knows more than the silent ones.
  const telling = [...errors.values()].find((error) => !hasCode(error, "unavailable") || error.details.reason === "archive");
  if (telling) return withOutcome(telling, outcome);
  return new JobboardError("unavailable", `no node answered within ${Math.round(timeout / 100) / 10} s (${reasons})`, {
    outcome,
  });
}
