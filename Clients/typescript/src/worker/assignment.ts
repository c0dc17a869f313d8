import { type Receiver, Repeat } from "../net/operation.js";
import type { Rules } from "../task.js";
import { hasCode, isLoss, isTransient, JobboardError } from "../values/error.js";
import type { Wire } from "../values/json.js";
import { messageOf, shown } from "../values/text.js";
import { afterRealTime, backoff } from "../values/time.js";
import { ignore } from "../values/waiting.js";
import { keptOutcome, withOutcome } from "./checkpoint.js";
import {
  abandon,
  type Consume,
  type Ending,
  instead,
  isPostponedBy,
  isRefusedBy,
  mayPass,
  operation,
  operationOf,
  trash,
  UNKNOWN_DELAY,
} from "./endings.js";
import { claimLost, Execution, type Observer, type Surroundings } from "./execution.js";
import type { Claim } from "./ledger.js";
import type { Session } from "./session.js";

/** A handler that has been told to end gets this long. Then its job is reported without it. */
const END_TIMEOUT = 5000;

/** What an assignment tells its worker. */
export interface Office extends Surroundings {
  /** Its handler doesn't return. */
  stuck(assignment: Assignment): void;
  /** Its handler has returned. */
  returned(assignment: Assignment): void;
  /** The cluster has its ending, or the claim is lost. */
  settled(): void;
  delayed(error: JobboardError): void;
  denied(error: JobboardError): void;
}

/** One claim, from its arrival until the cluster has its ending. */
export class Assignment implements Claim, Observer, Receiver {
  readonly job: Wire;
  /** The same for all claims of the job. */
  readonly key: string;
  isStuck = false;
  readonly #office: Office;
  readonly #session: Session;
  #execution: Execution | undefined;
  /** Set once the run has been told to end: what to report, whatever the handler does. */
  #verdict: { ending: Ending | undefined } | undefined;
  #ending: Ending | undefined;
  #isSettled = false;
  #cancelTimer = ignore;

  constructor(office: Office, session: Session, job: Wire) {
    this.job = job;
    this.key = job.uuid + job.board;
    this.#office = office;
    this.#session = session;
    session.ledger.claims.set(job.fence, this);
  }

  get fence(): number {
    return this.job.fence;
  }

  get isEnding(): boolean {
    return this.#ending !== undefined;
  }

  get #title(): string {
    return `${this.job.name} ${this.job.uuid}`;
  }

  /** The ending of a job that needs no run, if this is one. */
  endingWithoutRun(rules: Rules | undefined): Ending | undefined {
    try {
      const kept = keptOutcome(this.job);
      if (kept || rules) return kept;
    } catch (error) {
      return trash(`the outcome in the job's checkpoint is invalid: ${messageOf(error)}`);
    }
    this.#office.link.log.warn(
      `no task is named ${shown(this.job.name)}; job ${this.job.uuid} is delayed by ${UNKNOWN_DELAY / 1000} s`,
    );
    return abandon({ delay_ms: UNKNOWN_DELAY });
  }

  start(rules: Rules): void {
    this.#execution = new Execution(this.#office, this.job, rules, this);
    this.#execution.start();
  }

  lose(reason: string): void {
    if (!this.isEnding) this.#execution?.abort(claimLost(reason), undefined);
  }

  /** The grace period is over. Closing the session returns the job; if it went earlier, a waiting claim might take it again. */
  stop(): void {
    this.#execution?.abort(new JobboardError("worker_stopped", "the worker is stopping"), undefined);
  }

  /** The worker has ended, and no timer of this one may keep the process alive. */
  dismiss(): void {
    this.#isSettled = true;
    this.#cancelTimer();
    this.#execution?.cancelTimers();
  }

  aborted(verdict: Ending | undefined, reason: JobboardError): void {
    if (this.#verdict || !this.#execution || this.#isSettled) return;
    this.#verdict = { ending: verdict };
    if (reason.code === "claim_lost") this.#office.link.log.warn(`${this.#title} is told to stop, since ${reason.message}`);
    this.#cancelTimer = afterRealTime(END_TIMEOUT, () => {
      this.#office.link.log.warn(`${this.#title} ignores run.signal; this worker won't start the job again until it returns`);
      this.isStuck = true;
      this.#report(verdict);
      this.#office.stuck(this);
    });
  }

  finished(ending: Ending): void {
    this.#execution = undefined;
    this.#office.returned(this);
    if (this.isStuck) return;
    this.#cancelTimer();
    this.#report(this.#verdict ? this.#verdict.ending : ending);
  }

  /** Sends the ending until it is answered, or the claim is lost. */
  send(ending: Ending | undefined): void {
    this.#ending = ending;
    if (!ending || !this.#session.isLive || this.#isSettled) this.#settle(true);
    else this.#office.exchange.submit(operationOf(this.job, ending), Repeat.Fenced, this);
  }

  resolve(): void {
    this.#settle(false);
  }

  reject(thrown: unknown): void {
    const [ending, { log }] = [this.#ending as Ending, this.#office.link];
    const error = thrown instanceof JobboardError ? thrown : new JobboardError("internal", messageOf(thrown));
    if (isTransient(error) && !isPostponedBy(ending, error)) this.#sendLater(ending, error);
    else if (isRefusedBy(ending, error)) {
      log.warn(`the cluster has refused the outcome of ${this.#title}: ${error.message}`);
      if (ending.action === "consume" && mayPass(ending, error)) void this.#keep(ending, error);
      else this.send(instead(ending, error));
    } else {
      const isGone = isLoss(error) || hasCode(error, "not_found");
      if (isGone && ending.action === "consume") log.warn(`${this.#title} finished after its claim had ended, and may run again`);
      else if (error.code === "unauthorized") this.#office.denied(error);
      else if (!isGone && error.code !== "worker_stopped") log.error(`can't report ${this.#title}: ${error.message}`);
      this.#settle(!isGone);
    }
  }

  #report(ending: Ending | undefined): void {
    const { failures, max_failures: most } = this.job;
    if (ending?.action === "trash")
      this.#office.link.log.error(`${this.#title} goes to the trash: ${ending.reason ?? "rejected"}`);
    if (ending?.action === "abandon" && ending.failure) {
      const fate = most && failures + 1 >= most ? "goes to the trash" : "will run again";
      const count = `failure ${failures + 1}${most ? ` of ${most}` : ""}`;
      this.#office.link.log.error(`${this.#title} failed and ${fate} (${count}): ${ending.failure}`);
    }
    this.send(ending);
  }

  #sendLater(ending: Ending, error: JobboardError): void {
    this.#office.delayed(error);
    this.#cancelTimer = afterRealTime(backoff(5), () => this.send(ending));
  }

  /** Fails the job, but stores its outcome, so that the next attempt only reports that again. */
  async #keep(ending: Consume, refusal: JobboardError): Promise<void> {
    try {
      await this.#office.exchange.perform(operation(this.job, "extend", `,"checkpoint":${withOutcome(ending)}`), Repeat.Fenced);
      this.send(abandon({ failure: `the cluster refused the outcome, which is kept for the next attempt: ${refusal.message}` }));
    } catch (error) {
      // If it is too large, the task runs again, but skips its steps.
      if (isTransient(error)) this.#sendLater(ending, refusal);
      else this.send(instead(ending, refusal));
    }
  }

  #settle(isDoubted: boolean): void {
    if (this.#isSettled) return;
    this.#isSettled = true;
    this.#session.ledger.remove(this.fence, isDoubted);
    this.#office.settled();
  }
}
