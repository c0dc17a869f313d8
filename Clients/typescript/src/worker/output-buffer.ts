import { members } from "../values/json.js";
import { byteLength } from "../values/text.js";
import type { ClaimedJob } from "../workflow/core/claimed-job.js";
import { emittedBefore } from "../workflow/core/emitted.js";
import type { Outlet } from "./outlet.js";

const BUFFER_BYTES = 4 << 20;
const REQUEST_BYTES = 256 << 10;
const REQUEST_VALUES = 4096;
/** What the cluster counts for a value besides its JSON and names. */
const OVERHEAD = 32;

/** A value or log line of a run. */
export interface Emitted {
  readonly topic: string;
  /** The value as JSON. */
  readonly text: string;
  readonly step: string | undefined;
  /** For a value outside steps: its number on its topic. */
  readonly count?: number;
}

/** A value, or a call that waits for the values before it. */
type Item = { size: number; value?: Emitted; onSent?: () => void; isFinal?: boolean };

const textOf = ({ topic, text, step }: Emitted) => `{"value":${text}${members({ topic, step })}}`;

/** Sends what one claim emits. It makes one request at a time, and gathers the values that come meanwhile. */
export class OutputBuffer {
  readonly #outlet: Outlet;
  readonly #job: ClaimedJob;
  readonly #queue: Item[] = [];
  #bytes = 0;
  /** How many values have left the queue, sent or dropped. */
  #taken = 0;
  /** The same by topic, for those outside steps, and with those of earlier runs. */
  readonly #counts: Map<string, number>;
  #hasNewCounts = false;
  /** The job has emitted values outside steps since the last `finalize`. */
  #needsFinal: boolean;
  #isSending = false;
  readonly #claimOver = new AbortController();

  constructor(outlet: Outlet, job: ClaimedJob) {
    this.#outlet = outlet;
    this.#job = job;
    this.#counts = emittedBefore(job.steps);
    this.#needsFinal = this.#counts.size > 0;
  }

  add(value: Emitted): void {
    const size = byteLength(value.text) + byteLength(value.topic + (value.step ?? "")) + OVERHEAD;
    this.#bytes += size;
    this.#needsFinal ||= value.count !== undefined;
    this.#push({ size, value });
    // Many at once, since each removal moves the whole queue.
    while (this.#bytes > BUFFER_BYTES) this.#queue.unshift(...this.#take(false).filter(({ onSent }) => onSent));
  }

  /** Settles once the values so far are delivered or dropped. Undefined if they already are. It never rejects. */
  flush(): Promise<void> | undefined {
    return this.#isSending ? new Promise((onSent) => this.#push({ size: 0, onSent })) : undefined;
  }

  /** Like `flush`, and keeps the next claim from voiding the values outside steps, since it won't emit them again. */
  finalize(): Promise<void> | undefined {
    if (!this.#needsFinal) return this.flush();
    this.#needsFinal = false;
    return new Promise((onSent) => this.#push({ size: 0, onSent, isFinal: true }));
  }

  /** Drops all values, also later ones. */
  discard(): void {
    this.#claimOver.abort();
  }

  #push(item: Item): void {
    this.#queue.push(item);
    if (!this.#isSending) void this.#drain();
  }

  /** Removes as much as one request can carry. */
  #take(endsAtFinal: boolean): Item[] {
    let [length, values, bytes] = [0, 0, 0];
    for (const { size, value, isFinal } of this.#queue) {
      if (value && (values === REQUEST_VALUES || bytes + size > REQUEST_BYTES)) break;
      length++;
      bytes += size;
      if (value) values++;
      if (value?.count !== undefined) this.#counts.set(value.topic, value.count);
      this.#hasNewCounts ||= value?.count !== undefined;
      if (isFinal) this.#counts.clear();
      if (isFinal && endsAtFinal) break;
    }
    this.#taken += values;
    this.#bytes -= bytes;
    return this.#queue.splice(0, length);
  }

  async #drain(): Promise<void> {
    this.#isSending = true;
    while (this.#queue.length > 0) {
      // These have waited only for the last request.
      while (this.#queue[0]?.onSent && !this.#queue[0].isFinal && !this.#hasNewCounts) this.#queue.shift()?.onSent?.();
      const first = this.#taken;
      const items = this.#take(true);
      if (items.length > 0 && !this.#claimOver.signal.aborted)
        await this.#outlet.send(this.#job, this.#membersOf(first, items), this.#claimOver);
      for (const { onSent } of items) onSent?.();
    }
    this.#isSending = false;
  }

  #membersOf(first: number, items: readonly Item[]): string {
    const values = items.flatMap(({ value }) => (value ? textOf(value) : []));
    const counts = this.#hasNewCounts ? Object.fromEntries(this.#counts) : undefined;
    this.#hasNewCounts = false;
    return `,"values":[${values.join(",")}]${members({ first, counts, final: items.at(-1)?.isFinal })}`;
  }
}
