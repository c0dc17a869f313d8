// How often and for how long a run tries a step.

import { Reject, Retry } from "../errors.js";
import { delays, timeLimit } from "../rules.js";
import type { StepOptions } from "../run.js";
import { invalid, isFinal } from "../values/error.js";
import { checkKeys, shown } from "../values/text.js";
import { withMisuses } from "./core/step-errors.js";
import type { Host } from "./host.js";

const ATTEMPTS = 20;
const OPTIONS = ["attempts", "backoff", "timeout", "retryIf", "keepIf"];

export interface StepPolicy {
  readonly timeout: number | undefined;
  /** What follows an error that had this many before it: another attempt, or nothing. */
  retry(error: unknown, failures: number): { delay: number | undefined } | undefined;
}

/** Checks a step's options. */
export function policyOf(options: StepOptions, host: Host): StepPolicy {
  const { rules, claimed } = host;
  withMisuses(() => checkKeys(options, OPTIONS));
  const { attempts = claimed.max_failures || ATTEMPTS, backoff, keepIf, retryIf = rules.retryIf } = options;
  if (!Number.isSafeInteger(attempts) || attempts < 1) throw invalid(`attempts must be 1 or more; got ${shown(attempts)}`);
  if (retryIf !== undefined && typeof retryIf !== "function") throw invalid(`retryIf must be a function; got ${shown(retryIf)}`);
  if (rules.atMostOnce && (backoff !== undefined || (options.attempts ?? 1) > 1))
    throw invalid("a step of a task with atMostOnce gets one attempt, so it can't have more, or a backoff");
  const delay = delays(backoff, rules.delay);
  const isRejected = (error: unknown) => {
    try {
      return error instanceof Reject || isFinal(error) || keepIf?.(error) || (retryIf && !retryIf(error));
    } catch {
      // As for a task, a test that fails itself doesn't end the retries.
      return false;
    }
  };
  const retry: StepPolicy["retry"] = (error, failures) => {
    if (rules.atMostOnce || failures + 1 >= attempts) return undefined;
    if (error instanceof Retry) return { delay: error.delay };
    return isRejected(error) ? undefined : { delay: delay(failures, error, host) };
  };
  return { timeout: timeLimit(options.timeout) ?? rules.timeout, retry };
}
