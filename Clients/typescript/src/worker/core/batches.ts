// Which jobs share a call of their handler, and when.
//
// A batch's first jobs arrive through the worker's ordinary claims, so that the board's order decides between the tasks, and one
// claim at a time waits at a node. If such a claim was full, another one by name fills the batch up.

import type { BatchRules } from "../../rules.js";
import { Batch, type CoreSettings, MAX_CLAIMS, type Work } from "./actions.js";

/** Each failure or lost claim divides a job's largest batch by this, so that a bad job is soon alone. */
const SHRINKAGE = 8;
const DEFAULT_MAX_LOST_CLAIMS = 16;
/** Batches leave a claim for each other slot to the ordinary tasks, up to this many. */
const MAX_RESERVED = 100;

interface Gathered<W> {
  readonly work: W;
  /** The task's size of a batch, and the job's own. Only jobs with the same name and `bound` share one. */
  readonly size: number;
  readonly bound: number;
  readonly dueAt: number;
  /** If no slot is free by then, it is better off on the board. */
  readonly leavesAt: number;
  /** Its claim was full, and none has asked for more of its name since. */
  mayHaveFollowers: boolean;
}

function boundOf({ job, failures }: Work, size: number): number {
  const lost = job.lost_claims ?? 0;
  const isLast = (count: number, limit: number) => limit > 0 && count + 1 >= limit;
  if (isLast(failures, job.max_failures ?? 0) || isLast(lost, job.max_lost_claims ?? DEFAULT_MAX_LOST_CLAIMS)) return 1;
  return Math.max(Math.floor(size / SHRINKAGE ** (job.failures + lost)), 1);
}

/** The jobs that a worker has gathered, and its count of those in running batches. */
export class Batches<W extends Work> {
  readonly #settings: CoreSettings;
  #gathered: Gathered<W>[] = [];
  /** The names for which a claim is in flight. */
  readonly #filling = new Set<string>();
  /** The jobs in running batches, less one for each batch. */
  #sharing = 0;
  #tasks = { count: 0, others: [] as string[] };

  constructor(settings: CoreSettings) {
    this.#settings = settings;
  }

  get isGathering(): boolean {
    return this.#gathered.length > 0;
  }

  /** How many jobs have no slot of their own. */
  get slotless(): number {
    return this.#gathered.length + this.#sharing;
  }

  /** The names of the tasks that take no batch. */
  get others(): readonly string[] {
    const { tasks, batchOf } = this.#settings;
    if (tasks.size !== this.#tasks.count)
      this.#tasks = { count: tasks.size, others: [...tasks.keys()].filter((name) => !batchOf?.(name)) };
    return this.#tasks.others;
  }

  /** How many of a session's claims may be for batches. */
  get maxClaims(): number {
    const { tasks, concurrency } = this.#settings;
    if (this.others.length === tasks.size) return Infinity;
    return MAX_CLAIMS - (this.others.length > 0 ? Math.min(concurrency - 1, MAX_RESERVED) : 0);
  }

  /** When a gathered job next becomes due, or has to leave. */
  nextChange(now: number): number {
    let next = Infinity;
    for (const { dueAt, leavesAt } of this.#gathered) if (leavesAt > now) next = Math.min(next, dueAt > now ? dueAt : leavesAt);
    return next;
  }

  gather(work: W, { size, wait }: BatchRules, mayHaveFollowers: boolean): void {
    const bound = boundOf(work, size);
    // The cluster counts `maxRun` from the claim, so most of it must be left for the handler.
    const maxRun = work.job.max_run_ms || Infinity;
    const waits = bound === size && this.#settings.untilIdle === undefined;
    const dueAt = work.claimedAt + (waits ? Math.min(wait, maxRun / 4) : 0);
    this.#gathered.push({ work, size, bound, dueAt, leavesAt: work.claimedAt + maxRun / 2, mayHaveFollowers });
  }

  /** Takes the gathered jobs that pass the test. */
  remove(test: (work: W, leavesAt: number) => boolean): W[] {
    const removed: W[] = [];
    this.#gathered = this.#gathered.filter(({ work, leavesAt }) => !(test(work, leavesAt) && removed.push(work)));
    return removed;
  }

  /** Makes a batch, if one is due. `isCramped`: the session has no room for more jobs. */
  takeDue(now: number, isCramped: boolean): W[] | undefined {
    for (const named of this.#byName()) {
      for (const bound of new Set(named.map((each) => each.bound))) {
        const alike = named.filter((each) => each.bound === bound).slice(0, bound);
        const { size, mayHaveFollowers } = alike[0] as Gathered<W>;
        // Without this, a task that doesn't wait would get a backlog in batches of one.
        const isAboutToGrow = mayHaveFollowers && named.length < size;
        if (alike.length === bound || isCramped || (!isAboutToGrow && alike.some(({ dueAt }) => dueAt <= now)))
          return this.#start(alike.map(({ work }) => work));
      }
    }
    return undefined;
  }

  /** A name whose batch is worth a claim, and how many jobs it lacks. `filled` must follow. */
  takeUnfilled(): { name: string; count: number } | undefined {
    for (const named of this.#byName()) {
      const { size, work } = named[0] as Gathered<W>;
      const { name } = work.job;
      if (named.length >= size || this.#filling.has(name) || !named.some((each) => each.mayHaveFollowers)) continue;
      this.#filling.add(name);
      return { name, count: size - named.length };
    }
    return undefined;
  }

  /** That claim has been answered, or has failed. */
  filled(name: string): void {
    this.#filling.delete(name);
    for (const each of this.#gathered) if (each.work.job.name === name) each.mayHaveFollowers = false;
  }

  finished(work: W, batch: Batch): void {
    batch.works.delete(work);
    if (batch.works.size > 0) this.#sharing--;
  }

  #start(works: W[]): W[] {
    const batch = new Batch(works);
    for (const work of works) work.batch = batch;
    this.remove((work) => work.batch === batch);
    this.#sharing += works.length - 1;
    // The answers to two claims may have overtaken each other.
    return works.sort((a, b) => (a.job.fence ?? 0) - (b.job.fence ?? 0));
  }

  #byName(): Iterable<Gathered<W>[]> {
    const lists = new Map<string, Gathered<W>[]>();
    for (const each of this.#gathered) {
      const list = lists.get(each.work.job.name);
      if (list) list.push(each);
      else lists.set(each.work.job.name, [each]);
    }
    return lists.values();
  }
}
