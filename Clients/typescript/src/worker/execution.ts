import { setImmediate } from "node:timers";
import { Suspended } from "../errors.js";
import type { Link } from "../link.js";
import { Repeat } from "../net/operation.js";
import { NewJob } from "../new-job.js";
import type { Rules } from "../rules.js";
import type { Run } from "../run.js";
import { checkedDetails } from "../schema/details.js";
import { final, invalid, JobboardError } from "../values/error.js";
import { describe, messageOf, shown } from "../values/text.js";
import { afterRealTime } from "../values/time.js";
import { handled, ignore } from "../values/waiting.js";
import { CheckpointWriter } from "../workflow/checkpoint-writer.js";
import type { ClaimedJob } from "../workflow/core/claimed-job.js";
import type { Skipped } from "../workflow/core/planner.js";
import type { NewStep } from "../workflow/core/steps.js";
import type { Host } from "../workflow/host.js";
import { TimeLimit } from "../workflow/time-limit.js";
import { Workflow } from "../workflow/workflow.js";
import { type Write, type WriteGuard, writeGuard } from "../writes.js";
import { Context } from "./context.js";
import { abandon, type Ending, endingFor, endingWith, type FollowUp, fateOf, holdFor, operation, trash } from "./endings.js";
import { followUpOf, NO_FOLLOW_UPS } from "./follow-ups.js";
import { keepTrying } from "./keep-trying.js";
import { throughMiddleware, throughStepMiddleware } from "./middleware.js";
import type { Observer, Surroundings } from "./observer.js";
import type { Emitted } from "./output-buffer.js";
import { mayBeCompensated } from "./wind-ups.js";
import { Effects, outsideStep } from "./write-rules.js";

/** Open steps get this long after the handler has failed. They may be waiting for the part that has failed. */
const STEP_GRACE = 60_000;

/** One run of a job's handler, up to the choice of its ending. Most jobs use little of it, so its parts are made on demand. */
export class Execution implements Host {
  readonly claimed: ClaimedJob;
  readonly rules: Rules;
  limit: TimeLimit | undefined;
  abortReason: Error | undefined;
  isPastHandler = false;
  readonly #around: Surroundings;
  readonly #observer: Observer;
  readonly #run: Run = new Context(this);
  #controller: AbortController | undefined;
  #steps: Workflow | undefined;
  #checkpoints: CheckpointWriter | undefined;
  #effects: Effects | undefined;
  #followUps: FollowUp[] | undefined;
  #isInMiddleware = false;
  #hasReturned = false;
  #open = 0;
  #onIdle: (() => void) | undefined;
  #toMiddleware: ((hasSucceeded: boolean, value: unknown) => void) | undefined;
  #cancelGrace = ignore;

  constructor(around: Surroundings, claimed: ClaimedJob, rules: Rules, observer: Observer) {
    this.#around = around;
    this.claimed = claimed;
    this.rules = rules;
    this.#observer = observer;
  }

  start(): void {
    const { timeout } = this.rules;
    if (timeout) this.limit = new TimeLimit(timeout, () => this.#timeOut(timeout));
    if (this.#around.middleware.length === 0 || this.rules.batch) this.#invoke();
    else {
      this.#throughMiddleware().then(
        (result) => this.#conclude(true, result),
        (error) => this.#conclude(false, error),
      );
    }
  }

  /** Tells the handler to end. */
  abort(reason: Error): void {
    this.abortReason ??= reason;
    this.#controller?.abort(this.abortReason);
  }

  cancelTimers(): void {
    this.limit?.cancel();
    this.#cancelGrace();
    this.#steps?.cancelTimers();
  }

  get signal(): AbortSignal {
    this.#controller ??= new AbortController();
    if (this.abortReason) this.#controller.abort(this.abortReason);
    return this.#controller.signal;
  }

  get isUnwinding(): boolean {
    return this.abortReason instanceof Suspended || this.#steps?.isUnwinding === true;
  }

  get isReplaying(): boolean {
    return Boolean(this.claimed.steps?.length) && this.workflow.replay.catchingUp.isReplaying && !this.workflow.steps.caller;
  }

  get stepSignal(): AbortSignal | undefined {
    return this.#steps?.steps.enclosing?.signal;
  }

  followUp(job: NewJob): void {
    const followUp = followUpOf(job, this.#followUps ?? [], this, this.#steps);
    this.#followUps ??= [];
    this.#followUps.push(followUp);
    if (job.check) void this.busy(() => job.check as Promise<unknown>).catch((error) => this.#refuse(error));
  }

  /** Checks the details of `continueWith` as a post would. */
  nextRound(details: unknown): NewJob {
    if (this.#followUps) throw invalid(NO_FOLLOW_UPS);
    return new NewJob({ name: this.claimed.name, fields: {}, text: "" }, details, undefined, this.rules.schema);
  }

  get link(): Link {
    return this.#around.link;
  }

  get skipped(): Skipped {
    return this.#around.skipped;
  }

  get isStopping(): boolean {
    // No later run could take over the remaining steps.
    return this.#around.isStopping && !this.rules.atMostOnce;
  }

  get failures(): number {
    return this.#observer.failures;
  }

  get isBusy(): boolean {
    return this.#open > 0;
  }

  busy<T>(work: () => Promise<T>): Promise<T> {
    const done = () => {
      if (--this.#open > 0) return;
      this.#steps?.consider();
      this.#onIdle?.();
    };
    this.#open++;
    return handled(work().finally(done));
  }

  write(action: string, members: string, waitsForRoom = true): Promise<unknown> {
    const text = operation(this.claimed, action, members);
    const send = () => keepTrying(() => this.#around.exchange.perform(text, Repeat.Fenced), this, this.#observer, waitsForRoom);
    return (action === "record" ? this.#observer.output?.flush()?.then(send) : undefined) ?? send();
  }

  emit(value: Emitted): void {
    this.#observer.emit(value);
  }

  finalizeOutput(): Promise<void> | undefined {
    return this.effects.beforeCheckpoint() ? this.#observer.openOutput?.().finalize() : undefined;
  }

  throughStepMiddleware(name: string, number: number, start: () => Promise<unknown>): Promise<unknown> | undefined {
    const all = this.#around.stepMiddleware;
    return all.length > 0 ? throughStepMiddleware(all, { run: this.#run, name, number }, start) : undefined;
  }

  async read<Answer>(route: string, query: Record<string, unknown>): Promise<Answer> {
    const path = `/v1/boards/${this.claimed.board}/jobs/${this.claimed.uuid}/${route}`;
    try {
      return await keepTrying(
        () => this.link.send<Answer>({ method: "GET", path, query, signal: this.signal }),
        this,
        this.#observer,
      );
    } catch (error) {
      throw error instanceof JobboardError && error.details.reason === "forgotten" ? final(error) : error;
    }
  }

  recordLate(steps: readonly NewStep[]): Promise<boolean> {
    return this.#observer.recordLate(steps);
  }

  progressed(): void {
    this.#observer.progressed();
  }

  timeUntil(share: number): number {
    const limit = this.claimed.max_run_ms || Infinity;
    return this.#observer.claimedAt + share * limit - performance.now();
  }

  trace(): string | undefined {
    return this.link.trace() ?? this.#run.traceparent;
  }

  warn(message: string): void {
    this.link.log.warn(`${this.claimed.name} ${this.claimed.uuid} ${message}`);
  }

  logFailure(message: string, error: unknown): void {
    this.link.log.error(`${this.claimed.name} ${this.claimed.uuid} ${message}: ${describe(error)}`);
  }

  fail(error: unknown): void {
    const verdict = abandon({ failure: describe(error), delay_ms: this.rules.delay(this.failures, error, this) });
    this.#observer.timedOut(verdict, new JobboardError("claim_lost", `the run can't go on: ${messageOf(error)}`));
  }

  /** The handler is about to write through an app. */
  protected checkWrite(write: Write): void {
    this.effects.check(write);
  }

  beginWorkflow(): void {
    const effect = this.#effects?.last;
    if (!effect) return;
    const error = outsideStep(effect);
    this.#observer.timedOut(trash(`the task has asked for a step or wait after its ${effect}: ${error.message}`), error);
    throw error;
  }

  unawaited(what: string): void {
    if (this.#hasReturned) this.warn(`has returned without awaiting ${what}`);
  }

  tooLate(): Promise<never> {
    this.unawaited("a branch, whose further steps are left out");
    // A branch that the handler has left behind just stops. Middleware that did so would hold the job forever.
    if (!this.#isInMiddleware) return new Promise(ignore);
    return Promise.reject(final(invalid("no step or wait can begin after the handler has ended")));
  }

  suspend(): void {
    const reason = new Suspended();
    this.abort(reason);
    this.#leaveHandler(false, reason);
  }

  get workflow(): Workflow {
    this.#steps ??= new Workflow(this);
    return this.#steps;
  }

  get effects(): Effects {
    this.#effects ??= new Effects(this, () => this.#steps);
    return this.#effects;
  }

  get checkpoints(): CheckpointWriter {
    this.#checkpoints ??= new CheckpointWriter(this);
    return this.#checkpoints;
  }

  #timeOut(timeout: number): void {
    const reason = new JobboardError("timeout", `the task exceeded its timeout of ${timeout / 1000} s`);
    const verdict = abandon({ failure: reason.message, delay_ms: this.rules.delay(this.failures, reason, this) });
    this.#observer.timedOut(verdict, reason);
    this.#observer.holdsUpCompensation(mayBeCompensated(this, Boolean(this.#steps?.steps.open.size)));
  }

  /** An asynchronous schema has refused a follow-up. */
  #refuse(error: unknown): void {
    this.#observer.timedOut(trash(`a follow-up is invalid: ${messageOf(error)}`), invalid(messageOf(error)));
  }

  #invoke(): void {
    const { handler, schema, atMostOnce } = this.rules;
    const own = this.claimed.details;
    const guard: WriteGuard = (write) => this.checkWrite(write);
    if (this.claimed.traceparent) guard.traceparent = this.claimed.traceparent;
    const call = (details: unknown) => writeGuard.run(guard, () => handler?.(details, this.#run));
    try {
      let ready = schema && checkedDetails(this, schema, this.rules);
      // The mark comes last, since a job whose details don't fit may return to the board.
      if (atMostOnce) ready = Promise.resolve(ready ?? own).then((details) => this.#observer.markLast(this).then(() => details));
      const result = ready ? ready.then(call) : call(own);
      if (typeof (result as PromiseLike<unknown> | undefined)?.then !== "function") this.#returned(result);
      else this.#await(Promise.resolve(result));
    } catch (error) {
      this.#leaveHandler(false, error);
    }
  }

  #await(result: Promise<unknown>): void {
    result.then(
      (value) => this.#returned(value),
      (error) => this.#leaveHandler(false, error),
    );
  }

  #returned(value: unknown): void {
    if (!this.#steps || this.#steps.unawaited.isEmpty) this.#leaveHandler(true, value);
    else this.#await(this.#steps.unawaited.join().then(() => value));
  }

  /** Only the first call counts, since a handler may go on after its job was suspended. */
  #leaveHandler(hasSucceeded: boolean, value: unknown): void {
    if (this.isPastHandler) return;
    this.isPastHandler = true;
    this.#hasReturned = hasSucceeded;
    this.#steps?.postponed.start();
    if (this.#toMiddleware) this.#toMiddleware(hasSucceeded, value);
    else this.#conclude(hasSucceeded, value);
  }

  #throughMiddleware(): Promise<unknown> {
    const start = () =>
      new Promise((resolve, reject) => {
        this.#toMiddleware = (hasSucceeded, value) => (hasSucceeded ? resolve(value) : reject(value));
        this.#invoke();
      });
    const leave = () => {
      this.#isInMiddleware = false;
    };
    this.#isInMiddleware = true;
    // A middleware that has returned must not start a handler for a job that is over.
    return throughMiddleware(this.#around.middleware, this.#run, () => (this.isPastHandler ? undefined : start()), leave);
  }

  #conclude(hasSucceeded: boolean, value: unknown): void {
    this.isPastHandler = true;
    if (this.isBusy) {
      // The next run would do the open steps a second time.
      this.#cancelGrace();
      this.#cancelGrace = afterRealTime(STEP_GRACE, () => this.#onOverdue(hasSucceeded, value));
      this.#onIdle = () => {
        this.#onIdle = undefined;
        this.#cancelGrace();
        // What follows the last step comes first.
        setImmediate(() => this.#conclude(hasSucceeded, value));
      };
      return;
    }
    this.cancelTimers();
    // Code without steps may not fit the job's either.
    const steps = this.claimed.steps?.length ? this.workflow : this.#steps;
    const finish = (ending: Ending = abandon({ unstarted: true })) =>
      this.#observer.finished(ending, steps?.replay.journal, value);
    if (!steps) finish(this.#endingOf(hasSucceeded, value));
    else if (this.abortReason instanceof Suspended || steps.replay.hold || (hasSucceeded && steps.replay.next !== undefined))
      void steps.parking.ending().then(finish);
    else {
      const ending = this.#endingOf(hasSucceeded, value);
      void steps.parking.prepare(fateOf(ending), hasSucceeded ? undefined : value).then((hold) => finish(hold ?? ending));
    }
  }

  /** After a failure, the steps that are still open are told to end. */
  #onOverdue(hasSucceeded: boolean, value: unknown): void {
    const how = hasSucceeded ? "returned" : "failed";
    const reason = new JobboardError("timeout", `the handler has ${how}, and its open steps have not ended`);
    for (const { name } of this.#steps?.steps.open ?? [])
      this.warn(`is still waiting for the step ${shown(name)}, ${STEP_GRACE / 1000} s after its handler has ${how}`);
    if (!hasSucceeded && !this.#steps?.replay.hold) this.#observer.timedOut(this.#endingOf(false, value), reason);
  }

  #endingOf(hasSucceeded: boolean, value: unknown): Ending {
    if (!hasSucceeded)
      return (this.#steps && holdFor(value, this.#steps.replay)) ?? endingFor(value, this.rules, this.failures, this);
    if (this.#steps?.replay.hasWaits) this.unawaited("a sleep, wait or call");
    return endingWith(value, this.#followUps);
  }
}
