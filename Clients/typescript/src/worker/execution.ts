import { Reject, Retry, Suspended } from "../errors.js";
import type { Link } from "../link.js";
import type { Exchange } from "../net/exchange.js";
import { Repeat } from "../net/operation.js";
import { type NewJob, validated } from "../new-job.js";
import type { Middleware, Run } from "../run.js";
import type { Rules } from "../task.js";
import { final, hasCode, invalid, isLoss, isTransient, JobboardError } from "../values/error.js";
import { encode, type Wire } from "../values/json.js";
import { messageOf, shown } from "../values/text.js";
import { afterRealTime, backoff } from "../values/time.js";
import { handled, ignore, pause } from "../values/waiting.js";
import { Context } from "./context.js";
import { abandon, consume, type Ending, endingFor, operation, trash, UNKNOWN_DELAY } from "./endings.js";
import { type Host, type Skipped, Workflow } from "./workflow.js";

/** A job whose details don't fit is left to other workers for about an hour. */
const MOST_DELAYS = 360;
/** Open steps get this long after the handler has failed. They may be waiting for the part that has failed. */
const STEP_GRACE = 60_000;

/** What the runs of one worker share. */
export interface Surroundings {
  readonly link: Link;
  readonly exchange: Exchange;
  readonly middleware: readonly Middleware[];
  readonly skipped: Skipped;
}

export interface Observer {
  /** A request has found that the claim is gone. Answered by `abort`, like the next. */
  lose(reason: string): void;
  /** This is the run's ending, whatever its handler does. */
  timedOut(verdict: Ending, reason: JobboardError): void;
  /** The handler and its steps are over. */
  finished(ending: Ending): void;
}

/** One run of a job's handler, up to the choice of its ending. Most jobs use little of it, so its parts are made on demand. */
export class Execution implements Host {
  readonly claimed: Wire;
  abortion: Error | undefined;
  isPastHandler = false;
  readonly #around: Surroundings;
  readonly #rules: Rules;
  readonly #observer: Observer;
  readonly #run: Run = new Context(this);
  #controller: AbortController | undefined;
  #steps: Workflow | undefined;
  #followUps: { job: NewJob; text: string }[] | undefined;
  #isInMiddleware = false;
  #hasReturned = false;
  #open = 0;
  #onCalm: (() => void) | undefined;
  #toMiddleware: ((hasSucceeded: boolean, value: unknown) => void) | undefined;
  #cancelTimeout = ignore;
  #cancelGrace = ignore;

  constructor(around: Surroundings, claimed: Wire, rules: Rules, observer: Observer) {
    this.#around = around;
    this.claimed = claimed;
    this.#rules = rules;
    this.#observer = observer;
  }

  start(): void {
    const { timeout } = this.#rules;
    if (timeout) this.#cancelTimeout = afterRealTime(timeout, () => this.#timeOut(timeout));
    if (this.#around.middleware.length === 0) this.#invoke();
    else {
      this.#throughMiddleware().then(
        (result) => this.#conclude(true, result),
        (error) => this.#conclude(false, error),
      );
    }
  }

  /** Tells the handler to end. */
  abort(reason: Error): void {
    this.abortion ??= reason;
    this.#controller?.abort(this.abortion);
  }

  cancelTimers(): void {
    this.#cancelTimeout();
    this.#cancelGrace();
  }

  get signal(): AbortSignal {
    this.#controller ??= new AbortController();
    if (this.abortion) this.#controller.abort(this.abortion);
    return this.#controller.signal;
  }

  followUp(job: NewJob): void {
    const [step, { board }] = [this.#steps?.enclosingStep, this.claimed];
    if (step !== undefined)
      throw invalid(`a follow-up in the step ${shown(step)} would be lost when a run skips it; add it after`);
    if (job.fields.board && this.link.boardOf(job) !== board) {
      throw invalid(`a follow-up must be on the board ${board}, but ${job.name} is on ${job.fields.board}`);
    }
    this.#followUps ??= [];
    this.#followUps.push({ job, text: job.encode(undefined, this.trace()) });
    if (job.check) void this.busy(() => job.check as Promise<unknown>).catch((error) => this.#refuse(error));
  }

  get link(): Link {
    return this.#around.link;
  }

  get skipped(): Skipped {
    return this.#around.skipped;
  }

  get isBusy(): boolean {
    return this.#open > 0;
  }

  busy<T>(work: () => Promise<T>): Promise<T> {
    const done = () => {
      if (--this.#open > 0) return;
      this.#steps?.consider();
      this.#onCalm?.();
    };
    this.#open++;
    return handled(work().finally(done));
  }

  write(action: string, members: string): Promise<unknown> {
    return this.#insist(() => this.#around.exchange.perform(operation(this.claimed, action, members), Repeat.Fenced));
  }

  async read(route: string, query: Record<string, unknown>): Promise<Wire> {
    const path = `/v1/boards/${this.claimed.board}/jobs/${this.claimed.uuid}/${route}`;
    try {
      return await this.#insist(() => this.link.send({ method: "GET", path, query, signal: this.signal }));
    } catch (error) {
      throw error instanceof JobboardError && error.details.reason === "forgotten" ? final(error) : error;
    }
  }

  trace(): string | undefined {
    return this.link.trace() ?? this.#run.traceparent;
  }

  unawaited(what: string): void {
    if (this.#hasReturned) this.link.log.warn(`${this.claimed.name} ${this.claimed.uuid} has returned without awaiting ${what}`);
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

  /** Outlasts an outage for as long as the run does. */
  async #insist<T>(call: () => Promise<T>): Promise<T> {
    for (;;) {
      try {
        return await call();
      } catch (error) {
        if (isLoss(error)) this.#observer.lose(messageOf(error));
        if (!isTransient(error) && !hasCode(error, "read_only")) throw error;
        if (this.abortion) throw this.abortion;
        await pause(backoff(5));
      }
    }
  }

  #timeOut(timeout: number): void {
    const reason = new JobboardError("timeout", `the task exceeded its timeout of ${timeout / 1000} s`);
    this.#observer.timedOut(abandon({ failure: reason.message, delay_ms: this.#rules.delay(this.claimed.failures) }), reason);
  }

  /** An asynchronous schema has refused a follow-up. */
  #refuse(error: unknown): void {
    this.#observer.timedOut(trash(`a follow-up is invalid: ${messageOf(error)}`), invalid(messageOf(error)));
  }

  #invoke(): void {
    const { handler, schema } = this.#rules;
    try {
      const result: Wire = schema
        ? this.#details().then((details) => handler?.(details, this.#run))
        : handler?.(this.claimed.details, this.#run);
      if (typeof result?.then !== "function") this.#leaveHandler(true, result);
      else {
        Promise.resolve(result).then(
          (value) => this.#leaveHandler(true, value),
          (error) => this.#leaveHandler(false, error),
        );
      }
    } catch (error) {
      this.#leaveHandler(false, error);
    }
  }

  /** Only the first call counts, since a handler may go on after its job was suspended. */
  #leaveHandler(hasSucceeded: boolean, value: unknown): void {
    if (this.isPastHandler) return;
    this.isPastHandler = true;
    this.#hasReturned = hasSucceeded;
    if (this.#toMiddleware) this.#toMiddleware(hasSucceeded, value);
    else this.#conclude(hasSucceeded, value);
  }

  async #details(): Promise<unknown> {
    const { name, uuid, details, claims, max_failures: maxFailures } = this.claimed;
    try {
      return await validated(this.#rules.schema as Wire, details, name);
    } catch (error) {
      if (!hasCode(error, "invalid_argument")) throw error;
      // A task's post has checked them by its own version of the schema, and by default sets this limit.
      if (!maxFailures || claims >= MOST_DELAYS) throw new Reject(messageOf(error));
      this.link.log.warn(
        `${messageOf(error)}; job ${uuid} is delayed by ${UNKNOWN_DELAY / 1000} s, for a worker with other code`,
      );
      throw new Retry(UNKNOWN_DELAY);
    }
  }

  async #throughMiddleware(): Promise<unknown> {
    let handling: Promise<unknown> | undefined;
    const from = async (index: number): Promise<void> => {
      const middleware = this.#around.middleware[index];
      if (middleware) return void (await middleware(this.#run, () => handled(from(index + 1))));
      if (handling) throw final(invalid("a middleware has called next twice"));
      // A middleware that has returned must not start a handler for a job that is over.
      if (this.isPastHandler) return;
      handling = new Promise((resolve, reject) => {
        this.#toMiddleware = (hasSucceeded, value) => (hasSucceeded ? resolve(value) : reject(value));
        this.#invoke();
      });
      await handling;
    };
    try {
      this.#isInMiddleware = true;
      await from(0);
    } catch (error) {
      // The run isn't over while its handler goes on, as after a race with a timer.
      await handling?.catch(ignore);
      throw error;
    } finally {
      this.#isInMiddleware = false;
    }
    // A middleware that catches an error to log it must not turn it into a success.
    return await handling;
  }

  #conclude(hasSucceeded: boolean, value: unknown): void {
    this.isPastHandler = true;
    if (this.isBusy) {
      // The next run would do the open steps a second time.
      const giveUp = () => {
        const reason = new JobboardError("timeout", "the handler has failed, and its open steps have not ended");
        this.#observer.timedOut(this.#endingOf(false, value), reason);
      };
      if (!hasSucceeded) this.#cancelGrace = afterRealTime(STEP_GRACE, giveUp);
      this.#onCalm = () => {
        this.#onCalm = undefined;
        this.#cancelGrace();
        // What follows the last step comes first.
        setTimeout(() => this.#conclude(hasSucceeded, value));
      };
      return;
    }
    this.#cancelTimeout();
    if (this.abortion instanceof Suspended) void this.workflow.ending().then((ending) => this.#observer.finished(ending));
    else this.#observer.finished(this.#endingOf(hasSucceeded, value));
  }

  #endingOf(hasSucceeded: boolean, value: unknown): Ending {
    if (!hasSucceeded) return endingFor(value, this.#rules, this.claimed.failures);
    if (this.#steps?.hasWaits) this.unawaited("a sleep, wait or call");
    try {
      const [result, jobs] = [encode(value, "the result"), this.#followUps];
      if (!jobs) return consume(result, [], "");
      return consume(
        result,
        jobs.map(({ job }) => job.fields),
        `[${jobs.map(({ text }) => text).join(",")}]`,
      );
    } catch (error) {
      return trash(`the task has run, but its outcome can't be stored: ${messageOf(error)}`);
    }
  }
}
