// Checks the arguments of a handler's waits, and turns them into the members that the core takes.

import { randomUUID } from "node:crypto";
import { types } from "node:util";
import { checkedJob, isEmpty, type NewJob, unkeyable } from "../new-job.js";
import type { WaitOptions } from "../run.js";
import { type Duration, timestamp, toMilliseconds } from "../values/durations.js";
import { invalid } from "../values/error.js";
import { checkedName, checkKeys, shown } from "../values/text.js";
import type { Wait } from "../wait.js";
import { digestOf, fingerprintOf } from "./core/children.js";
import { called, type Member, once, timed } from "./core/members.js";
import type { NameAt } from "./core/planner.js";
import { checkedStepName, misuse } from "./core/step-errors.js";
import { MAX_AT_ONCE } from "./core/steps.js";
import type { Host } from "./host.js";

export const NO_WAITS =
  "a task with atMostOnce can't sleep, wait, call or continue, since its handler would start again; call it as a child instead";

/** The arguments of `call` and `callAll`. */
export type Children = [nameAt: NameAt, jobs: readonly NewJob[], detach: boolean | undefined, group?: string];

/** What is overdue ends at once. */
const milliseconds = (time: Duration, what?: string) => toMilliseconds(typeof time === "number" ? Math.max(time, 0) : time, what);
/** The cluster takes no time before 1970, which is overdue too. */
const endTime = (time: Date, what: string) => timestamp(types.isDate(time) && time.getTime() < 0 ? new Date(0) : time, what);

export const sleepOf = (time: Duration | Date): Member =>
  timed("sleep", () => (types.isDate(time) ? { until: endTime(time, "the time") } : { ms: milliseconds(time) }));

export function signalOf(name: string, options: WaitOptions): Member {
  const { timeout, until, signalName = name } = checkKeys(options, ["timeout", "until", "signalName"]);
  if (timeout !== undefined && until !== undefined) throw invalid("pass either timeout or until");
  checkedStepName(name);
  const end = () => {
    if (until !== undefined) return { until: endTime(until, "until") };
    return timeout === undefined ? {} : { ms: milliseconds(timeout, "timeout") };
  };
  return timed("signal", end, checkedName(signalName, "a signal's name"));
}

/** Makes the children of one request, which share a trace context. */
export function childMaker(host: Host): (job: NewJob, detach: boolean | undefined) => Member {
  const trace = once(() => host.trace());
  return (job, detach) => {
    const text = () => {
      if (job.hasConstantKey && !isEmpty(job.details)) throw misuse(unkeyable(job, "child"));
      return job.encode(randomUUID(), trace());
    };
    const board = () => host.link.boardOf(job);
    return called({ detach, text, board, digest: () => digestOf(job), fingerprint: () => fingerprintOf(job) });
  };
}

export function raceOf(host: Host, waits: readonly Wait[]): Member[] {
  if (waits.length === 0 || waits.length > MAX_AT_ONCE) throw invalid(`first takes 1 to ${MAX_AT_ONCE} waits`);
  const childOf = childMaker(host);
  const all = waits.map((wait) => {
    if (wait?.kind === "signal") return timed("signal", () => ({}), checkedName(wait.signal, "a signal's name"));
    if (wait?.kind === "sleep") return sleepOf(wait.time);
    if (wait?.kind === "child") return childOf(checkedJob(wait.job), wait.detach);
    throw invalid(`first takes waits from Wait.signal, Wait.sleep and Wait.call; got ${shown(wait)}`);
  });
  const [board, other] = new Set(all.flatMap(({ child }) => child?.board() ?? []));
  if (other) throw invalid(`the children of one race must be on one board, not on ${board} and ${other}`);
  return all;
}
