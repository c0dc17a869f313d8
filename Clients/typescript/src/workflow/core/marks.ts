// Marks are internal steps that tell later runs what no other step shows. See Docs/Design/Replay.md.

import type { WireStep } from "../../net/wire.js";
import { MARK, type NewStep, newStep, RUN_MARK, stem } from "./steps.js";

type Kind = "calls" | "empty" | "inner" | "skipped";

/** Ends the reason of each hold that an operator can overrule. */
export const OR_ACCEPT = "or run 'jobboard accept'";

export const markName = (kind: Kind, subject: string): string => `${RUN_MARK}${kind}:${stem(subject)}`;

export const newMark = (kind: Kind, subject: string, value = "true"): NewStep =>
  newStep(markName(kind, subject), "value", `,"value":${value}`);

/** The marks that came with a claim. */
export class Marks {
  readonly #steps: readonly WireStep[];
  readonly #offset: (name: string) => number | undefined;
  /** The steps before this offset were there at the last `jobboard accept`. */
  readonly #accepted: number = 0;

  constructor(steps: readonly WireStep[], offset: (name: string) => number | undefined) {
    this.#steps = steps;
    this.#offset = offset;
    for (const [index, { name }] of steps.entries()) if (name.startsWith(`${MARK}accepted`)) this.#accepted = index;
  }

  isAccepted(name: string): boolean {
    return (this.#offset(name) ?? Infinity) < this.#accepted;
  }

  /** Whether the job has this mark, and no operator has overruled it. */
  binds(kind: Kind, subject: string): boolean {
    const name = markName(kind, subject);
    return this.#offset(name) !== undefined && !this.isAccepted(name);
  }

  /** Whether a step was inside another. No run asks for it again once that one is recorded. */
  isInner(name: string): boolean {
    return this.#offset(markName("inner", name)) !== undefined;
  }

  /** The fingerprint of each digest. */
  readFingerprints(): Map<string, string> {
    const prefix = markName("calls", "");
    const fingerprints = new Map<string, string>();
    for (const { name, value } of this.#steps) {
      if (name.startsWith(prefix)) for (const [digest, text] of Object.entries(value ?? {})) fingerprints.set(digest, text);
    }
    return fingerprints;
  }
}
