import { byteLength, shown } from "../../values/text.js";
import { UNKNOWN_DELAY } from "../../workflow/core/claimed-job.js";
import { abandon, type Ending } from "../endings.js";
import type { Actions, ClaimRequest, CoreSettings, Work } from "./actions.js";

/** Of one claim, the second as JSON. A claim that waits has at most 16 KiB in all. */
const MAX_NAMES = 1024;
const MAX_BYTES = 12 << 10;
/** How long a worker filters its claims after an unknown job, or does without once that has failed. */
const PERIOD = 60_000;

/** Leaves the jobs that have no task here to other workers. A filter costs the cluster more, so it is used only after one. */
export class NameFilter<W extends Work> {
  readonly #tasks: CoreSettings["tasks"];
  readonly #actions: Actions<W>;
  #usedUntil = -Infinity;
  #uselessUntil = -Infinity;
  /** The names that it has warned of since it began to filter. */
  readonly #unknown = new Set<string>();

  constructor(settings: CoreSettings, actions: Actions<W>) {
    this.#tasks = settings.tasks;
    this.#actions = actions;
  }

  /** For the next claim. */
  names(now: number): string[] | undefined {
    return now < this.#usedUntil && this.#isUsable(now) ? [...this.#tasks.keys()] : undefined;
  }

  /** For a claim that should bring only some of the tasks' jobs. */
  only(names: readonly string[], now: number): readonly string[] | undefined {
    return this.#isUsable(now) ? names : undefined;
  }

  /** The ending of a job that has no task. `claim` has brought it. */
  unknown({ job }: W, claim: ClaimRequest, now: number): Ending {
    const problem = `no task is named ${shown(job.name)}; job ${job.uuid}`;
    if (claim.names) this.#uselessUntil = now + PERIOD;
    if (!this.#isUsable(now)) {
      this.#actions.log("warn", `${problem} is delayed by ${UNKNOWN_DELAY / 1000} s`);
      return abandon({ delay_ms: UNKNOWN_DELAY });
    }
    if (now >= this.#usedUntil) this.#unknown.clear();
    if (!this.#unknown.has(job.name)) this.#actions.log("warn", `${problem} is left to other workers`);
    this.#unknown.add(job.name);
    this.#usedUntil = now + PERIOD;
    return abandon({ unstarted: true });
  }

  #isUsable(now: number): boolean {
    if (now < this.#uselessUntil || this.#tasks.size > MAX_NAMES) return false;
    return byteLength(JSON.stringify([...this.#tasks.keys()])) <= MAX_BYTES;
  }
}
