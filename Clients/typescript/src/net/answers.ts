// What a reply means, and what a call that has failed tells its caller.

import { hasCode, isDenied, isLoss, isTransient, JobboardError, withOutcome } from "../values/error.js";
import { parseJson } from "../values/json.js";
import { noteStoredOutcomes } from "../values/stored-outcomes.js";
import { refusalOf } from "./formats.js";
import { isReply, type NoReply, type Reply } from "./http.js";
import type { WireError, WireOutcome } from "./wire.js";

/** What errors need to know of a request. */
interface Sent {
  method: string;
  key?: string | undefined;
  wasRepeated?: boolean;
  isReplayed?: boolean;
}

/** The answer's JSON, or an error. */
export function answerOf(url: string, reply: Reply | NoReply): object {
  if (!isReply(reply)) {
    const details = reply.isBadCertificate ? { reason: "certificate" } : {};
    return new JobboardError("unavailable", reply.reason, { outcome: reply.wasSent ? "unknown" : "not_applied", details });
  }
  if (reply.status === 204) return {};
  let data: unknown;
  try {
    data = parseJson(reply.body);
  } catch {
    // It is not from a node.
  }
  if (reply.status < 300 && typeof data === "object" && data !== null) {
    noteStoredOutcomes(data, reply.body);
    return data;
  }
  const error = (data as { error?: WireError | null } | null | undefined)?.error;
  if (typeof error?.code === "string") return refusalOf(error);
  if (reply.status === 413) {
    const message = `a proxy at ${url} has refused the request as too large`;
    return new JobboardError("too_large", message, { details: { reason: "proxy" } });
  }
  return new JobboardError("unavailable", describeForeign(reply), { outcome: "unknown" });
}

function describeForeign({ status, location }: Reply): string {
  if (status >= 300 && status < 400 && location) {
    const advice = "redirects are not followed, so correct the URL or the proxy";
    // The path of a heartbeat has the session's token, and a login page's query may repeat it.
    const target = location.replace(/\?.*/, "").replace(/\/sessions\/[^/]+/, "/sessions/<token>");
    return `it redirects to ${JSON.stringify(target.slice(0, 200))} with HTTP status ${status}; ${advice}`;
  }
  if ([401, 403, 404, 405].includes(status))
    return `a proxy or another server has refused the request with HTTP status ${status}`;
  if (status === 504) return "HTTP status 504 from a proxy; its node is silent, or its read timeout is too short";
  if (status === 408 || status === 429 || status >= 500) return `HTTP status ${status} from a proxy`;
  return `HTTP status ${status} without a jobboard answer; is this a node's HTTP port?`;
}

/** Whether another node could give no better answer, provided that this one is of the right cluster. */
export function isFinal(url: string, reply: Reply): boolean {
  const error = reply.status < 300 ? undefined : answerOf(url, reply);
  return !isTransient(error) && !isDenied(error) && !hasCode(error, "too_large");
}

export function mayHaveActed(answer: object): boolean {
  return !(answer instanceof JobboardError) || answer.outcome !== "not_applied" || answer.code === "internal";
}

/** No node has seen that attempt, so the error says nothing about the others. */
export function isOfProxy(error: unknown): boolean {
  return error instanceof JobboardError && error.details.reason === "proxy";
}

/** Whether a late copy of the request would get this refusal too. */
function isLasting(error: JobboardError): boolean {
  if (isOfProxy(error)) return false;
  return isLoss(error) || hasCode(error, "invalid_argument", "too_large", "unsupported", "idempotency_key_reused");
}

export function hadEffect(outcome: WireOutcome): boolean {
  return !outcome.error && outcome.jobs?.length !== 0;
}

/** The refusals of an exchange that a late copy could contradict, since nothing shows that the key is used up. */
export function doubtfulRefusals({ key, wasRepeated, isReplayed }: Sent, outcomes: WireOutcome[] = []): WireError[] {
  if (key === undefined || !wasRepeated || isReplayed || outcomes.some(hadEffect)) return [];
  return outcomes.flatMap(({ error }) => (error && !isLasting(refusalOf(error)) ? [error] : []));
}

/** Another attempt may have an effect. A key shows that none has had one so far, but a refusal doesn't use it up. */
export function refusal(error: JobboardError, { wasRepeated, method, key }: Sent): JobboardError {
  const isOpen = key === undefined || !(isLasting(error) || error.outcome === "applied");
  return wasRepeated && method !== "GET" && isOpen ? withOutcome(error, "unknown") : error;
}

export function areAllUntrusted(errors: Map<string, JobboardError>): boolean {
  return [...errors.values()].every((error) => error.details.reason === "certificate");
}

export function givenUp(errors: Map<string, JobboardError>, request: Sent, timeout: number): JobboardError {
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
