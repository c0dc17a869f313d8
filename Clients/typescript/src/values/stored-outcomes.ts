// A worker submits the outcomes that earlier attempts have stored, also for the tasks of other languages. Their numbers may have
// more digits than JavaScript's, so an answer with such an outcome is read a second time.

import { parseVerbatim } from "./json.js";

/** The step for a refused outcome that the checkpoint can't hold. */
export const OUTCOME_STEP = "$refused outcome";

const twins = new WeakMap<object, object>();

/** `answer` is what `parseJson` has made of the text. */
export function noteStoredOutcomes(answer: object, text: string): void {
  if (!text.includes("$outcome") && !text.includes(OUTCOME_STEP)) return;
  const note = (value: unknown, twin: Record<string, unknown>) => {
    if (typeof value !== "object" || value === null) return;
    twins.set(value, twin);
    for (const [key, member] of Object.entries(value)) note(member, twin[key] as Record<string, unknown>);
  };
  note(answer, parseVerbatim(text) as Record<string, unknown>);
}

/** A stored outcome with its numbers as they were written. */
export function verbatim<Outcome extends object>(outcome: Outcome): Outcome {
  return (twins.get(outcome) as Outcome | undefined) ?? outcome;
}
