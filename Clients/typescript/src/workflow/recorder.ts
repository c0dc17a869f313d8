import type { Answers, WireStep } from "../net/wire.js";
import { hasCode, isLoss, JobboardError } from "../values/error.js";
import { byteLength, messageOf, shown } from "../values/text.js";
import type { Journal } from "./core/journal.js";
import { batches, isInternal, isMark, isRace, MAX_AT_ONCE, MAX_BYTES, type NewStep, recordMembers } from "./core/steps.js";
import type { Host } from "./host.js";

interface Request {
  /** A request without steps only reads. */
  readonly steps: readonly NewStep[];
  /** The record settles its steps. Other requests have waits, which the run's ending can still record. */
  readonly isKnown: boolean;
  isAlone: boolean;
  resolve(): void;
  reject(error: unknown): void;
}

/**
 * Records a run's steps, and finds out which of its waits have ended. It makes one request at a time, so that the journal gets
 * the steps in the cluster's order. Results that pile up meanwhile share the next request.
 */
export class Recorder {
  /** Whether the run can still learn that a wait has ended. */
  canRead = true;
  readonly #host: Host;
  readonly #journal: Journal;
  readonly #onSettled: () => void;
  readonly #queue: Request[] = [];
  #isWorking = false;

  constructor(host: Host, journal: Journal, onSettled: () => void) {
    this.#host = host;
    this.#journal = journal;
    this.#onSettled = onSettled;
  }

  /** The steps must fit into one request. */
  record(steps: readonly NewStep[]): Promise<void> {
    const own = steps.every(isMark) ? steps : steps.filter((step) => !isMark(step));
    const isKnown = own.some(({ known }) => known.state !== "pending");
    const isAlone = !isKnown || isRace(steps) || steps.length > 1;
    if (!this.#isWorking) void this.#host.busy(() => this.#work());
    return new Promise((resolve, reject) => this.#queue.push({ steps, isKnown, isAlone, resolve, reject }));
  }

  async recordAll(steps: readonly NewStep[]): Promise<void> {
    await Promise.all((steps.length === 1 ? [steps] : batches(steps)).map((batch) => this.record(batch)));
  }

  /** Reads the waits that have ended. It never rejects. */
  refresh(): Promise<void> {
    return this.record([]);
  }

  /** Reads the results of children that the steps only refer to. */
  async resolve(names: readonly string[]): Promise<void> {
    const { steps } = this.#journal;
    for (const name of names) {
      // The marks that the cluster has added may have moved it to a later page.
      for (let cursor: unknown = this.#journal.offset(name); cursor !== null && steps.get(name)?.referenced; ) {
        const page = await this.#page({ cursor, limit: MAX_AT_ONCE });
        for (const step of page.steps) if (steps.get(step.name)?.referenced) steps.set(step.name, step);
        cursor = page.cursor;
      }
      if (steps.get(name)?.referenced)
        throw new JobboardError("not_found", `the result of the step ${shown(name)} can't be read`);
    }
  }

  async #work(): Promise<void> {
    this.#isWorking = true;
    await undefined;
    while (this.#queue.length > 0) await this.#send(this.#take());
    this.#isWorking = false;
  }

  #take(): Request[] {
    let bytes = 0;
    const end = this.#queue.findIndex(({ steps, isAlone }, index) => {
      bytes += byteLength(steps[0]?.text ?? "");
      return isAlone || index === MAX_AT_ONCE || bytes > MAX_BYTES;
    });
    return this.#queue.splice(0, end < 0 ? this.#queue.length : Math.max(end, 1));
  }

  async #send(requests: Request[]): Promise<void> {
    // Several branches may need the same mark.
    const byName = new Map(requests.flatMap((request) => request.steps.map((step) => [step.name, step])));
    const steps = [...byName.values()].filter((step) => !isMark(step) || !this.#journal.steps.has(step.name));
    try {
      const { board } = this.#host.claimed;
      if (steps.length > 0) this.#journal.beginRecord();
      if (steps.length > 0) await this.#host.write("record", recordMembers(steps, board), requests[0]?.isKnown);
    } catch (error) {
      let isLate = false;
      if (isLoss(error) || hasCode(error, "claim_lost", "worker_stopped")) isLate = await this.#host.recordLate(steps);
      else if (requests.length > 1 && !this.#host.abortReason) {
        // The refusal may be for one of them.
        this.#queue.unshift(...requests.map((request) => ({ ...request, isAlone: true })));
        return;
      }
      // A child may return after its last step, so that its caller's compensation sees the result.
      const goesOn = isLate && this.#host.claimed.called_by;
      for (const request of requests) {
        if (goesOn && request.steps.find((step) => !isMark(step))?.known.state === "done") request.resolve();
        else request.reject(error);
      }
      return;
    }
    if (steps.some(({ name }) => !isInternal(name))) this.#host.progressed();
    this.#journal.add(steps);
    // A wait may have ended before these steps, and must then be seen first.
    if (this.#journal.pending.size > 0 && this.canRead) await this.#read();
    this.#journal.number(steps);
    for (const request of requests) request.resolve();
    this.#onSettled();
  }

  async #read(): Promise<void> {
    try {
      const settled = await this.#settledSince();
      // A child also fails when it is cancelled with this job, and the handler must not act on that.
      if (settled.some(({ kind, state }) => kind === "child" && state === "failed")) await this.#host.write("extend", "");
      for (const step of settled) this.#journal.settle(step);
    } catch (error) {
      this.canRead = false;
      if (!this.#host.abortReason && !isLoss(error))
        this.#host.warn(`can't read its steps, so its waits end only after a suspension: ${messageOf(error)}`);
    }
  }

  async #settledSince(): Promise<WireStep[]> {
    const found: WireStep[] = [];
    for (;;) {
      const after = found.at(-1)?.order ?? this.#journal.lastOrder;
      const { steps, cursor } = await this.#page({ settled_after: after, limit: MAX_AT_ONCE });
      found.push(...steps);
      if (cursor === null) return found;
    }
  }

  #page(query: Record<string, unknown>): Promise<Answers["listSteps"]> {
    return this.#host.read("steps", query);
  }
}
