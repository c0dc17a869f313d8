// Workers up to 0.6.0 could give a step's error to the handler without recording it. Such a job may have the step "invoice" but
// not the step "card", whose error led there. Its next run asks for "card" again, which must not be charged then.

import { shown } from "../../values/text.js";
import { storedNames } from "./checkpoint.js";
import { ERRORS_MARK, lacksErrors, type ReplayedJob } from "./claimed-job.js";
import type { Journal } from "./journal.js";
import { isInternal, type NewStep, newStep } from "./steps.js";
import type { TurnQueue } from "./turn-queue.js";

/** The step that such a job needs with its first hold, attempt or error, at which the cluster forgets how it began. */
export function missingMark(job: ReplayedJob): NewStep[] {
  const isMissing = lacksErrors(job) && !job.steps?.some(({ name }) => name === ERRORS_MARK);
  return isMissing ? [newStep(ERRORS_MARK, "value", ',"value":true')] : [];
}

export const restoreAdvice = (step: string): string =>
  `cancel the job and restore it with --from-step ${shown(step)} or --afresh`;

export function uncaught(step: string, problem: string): string {
  const history = `the job began before errors were recorded, and its code may expect the original error of ${shown(step)}`;
  return `${history}; deploy code that catches step_failed and reads its details, or cancel the job. It has thrown: ${problem}`;
}

/** Finds the recorded steps that show that an earlier run has gone another way. A job that has all its errors has none. */
export class UnaskedSteps {
  readonly #journal: Journal;
  readonly #turns: TurnQueue;
  readonly #orders = new Map<string, number>();
  /** Those that the handler may still ask for. The latest is last. */
  readonly #names: string[];
  /** The order of the latest step that was replayed without a turn. */
  #passed = -Infinity;

  constructor(job: ReplayedJob, journal: Journal, turns: TurnQueue) {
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
    return Math.max(this.#passed, this.#turns.reached);
  }

  /** These steps are replayed without a turn. */
  pass(names: readonly string[]): void {
    for (const name of names) this.#passed = Math.max(this.#passed, this.#orderOf(name));
  }

  existAfter(position: number): boolean {
    const names = this.#names;
    while (names.length > 0 && !this.#isUnasked(names.at(-1) as string)) names.pop();
    return names.length > 0 && this.#orderOf(names.at(-1) as string) > position;
  }

  /** Why the job is held instead of beginning a step. */
  reason(step: string, position: number): string {
    const later = this.#names.find((name) => this.#orderOf(name) > position && this.#isUnasked(name)) as string;
    const problem = `the step ${shown(step)} is new, but the job has gone on to ${shown(later)}`;
    const cause = "an earlier run may have caught an error there without recording it";
    return `${problem}: ${cause}; skip the step for this job with run.version, or ${restoreAdvice(later)}`;
  }

  #orderOf(name: string): number {
    return this.#orders.get(name) ?? -Infinity;
  }

  #isUnasked(name: string): boolean {
    return !this.#journal.isUsed(name) && !this.#journal.wasPause(name);
  }
}
