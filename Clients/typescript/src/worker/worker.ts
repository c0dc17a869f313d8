import { AsyncResource } from "node:async_hooks";
import { setImmediate } from "node:timers";
import type { App } from "../app.js";
import type { Link } from "../link.js";
import { Exchange } from "../net/exchange.js";
import { Repeat } from "../net/operation.js";
import type { WorkOptions } from "../options.js";
import type { Middleware } from "../run.js";
import type { Rules } from "../task.js";
import { hasCode, isDenied, isTransient, JobboardError } from "../values/error.js";
import { members, type Wire } from "../values/json.js";
import { messageOf } from "../values/text.js";
import { after, afterRealTime, backoff, now } from "../values/time.js";
import { abortable, ignore, onAbort, pause } from "../values/waiting.js";
import { Assignment, type Office } from "./assignment.js";
import { abandon, type Ending, UNKNOWN_DELAY } from "./endings.js";
import { defaultName, openSession } from "./enrolment.js";
import { HeartbeatThread } from "./heartbeat-thread.js";
import type { Session } from "./session.js";
import { MOST_CLAIMS, settingsOf, type WorkerSettings } from "./settings.js";
import { WaitingClaims } from "./waiting-claims.js";
import type { Skipped } from "./workflow.js";

/** After the grace period, handlers get this long to clean up, and finished work gets this long to be reported. */
const [CLEANUP, LAST_REPORTS] = [1000, 5000];
const WARNING_INTERVAL = 10_000;
/** After this long without a setback, the next one counts as the first. */
const CALM = 20_000;

/** Claims jobs for its free slots, and runs them until it is stopped. A job has its slot until its handler is over. */
export class Worker implements Office {
  readonly link: Link;
  readonly middleware: readonly Middleware[];
  readonly skipped: Skipped;
  /** Its own, so that large jobs don't hold up the app's posts. It is replaced once the worker's name is known. */
  exchange: Exchange;
  readonly #app: App;
  readonly #settings: WorkerSettings;
  readonly #stopping = new AbortController();
  /** The asynchronous context of the call of `work`. A claim's answer may arrive in the context of any other job. */
  readonly #scope = new AsyncResource("jobboard.Worker");
  readonly #waitingClaims: WaitingClaims;
  #session: Session | undefined;
  /** By board and uuid: the jobs whose handlers have not returned. */
  readonly #running = new Map<string, Assignment>();
  /** Those among them that no longer have a slot. */
  readonly #stuck = new Set<Assignment>();
  /** The claims that are not settled, and how many more the requests in flight may bring. */
  #held = 0;
  #claiming = 0;
  /** The last claim got fewer jobs than it asked for, so the next one should wait. */
  #isDry = false;
  #isWaiting = false;
  #hasEndings = false;
  #hasStarted = false;
  #idleSince: number | undefined;
  #isScheduled = false;
  /** Called when anything has changed. */
  #onChange = ignore;
  /** What has gone wrong with a claim, and what has stopped the worker. */
  #setback: { error: unknown } | undefined;
  #failure: { error: unknown } | undefined;
  #warnedAt = -Infinity;

  constructor(app: App, options: WorkOptions, skipped: Skipped = {}) {
    this.#app = app;
    this.#settings = settingsOf(app, options);
    this.link = app.link;
    this.middleware = app.middleware;
    this.skipped = skipped;
    this.exchange = app.link.exchange;
    this.#waitingClaims = new WaitingClaims(app.link.cluster, this.#stopping.signal);
  }

  async run(): Promise<void> {
    if (this.#settings.signal?.aborted) return;
    const stopListening = onAbort(this.#settings.signal, () => this.#stop());
    const pulse = HeartbeatThread.take(this.link.log);
    await this.#serve(pulse);
    await this.#drain();
    stopListening();
    const closing = [this.#session?.close()];
    if (this.exchange !== this.link.exchange) {
      this.exchange.abort(new JobboardError("worker_stopped", "the worker has stopped"));
      closing.push(this.exchange.close());
    }
    pulse.giveBack();
    await Promise.all(closing);
    if (this.#failure) throw this.#failure.error;
  }

  stuck(assignment: Assignment): void {
    // Beyond that, they keep their slots, so that they can't pile up.
    if (this.#stuck.size < this.#settings.concurrency) this.#stuck.add(assignment);
    this.#schedule();
  }

  returned(assignment: Assignment): void {
    this.#running.delete(assignment.key);
    if (assignment.isStuck) this.#stuck.delete(assignment);
    this.#hasEndings = true;
    this.#schedule();
  }

  settled(): void {
    this.#held--;
    this.#schedule();
  }

  delayed(error: JobboardError): void {
    this.#warn(`can't report jobs yet: ${error.message}`);
  }

  denied(error: unknown): void {
    if (!this.#stopping.signal.aborted) this.#failure = { error };
    this.#stop();
  }

  #stop(): void {
    this.#stopping.abort();
    this.#schedule();
  }

  #warn(message: string): void {
    if (performance.now() - this.#warnedAt < WARNING_INTERVAL) return;
    this.#warnedAt = performance.now();
    this.link.log.warn(message);
  }

  /** Keeps a session and claims in it, until the worker is to stop. */
  async #serve(pulse: HeartbeatThread): Promise<void> {
    const { signal } = this.#stopping;
    const { cluster, log } = this.link;
    const onEnd = (session: Session, reason: string, error: unknown) => {
      log.warn(`the worker's session has ended (${reason}); claims lost: ${session.ledger.claims.size}`);
      if (isDenied(error)) this.denied(error);
      this.#schedule();
    };
    let who: string | undefined;
    for (let failures = 0; !signal.aborted; ) {
      const began = performance.now();
      try {
        if (who === undefined) {
          who = this.#settings.who ?? (await defaultName(cluster, signal));
          this.exchange = new Exchange(cluster, { who });
        }
        await abortable(pulse.ready, signal);
        const owner = { cluster, exchange: this.exchange, pulse, ttl: this.#settings.ttl, onEnd };
        if (!this.#session?.isLive) this.#session = await openSession(owner, who, this.#settings, signal);
        const [session, name] = [this.#session, who];
        this.#setback = undefined;
        await this.#until(() => signal.aborted || !session.isLive || this.#claimMore(session, name));
        if (this.#setback) throw (this.#setback as { error: unknown }).error;
      } catch (error) {
        if (signal.aborted) return;
        if (!this.#mayPass(error)) return this.denied(error);
        this.#warn(`can't claim jobs, retrying: ${messageOf(error)}`);
        failures = performance.now() - began > CALM ? 0 : failures + 1;
        await pause(backoff(failures, 2000), signal).catch(ignore);
      }
    }
  }

  /** A certificate may be renewed. At the start, a bad one means a wrong setting. */
  #mayPass(error: unknown): boolean {
    if (!isTransient(error)) return false;
    return (
      this.#hasStarted || ((error as JobboardError).details.reason !== "certificate" && this.#settings.untilIdle === undefined)
    );
  }

  /** Checks the condition now, and once in each turn of the event loop in which anything has changed. */
  #until(condition: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      this.#onChange = () => {
        if (!condition()) return;
        this.#onChange = ignore;
        resolve();
      };
      this.#onChange();
    });
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      this.#onChange();
    });
  }

  /** Returns true after a setback. A claim travels with the endings if there are any, and otherwise waits if jobs are scarce. */
  #claimMore(session: Session, who: string): boolean {
    if (this.#setback) return true;
    const { concurrency, boards, untilIdle } = this.#settings;
    const count = Math.min(concurrency - this.#running.size + this.#stuck.size, MOST_CLAIMS - this.#held) - this.#claiming;
    const waits = this.#isDry && !this.#hasEndings;
    this.#hasEndings = false;
    if (count <= 0 || (waits && this.#isWaiting)) return false;
    const fields = members({ session: session.token, count, boards });
    // Only a claim that is sent without any job sees all follow-ups.
    const isIdle = this.#held + this.#claiming === 0 && !this.#waitingClaims.isInDoubt;
    if (isIdle) this.#idleSince ??= performance.now();
    const idleLeft = untilIdle === undefined ? Infinity : (this.#idleSince ?? Infinity) + untilIdle - performance.now();
    const arrived = waits ? ignore : session.ledger.expect(now());
    let isReleased = false;
    const release = () => {
      isReleased = true;
      this.#claiming -= count;
      if (waits) this.#isWaiting = false;
      this.#schedule();
    };
    const end = (jobs: Wire[], error?: unknown) => {
      const isOverdue = isReleased;
      if (!isOverdue) release();
      arrived();
      if (hasCode(error, "session_expired")) session.end(messageOf(error));
      else if (error !== undefined) {
        if (!isOverdue) this.#setback = { error };
      } else {
        this.#hasStarted = true;
        this.#isDry = jobs.length < count;
        if (jobs.length > 0) this.#idleSince = undefined;
        else if (isIdle && idleLeft <= 0 && this.#held === 0 && !isOverdue && !this.#waitingClaims.isInDoubt) this.#stop();
        this.#scope.runInAsyncScope(() => {
          for (const job of jobs) new AsyncResource("jobboard.Run").runInAsyncScope(this.#take, this, session, job);
        });
      }
      this.#schedule();
    };
    const receiver = { resolve: (answer: Wire) => end(answer.jobs ?? []), reject: (error: unknown) => end([], error) };
    this.#claiming += count;
    if (waits) {
      this.#isWaiting = true;
      const longest = untilIdle !== undefined && !isIdle ? 50 : idleLeft;
      const answer = this.#waitingClaims.send(session, `"who":${JSON.stringify(who)}${fields}`, longest, release);
      answer.then(receiver.resolve, receiver.reject);
    } else this.exchange.submit(`{"action":"claim_next"${fields}}`, Repeat.Fenced, receiver);
    return false;
  }

  #take(session: Session, job: Wire): void {
    if (job.gone || !session.isLive || !session.ledger.admits(job.fence)) return;
    const assignment = new Assignment(this, session, job);
    const rules = this.#app.tasks.get(job.name)?.rules;
    const earlier = this.#running.get(assignment.key);
    this.#held++;
    // An overdue claim has given its slots to the next one.
    const isFull = this.#running.size - this.#stuck.size >= this.#settings.concurrency;
    let ending: Ending | undefined =
      this.#stopping.signal.aborted || job.partial || isFull ? abandon({ unstarted: true }) : undefined;
    // The run that has lost the earlier claim is still going. If it never ends, the job must not circle forever.
    if (earlier?.isStuck)
      ending ??= abandon({ delay_ms: UNKNOWN_DELAY, failure: "an earlier run in this worker has not returned" });
    else if (earlier) ending ??= abandon({ delay_ms: 1000, unstarted: true });
    ending ??= assignment.endingWithoutRun(rules);
    if (ending) assignment.send(ending);
    else {
      this.#running.set(assignment.key, assignment);
      assignment.start(rules as Rules);
    }
  }

  /** Lets the running jobs finish within the grace period, and reports them. */
  async #drain(): Promise<void> {
    const within = async (start: typeof after, time: number, condition: () => boolean) => {
      let isLate = false;
      const cancel = start(time, () => {
        isLate = true;
        this.#schedule();
      });
      await this.#until(() => isLate || condition());
      cancel();
    };
    const end = performance.now() + this.#settings.grace;
    const active = () => [...this.#running.values()].filter((assignment) => !assignment.isStuck);
    await within(afterRealTime, this.#settings.grace, () => active().length === 0);
    if (active().length > 0) this.link.log.warn(`stopping; returning running jobs to the board: ${active().length}`);
    for (const assignment of active()) assignment.stop();
    await within(after, CLEANUP, () => active().length === 0);
    // Closing the session returns the jobs whose handlers go on.
    const isReported = () =>
      !this.#session?.isLive || (this.#held <= active().length && (this.#claiming === 0 || !this.#hasStarted));
    await within(after, Math.max(end - performance.now(), LAST_REPORTS), isReported);
    for (const assignment of [...this.#running.values(), ...(this.#session?.ledger.claims.values() ?? [])]) {
      (assignment as Assignment).dismiss();
    }
  }
}
