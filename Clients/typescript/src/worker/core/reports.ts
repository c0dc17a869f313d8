import { hasCode, isLoss, isTransient, type JobboardError } from "../../values/error.js";
import { canKeep } from "../checkpoint.js";
import { abandon, type Consume, type Ending, instead, isPostponedBy, isRefusedBy, mayPass } from "../endings.js";
import type { Actions, Work } from "./actions.js";

/** In an outage, a report is sent again after about this long. */
const RETRY = 640;
/** The pauses of an outcome that waits in the worker. */
const FIRST_PAUSE = 1000;
const MAX_PAUSE = 10_000;

/** Sends the ending of each claim until the cluster has it, or the claim is lost. */
export class Reports<W extends Work> {
  /** The claims that are not forgotten. */
  held = 0;
  /** When `tick` is due. */
  nextRetry = Infinity;
  readonly #actions: Actions<W>;
  readonly #claims: { readonly session: number | undefined };
  /** When each is sent again. */
  readonly #retries = new Map<W, number>();
  /** The refusals of the outcomes that are on their way into a checkpoint. */
  readonly #refusals = new Map<W, JobboardError>();
  /** The refused outcomes that no checkpoint takes, each with its last pause. */
  readonly #waiting = new Map<W, number>();

  constructor(actions: Actions<W>, claims: { readonly session: number | undefined }) {
    this.#actions = actions;
    this.#claims = claims;
  }

  /** How many slots the waiting outcomes take. That bounds them. */
  get slots(): number {
    return this.#waiting.size;
  }

  /** Sends the ending of a run, and logs it if it is a failure. */
  report(work: W, ending: Ending | undefined): void {
    if (ending?.action === "trash") this.#actions.log("error", `${work.title} goes to the trash: ${ending.reason ?? "rejected"}`);
    if (ending?.action === "abandon" && ending.failure) {
      const { failures, max_failures: limit } = work.job;
      const fate = limit && failures + 1 >= limit ? "goes to the trash" : "will run again";
      const count = `failure ${failures + 1}${limit ? ` of ${limit}` : ""}`;
      this.#actions.log("error", `${work.title} failed and ${fate} (${count}): ${ending.failure}`);
    }
    this.send(work, ending);
  }

  /** Without an ending, it is left to the heartbeats to abandon the job. */
  send(work: W, ending: Ending | undefined): void {
    work.ending = ending;
    work.isEnding = ending !== undefined;
    if (!ending || work.session !== this.#claims.session || work.isForgotten) this.#forget(work, true);
    else this.#actions.add({ kind: "report", work, ending });
  }

  tick(now: number): void {
    if (now < this.nextRetry) return;
    this.nextRetry = Infinity;
    for (const [work, due] of this.#retries) {
      if (due > now) this.nextRetry = Math.min(this.nextRetry, due);
      else {
        this.#retries.delete(work);
        this.send(work, work.ending);
      }
    }
  }

  /** Returns whether the error denies the worker any further access. */
  reported(work: W, error: JobboardError | undefined, now: number): boolean {
    const ending = work.ending as Ending;
    if (!error) this.#forget(work, false);
    else if (isTransient(error) && !isPostponedBy(ending, error)) this.#retryAfterOutage(work, error, now);
    else if (isRefusedBy(ending, error)) this.#refused(work, ending, error, now);
    else if (isLoss(error) || hasCode(error, "not_found")) this.#gone(work);
    else {
      if (!hasCode(error, "unauthorized", "worker_stopped"))
        this.#actions.log("error", `can't report ${work.title}: ${error.message}`);
      this.#forget(work, true);
    }
    return error?.code === "unauthorized";
  }

  /** If the checkpoint has the outcome, the job fails, and its next attempt only reports that again. */
  kept(work: W, error: JobboardError | undefined, now: number): void {
    const refusal = this.#refusals.get(work) as JobboardError;
    this.#refusals.delete(work);
    if (!error) {
      const failure = `the cluster refused the outcome, which is kept for the next attempt: ${refusal.message}`;
      this.send(work, abandon({ failure }));
    } else if (isTransient(error)) this.#retryAfterOutage(work, refusal, now);
    else if (isLoss(error) || hasCode(error, "not_found")) this.#gone(work);
    else this.#wait(work, now);
  }

  lost(work: W): void {
    if (this.#waiting.has(work) && !work.isEnding) this.#gone(work);
  }

  #refused(work: W, ending: Ending, error: JobboardError, now: number): void {
    const isWaiting = this.#waiting.has(work);
    const isPassing = ending.action === "consume" && mayPass(ending, error);
    if (!(isWaiting && isPassing))
      this.#actions.log("warn", `the cluster has refused the outcome of ${work.title}: ${error.message}`);
    if (!isPassing) this.send(work, instead(ending, error, this.#actions.jitter()));
    else if (isWaiting || !canKeep(ending)) this.#wait(work, now);
    else this.#keep(work, ending, error);
  }

  #keep(work: W, ending: Consume, refusal: JobboardError): void {
    this.#refusals.set(work, refusal);
    this.#actions.add({ kind: "keep", work, ending });
  }

  /** Keeps the claim and the outcome, since the task would otherwise run again. */
  #wait(work: W, now: number): void {
    const last = this.#waiting.get(work);
    const pause = last === undefined ? FIRST_PAUSE : Math.min(2 * last, MAX_PAUSE);
    this.#waiting.set(work, pause);
    work.isEnding = false;
    this.#retryAt(work, now + pause);
  }

  #retryAfterOutage(work: W, error: JobboardError, now: number): void {
    this.#actions.warnOfOutage(`can't report jobs yet: ${error.message}`, now);
    this.#retryAt(work, now + RETRY * (1 - this.#actions.jitter() / 2));
  }

  #retryAt(work: W, due: number): void {
    this.#retries.set(work, due);
    this.nextRetry = Math.min(this.nextRetry, due);
  }

  #gone(work: W): void {
    if (work.ending?.action === "consume")
      this.#actions.log("warn", `${work.title} finished after its claim had ended, and may run again`);
    this.#forget(work, false);
  }

  #forget(work: W, isDoubted: boolean): void {
    if (work.isForgotten) return;
    work.isForgotten = true;
    this.held--;
    if (this.#waiting.size > 0 && this.#waiting.delete(work)) this.#retries.delete(work);
    this.#actions.add({ kind: "forget", work, isDoubted });
  }
}
