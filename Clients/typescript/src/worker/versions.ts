// `run.version` tells a job that had passed a point before the call was deployed from one that hadn't.

import type { WireStep } from "../net/wire.js";
import { storedNames } from "./checkpoint.js";
import type { ClaimedJob } from "./claimed-job.js";
import type { Journal } from "./journal.js";
import type { Turns } from "./turns.js";

export const VERSION_STEP = "$version:";

/** Whether the job has a step that no branch asks for when its turn comes, and that therefore lies beyond this point. */
export async function hasPassed(job: ClaimedJob, journal: Journal, turns: Turns): Promise<boolean> {
  // A result from before this point is never asked for again if its step was inside another.
  const orderOf = ({ name, order }: WireStep) => order ?? journal.estimates.orderOf(name) ?? Infinity;
  const isEarlier = (step: WireStep) => step.kind === "value" && orderOf(step) < turns.reached;
  const later = [
    ...(job.steps ?? []).filter((step) => !isEarlier(step)).map((step) => ({ name: step.name, order: orderOf(step) })),
    ...storedNames(job).flatMap((name) => (journal.claimed(name) ? [] : [{ name, order: Infinity }])),
  ];
  for (const { name, order } of later.sort((a, b) => a.order - b.order || 0)) {
    if (name.startsWith("$") || journal.isUsed(name)) continue;
    await turns.take(order);
    if (!journal.isUsed(name)) return true;
  }
  return false;
}

/** The name of a change that the job has gone through, and that this run's code should have asked for by now. */
export function skippedVersion({ steps }: ClaimedJob, journal: Journal): string | undefined {
  const all = steps ?? [];
  const isSkipped = ({ name, value }: WireStep, offset: number) =>
    value === true &&
    name.startsWith(VERSION_STEP) &&
    !journal.isUsed(name) &&
    (offset === all.length - 1 || all.slice(offset).some((later) => journal.isUsed(later.name)));
  return all.find(isSkipped)?.name.slice(VERSION_STEP.length);
}
