// A replay passes again the code that has emitted values outside steps. The cluster keeps their numbers in a mark, and a run
// skips that many on each topic. Branches need no numbers of their own, since every run resumes them in the same order.

import type { WireStep } from "../../net/wire.js";
import { isObject } from "../../values/envelope.js";
import { JobboardError } from "../../values/error.js";
import { byteLength, shown } from "../../values/text.js";
import { RUN_MARK } from "./steps.js";

const PREFIX = `${RUN_MARK}emitted:`;
const MAX_BYTES = 16 << 10;

/** With room for its count. */
const sizeOf = (topic: string) => byteLength(JSON.stringify(topic)) + 12;

/** How many values earlier runs have emitted outside steps, by topic. */
export function emittedBefore(steps: readonly WireStep[] | null | undefined): Map<string, number> {
  const counts = steps?.filter(({ name }) => name.startsWith(PREFIX)).at(-1)?.value;
  return new Map(Object.entries(isObject(counts) ? counts : {}).map(([topic, count]) => [topic, Number(count) || 0]));
}

/** Counts the values that a run emits outside steps. */
export class EmittedCounts {
  readonly #earlier: ReadonlyMap<string, number>;
  readonly #counts = new Map<string, number>();
  #bytes = 2;

  constructor(steps: readonly WireStep[] | null | undefined) {
    this.#earlier = emittedBefore(steps);
    for (const topic of this.#earlier.keys()) this.#bytes += sizeOf(topic);
  }

  get isEmpty(): boolean {
    return this.#counts.size === 0;
  }

  /** The most that the next mark takes, with its name. */
  get markBytes(): number {
    return PREFIX.length + 5 + this.#bytes;
  }

  /** The number of the topic's next value, from 1. Undefined if an earlier run has emitted that. */
  next(topic: string): number | undefined {
    const count = (this.#counts.get(topic) ?? 0) + 1;
    if (count === 1 && !this.#earlier.has(topic)) {
      if (this.#bytes + sizeOf(topic) > MAX_BYTES) {
        const limit = `the topics that a job uses outside steps can take ${MAX_BYTES >> 10} KiB`;
        throw new JobboardError("too_large", `can't emit on ${shown(topic)}: ${limit}; use fewer, or emit in a step`);
      }
      this.#bytes += sizeOf(topic);
    }
    this.#counts.set(topic, count);
    return count > (this.#earlier.get(topic) ?? 0) ? count : undefined;
  }
}
