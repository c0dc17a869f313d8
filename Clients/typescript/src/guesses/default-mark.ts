// Tells the cluster that a job's `max_failures` is this library's default. Nodes before 0.5.0 refuse the key.

import { JobboardError } from "../values/error.js";

export const MARK_KEY = "max_failures_is_default";
/** No other JSON of ours has a raw tab, so this is never part of a user's value. */
export const MARK = `,\t"${MARK_KEY}":true`;

export const unmarked = (json: string): string => json.replaceAll(MARK, "");

export function refusesMark(error: unknown): boolean {
  return error instanceof JobboardError && error.code === "invalid_argument" && String(error.details.key).endsWith(MARK_KEY);
}
