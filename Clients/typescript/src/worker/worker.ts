import { AsyncResource } from "node:async_hooks";
import { setImmediate } from "node:timers";
import type { Link } from "../link.js";
import { Exchange } from "../net/exchange.js";
import { STEPS_VERSION, tooOld } from "../net/formats.js";
import { Repeat } from "../net/operation.js";
import type { WireJob } from "../net/wire.js";
import type { WorkOptions } from "../options.js";
import type { Rules } from "../rules.js";
import type { BatchMiddleware, Middleware, StepMiddleware } from "../run.js";
import { hasCode, isDenied, JobboardError } from "../values/error.js";
import { members } from "../values/json.js";
import { messageOf } from "../values/text.js";
import { afterRealTime, now } from "../values/time.js";
import { abortable, ignore, onAbort } from "../values/waiting.js";
import type { ClaimedJob } from "../workflow/core/claimed-job.js";
import type { Skipped } from "../workflow/core/planner.js";
import { Assignment, type WorkerCallbacks } from "./assignment.js";
import { runBatch } from "./batch-run.js";
import type { Action, ClaimRequest } from "./core/actions.js";
import { WorkerCore } from "./core/core.js";
import { abandon } from "./endings.js";
import { defaultName, openSession } from "./enrolment.js";
import { HeartbeatThread } from "./heartbeat-thread.js";
import { Outlet } from "./outlet.js";
import type { Session } from "./session.js";
import { type ServedApp, settingsOf, type WorkerSettings } from "./settings.js";
import { StepCache } from "./step-cache.js";
import { WaitingClaims } from "./waiting-claims.js";
import { WindUps } from "./wind-ups.js";

/** The shell of a `WorkerCore`: it performs the core's actions, and tells it what happens. */
export class Worker implements WorkerCallbacks {
  readonly link: Link;
  readonly middleware: readonly Middleware[];
  readonly stepMiddleware: readonly StepMiddleware[];
  readonly skipped: Skipped;
  readonly tasks: ReadonlyMap<string, Rules>;
  readonly windUps: WindUps;
  readonly outlet: Outlet;
  readonly stepCache = new StepCache();
  /** Its own, so that large jobs don't hold up the app's posts. It is replaced once the worker's name is known. */
  exchange: Exchange;
  readonly #settings: WorkerSettings;
  readonly #batchMiddleware: readonly BatchMiddleware[];
  readonly #core: WorkerCore<Assignment>;
  readonly #stopping = new AbortController();
  /** The asynchronous context of the call of `work`. A claim's answer may arrive in the context of any other job. */
  readonly #scope = new AsyncResource("jobboard.Worker");
  readonly #waitingClaims: WaitingClaims;
  #heartbeats: HeartbeatThread | undefined;
  #who: string | undefined;
  #session: Session | undefined;
  #connecting: Promise<void> | undefined;
  #onClose: (failure: { error: unknown } | undefined) => void = ignore;
  #isTickSoon = false;
  readonly #complaints = new Set<string>();
  #cancelTimer = ignore;

  constructor(app: ServedApp, options: WorkOptions, skipped: Skipped = {}) {
    this.tasks = app.tasks;
    this.#settings = settingsOf(app, options);
    const batchOf = (name: string) => app.tasks.get(name)?.batch;
    this.#core = new WorkerCore({ ...this.#settings, tasks: app.tasks, batchOf, seed: Math.random() }, performance.now());
    this.link = app.link;
    this.middleware = app.middleware;
    this.stepMiddleware = app.stepMiddleware;
    this.#batchMiddleware = app.batchMiddleware;
    this.skipped = skipped;
    this.outlet = new Outlet(app.link);
    this.windUps = new WindUps(app.link.cluster);
    this.exchange = app.link.exchange;
    this.#waitingClaims = new WaitingClaims(app.link.cluster, this.#stopping.signal, this.stepCache.id);
  }

  get isStopping(): boolean {
    return this.#stopping.signal.aborted;
  }

  async run(): Promise<void> {
    if (this.#settings.signal?.aborted) return;
    const stopListening = onAbort(this.#settings.signal, () => this.tell((core, time) => core.stop(time)));
    this.#heartbeats = HeartbeatThread.take(this.link.log);
    const failure = await new Promise<{ error: unknown } | undefined>((resolve) => {
      this.#onClose = resolve;
      this.#tick();
    });
    stopListening();
    this.outlet.close();
    await this.#connecting;
    const closing = [this.#session?.close().then(() => this.windUps.close())];
    if (this.exchange !== this.link.exchange) {
      this.exchange.abort(new JobboardError("worker_stopped", "the worker has stopped"));
      closing.push(this.exchange.close());
    }
    this.#heartbeats.release();
    await Promise.all(closing);
    if (failure) throw failure.error;
  }

  tell(event: (core: WorkerCore<Assignment>, now: number) => Action<Assignment>[]): void {
    for (const action of event(this.#core, performance.now())) this.#perform(action);
    if (this.#isTickSoon) return;
    this.#isTickSoon = true;
    // Unlike a timer, this also works while a test has replaced the global clock and timers.
    setImmediate(() => {
      this.#isTickSoon = false;
      this.#tick();
    });
  }

  complainOnce(topic: string, message: string): void {
    if (!this.#complaints.has(topic)) this.link.log.error(message);
    this.#complaints.add(topic);
  }

  #tick(): void {
    const time = performance.now();
    const actions = this.#core.tick(time, time - now());
    const { nextTick } = this.#core;
    this.#cancelTimer();
    this.#cancelTimer = nextTick === Infinity ? ignore : afterRealTime(Math.max(nextTick - time, 0), () => this.#tick());
    for (const action of actions) this.#perform(action);
  }

  #perform(action: Action<Assignment>): void {
    switch (action.kind) {
      case "connect":
        this.#connecting = this.#connect().catch((error) => this.tell((core, time) => core.connectFailed(error, time)));
        break;
      case "claim":
        this.#claim(action.claim, this.#session as Session);
        break;
      case "read":
        void action.work.read(action.claim, this.#stopping.signal);
        break;
      case "start":
        new AsyncResource("jobboard.Run").runInAsyncScope(this.#start, this, action.work);
        break;
      case "startBatch":
        // A tick may have the context of any job.
        this.#scope.runInAsyncScope(() =>
          new AsyncResource("jobboard.Run").runInAsyncScope(this.#startBatch, this, action.works),
        );
        break;
      case "end":
        action.work.end(action.reason);
        break;
      case "report":
        action.work.report(action.ending);
        break;
      case "keep":
        action.work.keep(action.ending, action.isInStep);
        break;
      case "forget":
        action.work.forget(action.isDoubted);
        break;
      case "log":
        this.link.log[action.level](action.message);
        break;
      case "cancel":
        this.#stopping.abort();
        break;
      case "close":
        for (const assignment of action.running) assignment.cancelTimers();
        this.#onClose(action.failure);
    }
  }

  async #connect(): Promise<void> {
    const { signal } = this.#stopping;
    const { cluster, log } = this.link;
    const heartbeats = this.#heartbeats as HeartbeatThread;
    const onEnd = (session: Session, reason: string, error: unknown) => {
      log.warn(`the worker's session has ended (${reason}); claims lost: ${session.ledger.claims.size}`);
      if (isDenied(error)) this.tell((core, time) => core.fail(error, time));
      this.tell((core, time) => core.disconnected(time));
    };
    if (this.#who === undefined) {
      this.#who = this.#settings.who ?? (await defaultName(cluster, signal));
      this.windUps.who = this.#who;
      this.outlet.who = this.#who;
      this.exchange = new Exchange(cluster, { who: this.#who }, this.stepCache.id);
    }
    await abortable(heartbeats.ready, signal);
    const owner = { cluster, exchange: this.exchange, heartbeats, ttl: this.#settings.ttl, onEnd };
    this.#session = await openSession(owner, this.#who, this.#settings, signal);
    this.tell((core, time) => core.connected(time));
    // It may have ended while the worker registered.
    if (!this.#session.isLive) this.tell((core, time) => core.disconnected(time));
  }

  #claim(claim: ClaimRequest, session: Session): void {
    const { boards, inOrder } = this.#settings;
    const fields = members({ session: session.token, count: claim.count, boards, in_order: inOrder, names: claim.names });
    const arrived = claim.wait === undefined ? session.ledger.expect(now()) : ignore;
    const resolve = ({ jobs }: { jobs?: WireJob[] | null }, wasRepeated = false) => {
      arrived();
      // A worker that is stopping gives the jobs back unstarted.
      if (jobs?.some(lacksRules)) this.tell((core, time) => core.fail(tooOld(), time));
      const works = (jobs ?? []).map((job) => new Assignment(this, session, job as ClaimedJob));
      this.#scope.runInAsyncScope(() => this.tell((core, time) => core.claimed(claim, works, time, wasRepeated)));
    };
    const reject = (error: unknown, wasRepeated = false) => {
      arrived();
      this.tell((core, time) => core.claimFailed(claim, error, time, wasRepeated));
      if (hasCode(error, "session_expired")) session.end(messageOf(error));
    };
    if (claim.wait === undefined) this.exchange.submit(`{"action":"claim_next"${fields}}`, Repeat.Fenced, { resolve, reject });
    else {
      const overdue = () => this.tell((core, time) => core.overdue(claim, time));
      void this.#waitingClaims.send(session, claim, `"who":${JSON.stringify(this.#who)}${fields}`, { resolve, reject, overdue });
    }
  }

  #start(assignment: Assignment): void {
    // The handler of another job of the same answer may have just stopped the worker.
    if (this.isStopping) assignment.finished(abandon({ unstarted: true }));
    else assignment.start(this.tasks.get(assignment.job.name) as Rules);
  }

  #startBatch(assignments: readonly Assignment[]): void {
    const { name } = (assignments[0] as Assignment).job;
    void runBatch(assignments, this.tasks.get(name) as Rules, this.#batchMiddleware);
  }
}

/** An older cluster hands out jobs under a lower version than the claim has asked for. */
const lacksRules = ({ partial, gone, steps_version: version }: WireJob) => !partial && !gone && (version ?? 0) < STEPS_VERSION;
