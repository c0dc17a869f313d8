// What a handler can wait for: a sleep, a signal or a child, alone or as a member of a race.

import type { WireStep } from "../../net/wire.js";
import type { Wanted } from "./repeats.js";

/** When a sleep ends or a wait times out. */
export type End = { ms?: number; until?: string };

export interface Child {
  readonly digest: () => string;
  readonly fingerprint: () => string;
  readonly detach: boolean | undefined;
  readonly board: () => string;
  /** The job as JSON. */
  readonly text: () => string;
}

/** Its parts are functions that are called only when needed, so that a recorded member needn't be valid any more. */
export interface Member extends Wanted {
  readonly end?: () => End;
  readonly child?: Child;
}

export function once<T>(make: () => T): () => T {
  let made: { value: T } | undefined;
  return () => {
    made ??= { value: make() };
    return made.value;
  };
}

/** A sleep, or a wait for a signal. */
export function timed(kind: string, makeEnd: () => End, signal?: string): Member {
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

export function called(child: Child): Member {
  const digest = once(child.digest);
  return { kind: "child", child: { ...child, digest }, isLike: (step) => step.digest === digest() };
}
