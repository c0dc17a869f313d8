// Workers up to 0.6.0 could give a step's error to the handler without recording it. Such a job may have the step "invoice" but
// not the step "card", whose error led there. Its next run asks for "card" again, which must not be charged then.

import { shellOption, shown } from "../../values/text.js";
import { storedNames } from "./checkpoint.js";
import { ERRORS_MARK, lacksErrors, type ReplayedJob } from "./claimed-job.js";
import type { Decisions } from "./decisions.js";
import type { Journal } from "./journal.js";
import { isInternal, type NewStep, newStep } from "./steps.js";
import type { Turn, TurnQueue } from "./turn-queue.js";

/** The step that such a job needs with its first hold, attempt or error, at which the cluster forgets how it began. */
export function missingMark(job: ReplayedJob): NewStep[] {
  const isMissing = lacksErrors(job) && !job.steps?.some(({ name }) => name === ERRORS_MARK);
  return isMissing ? [newStep(ERRORS_MARK, "value", ',"value":true')] : [];
}

export const restoreAdvice = (step: string): string =>
  `cancel the job and restore it with ${shellOption("--from-step", step)} or --afresh`;

export function uncaught(step: string, problem: string): string {
  const history = `the job began before errors were recorded, and its code may expect the original error of ${shown(step)}`;
  return `${history}; deploy code that catches step_failed and reads its details, or cancel the job. It has thrown: ${problem}`;
}

/** Finds the recorded steps that show that an earlier run has gone another way: after such an error, or at a version. */
export class UnaskedSteps {
  readonly #journal: Journal;
  readonly #turns: TurnQueue;
  readonly #decisions: Decisions;
  readonly #orders = new Map<string, number>();
  /** Those that the handler may still ask for. The latest is last. */
  readonly #names: string[];

  constructor(job: ReplayedJob, journal: Journal, turns: TurnQueue, decisions: Decisions) {
    this.#decisions = decisions;
    this.#journal = journal;
    this.#turns = turns;
    if (journal.lacksErrors) {
      // The steps in a checkpoint precede all others.
      for (const [index, name] of storedNames(job).entries()) this.#orders.set(name, Number.MIN_SAFE_INTEGER + index);
      for (const { name, state, order, duration_ms: duration } of job.steps ?? []) {
        // Only the runs that record their errors measure their steps.
        if (duration || state === "withdrawn" || state === "reopened") this.#orders.delete(name);
        else this.#orders.set(name, order ?? journal.estimates.orderOf(name) ?? Infinity);
      }
    }
    this.#names = [...this.#orders.keys()].filter((name) => !isInternal(name));
    this.#names.sort((a, b) => this.#orderOf(a) - this.#orderOf(b) || 0);
  }

  /** How far the branch that asks now has come. Earlier steps were inside another, or followed an error that is over. */
  get position(): number {
    return this.#turns.position;
  }

  /** The turn of settled steps. Without an `order`, they need one only to take their branch past an unasked step. */
  turnOf(names: readonly string[], order: number | undefined, isReplay: boolean): Turn | undefined {
    const last = order || names.reduce((last, name) => Math.max(last, this.#orderOf(name)), -Infinity);
    const isAlone = isReplay && this.#existBetween(this.position, last);
    return order || isAlone ? { order: last, isReplay, isAlone } : undefined;
  }

  #existBetween(position: number, order: number): boolean {
    const names = this.#names;
    for (let index = 0; index < names.length && this.#orderOf(names[index] as string) <= order; ) {
      if (!this.#isUnasked(names[index] as string)) names.splice(index, 1);
      else if (this.#orderOf(names[index++] as string) > position) return true;
    }
    return false;
  }

  /** Whether new work must wait for another branch to ask for them. */
  holdUp(position: number): boolean {
    return this.#existAfter(position) || this.#decisions.isOffPath || this.#decisions.onlyLooksOld !== undefined;
  }

  #existAfter(position: number): boolean {
    const names = this.#names;
    while (names.length > 0 && !this.#isUnasked(names.at(-1) as string)) names.pop();
    return names.length > 0 && this.#orderOf(names.at(-1) as string) > position;
  }

  /** Why the job is held instead of beginning a step. */
  reason(step: string, position: number): string | undefined {
    if (!this.#existAfter(position)) return this.#decisions.offPath(step) ?? this.#decisions.offOldPath(step);
    const later = this.#names.find((name) => this.#orderOf(name) > position && this.#isUnasked(name)) as string;
    const problem = `the step ${shown(step)} is new, but the job has gone on to ${shown(later)}`;
    const cause = "an earlier run may have caught an error there without recording it";
    const repeat = `Only if it should run as well as ${shown(later)}, ${restoreAdvice(later)}`;
    return `${problem}: ${cause}; skip the step for this job with run.version. ${repeat}`;
  }

  #orderOf(name: string): number {
    return this.#orders.get(name) ?? -Infinity;
  }

  #isUnasked(name: string): boolean {
    return !this.#journal.isUsed(name) && !this.#journal.wasPause(name);
  }
}
