import { types } from "node:util";
import { invalid } from "./error.js";
import { shown } from "./text.js";

/** A number of milliseconds, or text such as `"500ms"`, `"1h30m"` or `"7d"`. Text without a unit is in seconds. */
export type Duration = number | string;

const UNITS = [
  ["w|wk|weeks?", 604_800_000],
  ["d|days?", 86_400_000],
  ["h|hrs?|hours?", 3_600_000],
  ["m|mins?|minutes?", 60_000],
  ["s|secs?|seconds?", 1000],
  ["ms|msec|milliseconds?", 1],
] as const;
const AMOUNT = "([0-9]+(?:\\.[0-9]+)?|\\.[0-9]+)";
/** In each form, the nth group is the amount of the nth unit. */
const FORMS = [
  UNITS.map(([names]) => `(?:${AMOUNT}\\s*(?:${names})\\s*)?`).join(""),
  `()()()()${AMOUNT}`,
  "()()([0-9]+):([0-5]?[0-9]):([0-5]?[0-9](?:\\.[0-9]+)?)",
  "p(?:#w)?(?:#d)?(?:t(?=.)(?:#h)?(?:#m)?(?:#s)?)?".replaceAll("#", AMOUNT),
].map((form) => new RegExp(`^${form}$`));
const HUNDRED_YEARS = 3_155_760_000_000;

/** The whole milliseconds in a duration. Throws `invalid_argument` if it is malformed, with `what` as its name. */
export function toMilliseconds(duration: Duration, what = "the duration"): number {
  const refusal = (reason: string) => invalid(`${what} can't be ${shown(duration)}: ${reason}`);
  if (typeof duration !== "string") {
    if (typeof duration === "number" && duration >= 0 && duration <= HUNDRED_YEARS) return Math.ceil(duration);
    throw refusal('pass milliseconds from 0 up to 100 years, or text like "5m"');
  }
  const text = duration.trim().toLowerCase();
  const amounts = FORMS.map((form) => form.exec(text)).find(Boolean) ?? [];
  const parts = UNITS.flatMap(([, unit], index) => (amounts[index + 1] ? [Number(amounts[index + 1]) * unit] : []));
  if (parts.length === 0) throw refusal("write it like 500ms, 5m, 1h30m, 1:30:00 or 7d; months, years and 1:30 are ambiguous");
  if (/^\s*[0-9.]+\s*M(?![a-zA-Z])/.test(duration)) throw refusal("M could mean months, so write m for minutes");
  if (parts.reduce((sum, part) => sum + part) > HUNDRED_YEARS) throw refusal("the limit is 100 years");
  // Like the server, round each part.
  const milliseconds = parts.reduce((sum, part) => sum + Math.round(part), 0);
  if (milliseconds === 0 && parts.some(Boolean)) throw refusal("it would be rounded to 0 ms");
  return milliseconds;
}

/** A time as the cluster takes it. Text is left for the cluster to read. */
export function timestamp(time: Date | string, what: string): string {
  if (typeof time === "string") return time;
  if (types.isDate(time) && !Number.isNaN(time.getTime())) return time.toISOString();
  throw invalid(`${what} must be a valid Date, or text like "2027-01-05T09:00:00Z"; got ${shown(time)}`);
}
