// The shell of a run's `Replay`: it runs the steps' functions, sends the records, and settles the handler's promises.
//
// A wait that the job is suspended for never settles. If it threw instead, every `catch` would take that for a failure, and a
// branch that is not being awaited yet would end the process with an unhandled rejection.

import type { NewJob } from "../new-job.js";
import type { JobRequest, StepOptions, WaitOptions } from "../run.js";
import type { Duration } from "../values/durations.js";
import { final, invalid, isFinal, withFinalErrors } from "../values/error.js";
import { shown } from "../values/text.js";
import { handled, ignore } from "../values/waiting.js";
import type { Wait } from "../wait.js";
import { type Children, childMaker, NO_WAITS, raceOf, signalOf, sleepOf } from "./arguments.js";
import type { Member } from "./core/members.js";
import { Mismatch } from "./core/mismatches.js";
import type { Facts, Plan } from "./core/planner.js";
import { Replay } from "./core/replay.js";
import { misuseBehind } from "./core/step-errors.js";
import type { RecordedStep } from "./core/steps.js";
import type { Host } from "./host.js";
import { Idling } from "./idling.js";
import { OpenStep } from "./open-step.js";
import { Parking } from "./parking.js";
import { PostponedSteps } from "./postponed-steps.js";
import { Recorder } from "./recorder.js";
import { Requests } from "./requests.js";
import { policyOf, type StepPolicy } from "./step-policy.js";
import { AGAIN, STUCK, StepRunner } from "./step-runner.js";
import { Turns } from "./turns.js";
import { Unawaited } from "./unawaited.js";

const never = (): Promise<never> => new Promise(ignore);

export class Workflow {
  readonly replay: Replay;
  readonly steps: StepRunner;
  readonly parking: Parking;
  readonly postponed: PostponedSteps;
  /** The handler has asked for a step or wait. */
  hasAsked = false;
  /** The handler has got the reason of the run's abort from a request, and may take that for the request's failure. */
  isUnwinding = false;
  readonly unawaited = new Unawaited();
  readonly #host: Host;
  readonly #turns: Turns;
  readonly #recorder: Recorder;
  readonly #versions = new Map<string, Promise<boolean>>();
  readonly #idling: Idling;
  /** What lets each deferred step run. */
  readonly #deferred = new Map<string, () => void>();
  /** The calls whose callers can't have had their outcome yet. */
  #freshCalls = 0;
  readonly #requests = new Requests(this);

  constructor(host: Host) {
    this.#host = host;
    this.replay = new Replay(host.claimed);
    this.#turns = new Turns(this.replay.turns, this.replay.journal.lacksErrors, () => this.consider());
    this.#idling = new Idling(host, this.#turns, (hasWaited) => this.#onIdle(hasWaited));
    this.#recorder = new Recorder(host, this.replay.journal, () => {
      this.parking.review();
      this.consider();
    });
    this.parking = new Parking(host, this.replay, this.#recorder);
    this.steps = new StepRunner(host, this.replay, this.#recorder);
    this.postponed = new PostponedSteps(host, this.replay.postponement, this.steps.open);
  }

  step(name: string, work: () => unknown, options: StepOptions): Promise<unknown> {
    return this.tracked(this.open(new OpenStep(name), work, options));
  }

  open(step: OpenStep, work: () => unknown, options: StepOptions = {}): Promise<unknown> {
    step.outer = this.steps.enclosing;
    return step.track(this.#step(step, work, options));
  }

  /** The promise for the handler, which the run awaits if the handler doesn't. */
  tracked<T>(outcome: Promise<T>): Promise<T> {
    return (this.steps.enclosing ?? this).unawaited.track(this.forHandler(outcome));
  }

  /** Every request's outcome passes through this. A handler can catch only what every run would get. */
  forHandler<T>(outcome: Promise<T>): Promise<T> {
    const outer = this.steps.enclosing;
    const intercept = (error: unknown) => {
      if (!(error instanceof Mismatch)) {
        this.isUnwinding ||= this.#host.abortReason !== undefined && !isFinal(error);
        if (!isFinal(error) && !this.#host.abortReason && error !== outer?.signal?.reason) this.#host.fail(error);
        throw error;
      }
      // Otherwise it would stay open forever.
      outer?.giveUp(error);
      return this.hold(error.message);
    };
    return handled(this.#turns.carry(outcome).catch(intercept));
  }

  /** The branch goes no further, and the job is held once the open steps have ended. */
  hold(reason: string): Promise<never> {
    this.replay.hold ??= reason;
    this.consider();
    return never();
  }

  async #step(step: OpenStep, work: () => unknown, options: StepOptions): Promise<unknown> {
    const { name } = step;
    if (this.#host.isPastHandler && !step.outer) return this.#host.tooLate();
    const [policy, answer] = this.#begin(() => {
      this.#noteRequest();
      const policy = policyOf(options, this.#host);
      if (typeof work !== "function")
        throw invalid('a step takes a name and a function, as in step("charge", () => charge(order))');
      return [policy, this.replay.step(name, this.postponed.isLate, step.outer !== undefined)] as const;
    });
    step.outer?.encloses(name);
    if (answer.kind === "replay") {
      if (answer.turn) await this.#turns.take(answer.turn);
      return this.replay.replayed(answer.step);
    }
    this.consider();
    if (answer.kind === "postpone") await this.postponed.add();
    if (answer.kind === "defer") await new Promise<void>((resolve) => this.#deferred.set(name, resolve));
    try {
      return await this.#attempts(step, work, policy);
    } finally {
      await this.#turns.take(this.replay.turnAfterRun(name));
      this.replay.ended(name);
    }
  }

  async #attempts(step: OpenStep, work: () => unknown, policy: StepPolicy): Promise<unknown> {
    const { attempts, journal } = this.replay;
    // A step inside another is part of that one, which has to end.
    const mayBegin = () => step.outer !== undefined || this.replay.mayBegin(this.#host.isStopping);
    if (journal.raised.size > 0 && attempts.count(step.name) === 0 && mayBegin()) await this.steps.markHandled();
    const marking = !attempts.pause(step.name) && mayBegin() && this.steps.mark(step);
    if (marking) await marking;
    for (;;) {
      const pause = attempts.pause(step.name);
      if (pause) {
        this.replay.advance(pause);
        const over = this.#parked(pause, () => undefined);
        await (step.outer ? this.parking.insideStep(over, step.outer.signal ?? this.#host.signal) : over);
        if (this.#host.isPastHandler && !step.outer) return never();
      }
      if (this.#host.abortReason) throw this.#host.abortReason;
      const outcome = mayBegin() ? await this.#host.busy(() => this.steps.attempt(step, work, policy)) : STUCK;
      if (outcome === STUCK) {
        this.consider();
        return never();
      }
      if (outcome !== AGAIN) return outcome;
    }
  }

  async sleep(name: string, time: Duration | Date): Promise<void> {
    if (this.#host.isPastHandler) return this.#host.tooLate();
    const chosen = this.#single(name, () => sleepOf(time));
    const plan = "names" in chosen ? chosen : await chosen;
    const over = this.#over(plan);
    if (over) await over;
    this.replay.catchingUp.given(plan.names);
  }

  waitFor(name: string, options: WaitOptions): Promise<unknown> {
    return this.#signal(name, options, (plan) => this.#delivered(this.replay.outcome(plan)[0] as RecordedStep));
  }

  nextRequest(name: string, options: WaitOptions): Promise<JobRequest | undefined> {
    return this.#signal(name, options, (plan) => {
      const wait = this.replay.request(plan);
      return wait && this.#delivered(wait, () => this.#requests.next(name, wait));
    }) as Promise<JobRequest | undefined>;
  }

  async #signal(name: string, options: WaitOptions, outcomeOf: (plan: Plan) => unknown): Promise<unknown> {
    if (this.#host.isPastHandler) return this.#host.tooLate();
    const chosen = this.#single(name, () => signalOf(name, options));
    const plan = "names" in chosen ? chosen : await chosen;
    const over = this.#over(plan);
    if (over) await over;
    return outcomeOf(plan);
  }

  async call(prepare: () => Children): Promise<unknown[]> {
    if (this.#host.isPastHandler) return this.#host.tooLate();
    const [plan, jobs] = this.#beginWait(() => {
      const [nameAt, jobs, detach, group] = prepare();
      const childOf = childMaker(this.#host);
      const children = jobs.map((job) => childOf(job, detach));
      return [this.replay.planner.call(nameAt, children, this.#facts, group), jobs] as const;
    });
    const over = this.#overIfValid(plan, jobs);
    if (over) await over;
    return this.replay.outcome(plan).map((step) => step.value);
  }

  async first(name: string, waits: readonly Wait[]): Promise<{ index: number; value: unknown }> {
    if (this.#host.isPastHandler) return this.#host.tooLate();
    const plan = this.#beginWait(() => this.replay.planner.first(name, raceOf(this.#host, waits), this.#facts));
    const jobs = waits.map((wait) => (wait.kind === "child" ? wait.job : undefined));
    await this.#overIfValid(plan, jobs);
    const index = this.replay.winnerOf(plan);
    const step = this.replay.outcome(plan)[0] as RecordedStep;
    if (step.kind === "signal") return { index, value: await this.#delivered(step) };
    return { index, value: step.kind === "sleep" ? undefined : step.value };
  }

  async continueWith(prepare: () => NewJob): Promise<never> {
    if (this.#host.isPastHandler) return this.#host.tooLate();
    const { details, check } = this.#beginOutsideSteps(prepare);
    if (check) await this.#checked([check]);
    if (!this.unawaited.isEmpty) await this.unawaited.join();
    this.replay.next ??= details;
    this.postponed.start();
    this.consider();
    return never();
  }

  version(name: string): Promise<boolean> {
    const known = this.#versions.get(name) ?? this.forHandler(this.#version(name));
    this.#versions.set(name, known);
    known.catch(() => this.#versions.delete(name));
    return known;
  }

  async #version(given: string): Promise<boolean> {
    if (this.#host.isPastHandler && !this.steps.enclosing) return this.#host.tooLate();
    const { name, isNew: recorded } = this.#begin(() => this.replay.version(given));
    const outer = this.steps.enclosing;
    const decide = async () => {
      const isNew = await this.#turns.through(this.replay.decideVersion(name));
      // The duration says that the job's inner steps are marked from here on.
      const stored = this.steps.store({ name, outer }, "value", isNew, 2);
      if (!isNew) this.#turns.hold(stored);
      return await stored;
    };
    const isNew = recorded ?? (await this.#host.busy(decide)) === true;
    const turn = this.replay.turnOfVersion(name, isNew);
    if (turn) await this.#turns.take(turn);
    return isNew;
  }

  /** Acts once all branches are idle. The host calls it whenever it is no longer busy. */
  consider(): void {
    this.#idling.consider();
  }

  #onIdle(hasWaited: boolean): void {
    const answer = this.#host.isPastHandler ? undefined : this.replay.idle(this.#host.isBusy, hasWaited);
    if (answer === "suspend") this.#host.suspend();
    else if (answer === "doubt") this.#idling.wait();
    else if (answer === "attend" || this.parking.holdsUpStep) this.parking.attend();
  }

  cancelTimers(): void {
    this.parking.stop();
    this.#idling.cancelTimer();
    this.postponed.cancelTimer();
    for (const step of this.steps.open) step.cancelTimers();
  }

  get #facts(): Facts {
    const { hasWaits, turns, postponement } = this.replay;
    const hasOtherBranches =
      this.#freshCalls > 1 || this.steps.open.size > 0 || hasWaits || !turns.isEmpty || !!postponement.wakeUp;
    return { now: Date.now(), hasOtherBranches, skipped: this.#host.skipped };
  }

  #noteRequest(): void {
    if (!this.hasAsked) this.#host.beginWorkflow();
    this.hasAsked = true;
  }

  /** Begins a request. What `ask` throws is a mistake that every run would make. */
  #begin<T>(ask: () => T): T {
    if (this.#host.abortReason) throw this.#host.abortReason;
    if (this.replay.hold !== undefined && !this.steps.enclosing) throw new Mismatch(this.replay.hold);
    this.#host.limit?.restart();
    if (!this.replay.journal.isOrdered) {
      this.#freshCalls++;
      void Promise.resolve().then(() => this.#freshCalls--);
    }
    return withFinalErrors(() => {
      try {
        return ask();
      } catch (thrown) {
        // Code that catches this error may once have gone on without it.
        const misuse = this.replay.journal.lacksErrors && misuseBehind(thrown);
        const error = misuse ? new Mismatch(misuse.message) : thrown;
        // A sibling may ask for its step before this rejection arrives.
        if (error instanceof Mismatch) this.replay.hold ??= error.message;
        throw error;
      } finally {
        if (this.#deferred.size > 0) for (const name of this.replay.takeReleased()) this.#deferred.get(name)?.();
        const { warnings } = this.replay.planner;
        if (warnings.length > 0) for (const { message } of warnings.splice(0)) this.#host.warn(message);
      }
    });
  }

  #beginWait<T>(ask: () => T): T {
    return this.#beginOutsideSteps(() => {
      this.#noteRequest();
      return ask();
    });
  }

  #beginOutsideSteps<T>(ask: () => T): T {
    if (this.#host.rules.atMostOnce) throw final(invalid(NO_WAITS));
    const step = this.steps.enclosing?.name;
    if (step === undefined) return this.#begin(ask);
    throw final(invalid(`a job can't wait inside the step ${shown(step)}, whose work would be repeated; wait after it`));
  }

  /** The plan of a sleep or a wait for a signal: at once, or after the other branches have had their choice. */
  #single(name: string, member: () => Member): Plan | Promise<Plan> {
    const { planner } = this.replay;
    const ask = (hasYielded: boolean) => this.#beginWait(() => planner.single(name, member(), this.#facts, hasYielded));
    return ask(false) ?? this.#turns.carry(this.#turns.take({ order: -Infinity })).then(() => ask(true) as Plan);
  }

  #checked(checks: Promise<unknown>[]): Promise<unknown> {
    return this.#host.busy(() => Promise.all(checks)).catch((error) => Promise.reject(final(error)));
  }

  /** Like `#over`, once asynchronous schemas have accepted the new children. `jobs` has the child at each position, if any. */
  #overIfValid(plan: Plan, jobs: readonly (NewJob | undefined)[]): Promise<unknown> | undefined {
    const { steps } = this.replay.journal;
    if (!jobs.some((job) => job?.check)) return this.#over(plan);
    const checks = plan.names.flatMap((name, index) => (steps.has(name) ? [] : (jobs[index]?.check ?? [])));
    return checks.length > 0 ? this.#checked(checks).then(() => this.#over(plan)) : this.#over(plan);
  }

  /** Settles when the wait is over and its turn has come. Undefined if it was settled without an order, which takes no turn. */
  #over(plan: Plan): Promise<unknown> | undefined {
    const answer = this.replay.advance(plan);
    if (answer === "replay") return this.#turnOf(plan);
    if (answer === "record") return this.#recorder.recordAll(this.replay.stepsOf([plan])).then(() => this.#turnOf(plan));
    return this.#parked(plan, () => this.#turnOf(plan));
  }

  #parked(plan: Plan, then: () => Promise<unknown> | undefined): Promise<unknown> {
    this.consider();
    return new Promise((resolve) => this.parking.add(plan, () => resolve(then())));
  }

  #turnOf(plan: Plan): Promise<unknown> | undefined {
    const { turn, isIncomplete } = this.replay.turnOf(plan);
    if (!isIncomplete) return turn && this.#turns.take(turn);
    const loading = this.#host.busy(() => this.#recorder.resolve(plan.names));
    if (!turn) return loading;
    this.#turns.hold(loading);
    return this.#turns.take(turn).then(() => loading);
  }

  /** Gives a signal's value to the handler. A job that is about to continue leaves the signal to its next round. */
  #delivered(step: RecordedStep, outcome = () => step.value): unknown {
    if (this.replay.next !== undefined) return never();
    if (!this.#host.isPastHandler) this.replay.journal.receipts.add(step.name);
    return outcome();
  }
}
