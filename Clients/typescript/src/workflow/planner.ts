// Turns the calls that wait into steps: it finds those that are recorded, and makes the others.

import { randomUUID } from "node:crypto";
import { types } from "node:util";
import type { WireStep } from "../net/wire.js";
import { checkedJob, type NewJob } from "../new-job.js";
import type { WaitOptions } from "../run.js";
import { digestOfText } from "../values/digest.js";
import { type Duration, timestamp, toMilliseconds } from "../values/durations.js";
import { invalid } from "../values/error.js";
import { members } from "../values/json.js";
import { checkedName, checkKeys, shown } from "../values/text.js";
import type { Wait } from "../wait.js";
import { digestOf, positions } from "./core/children.js";
import { hasFormatFive } from "./core/claimed-job.js";
import type { Journal } from "./core/journal.js";
import { type Choice, Repeats, type Wanted } from "./core/repeats.js";
import { MAX_AT_ONCE, type NewStep, newStep } from "./core/steps.js";
import { encodedFor } from "./encoding.js";
import type { Host } from "./host.js";

/** One call of `sleep`, `waitFor`, `call`, `callAll` or `first`. */
export interface Plan {
  readonly kind: "single" | "children" | "race";
  readonly names: string[];
  /** Its steps that the cluster lacks. */
  missing: NewStep[];
  /** The verdicts of asynchronous schemas on its new children. */
  readonly checks: Promise<unknown>[];
}

/** `nameAt` gives the step's name for each position, or undefined beyond the last that there can be. */
export type Children = [nameAt: (position: number) => string | undefined, jobs: readonly NewJob[], detach: boolean | undefined];

/** When a sleep ends or a wait times out. */
type End = { ms?: number; until?: string };

interface Member extends Wanted {
  /** It is called only for a new step, so that a recorded one needn't be valid any more. */
  readonly end?: () => End;
  readonly job?: NewJob;
  readonly detach?: boolean | undefined;
}

function once<T>(make: () => T): () => T {
  let value: T | undefined;
  return () => {
    value ??= make();
    return value;
  };
}

/** What is overdue ends at once. */
const milliseconds = (time: Duration, what?: string) => toMilliseconds(typeof time === "number" ? Math.max(time, 0) : time, what);
/** The cluster takes no time before 1970, which is overdue too. */
const endTime = (time: Date, what: string) => timestamp(types.isDate(time) && time.getTime() < 0 ? new Date(0) : time, what);
const dueAt = ({ ms, until }: End) => (until === undefined ? Date.now() + (ms ?? Infinity) : Date.parse(until));

function timed(kind: string, makeEnd: () => End, signal?: string): Member {
  const end = once(makeEnd);
  const isLike = ({ until, started_on: start }: WireStep) => {
    try {
      const own = end();
      if (!until || (own.ms ?? own.until) === undefined) return !until && (own.ms ?? own.until) === undefined;
      return Date.parse(until) === (own.until === undefined ? Date.parse(start) + (own.ms as number) : Date.parse(own.until));
    } catch {
      return false;
    }
  };
  return { kind, signal, end, isLike };
}

const sleepOf = (time: Duration | Date) =>
  timed("sleep", () => (types.isDate(time) ? { until: endTime(time, "the time") } : { ms: milliseconds(time) }));

/** Marks a wait that a run may skip once the step succeeds, so that `version` and other waits of its name can tell. */
const afterFailure = (member: Member, step: string | undefined): Member =>
  step === undefined ? member : { ...member, digest: () => digestOfText(step) };

function childOf(job: NewJob, detach: boolean | undefined): Member {
  const digest = once(() => digestOf(job));
  return { kind: "child", job, detach, digest, isLike: (step) => step.digest === digest() };
}

function memberOf(wait: Wait): Member {
  if (wait?.kind === "signal") return timed("signal", () => ({}), checkedName(wait.signal, "a signal's name"));
  if (wait?.kind === "sleep") return sleepOf(wait.time);
  if (wait?.kind === "child") return childOf(checkedJob(wait.job), wait.detach);
  throw invalid(`first takes waits from Wait.signal, Wait.sleep and Wait.call; got ${shown(wait)}`);
}

export class Planner {
  readonly #host: Host;
  readonly #journal: Journal;
  readonly #repeats: Repeats;
  /** Whether another branch seems to be active. */
  readonly #hasOtherBranches: () => boolean;
  readonly #warned = new Set<string>();
  #races = 0;

  constructor(host: Host, journal: Journal, hasOtherBranches: () => boolean) {
    this.#host = host;
    this.#journal = journal;
    this.#repeats = new Repeats(host.claimed.steps ?? []);
    this.#hasOtherBranches = hasOtherBranches;
  }

  /** Undefined if the other branches should have their choice first. */
  sleep(given: string, time: Duration | Date, failedStep: string | undefined, mayGuess: boolean): Plan | undefined {
    const member = afterFailure(sleepOf(time), failedStep);
    if (!mayGuess && this.#repeats.isGuess(checkedName(given, "a step's name"), member)) return undefined;
    return this.#plan("single", [this.#numbered(given, [member], false)], [member]);
  }

  /** Undefined if the other branches should have their choice first. */
  waitFor(given: string, options: WaitOptions, failedStep: string | undefined, mayGuess: boolean): Plan | undefined {
    const { timeout, until, signalName = given } = checkKeys(options, ["timeout", "until", "signalName"]);
    if (timeout !== undefined && until !== undefined) throw invalid("pass either timeout or until");
    checkedName(given, "a step's name");
    const end = () => {
      if (until !== undefined) return { until: endTime(until, "until") };
      return timeout === undefined ? {} : { ms: milliseconds(timeout, "timeout") };
    };
    const member = afterFailure(timed("signal", end, checkedName(signalName, "a signal's name")), failedStep);
    if (!mayGuess && this.#repeats.isGuess(given, member)) return undefined;
    return this.#plan("single", [this.#numbered(given, [member], false)], [member]);
  }

  call([nameAt, jobs, detach]: Children): Plan {
    const children = jobs.map((job) => childOf(job, detach));
    const stepAt = (position: number) => this.#journal.claimed(nameAt(position) ?? "");
    const recorded: (string | undefined)[] = [];
    while (recorded.length < jobs.length || stepAt(recorded.length)) recorded.push(stepAt(recorded.length)?.digest ?? undefined);
    const digests = recorded.some(Boolean) ? children.map((child) => child.digest?.() as string) : [];
    const areUnmoved = digests.every((digest, index) => digest === recorded[index]);
    const chosen = areUnmoved ? [...jobs.keys()] : positions(digests, recorded);
    const stranger = chosen.find((at, index) => recorded[at] !== undefined && recorded[at] !== digests[index]);
    if (stranger !== undefined) this.#warnOfStranger(nameAt(stranger) as string);
    return this.#plan("children", chosen.map(nameAt) as string[], children);
  }

  first(given: string, waits: readonly Wait[]): Plan {
    if (waits.length === 0 || waits.length > MAX_AT_ONCE) throw invalid(`first takes 1 to ${MAX_AT_ONCE} waits`);
    const all = waits.map(memberOf);
    const [board, other] = new Set(all.flatMap(({ job }) => (job ? [this.#host.link.boardOf(job)] : [])));
    if (other) throw invalid(`the children of one race must be on one board, not on ${board} and ${other}`);
    const name = this.#numbered(given, all, true);
    const stepAt = (index: number) => this.#journal.steps.get(`${name}[${index}]`);
    // The recorded members decide, even if the code has gained or lost some since.
    const known: Member[] = [];
    for (let step = stepAt(0); step; step = stepAt(known.length)) {
      const member = all[known.length] ?? { kind: step.kind, isLike: () => true };
      if (member.digest && step.digest && step.digest !== member.digest()) this.#warnOfStranger(step.name);
      known.push(member);
    }
    if (known.length > 0 && !stepAt(0)?.race) throw invalid(`the step ${shown(name)} was not recorded as a race; rename it`);
    const chosen = known.length > 0 ? known : all;
    return this.#plan(
      "race",
      Array.from(chosen.keys(), (index) => `${name}[${index}]`),
      chosen,
    );
  }

  #numbered(given: string, wanted: Member[], isRace: boolean): string {
    const choice = this.#repeats.choose(checkedName(given, "a step's name"), wanted, isRace, !this.#hasOtherBranches());
    if (choice.isRenamed)
      this.#warnOnce("signal", `has passed the wait ${shown(choice.name)} with another signal, and keeps that`);
    const isOwnPause = !isRace && choice.twin?.digest && choice.twin.digest === wanted[0]?.digest?.();
    if (!isOwnPause && this.#isAmbiguous(choice)) {
      this.#warnOnce(
        `#${given}`,
        `has ambiguous waits named ${shown(given)}, which its branches may swap; give each branch its own name`,
      );
    }
    return choice.name;
  }

  /** The order of settling keeps equal waits apart, unless it is unknown, or threads have recorded them under a digest. */
  #isAmbiguous({ own, twin }: Choice): boolean {
    if (!twin || (this.#journal.isOrdered && !(twin.digest && twin.kind !== "child"))) return false;
    const endsAfter = (a: WireStep, b: WireStep) => a.state === "pending" || (a.ended_on ?? "") > b.started_on;
    return this.#hasOtherBranches() || (own !== undefined && endsAfter(own, twin) && endsAfter(twin, own));
  }

  #warnOfStranger(name: string): void {
    const text = `has a child that matches no recorded child, and gives it the outcome of the step ${shown(name)}`;
    this.#warnOnce("child", `${text}; compute a child's details from the job's details and its steps alone`);
  }

  #warnOnce(key: string, message: string): void {
    if (!this.#warned.has(key)) this.#host.warn(message);
    this.#warned.add(key);
  }

  #plan(kind: Plan["kind"], names: string[], all: Member[]): Plan {
    const plan: Plan = { kind, names, missing: [], checks: [] };
    const isNew = names.map((name, index) => !this.#journal.take(checkedName(name, "a step's name"), all[index]?.kind as string));
    if (!isNew.includes(true)) return plan;
    // The cluster's numbers are above 0.
    const race = kind === "race" ? -++this.#races : undefined;
    const trace = all.some(({ job }) => job) ? this.#host.trace() : undefined;
    const skipped = this.#skipped(all);
    for (const [index, member] of all.entries()) {
      if (!isNew[index]) continue;
      const name = names[index] as string;
      const step = member.job ? this.#child(name, member, trace) : this.#timed(name, member, member === skipped);
      step.known.race = race;
      plan.missing.push(step);
      if (member.job?.check) plan.checks.push(member.job.check);
    }
    this.#takeFromInbox(plan.missing);
    return plan;
  }

  /** The one that a test lets end at once. */
  #skipped(all: Member[]): Member | undefined {
    const { sleeps, timeouts } = this.#host.skipped;
    const due = ({ end }: Member) => (end ? dueAt(end()) : Infinity);
    const candidates = all.filter((member) => (member.kind === "sleep" ? sleeps : timeouts) && due(member) !== Infinity);
    return candidates.sort((a, b) => due(a) - due(b))[0];
  }

  #timed(name: string, { kind, signal, digest, end: makeEnd }: Member, isSkipped: boolean): NewStep {
    const end = isSkipped ? { ms: 0 } : (makeEnd?.() as End);
    const fields = { signal, [kind === "sleep" ? "delay_ms" : "timeout_ms"]: end.ms, until: end.until };
    this.#journal.reserve(name, signal);
    const step = newStep(name, kind, members({ ...fields, digest: hasFormatFive(this.#host.claimed) ? digest?.() : undefined }));
    Object.assign(step.known, { signal, due: dueAt(end) });
    return step;
  }

  #child(name: string, { job, detach, digest }: Member, trace: string | undefined): NewStep {
    const { link, claimed } = this.#host;
    const board = link.boardOf(job as NewJob);
    const fields = members({ detach: detach ? true : undefined, digest: hasFormatFive(claimed) ? digest?.() : undefined });
    this.#journal.reserve(name, board);
    return { ...newStep(name, "child", `,"job":${encodedFor(claimed, job as NewJob, randomUUID(), trace)}${fields}`), board };
  }

  /** Only this run can take a signal that came with the claim, so the outcome is known without a suspension. */
  #takeFromInbox(steps: NewStep[]): void {
    const signal = this.#journal.takeSignal(steps.flatMap(({ known }) => known.signal ?? []));
    if (!signal) return;
    const winner = steps.find(({ known }) => known.signal === signal.name) as NewStep;
    for (const { known } of steps) known.state = "withdrawn";
    Object.assign(winner.known, { state: "done", value: signal.value });
  }
}
