// Which recorded step belongs to which child. A list that is made from a set or a query may have another order in each run,
// and a deployment may add or remove an argument. But a child never gets the outcome of another task, or for another value.

import type { WireStep } from "../../net/wire.js";
import { shown } from "../../values/text.js";
import { type Fingerprint, readFingerprint } from "./children.js";
import { type Marks, newMark, OR_ACCEPT } from "./marks.js";
import type { Child } from "./members.js";
import type { NewStep, RecordedStep } from "./steps.js";

/** A call with more arguments than this, over all its children, records only their digests. */
const MAX_ARGUMENTS = 16_000;

export function otherChild(step: string): string {
  const problem = `the step ${shown(step)} has called another task, or one with other arguments`;
  return `${problem}; rename the step to call the new child, compute its arguments in a step, ${OR_ACCEPT}`;
}

const commonNames = (one: Fingerprint, other: Fingerprint) => [...one.values.keys()].filter((name) => other.values.has(name));
const valuesOf = ({ task, values }: Fingerprint, names: string[]) => task + names.map((name) => values.get(name)).join("");

/** The positions with each key. The first is last. */
function indexed<Key>(positions: readonly number[], keyOf: (position: number) => Key): Map<Key, number[]> {
  const index = new Map<Key, number[]>();
  for (const position of [...positions].sort((a, b) => b - a)) {
    const key = keyOf(position);
    if (!index.get(key)?.push(position)) index.set(key, [position]);
  }
  return index;
}

export class Matcher {
  readonly #marks: Marks;
  #read: Map<string, string> | undefined;
  /** The digests for which this run has made a mark. */
  readonly #marked = new Set<string>();

  constructor(marks: Marks) {
    this.#marks = marks;
  }

  get #fingerprints(): Map<string, string> {
    this.#read ??= this.#marks.readFingerprints();
    return this.#read;
  }

  /** Whether only a child that fits may take this step. */
  isChecked({ name, digest }: RecordedStep): boolean {
    return Boolean(digest) && !this.#marks.isAccepted(name) && this.#fingerprints.has(digest as string);
  }

  fits(child: Child, step: RecordedStep): boolean {
    if (child.digest() === step.digest || !this.isChecked(step)) return true;
    const [own, recorded] = [readFingerprint(child.fingerprint()), this.#fingerprintOf(step)];
    if (!own || !recorded) return false;
    const names = commonNames(own, recorded);
    return valuesOf(own, names) === valuesOf(recorded, names);
  }

  /** The position of each child among `recorded`, which has the step at each place, if any. Undefined if it gets none. */
  positions(children: readonly Child[], recorded: readonly (RecordedStep | undefined)[]): (number | undefined)[] {
    const isUnmoved = (child: Child, index: number) => recorded[index] && recorded[index].digest === child.digest();
    const found = children.map((child, index) => (isUnmoved(child, index) ? index : undefined));
    if (!found.includes(undefined)) return found;
    const free = new Set([...recorded.keys()].filter((index) => found[index] === undefined));
    const assign = (choose: (child: Child, index: number) => number | undefined) => {
      for (const [index, child] of children.entries()) {
        const position = found[index] === undefined ? choose(child, index) : undefined;
        if (position !== undefined && free.delete(position)) found[index] = position;
      }
    };
    const untaken = () => [...free].filter((position) => recorded[position]);
    const byDigest = indexed(untaken(), (position) => recorded[position]?.digest);
    assign((child) => byDigest.get(child.digest())?.pop());
    assign((child, index) => (free.has(index) && recorded[index] && this.fits(child, recorded[index]) ? index : undefined));
    assign(this.#finder(untaken(), recorded as readonly RecordedStep[], free));
    assign((_, index) => (recorded[index] ? undefined : index));
    const empty = [...free].filter((position) => !recorded[position]).reverse();
    assign(() => empty.pop());
    return found;
  }

  /** The mark with the fingerprints that the job lacks. `count`: the children of the whole call. */
  mark(children: readonly Child[], count: number): NewStep | undefined {
    const entries: [string, string][] = [];
    for (const child of children) {
      if (this.#fingerprints.has(child.digest()) || this.#marked.has(child.digest())) continue;
      const text = child.fingerprint();
      this.#marked.add(child.digest());
      entries.push([child.digest(), count * (readFingerprint(text)?.values.size ?? 0) > MAX_ARGUMENTS ? "" : text]);
    }
    return entries[0] && newMark("calls", entries[0][0], JSON.stringify(Object.fromEntries(entries)));
  }

  #fingerprintOf({ digest }: Pick<WireStep, "digest">): Fingerprint | undefined {
    return readFingerprint(String(this.#fingerprints.get(digest as string)));
  }

  /** Finds the first free step that a child fits. Steps with the same arguments are indexed by those that the child has too. */
  #finder(positions: number[], recorded: readonly RecordedStep[], free: Set<number>): (child: Child) => number | undefined {
    const unchecked = positions.filter((at) => !this.isChecked(recorded[at] as RecordedStep)).reverse();
    const prints = new Map<number, Fingerprint>();
    for (const position of positions) {
      const step = recorded[position] as RecordedStep;
      const print = this.isChecked(step) && this.#fingerprintOf(step);
      if (print) prints.set(position, print);
    }
    const printAt = (position: number | undefined) => prints.get(position as number) as Fingerprint;
    const shapes = indexed([...prints.keys()], (at) => [...printAt(at).values.keys()].join(""));
    const indexes = new Map<string, Map<string, number[]>>();
    const candidates = (own: Fingerprint, shape: string, group: number[]) => {
      const names = commonNames(own, printAt(group[0]));
      const key = `${shape} ${names.join("")}`;
      const index = indexes.get(key) ?? indexed(group, (at) => valuesOf(printAt(at), names));
      indexes.set(key, index);
      return index.get(valuesOf(own, names)) ?? [];
    };
    return (child) => {
      const own = shapes.size > 0 && readFingerprint(child.fingerprint());
      let first: number | undefined;
      for (const list of [unchecked, ...(own ? [...shapes].map(([shape, group]) => candidates(own, shape, group)) : [])]) {
        while (list.length > 0 && !free.has(list.at(-1) as number)) list.pop();
        if ((list.at(-1) ?? Infinity) < (first ?? Infinity)) first = list.at(-1);
      }
      return first;
    };
  }
}
