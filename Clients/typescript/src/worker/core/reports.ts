import { hasCode, isLoss, isTransient, type JobboardError } from "../../values/error.js";
import {
  abandon,
  asLast,
  type Consume,
  type Ending,
  instead,
  isCompensating,
  isPostponedBy,
  isRefusedBy,
  mayPass,
} from "../endings.js";
import { canKeep } from "../kept-outcomes.js";
import type { Actions, Work } from "./actions.js";

/** In an outage, a report is sent again after about this long. */
const RETRY = 640;
/** The pauses of an outcome that waits in the worker. */
const FIRST_PAUSE = 1000;
const MAX_PAUSE = 10_000;
/** This many refusals of one outcome take about an hour. */
const MAX_REFUSALS = 360;
/** The wait ends this long before the claim's `maxRun`, which would make the task run again. */
const MARGIN = 30_000;
/** A job's last claim waits for as long as it can: until this long is left after the next pause. */
const LAST_MARGIN = 5000;
/** With this many waiting outcomes, they may also take the worker's last slot. */
const MANY_WAITING = 64;

const pauseAfter = (refusals: number): number => Math.min(FIRST_PAUSE * 2 ** refusals, MAX_PAUSE);

/** A job with few failures left waits less, as it would with a checkpoint. */
function maxRefusalsOf({ job: { max_failures: limit }, failures }: Work): number {
  return Math.min(limit ? (limit - failures) ** 2 : Infinity, MAX_REFUSALS);
}

/** How long its outcome may wait in the worker. */
function longestWaitOf(work: Work): number {
  let time = 0;
  for (let refusals = 0; refusals + 1 < maxRefusalsOf(work); refusals++) time += pauseAfter(refusals);
  return time;
}

interface Keeping {
  readonly refusal: JobboardError;
  readonly isInStep: boolean;
  /** If the step is refused, the outcome can still wait in the worker. */
  readonly mayWait: boolean;
}

/** Sends the ending of each claim until the cluster has it, or the claim is lost. */
export class Reports<W extends Work> {
  /** The claims that are not forgotten. */
  held = 0;
  /** Those among them that are for batches. */
  heldForBatches = 0;
  /** There are new reports, with which a claim can travel. The core resets this. */
  hasSent = false;
  /** When `tick` is due. */
  nextRetry = Infinity;
  readonly #actions: Actions<W>;
  readonly #claims: { readonly session: number | undefined };
  /** When each is sent again. */
  readonly #retries = new Map<W, number>();
  /** The refusals of the outcomes that are on their way into a checkpoint or a step. */
  readonly #keeping = new Map<W, Keeping>();
  /** The refused outcomes that no checkpoint takes, and how often each has waited. */
  readonly #waiting = new Map<W, { refusals: number; isLastTry: boolean }>();

  constructor(actions: Actions<W>, claims: { readonly session: number | undefined }) {
    this.#actions = actions;
    this.#claims = claims;
  }

  /** How many outcomes wait. */
  get refused(): number {
    return this.#waiting.size;
  }

  /** Whether it has claims besides those whose outcomes are pausing. */
  get hasJobs(): boolean {
    return this.held > this.refused || (this.refused > 0 && [...this.#waiting.keys()].some((work) => work.isEnding));
  }

  /** How many the waiting outcomes take. They leave one free, since they may wait for jobs that this worker must run. */
  slots(concurrency: number): number {
    return this.refused >= MANY_WAITING ? this.refused : Math.min(this.refused, concurrency - 1);
  }

  /** Sends the ending of a run, and logs it if it is a failure. */
  report(work: W, given: Ending | undefined): void {
    const ending = given && work.isLast ? asLast(given) : given;
    if (ending?.action === "trash") this.#actions.log("error", `${work.title} goes to the trash: ${ending.reason ?? "rejected"}`);
    if (ending?.action === "hold") this.#actions.log("warn", `${work.title} is held: ${ending.reason}`);
    if (ending?.action === "abandon" && ending.failure && (work.batch?.isNews(ending.failure) ?? true)) {
      const failures = work.failures;
      const limit = work.job.max_failures;
      const fate = limit && failures + 1 >= limit ? "goes to the trash" : "will run again";
      const count = `failure ${failures + 1}${limit ? ` of ${limit}` : ""}`;
      this.#actions.log("error", `${work.title} failed and ${fate} (${count}): ${ending.failure}`);
      if (work.job.failures + 1 === limit && failures + 1 < limit) {
        const reason = "since the default limit counts from its last new step; set maxFailures to count all";
        this.#actions.log("warn", `${work.title} goes on after ${limit} failures, ${reason}`);
      }
    }
    this.send(work, ending);
  }

  /** Without an ending, it is left to the heartbeats to abandon the job. */
  send(work: W, ending: Ending | undefined): void {
    work.ending = ending;
    work.isEnding = ending !== undefined;
    if (!ending || work.session !== this.#claims.session || work.isForgotten) this.#forget(work, true);
    else {
      this.hasSent = true;
      this.#actions.add({ kind: "report", work, ending });
    }
  }

  /** A worker that stops tries each waiting outcome once more. */
  tick(now: number, isStopping: boolean): void {
    for (const [work, wait] of isStopping ? this.#waiting : []) {
      if (work.isEnding) continue;
      wait.isLastTry = true;
      this.#retryAt(work, now);
    }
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

  /** If no step takes the outcome either, the job is trashed, so that its task doesn't run again. */
  kept(work: W, error: JobboardError | undefined, now: number): void {
    const { refusal, isInStep, mayWait } = this.#keeping.get(work) as Keeping;
    this.#keeping.delete(work);
    if (!error) this.#fail(work, refusal);
    else if (isTransient(error)) this.#retryAfterOutage(work, refusal, now);
    else if (isLoss(error) || hasCode(error, "not_found")) this.#gone(work);
    else if (!isInStep || mayWait) this.#wait(work, refusal, now, isInStep);
    else {
      this.#waiting.delete(work);
      this.report(work, instead(work.ending as Consume, refusal));
    }
  }

  lost(work: W): void {
    if (this.#waiting.has(work) && !work.isEnding) this.#gone(work);
  }

  #refused(work: W, ending: Ending, error: JobboardError, now: number): void {
    const isWaiting = this.#waiting.has(work);
    const isPassing = ending.action === "consume" && mayPass(ending, error);
    const message = `the cluster has refused the outcome of ${work.title}: ${error.message}`;
    if (isPostponedBy(ending, error)) this.#actions.warnOfRoom(message, now);
    else if (!(isWaiting && isPassing) && !isCompensating(error)) this.#actions.log("warn", message);
    if (!isPassing) this.send(work, instead(ending, error, this.#actions.jitter()));
    else if (work.isReplayed) this.#fail(work, error);
    else if (isWaiting || work.isLast || !canKeep(ending)) this.#wait(work, error, now);
    else this.#keep(work, error, false);
  }

  #keep(work: W, refusal: JobboardError, isInStep: boolean, mayWait = false): void {
    this.#keeping.set(work, { refusal, isInStep, mayWait });
    this.#actions.add({ kind: "keep", work, ending: work.ending as Consume, isInStep });
  }

  /** The outcome is stored, so the next attempt only reports it again. */
  #fail(work: W, refusal: JobboardError): void {
    const age = work.outcomeAge;
    // A large outcome that has left the worker for its group's sake waits on the board instead, and about as long.
    const hasTime = age === undefined ? !work.isReplayed : age < longestWaitOf(work);
    const waits = work.job.group && !canKeep(work.ending as Consume) && hasTime;
    const failure = `the cluster refused the outcome, which is kept for the next attempt: ${refusal.message}`;
    this.#waiting.delete(work);
    if (work.isLast) this.report(work, abandon({ failure: `the task has run, but ${failure}` }));
    else this.send(work, abandon(waits ? { delay_ms: Math.min(Math.max(age ?? 0, FIRST_PAUSE), MAX_PAUSE) } : { failure }));
  }

  /** Keeps the claim and the outcome for a while. */
  #wait(work: W, refusal: JobboardError, now: number, exceedsStep = false): void {
    const { refusals = 0, isLastTry = false } = this.#waiting.get(work) ?? {};
    const { group, max_run_ms: maxRun } = work.job;
    const timeLeft = maxRun ? work.claimedAt + maxRun - now : Infinity;
    const isOver = work.isLast
      ? timeLeft <= pauseAfter(refusals) + LAST_MARGIN
      : timeLeft <= MARGIN || refusals + 1 >= maxRefusalsOf(work);
    const mayLeave = refusals === 0 && !exceedsStep && !work.isLast;
    if (isLastTry || isOver) this.#keep(work, refusal, true);
    // It would take the worker's last slot or one of its group's, and so keep out the jobs whose end makes room for it.
    else if (mayLeave && (group || this.refused >= MANY_WAITING - 1)) this.#keep(work, refusal, true, true);
    else {
      this.#waiting.set(work, { refusals: refusals + 1, isLastTry });
      work.isEnding = false;
      this.#retryAt(work, now + pauseAfter(refusals));
    }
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
    const fate = work.isLast ? "may be in the trash although it has succeeded" : "may run again";
    if (work.ending?.action === "consume")
      this.#actions.log("warn", `${work.title} finished after its claim had ended, and ${fate}`);
    this.#forget(work, false);
  }

  #forget(work: W, isDoubted: boolean): void {
    if (work.isForgotten) return;
    work.isForgotten = true;
    this.held--;
    if (work.isForBatch) this.heldForBatches--;
    if (this.#waiting.size > 0 && this.#waiting.delete(work)) this.#retries.delete(work);
    this.#actions.add({ kind: "forget", work, isDoubted });
  }
}
