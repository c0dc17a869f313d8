import { type Receiver, Repeat } from "../net/operation.js";
import type { Rules } from "../rules.js";
import { JobboardError } from "../values/error.js";
import { messageOf } from "../values/text.js";
import { outcomeStep, withOutcome } from "./checkpoint.js";
import type { ClaimedJob } from "./claimed-job.js";
import { type Action, Work } from "./core/actions.js";
import type { WorkerCore } from "./core/core.js";
import { type Consume, type Ending, operation, operationOf } from "./endings.js";
import { Execution, type Observer, type Surroundings } from "./execution.js";
import type { Claim, Ledger } from "./ledger.js";
import type { Session } from "./session.js";
import { recordMembers } from "./steps.js";

/** What an assignment needs of its worker. */
export interface WorkerCallbacks extends Surroundings {
  /** Gives the core an event, and performs its actions. */
  tell(event: (core: WorkerCore<Assignment>, now: number) => Action<Assignment>[]): void;
}

/** The shell's side of one claim: its run, its reports and its entry in the ledger. */
export class Assignment extends Work<ClaimedJob> implements Claim, Observer, Receiver {
  readonly #worker: WorkerCallbacks;
  readonly #ledger: Ledger;
  #execution: Execution | undefined;

  constructor(worker: WorkerCallbacks, { ledger, isLive }: Session, job: ClaimedJob) {
    super(job, job.gone === true || !isLive || !ledger.admits(job.fence));
    this.#worker = worker;
    this.#ledger = ledger;
    if (!this.isVoid) ledger.claims.set(job.fence, this);
  }

  get fence(): number {
    return this.job.fence;
  }

  // The core's actions

  start(rules: Rules): void {
    this.#execution = new Execution(this.#worker, this.job, rules, this);
    this.#execution.start();
  }

  end(reason: JobboardError): void {
    this.#execution?.abort(reason);
  }

  report(ending: Ending): void {
    this.#worker.exchange.submit(operationOf(this.job, ending), Repeat.Fenced, this);
  }

  keep(ending: Consume, isInStep: boolean): void {
    const request = isInStep
      ? operation(this.job, "record", recordMembers([outcomeStep(ending)], this.job.board))
      : operation(this.job, "extend", `,"checkpoint":${withOutcome(ending)}`);
    this.#worker.exchange.submit(request, Repeat.Fenced, {
      resolve: () => this.#worker.tell((core, now) => core.kept(this, undefined, now)),
      reject: (error) => this.#worker.tell((core, now) => core.kept(this, asOwn(error), now)),
    });
  }

  forget(isDoubted: boolean): void {
    this.#ledger.remove(this.fence, isDoubted);
  }

  /** The worker has ended, and no timer of this run may keep the process alive. */
  cancelTimers(): void {
    this.#execution?.cancelTimers();
  }

  // The core's events

  lose(reason: string): void {
    this.#worker.tell((core, now) => core.lost(this, reason, now));
  }

  timedOut(verdict: Ending, reason: JobboardError): void {
    this.#worker.tell((core, now) => core.timedOut(this, verdict, reason, now));
  }

  finished(ending: Ending): void {
    this.#execution = undefined;
    this.#worker.tell((core, now) => core.finished(this, ending, now));
  }

  resolve(): void {
    this.#worker.tell((core, now) => core.reported(this, undefined, now));
  }

  reject(error: unknown): void {
    this.#worker.tell((core, now) => core.reported(this, asOwn(error), now));
  }
}

function asOwn(error: unknown): JobboardError {
  return error instanceof JobboardError ? error : new JobboardError("internal", messageOf(error));
}
