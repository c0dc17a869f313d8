// A worker's decisions: what to claim, start, abandon and report, and when it is done.
//
// Each public method takes an event and the time, and returns actions. Nothing in this folder reads a clock, waits or does I/O.

import { JobboardError } from "../../values/error.js";
import { without } from "../../values/maps.js";
import { messageOf } from "../../values/text.js";
import { UNKNOWN_DELAY } from "../../workflow/core/claimed-job.js";
import { abandon, type Ending, trash } from "../endings.js";
import { keptOutcome } from "../kept-outcomes.js";
import { type Action, Actions, type ClaimRequest, type CoreSettings, type Work } from "./actions.js";
import { Claims } from "./claims.js";
import { NameFilter } from "./names.js";
import { Reports } from "./reports.js";

/** Of one session. */
export const MAX_CLAIMS = 1000;
/** A handler that has been told to end gets this long. Then its job is reported without it. */
const END_TIMEOUT = 5000;
/** It gets this long instead if the report could start a compensation, also through a retry or a cancel. */
const STEP_TIMEOUT = 60_000;
/** After the grace period, handlers get this long to clean up, and finished work gets this long to be reported. */
const CLEANUP = 1000;
const LAST_REPORTS = 5000;

type Phase = "serving" | "grace" | "cleanup" | "last reports" | "closed";

/** A job has a slot from the request that may claim it until its handler is over. */
export class WorkerCore<W extends Work = Work> {
  readonly #settings: CoreSettings;
  readonly #actions: Actions<W>;
  readonly #claims: Claims<W>;
  readonly #filter: NameFilter<W>;
  readonly #reports: Reports<W>;
  /** By their key: the jobs whose handlers have not returned. */
  #running = new Map<string, W>();
  /** Those among them that have been told to end, and when each counts as stuck. */
  readonly #told = new Map<W, number>();
  /** The stuck ones that no longer have a slot. */
  readonly #slotless = new Set<W>();
  /** When the first event since the last tick has happened. */
  #changedAt: number;
  #phase: Phase = "serving";
  #graceEnd = Infinity;
  /** When a phase after the grace period ends, and how long the event loop had been blocked at the last tick. */
  #phaseEnd = Infinity;
  #blocked = 0;
  #failure: { error: unknown } | undefined;

  constructor(settings: CoreSettings, now: number) {
    this.#settings = settings;
    this.#actions = new Actions(settings.seed);
    this.#claims = new Claims(settings, this.#actions, now);
    this.#filter = new NameFilter(settings, this.#actions);
    this.#reports = new Reports(this.#actions, this.#claims);
    this.#changedAt = now;
  }

  /** When `tick` is due. It follows every event, but only a tick claims, so that events that come together share a claim. */
  get nextTick(): number {
    if (this.#phase === "closed") return Infinity;
    if (this.#changedAt !== Infinity) return this.#changedAt;
    const stuckAt = this.#told.size > 0 ? Math.min(...this.#told.values()) : Infinity;
    const own = this.#phase === "serving" ? this.#claims.resumesAt : this.#phase === "grace" ? this.#graceEnd : this.#phaseEnd;
    return Math.min(own, stuckAt, this.#reports.nextRetry);
  }

  /** `blocked`: for how long the event loop has been blocked in all. That doesn't shorten the cleanup and the last reports. */
  tick(now: number, blocked = 0): Action<W>[] {
    if (this.#phase === "closed") return [];
    this.#phaseEnd += blocked - this.#blocked;
    this.#blocked = blocked;
    for (const [work, stuckAt] of this.#told) if (stuckAt <= now) this.#giveUp(work);
    this.#reports.tick(now, this.#phase !== "serving");
    if (this.#reports.hasSent) this.#claims.mayMissFollowUps();
    if (this.#phase !== "serving") this.#drain(now);
    else if (this.#claims.prepare(now)) this.#claimMore(now);
    this.#reports.hasSent = false;
    this.#changedAt = Infinity;
    return this.#actions.take();
  }

  stop(now: number): Action<W>[] {
    this.#stop(now);
    return this.#changed(now);
  }

  /** Stops with an error, unless it is stopping anyway. */
  fail(error: unknown, now: number): Action<W>[] {
    this.#stop(now, { error });
    return this.#changed(now);
  }

  connected(now: number): Action<W>[] {
    this.#claims.connected();
    return this.#changed(now);
  }

  connectFailed(error: unknown, now: number): Action<W>[] {
    this.#backOff(error, now);
    return this.#changed(now);
  }

  /** The session has ended. Each of its claims is then `lost`. */
  disconnected(now: number): Action<W>[] {
    this.#claims.session = undefined;
    return this.#changed(now);
  }

  /** `wasRepeated`: an earlier attempt of a waiting claim may have got other jobs. */
  claimed(claim: ClaimRequest, works: readonly W[], now: number, wasRepeated = false): Action<W>[] {
    const { isLive, isIdle } = this.#claims.answered(claim, works.length, wasRepeated);
    if (isIdle) this.#stop(now);
    for (const work of works) if (isLive && !work.isVoid) this.#take(work, claim, now);
    return this.#changed(now);
  }

  claimFailed(claim: ClaimRequest, error: unknown, now: number, wasRepeated = false): Action<W>[] {
    if (this.#claims.failed(claim, error, wasRepeated)) this.#backOff(error, now);
    return this.#changed(now);
  }

  /** The node of a waiting claim is silent. */
  overdue(claim: ClaimRequest, now: number): Action<W>[] {
    this.#claims.overdue(claim);
    return this.#changed(now);
  }

  finished(work: W, ending: Ending, now: number): Action<W>[] {
    this.#running = without(this.#running, work.key);
    if (work.verdict) this.#told.delete(work);
    if (work.isStuck) this.#slotless.delete(work);
    else this.#reports.report(work, work.verdict ? work.verdict.ending : ending);
    return this.#changed(now);
  }

  lost(work: W, why: string, now: number): Action<W>[] {
    const reason = new JobboardError("claim_lost", `the job's claim has ended: ${why}`);
    if (!work.isEnding) this.#end(work, undefined, reason, now);
    this.#reports.lost(work);
    return this.#changed(now);
  }

  /** The run has exceeded its time, or can't succeed for another reason. */
  timedOut(work: W, verdict: Ending, reason: JobboardError, now: number): Action<W>[] {
    this.#end(work, verdict, reason, now);
    return this.#changed(now);
  }

  /** Whether the run may have timed out in the middle of work that its own or a caller's compensation must see. */
  holdsUpCompensation(work: W, isPossible: boolean, now: number): Action<W>[] {
    const { verdict } = work;
    if (this.#told.has(work) && verdict?.ending) this.#told.set(work, verdict.time + (isPossible ? STEP_TIMEOUT : END_TIMEOUT));
    return this.#changed(now);
  }

  /** A request of the run was refused for memory or a quota. */
  lacksRoom(work: W, error: JobboardError, now: number): Action<W>[] {
    this.#actions.warnOfRoom(`${work.title} has to wait, since the cluster refuses to store more: ${error.message}`, now);
    return this.#changed(now);
  }

  progressed(work: W): Action<W>[] {
    work.hasProgressed = true;
    return [];
  }

  markedLast(work: W): Action<W>[] {
    work.isLast = true;
    return [];
  }

  reported(work: W, error: JobboardError | undefined, now: number): Action<W>[] {
    if (this.#reports.reported(work, error, now)) this.#stop(now, { error });
    return this.#changed(now);
  }

  kept(work: W, error: JobboardError | undefined, now: number): Action<W>[] {
    this.#reports.kept(work, error, now);
    return this.#changed(now);
  }

  get #freeSlots(): number {
    return (
      this.#settings.concurrency - this.#running.size + this.#slotless.size - this.#reports.slots(this.#settings.concurrency)
    );
  }

  #changed(now: number): Action<W>[] {
    if (now < this.#changedAt) this.#changedAt = now;
    return this.#actions.take();
  }

  #backOff(error: unknown, now: number): void {
    if (this.#phase === "serving" && !this.#claims.backOff(error, now)) this.#stop(now, { error });
  }

  #claimMore(now: number): void {
    const { held, hasSent, hasJobs } = this.#reports;
    const count = Math.min(this.#freeSlots, MAX_CLAIMS - held) - this.#claims.expected;
    if (count > 0) this.#claims.send(count, this.#filter.names(now), hasSent, hasJobs, now);
  }

  #take(work: W, claim: ClaimRequest, now: number): void {
    work.session = this.#claims.session as number;
    work.claimedAt = now;
    this.#reports.held++;
    const ending = this.#endingWithoutRun(work, claim, now);
    if (ending) this.#reports.send(work, ending);
    else {
      this.#running.set(work.key, work);
      this.#actions.add({ kind: "start", work });
    }
  }

  #endingWithoutRun(work: W, claim: ClaimRequest, now: number): Ending | undefined {
    // An overdue claim has given its slots to the next one.
    if (this.#phase !== "serving" || work.job.partial || this.#freeSlots <= 0) return abandon({ unstarted: true });
    // The run that has lost the earlier claim is still going. If it never ends, the job must not circle forever.
    const earlier = this.#running.get(work.key);
    if (earlier?.isStuck && earlier.verdict?.ending?.action === "hold") return earlier.verdict.ending;
    if (earlier?.isStuck) return abandon({ delay_ms: UNKNOWN_DELAY, failure: "an earlier run in this worker has not returned" });
    if (earlier) return abandon({ delay_ms: 1000, unstarted: true });
    try {
      const kept = keptOutcome(work.job);
      work.isReplayed = kept !== undefined;
      if (kept) return kept;
    } catch (error) {
      return trash(`the outcome in the job's checkpoint is invalid: ${messageOf(error)}`);
    }
    return this.#settings.tasks.has(work.job.name) ? undefined : this.#filter.unknown(work, claim, now);
  }

  /** Only the first verdict counts. */
  #end(work: W, verdict: Ending | undefined, reason: JobboardError, now: number): void {
    if (this.#running.get(work.key) !== work || work.verdict) return;
    work.verdict = { ending: verdict, time: now };
    this.#told.set(work, now + END_TIMEOUT);
    if (reason.code === "claim_lost") this.#actions.log("warn", `${work.title} is told to stop, since ${reason.message}`);
    this.#actions.add({ kind: "end", work, reason });
  }

  #giveUp(work: W): void {
    this.#actions.log("warn", `${work.title} ignores run.signal; this worker won't start the job again until it returns`);
    this.#told.delete(work);
    work.isStuck = true;
    this.#reports.report(work, work.verdict?.ending);
    // Beyond that, they keep their slots, so that they can't pile up.
    if (this.#slotless.size < this.#settings.concurrency) this.#slotless.add(work);
  }

  #stop(now: number, failure?: { error: unknown }): void {
    if (this.#phase !== "serving") return;
    this.#phase = "grace";
    this.#graceEnd = now + this.#settings.grace;
    this.#failure = failure;
    this.#actions.add({ kind: "cancel" });
  }

  /** Lets the running jobs finish within the grace period, and reports them. */
  #drain(now: number): void {
    const active = [...this.#running.values()].filter((work) => !work.isStuck);
    if (this.#phase === "grace" && (active.length === 0 || now >= this.#graceEnd)) {
      const last = active.filter((work) => work.isLast);
      const returned = active.length - last.length;
      if (returned > 0) this.#actions.log("warn", `stopping; returning running jobs to the board: ${returned}`);
      for (const { title } of last) this.#actions.log("error", `stopping; ${title} has atMostOnce, so it goes to the trash`);
      if (active.length > 0 && this.#settings.isGraceCut)
        this.#actions.log(
          "warn",
          `JOBBOARD_WORK_DRAIN gave them only ${this.#settings.grace / 1000} s; the option grace overrides it`,
        );
      // Closing the session returns them. If they went earlier, a waiting claim might take them again.
      for (const work of active) this.#end(work, undefined, new JobboardError("worker_stopped", "the worker is stopping"), now);
      this.#phase = "cleanup";
      this.#phaseEnd = now + CLEANUP;
    }
    if (this.#phase === "cleanup" && (active.length === 0 || now >= this.#phaseEnd)) {
      this.#phase = "last reports";
      this.#phaseEnd = Math.max(this.#graceEnd, now + LAST_REPORTS);
    }
    const { session, expected, hasStarted } = this.#claims;
    const isReported = session === undefined || (this.#reports.held <= active.length && (expected === 0 || !hasStarted));
    if (this.#phase === "last reports" && (isReported || now >= this.#phaseEnd)) {
      const { refused } = this.#reports;
      if (refused > 0)
        this.#actions.log("warn", `stopping; jobs that will run again, since their outcome was refused: ${refused}`);
      this.#phase = "closed";
      this.#claims.session = undefined;
      this.#actions.add({ kind: "close", running: [...this.#running.values()], failure: this.#failure });
    }
  }
}
