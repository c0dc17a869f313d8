// A schema doesn't say which of its values come from the clock, or what its classes hide. These functions go by their looks.

import { kindOf } from "../values/kinds.js";

const DAY = 86_400_000;
/** One of a UUID's groups may happen to be the year. */
const UUID = /[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}/gi;

/** In milliseconds or seconds. */
const isNearNow = (number: number): boolean => [number, number * 1000].some((time) => Math.abs(time - Date.now()) < 400 * DAY);

/** Whether a value is or contains a time near the present, as a date or a signed URL does. */
export function hasTimestamp(value: unknown): boolean {
  const kind = kindOf(value);
  if (kind === "number" || kind === "bigint" || kind === "Date") return isNearNow(Number(value));
  if (kind !== "string" && kind !== "URL") return false;
  const numbers = (String(value).match(/(?<![a-z\d])\d{4,13}(?![a-z\d])/gi) ?? []).map(Number);
  const hasYear = numbers.some((number) => Math.abs(number - new Date().getFullYear()) <= 1);
  return numbers.some(isNearNow) || (hasYear && /\d:\d\d:\d\d/.test(String(value)));
}

/** Whether a value has the current year, month or day of any time zone, as in "2027-01" or 20270105. */
export function hasToday(value: unknown): boolean {
  if (typeof value !== "string" && typeof value !== "number") return false;
  const days = [-DAY, 0, DAY].map((offset) => new Date(Date.now() + offset).toISOString().replaceAll("-", ""));
  const text = String(value).replace(UUID, "");
  const dates = text.match(/(?<![a-z\d])\d{4}(-?\d\d){0,2}(?![a-z\d])/gi) ?? [];
  return dates.some((date) => days.some((day) => day.startsWith(date.replaceAll("-", ""))));
}

/** Whether an instance is no more than its class and its properties, judging by the class's source. */
export function canCopy(value: object): boolean {
  if (Object.entries(value).some(([key, member]) => typeof member === "function" && key !== "constructor")) return false;
  for (let each = Object.getPrototypeOf(value); Object.getPrototypeOf(each); each = Object.getPrototypeOf(each)) {
    // Private fields, also as compilers rewrite them.
    if (Object.hasOwn(each, "constructor") && /#[\w$]|_(class)?private|\[native code\]/i.test(String(each.constructor)))
      return false;
  }
  return true;
}
