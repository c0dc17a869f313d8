/** When a request gets its outcome, among those of the other branches. */
export interface Turn {
  readonly order: number;
  /** The step came with the claim. A new one doesn't show how far earlier runs had got. */
  readonly isReplay?: boolean;
  /** It takes its branch past an unasked step of a job with unrecorded errors, so no other branch may go on beside it. */
  readonly isAlone?: boolean;
}

/**
 * Two waits that the handler races may both have ended by the time of a later run, which must still see the first run's winner.
 * So outcomes are given out one at a time, in the order in which the cluster has settled their steps.
 */
export class TurnQueue {
  /** The order of the latest step of an earlier run that has had its turn. */
  reached = -Infinity;
  /** Likewise, of any recorded step. */
  latest = -Infinity;
  /** Like `reached`, but for the branch that is going on. The shell resets it when another may be. */
  position = -Infinity;
  /** The outcomes that need a request first. Nothing may overtake them. */
  holds = 0;
  /** The next is last. */
  readonly #queue: { turn: Turn; resume: () => void }[] = [];

  get isEmpty(): boolean {
    return this.#queue.length === 0;
  }

  get isNextAlone(): boolean {
    return this.#queue.at(-1)?.turn.isAlone === true;
  }

  add(turn: Turn, resume: () => void): void {
    let low = 0;
    let high = this.#queue.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#queue[middle]?.turn.order as number) > turn.order) low = middle + 1;
      else high = middle;
    }
    this.#queue.splice(low, 0, { turn, resume });
  }

  /** What resumes the branch whose turn it is. To be called only while the handler is idle. */
  next(): (() => void) | undefined {
    const next = this.holds === 0 ? this.#queue.pop() : undefined;
    if (next?.turn.isReplay) {
      this.reached = Math.max(this.reached, next.turn.order);
      this.position = Math.max(this.position, next.turn.order);
    }
    if (next && next.turn.order < Infinity) this.latest = Math.max(this.latest, next.turn.order);
    return next?.resume;
  }
}
