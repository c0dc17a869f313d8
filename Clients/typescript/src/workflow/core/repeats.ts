// Sleeps, waits and races may repeat their name. Their steps are NAME, NAME#2 and so on, and a race's members NAME#2[0].
// Counting the requests would not do: two branches that both sleep under the name "nap" may ask in another order in each run.

import type { WireStep } from "../../net/wire.js";
import type { Journal } from "./journal.js";
import type { TurnQueue } from "./turn-queue.js";

/** What a run asks for in one wait, or in one member of a race. */
export interface Wanted {
  readonly kind: string;
  readonly signal?: string;
  /** Whether the step has its duration, time or digest. */
  isLike(step: WireStep): boolean;
}

/** The steps of one recorded wait or race. */
interface Entry {
  readonly number: number;
  readonly isRace: boolean;
  readonly steps: WireStep[];
}

/** The waits of one name. */
interface Series {
  /** In the order of their numbers. */
  unused: Entry[];
  readonly taken: Set<number>;
  /** All lower numbers are taken. */
  lowest: number;
  /** The last recorded wait that was taken. */
  previous?: Entry;
}

export interface Choice {
  readonly name: string;
  /** If errors are unrecorded: the steps of a wait that can't be told from this one, and of the one that it has got, if any. */
  readonly twin?: WireStep | undefined;
  readonly own?: WireStep | undefined;
}

const NUMBERED = /^(.+)#([1-9]\d*)$/s;

/** Whether one wait had ended before the other began, as in a loop. */
function precedes(one: Entry, other: Entry): boolean {
  const start = Date.parse(other.steps[0]?.started_on ?? "");
  return one.steps.some(({ ended_on: end }) => Date.parse(end ?? "") <= start);
}

/** Whether older code has passed this wait as `next`, with another signal. `first` is the first one with the wanted signal. */
function isRenamed(next: Entry | undefined, first: Entry | undefined, wanted: Wanted): boolean {
  const wait = next?.steps[0];
  if (!next || next.isRace || !wanted.signal || !wait?.signal || wait.signal === wanted.signal) return false;
  // The recorded wait is from elsewhere in the code, such as the handling of an error that no longer occurs.
  if (wait.digest) return false;
  // Waits with the new signal that began afterwards are a loop's later rounds.
  return (wait.state === "done" || wait.state === "timed_out") && (!first || precedes(next, first));
}

export class Repeats {
  readonly #recorded = new Map<string, Entry>();
  /** The numbers above 1 that are recorded for each name. */
  readonly #numbers = new Map<string, Set<number>>();
  readonly #series = new Map<string, Series>();
  readonly #journal: Journal;
  readonly #turns: TurnQueue;

  constructor(steps: readonly WireStep[], journal: Journal, turns: TurnQueue) {
    this.#journal = journal;
    this.#turns = turns;
    for (const step of steps) {
      const isRace = Boolean(step.race);
      if (!isRace && step.kind !== "sleep" && step.kind !== "signal") continue;
      const name = isRace ? step.name.replace(/\[\d+\]$/, "") : step.name;
      const [, given, digits] = NUMBERED.exec(name) ?? [];
      if (given) this.#numbers.set(given, (this.#numbers.get(given) ?? new Set()).add(Number(digits)));
      const entry = this.#recorded.get(name);
      if (entry) entry.steps.push(step);
      else this.#recorded.set(name, { number: 1, isRace, steps: [step] });
    }
  }

  /** Whether a wait would get a step only by its position, although another branch may yet ask for exactly that one. */
  shouldYield(given: string, wanted: Wanted): boolean {
    const { unused } = this.#seriesOf(given);
    if (wanted.signal) {
      const fits = ({ isRace, steps }: Entry) => !isRace && steps[0]?.signal === wanted.signal;
      const isSame = (entry: Entry) => fits(entry) && wanted.isLike(entry.steps[0] as WireStep);
      const first = unused.find(fits);
      const same = first && !isSame(first) && unused.find(isSame);
      return Boolean(same && precedes(first, same)) || isRenamed(unused[0], first, wanted);
    }
    const isLike = ({ steps }: Entry) => steps.some((step) => step.kind === wanted.kind && wanted.isLike(step));
    return unused[0]?.steps[0]?.state === "pending" && !unused.some(isLike);
  }

  /** Branches may ask in another order than they did, so a wait prefers the step that is most like it. */
  choose(given: string, wanted: readonly Wanted[], isRace: boolean, isAlone = false): Choice {
    const series = this.#seriesOf(given);
    this.#keepApart(given);
    const all = ({ steps }: Entry, test: (one: Wanted, step: WireStep) => boolean) =>
      wanted.every((one, index) => !steps[index] || test(one, steps[index] as WireStep));
    const hasKinds = (entry: Entry) => entry.isRace === isRace && all(entry, (one, step) => one.kind === step.kind);
    const fits = (entry: Entry) => hasKinds(entry) && all(entry, (one, step) => one.signal === (step.signal ?? undefined));
    const isSame = (entry: Entry) => fits(entry) && all(entry, (one, step) => one.isLike(step));
    const { unused, taken, previous } = series;
    const same = unused.find(isSame);
    const first = wanted.some((one) => one.signal) ? unused.find(fits) : undefined;
    // A computed timeout may happen to equal a later one, which must not reorder the signals of a loop.
    let entry = same && !(first && first !== same && precedes(first, same)) ? same : first;
    const hasOldSignal = isAlone && !isRace && isRenamed(unused[0], first, wanted[0] as Wanted);
    const [next] = unused;
    const isChangedRace = isRace && next?.isRace && !fits(next) && (!entry || precedes(next, entry)) && !this.#isSkipped(next);
    if (hasOldSignal || (isChangedRace && this.#journal.progress.keptWinner(next.steps, wanted) !== undefined)) entry = next;
    let number = entry?.number ?? series.lowest;
    // By position, since a duration may be computed. But another signal's step is never this wait's, and is taken only to hold
    // the job. If errors are unrecorded, it may be from the handling of one.
    for (; !entry; number++) {
      if (taken.has(number)) continue;
      const there = unused.find((each) => each.number === number);
      if (there && hasKinds(there) && !fits(there) && this.#journal.lacksErrors) continue;
      entry = there;
      break;
    }
    if (entry && entry === next) unused.shift();
    else if (entry) unused.splice(unused.indexOf(entry), 1);
    series.previous = entry ?? previous;
    for (taken.add(number); taken.has(series.lowest); ) series.lowest++;
    if (!this.#journal.lacksErrors) return { name: numbered(given, number) };
    const twin = (same && unused.find(isSame)) ?? (previous && isSame(previous) ? previous : undefined);
    return { name: numbered(given, number), twin: twin?.steps[0], own: entry?.steps[0] };
  }

  /** Whether this run has gone past a race without asking for it, as if that was part of handling an unrecorded error. */
  #isSkipped({ steps }: Entry): boolean {
    const winner = steps.find(({ state }) => state !== "withdrawn");
    return this.#journal.lacksErrors && (winner?.order ?? Infinity) < this.#turns.latest;
  }

  /** If the handler itself has chosen a name like "order#17", that isn't a repeat of "order". */
  #keepApart(name: string): void {
    const [, given, digits] = NUMBERED.exec(name) ?? [];
    if (!given || digits === "1") return;
    const series = this.#seriesOf(given);
    series.unused = series.unused.filter(({ number }) => number !== Number(digits));
  }

  #seriesOf(given: string): Series {
    let series = this.#series.get(given);
    if (!series) {
      const numbers = [...new Set([1, ...(this.#numbers.get(given) ?? [])])].sort((a, b) => a - b);
      const unused: Entry[] = [];
      for (const number of numbers) {
        const entry = this.#recorded.get(numbered(given, number));
        if (entry) unused.push({ number, isRace: entry.isRace, steps: entry.steps });
      }
      series = { unused, taken: new Set(), lowest: 1 };
      this.#series.set(given, series);
    }
    return series;
  }
}

const numbered = (name: string, number: number): string => (number === 1 ? name : `${name}#${number}`);
