// `run.version` tells a job that had passed a point before the call was deployed from one that hadn't.

import type { WireStep } from "../../net/wire.js";
import { storedNames } from "./checkpoint.js";
import type { ReplayedJob } from "./claimed-job.js";
import type { Journal } from "./journal.js";
import { isInternal } from "./steps.js";
import type { Turn, TurnQueue } from "./turn-queue.js";

export const VERSION_STEP = "$version:";

/**
 * Whether the job has a step that no branch asks for when its turn comes, and that therefore lies beyond this point. Two kinds
 * of step are never asked for again: a result from inside another step, and the pause of a retry that has succeeded.
 * This yields each turn that must come before it can go on.
 */
export function* hasPassed(job: ReplayedJob, journal: Journal, turns: TurnQueue): Generator<Turn, boolean> {
  // A failed attempt stands for its step, until that is recorded.
  const steps = (job.steps ?? []).filter(
    ({ name, attempt_of: owner, state }) =>
      (owner ? state !== "withdrawn" && !journal.claimed(owner) : !isInternal(name)) && !journal.marks.isInner(owner ?? name),
  );
  const orderOf = ({ name, order }: WireStep) => order ?? journal.estimates.orderOf(name) ?? Infinity;
  const results = steps.filter(({ name, kind }) => kind === "value" && journal.isUsed(name));
  const passed = Math.min(journal.lacksErrors ? turns.position : turns.reached, Math.max(...results.map(orderOf)));
  const later = [
    ...steps
      .filter((step) => (step.kind !== "value" && !step.attempt_of) || orderOf(step) >= passed)
      .map((step) => [step.attempt_of ?? step.name, orderOf(step)] as const),
    ...storedNames(job).flatMap((name) => (journal.claimed(name) || isInternal(name) ? [] : [[name, Infinity] as const])),
  ];
  for (const [name, order] of later.sort(([, a], [, b]) => a - b || 0)) {
    if (journal.isUsed(name)) continue;
    yield { order };
    if (!journal.isUsed(name) && !journal.wasPause(name)) return true;
  }
  return false;
}
