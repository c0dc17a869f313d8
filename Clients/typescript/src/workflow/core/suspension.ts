import type { Journal } from "./journal.js";
import type { Plan } from "./planner.js";
import { batches, isMark, MAX_AT_ONCE, type NewStep, type Suspend } from "./steps.js";

/**
 * The ending that records the `missing` steps, and waits for `plans`, or else for the step `wakeUp`.
 * It yields the steps that don't fit into it, and is told if they were sent.
 */
export function* suspension(
  plans: Plan[],
  missing: readonly NewStep[],
  wakeUp: string | undefined,
  journal: Journal,
): Generator<NewStep[], Suspend, boolean> {
  const all = batches(missing);
  const steps = all.pop() ?? [];
  for (const batch of all) {
    const last = (batch.filter((step) => !isMark(step)).at(-1) ?? batch[0]) as NewStep;
    // The ending meets the same refusal, and the worker knows what to do about that.
    if (!(yield batch)) return { action: "record", steps: batch, names: [wakeUp ?? last.name], needsAll: true };
  }
  if (wakeUp) return { action: "record", steps, names: [wakeUp], needsAll: false };
  const pending = ({ names }: Plan) => names.filter((name) => !journal.isSettled(name));
  const [only, second] = plans;
  if (only && !second && only.kind !== "race")
    return { action: "record", steps, names: pending(only).slice(-MAX_AT_ONCE), needsAll: true };
  // Each wait can go on alone, but not before its last step is settled. If they are too many, some children are left out.
  plans.sort((a, b) => Number(a.kind === "children") - Number(b.kind === "children"));
  const names = plans.flatMap((plan) => pending(plan).slice(plan.kind === "race" ? 0 : -1));
  return { action: "record", steps, names: names.slice(0, MAX_AT_ONCE), needsAll: false };
}
