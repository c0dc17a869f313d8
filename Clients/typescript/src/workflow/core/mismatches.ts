// How code can differ from a job's record. A run holds the job for these, and for no other difference.

import type { WireStep } from "../../net/wire.js";
import { shown } from "../../values/text.js";
import { isInternal, type RecordedStep } from "./steps.js";

/** The core throws it for a request that doesn't fit the record. The handler never gets it. */
export class Mismatch extends Error {}

export const KINDS: Record<string, string> = {
  value: "a result",
  sleep: "a sleep",
  signal: "a wait for a signal",
  child: "a call",
  children: "a callAll",
  race: "a race",
};

export function otherKind(name: string, recorded: string, wanted: string): string {
  return `the step ${shown(name)} was recorded as ${KINDS[recorded]}, but is now ${KINDS[wanted]}`;
}

interface Shape {
  readonly kind: string;
  readonly signal?: string | null | undefined;
}

const isAlike = (one: Shape, other: Shape | undefined) => one.kind === other?.kind && (one.signal ?? "") === (other.signal ?? "");

export function haveSameMembers(recorded: readonly Shape[], wanted: readonly Shape[]): boolean {
  return recorded.length === wanted.length && recorded.every((step, index) => isAlike(step, wanted[index]));
}

export function otherMembers(name: string, recorded: readonly Shape[], wanted: readonly Shape[]): string {
  const list = (all: readonly Shape[]) => all.map(({ kind, signal }) => (signal ? `signal ${shown(signal)}` : kind)).join(", ");
  return `the race ${shown(name)} was recorded with ${list(recorded)}, but now has ${list(wanted)}`;
}

/** Tells which of a claim's steps the job has gone on from. */
export class Progress {
  readonly #steps: readonly WireStep[];
  /** The step that has begun last. */
  #latest: WireStep | undefined;
  /** The same among the waits for signals and the races. */
  #latestWait: WireStep | undefined;
  readonly #offsets: ReadonlyMap<string, number>;

  constructor(steps: readonly WireStep[], offsets: ReadonlyMap<string, number>) {
    this.#steps = steps;
    this.#offsets = offsets;
  }

  /** Whether a step was recorded after this one was settled. With `isAsked`, only one that is no other branch's. */
  hasPassed(name: string, isAsked?: (name: string) => boolean): boolean {
    this.#latest ??= this.#last(this.#steps.filter((each) => !isInternal(each.name)));
    return this.#follows(isAsked ? this.#last(this.#unexplained(isAsked)) : this.#latest, name);
  }

  /** Whether a wait for a signal or a race began after this step. Changed code can record any other without asking for it. */
  hasWaitedSince(name: string): boolean {
    const isWait = ({ kind, race, state }: WireStep) => (kind === "signal" || Boolean(race)) && state !== "reopened";
    this.#latestWait ??= this.#last(this.#steps.filter(isWait));
    return this.#follows(this.#latestWait, name);
  }

  /** The winner of a race that the job has passed. */
  passedWinner(recorded: readonly RecordedStep[]): RecordedStep | undefined {
    const winner = recorded.find(({ state }) => state !== "withdrawn");
    return winner && winner.state !== "reopened" && this.hasPassed(winner.name) ? winner : undefined;
  }

  /** For a race that the job has passed, the position that its winner has among other members. */
  keptWinner(recorded: readonly RecordedStep[], wanted: readonly Shape[]): number | undefined {
    const winner = this.passedWinner(recorded);
    if (!winner) return undefined;
    const position = recorded.indexOf(winner);
    const index = isAlike(winner, wanted[position]) ? position : wanted.findIndex((member) => isAlike(winner, member));
    return index < 0 ? undefined : index;
  }

  /** No run asks again for a step inside one that has its result, nor while that one waits for its next attempt. */
  #unexplained(isAsked: (name: string) => boolean): WireStep[] {
    const mayEnclose = ({ name, kind, state, attempt_of: owner }: WireStep) =>
      owner ? isAsked(owner) : kind === "value" && state !== "reopened" && !isInternal(name) && isAsked(name);
    const outer = this.#steps.map(mayEnclose).lastIndexOf(true);
    return this.#steps.filter(({ name, kind, state, attempt_of: owner }, offset) => {
      // A failed attempt stands for its step.
      if (owner) return state !== "withdrawn" && !isAsked(owner) && offset > outer;
      return !isInternal(name) && !isAsked(name) && !(kind === "value" && offset < outer);
    });
  }

  #follows(later: WireStep | undefined, name: string): boolean {
    const step = this.#steps[this.#offsets.get(name) ?? Infinity];
    if (!step?.ended_on || !later || later === step || (step.race && step.race === later.race)) return false;
    const gap = Date.parse(later.started_on) - Date.parse(step.ended_on);
    return gap > 0 || (gap === 0 && (this.#offsets.get(later.name) as number) > (this.#offsets.get(name) as number));
  }

  #last(steps: readonly WireStep[]): WireStep | undefined {
    let last: WireStep | undefined;
    let latest = -Infinity;
    for (const step of steps) {
      const start = Date.parse(step.started_on);
      if (!(latest > start)) [last, latest] = [step, start];
    }
    return last;
  }
}
