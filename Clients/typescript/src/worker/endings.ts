// How a claim ends, and what to do if the cluster refuses that.

import { Reject, Retry } from "../errors.js";
import type { NewJob } from "../new-job.js";
import type { FailureLog, Rules } from "../rules.js";
import { hasCode, isFinal, type JobboardError } from "../values/error.js";
import { encode, members } from "../values/json.js";
import { describe, failureText, messageOf } from "../values/text.js";
import type { Replay } from "../workflow/core/replay.js";
import { misuseBehind } from "../workflow/core/step-errors.js";
import { type Continue, type Hold, isRace, MAX_AT_ONCE, recordMembers, type Suspend } from "../workflow/core/steps.js";
import { uncaught } from "../workflow/core/unrecorded-errors.js";
import type { Fate } from "../workflow/host.js";
import type { ClaimName } from "./ledger.js";

/** A job tries again after about this long to call children that were refused for now. */
const POSTPONEMENT = 5000;

export interface Consume {
  readonly action: "consume";
  /** The result and the follow-ups as JSON members, each after a comma. */
  readonly members: string;
  /** Whether a follow-up has a key, and whether one has dependencies. */
  readonly hasKeys?: boolean;
  readonly hasDependencies?: boolean;
}

export interface Abandon {
  readonly action: "abandon";
  readonly delay_ms?: number | undefined;
  readonly failure?: string | undefined;
  readonly unstarted?: boolean | undefined;
}

export interface Trash {
  readonly action: "trash";
  readonly reason: string | undefined;
}

export type Ending = Consume | Abandon | Suspend | Continue | Hold | Trash;

export function abandon(fields: Omit<Abandon, "action"> = {}): Abandon {
  return { ...fields, action: "abandon", failure: fields.failure && failureText(fields.failure) };
}

export function trash(reason: string): Ending {
  return { action: "trash", reason: failureText(reason) || undefined };
}

/** `followUps`: their fields with the keys of HTTP, and the JSON of all. */
export function consume(
  result: string,
  followUps: readonly { readonly key?: unknown; readonly after?: unknown }[],
  post: string,
): Consume {
  const own = result === "null" ? "" : `,"result":${result}`;
  if (followUps.length === 0) return { action: "consume", members: own };
  const hasKeys = followUps.some((job) => job.key);
  const hasDependencies = followUps.some(({ after }) => Array.isArray(after) && after.length > 0);
  return { action: "consume", members: `${own},"post":${post}`, hasKeys, hasDependencies };
}

/** An operation on a claim. `rest`: its other members as JSON, each after a comma. */
export function operation({ board, uuid, fence }: ClaimName, action: string, rest: string): string {
  const mark = action === "record" || action === "continue" ? ',"strict":true' : "";
  return `{"action":"${action}","board":"${board}","uuid":"${uuid}","fence":${fence}${mark}${rest}}`;
}

export function operationOf(claim: ClaimName, ending: Ending): string {
  if (ending.action === "consume" || ending.action === "continue") return operation(claim, ending.action, ending.members);
  if (ending.action === "hold")
    return operation(claim, "record", recordMembers(ending.steps, claim.board) + members({ hold: failureText(ending.reason) }));
  if (ending.action !== "record") return operation(claim, ending.action, members({ ...ending, action: undefined }));
  const suspend = { [ending.needsAll ? "all" : "any"]: ending.names };
  return operation(claim, "record", recordMembers(ending.steps, claim.board) + members({ suspend }));
}

/** A follow-up, and its JSON. */
export interface FollowUp {
  readonly job: NewJob;
  readonly text: string;
}

/** The ending for what a handler has returned. */
export function endingWith(value: unknown, followUps: readonly FollowUp[] | undefined): Ending {
  try {
    const result = encode(value, "the result");
    if (!followUps) return consume(result, [], "");
    const fields = followUps.map(({ job }) => job.fields);
    return consume(result, fields, `[${followUps.map(({ text }) => text).join(",")}]`);
  } catch (error) {
    return trash(`the task has run, but its outcome can't be stored: ${messageOf(error)}`);
  }
}

class SharedFailure {
  constructor(readonly error: unknown) {}
}

/** For what a handler has thrown for several jobs. Any of them may be innocent, so it trashes none. */
export const sharedFailure = (error: unknown): unknown => (error instanceof Retry ? error : new SharedFailure(error));

/** The ending for what a handler has thrown. */
export function endingFor(thrown: unknown, rules: Rules, failures: number, log?: FailureLog): Ending {
  const isShared = thrown instanceof SharedFailure;
  const error = isShared ? thrown.error : thrown;
  if (error instanceof Reject && !isShared) return trash(String(error.message));
  if (error instanceof Retry) {
    return abandon({ delay_ms: error.delay, failure: error.failure ? describe(error.cause ?? error) : undefined });
  }
  let failure = describe(error) || "an empty error";
  try {
    if (!isShared && (isFinal(error) || (rules.retryIf && !rules.retryIf(error)))) return trash(failure);
  } catch (another) {
    failure += `\nretryIf has failed too: ${describe(another)}`;
  }
  return abandon({ failure, delay_ms: rules.delay(failures, error, log) });
}

/** For a claim that is its job's last. The cluster would trash the job anyway, but might call the outcome unknown. */
export function asLast(ending: Ending): Ending {
  if (ending.action === "hold") return trash(ending.reason);
  if (ending.action !== "abandon" || ending.unstarted) return ending;
  return trash(ending.failure ?? "the task asked to run again, but it has atMostOnce");
}

/** The hold for what a handler has thrown, if a deployment can still save its job. */
export function holdFor(error: unknown, { journal, failedStep, hasSteps }: Replay): Hold | undefined {
  if (error instanceof Reject || error instanceof Retry) return undefined;
  const misuse = hasSteps ? misuseBehind(error) : undefined;
  if (misuse) return { action: "hold", reason: misuse.message, steps: [] };
  if (!journal.lacksErrors || failedStep === undefined) return undefined;
  return { action: "hold", reason: uncaught(failedStep, messageOf(error)), steps: [] };
}

export function fateOf(ending: Ending): Fate {
  if (ending.action === "consume") return "result";
  return ending.action === "trash" || (ending.action === "abandon" && ending.failure) ? "failure" : "retry";
}

const childrenOf = (ending: Ending) => (ending.action === "record" ? ending.steps.filter((step) => step.board) : []);

/** The job should give up its claim and come back later, without a failure. */
export function isPostponedBy(ending: Ending, error: JobboardError): boolean {
  if (ending.action !== "record" && ending.action !== "continue") return false;
  return (
    error.code === "read_only" || (childrenOf(ending).length > 0 && hasCode(error, "quota_exceeded", "paused", "overloaded"))
  );
}

/** The `onTrash` job of an earlier child must end before a job calls another, or continues. */
export const isCompensating = (error: JobboardError): boolean =>
  error.code === "unclaimable" && error.details.reason === "compensating";

/** The ending's content is not acceptable, and the claim still stands. */
export function isRefusedBy(ending: Ending, error: JobboardError): boolean {
  // A missing dependency has the same code as a missing job. If it was the job, the next request shows that.
  const namesOthers = ending.action === "consume" ? ending.hasDependencies === true : childrenOf(ending).length > 0;
  if (error.code === "not_found") return namesOthers;
  if (error.code === "forbidden") return ending.action === "consume" || childrenOf(ending).length > 0;
  return (
    hasCode(error, "invalid_argument", "too_large", "duplicate", "read_only", "quota_exceeded", "paused", "unsupported") ||
    isPostponedBy(ending, error) ||
    isCompensating(error)
  );
}

/** A limit may free up, a dependency may be posted, a role granted, a key's holder may end, and the cluster be finalized. */
export function mayPass(ending: Consume, refusal: JobboardError): boolean {
  return (
    hasCode(refusal, "read_only", "quota_exceeded", "paused", "not_found", "forbidden", "unsupported") ||
    (refusal.code === "duplicate" && !!ending.hasKeys)
  );
}

/**
 * What to send after a refusal, unless it `mayPass`.
 * Undefined leaves it to the heartbeats to abandon the job. `jitter` is from 0 to 1.
 */
export function instead(ending: Ending, refusal: JobboardError, jitter = 0): Ending | undefined {
  const failure = `the cluster refused the outcome: ${refusal.message}`;
  if (ending.action === "consume") return trash(`the task has run, but ${failure}`);
  if (ending.action === "trash" || ending.action === "abandon")
    return ending.action === "trash" || ending.delay_ms !== undefined ? abandon({ failure }) : undefined;
  if (ending.action === "hold") return abandon({ delay_ms: POSTPONEMENT, unstarted: true });
  if (isCompensating(refusal)) {
    const steps = ending.action === "record" ? ending.steps.filter(({ known }) => known.attempt_of) : [];
    return { action: "hold", reason: refusal.message, steps };
  }
  // The quota may never have room for all at once.
  if (ending.action === "record" && refusal.code === "quota_exceeded" && childrenOf(ending).length > 1 && !isRace(ending.steps))
    return halved(ending);
  if (isPostponedBy(ending, refusal)) return abandon({ delay_ms: Math.round(POSTPONEMENT * (1 - jitter / 2)), unstarted: true });
  const verb = ending.action === "record" ? "waits for" : "continues with";
  const text = `the cluster refused what the job ${verb}: ${refusal.message}`;
  return hasCode(refusal, "invalid_argument", "too_large") ? trash(text) : abandon({ failure: text });
}

/** With half of its children. The job wakes when the last of those ends, and can then call the others. */
function halved(ending: Suspend): Suspend {
  const children = childrenOf(ending).map((step) => step.name);
  const dropped = new Set(children.splice(children.length >> 1));
  const others = ending.needsAll ? [] : ending.names.filter((name) => !dropped.has(name));
  const names = [...new Set([...children.slice(-1), ...others])].slice(0, MAX_AT_ONCE);
  return { action: "record", steps: ending.steps.filter((step) => !dropped.has(step.name)), names, needsAll: false };
}
