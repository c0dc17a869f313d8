import type { WireStep } from "../../net/wire.js";
import { isInternal } from "./steps.js";

/**
 * Orders the steps that were settled before format 5 by their times. Its numbers are below 0, so that they precede the
 * cluster's and the run's own.
 *
 * Such steps are replayed at once. But one that follows a result which the handler hasn't asked for takes a turn.
 * Only that shows whether the result is another branch's, or was inside a step and lies behind the handler.
 */
export class EstimatedOrder {
  readonly #orders = new Map<string, number>();
  /** The results that the handler may still ask for. The earliest is last. */
  readonly #results: string[] = [];
  readonly #isUsed: (name: string) => boolean;

  constructor(steps: readonly WireStep[], isUsed: (name: string) => boolean) {
    const settled = steps.filter(({ order, ended_on: end, state }) => !order && end && state !== "reopened");
    settled.sort((a, b) => Date.parse(a.ended_on ?? "") - Date.parse(b.ended_on ?? ""));
    for (const [index, { name, kind }] of settled.reverse().entries()) {
      this.#orders.set(name, -1 - index);
      if (kind === "value" && !isInternal(name)) this.#results.push(name);
    }
    this.#isUsed = isUsed;
  }

  orderOf(name: string): number | undefined {
    return this.#orders.get(name);
  }

  /** The order of the last of these steps, if it needs a turn. `reached`: the latest that has had one. */
  turnOf(names: readonly string[], reached: number): number | undefined {
    for (let result = this.#results.at(-1); result !== undefined; result = this.#results.at(-1)) {
      const unasked = this.#orders.get(result) as number;
      if (unasked > reached && !this.#isUsed(result)) {
        const order = names.reduce((last, name) => Math.max(last, this.#orders.get(name) ?? last), -Infinity);
        return order > unasked ? order : undefined;
      }
      this.#results.pop();
    }
    return undefined;
  }
}
