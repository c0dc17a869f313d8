// The library needs a cluster of format 6 or later. It doesn't ask for the format, but recognises an older one's refusals.

import { errorOf, JobboardError } from "../values/error.js";
import type { WireError } from "./wire.js";

/** The rules for steps under which a worker claims. */
export const STEPS_VERSION = 3;

/** The keys that the library sets itself, and so never gets wrong. */
const OWN_KEY = /(^|\.)(max_failures_is_default|names|in_order|strict|at_most_once)$/;

/** `doubt`: another explanation, which comes first. */
export function tooOld(doubt = ""): JobboardError {
  const advice = "upgrade its nodes to 0.6.0 and run 'jobboard upgrade finalize'";
  return new JobboardError("unsupported", `${doubt}this cluster is older than format 6; ${advice}`);
}

/** For a call that needs format 7. An older gateway knows neither its route nor the key `request`. */
export function inFormat7<Answer>(call: Promise<Answer>): Promise<Answer> {
  return call.catch((error) => {
    const { code, message = "" } = error instanceof JobboardError ? error : ({} as Partial<JobboardError>);
    const isUnknown = code === "not_found" ? message.startsWith("no such route") : message.startsWith('unknown key "request"');
    if (!isUnknown) throw error;
    const advice = "upgrade its nodes to 0.7.0 and run 'jobboard upgrade finalize'";
    throw new JobboardError("unsupported", `this cluster is older than format 7; ${advice}`);
  });
}

/** Reads the member `error` of an answer. */
export function refusalOf(given: WireError): JobboardError {
  const error = errorOf(given);
  return error.code === "invalid_argument" && OWN_KEY.test(String(error.details.key)) ? tooOld() : error;
}
