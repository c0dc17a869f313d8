// A worker's decisions: what to claim, start, abandon and report, and when it is done.
//
// Each public method takes an event and the time, and returns actions. Nothing in this folder reads a clock, waits or does I/O.

import { JobboardError } from "../../values/error.js";
import { without } from "../../values/maps.js";
import { messageOf } from "../../values/text.js";
import { UNKNOWN_DELAY } from "../../workflow/core/claimed-job.js";
import { abandon, type Ending, trash } from "../endings.js";
import { keptOutcome } from "../kept-outcomes.js";
import { type Action, Actions, type Batch, type ClaimRequest, type CoreSettings, MAX_CLAIMS, type Work } from "./actions.js";
import { Batches } from "./batches.js";
import { Claims } from "./claims.js";
import { NameFilter } from "./names.js";
import { Reports } from "./reports.js";

/** The longest wait of a claim that leaves the batches out. They may soon have room again. */
const CRAMPED_SLICE = 100;
/** A handler that has been told to end gets this long. Then its job is reported without it. */
const END_TIMEOUT = 5000;
/** It gets this long instead if the report could start a compensation, also through a retry or a cancel. */
const STEP_TIMEOUT = 60_000;
/** After the grace period, handlers get this long to clean up, and finished work gets this long to be reported. */
const CLEANUP = 1000;
const LAST_REPORTS = 5000;

type Phase = "serving" | "grace" | "cleanup" | "last reports" | "closed";

/** A job has a slot from the request that may claim it until its handler is over. The jobs of a batch share one. */
export class WorkerCore<W extends Work = Work> {
  readonly #settings: CoreSettings;
  readonly #actions: Actions<W>;
  readonly #claims: Claims<W>;
  readonly #filter: NameFilter<W>;
  readonly #reports: Reports<W>;
  readonly #batches: Batches<W>;
  /** By their key: the jobs that are gathered, or whose handlers have not returned. */
  #running = new Map<string, W>();
  /** Those among them that have been told to end, and when each counts as stuck. */
  readonly #told = new Map<W, number>();
  /** The stuck ones that no longer have a slot. */
  readonly #slotless = new Set<W | Batch>();
  /** When the first event since the last tick has happened. */
  #changedAt: number;
  /** When the gathered jobs need the next. */
  #gatheringEnd = Infinity;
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
    this.#batches = new Batches(settings);
    this.#changedAt = now;
  }

  /** When `tick` is due. It follows every event, but only a tick claims, so that events that come together share a claim. */
  get nextTick(): number {
    if (this.#phase === "closed") return Infinity;
    if (this.#changedAt !== Infinity) return this.#changedAt;
    const stuckAt = this.#told.size > 0 ? Math.min(...this.#told.values()) : Infinity;
    const own = this.#phase === "serving" ? this.#claims.resumesAt : this.#phase === "grace" ? this.#graceEnd : this.#phaseEnd;
    return Math.min(own, stuckAt, this.#reports.nextRetry, this.#gatheringEnd);
  }

  /** `blocked`: for how long the event loop has been blocked in all. That doesn't shorten the cleanup and the last reports. */
  tick(now: number, blocked = 0): Action<W>[] {
    if (this.#phase === "closed") return [];
    this.#phaseEnd += blocked - this.#blocked;
    this.#blocked = blocked;
    for (const [work, stuckAt] of this.#told) if (stuckAt <= now) this.#giveUp(work);
    this.#reports.tick(now, this.#phase !== "serving");
    if (this.#batches.isGathering) this.#startBatches(now);
    this.#gatheringEnd = this.#batches.nextChange(now);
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
    if (claim.fills !== undefined) this.#batches.filled(claim.fills);
    for (const work of works) if (isLive && !work.isVoid) this.#take(work, claim, works.length === claim.count, now);
    return this.#changed(now);
  }

  claimFailed(claim: ClaimRequest, error: unknown, now: number, wasRepeated = false): Action<W>[] {
    if (claim.fills !== undefined) this.#batches.filled(claim.fills);
    if (this.#claims.failed(claim, error, wasRepeated)) this.#backOff(error, now);
    return this.#changed(now);
  }

  /** The node of a waiting claim is silent. */
  overdue(claim: ClaimRequest, now: number): Action<W>[] {
    this.#claims.overdue(claim);
    return this.#changed(now);
  }

  /** A job that has not been told to end has got the steps that it lacked. */
  stepsRead(work: W, claim: ClaimRequest, now: number): Action<W>[] {
    this.#running = without(this.#running, work.key);
    work.lacksSteps = false;
    this.#place(work, claim, false, now);
    return this.#changed(now);
  }

  finished(work: W, ending: Ending, now: number): Action<W>[] {
    this.#running = without(this.#running, work.key);
    if (work.verdict) this.#told.delete(work);
    if (work.batch) this.#batches.finished(work, work.batch);
    if (!work.batch?.works.size) this.#slotless.delete(work.batch ?? work);
    if (!work.isStuck) this.#reports.report(work, work.verdict ? work.verdict.ending : ending);
    return this.#changed(now);
  }

  lost(work: W, why: string, now: number): Action<W>[] {
    const reason = new JobboardError("claim_lost", `the job's claim has ended: ${why}`);
    if (work.isForBatch && !work.batch) this.#dropGathered((each) => each === work, undefined);
    else if (!work.isEnding) this.#end(work, undefined, reason, now);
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
    const { concurrency } = this.#settings;
    return concurrency - this.#running.size + this.#slotless.size + this.#batches.slotless - this.#reports.slots(concurrency);
  }

  /** Those that no claim in flight may need. */
  get #spareSlots(): number {
    return this.#freeSlots - this.#claims.expectedSlots;
  }

  /** How many more jobs of batches the session can own. */
  get #roomForBatches(): number {
    return Math.min(MAX_CLAIMS - this.#reports.held, this.#batches.maxClaims - this.#reports.heldForBatches);
  }

  #changed(now: number): Action<W>[] {
    if (now < this.#changedAt) this.#changedAt = now;
    return this.#actions.take();
  }

  #backOff(error: unknown, now: number): void {
    if (this.#phase === "serving" && !this.#claims.backOff(error, now)) this.#stop(now, { error });
  }

  #claimMore(now: number): void {
    if (this.#batches.isGathering) this.#fillBatches();
    const { held, hasSent, hasJobs } = this.#reports;
    const count = Math.min(this.#spareSlots, MAX_CLAIMS - held - this.#claims.expected);
    if (count <= 0) return;
    const room = this.#roomForBatches - this.#claims.expected;
    // The claim must not hold the slots when a batch becomes due.
    const maxWait = Math.min(Math.ceil(this.#gatheringEnd - now), room > 0 ? Infinity : CRAMPED_SLICE);
    if (room > 0) this.#claims.send(Math.min(count, room), this.#filter.names(now), hasSent, hasJobs, maxWait, now);
    else this.#claims.send(count, this.#filter.only(this.#batches.others, now), hasSent, hasJobs, maxWait, now);
  }

  #fillBatches(): void {
    while (this.#spareSlots > 0) {
      const room = this.#roomForBatches - this.#claims.expected;
      const unfilled = room > 0 && this.#batches.takeUnfilled();
      if (!unfilled) return;
      this.#claims.fill(unfilled.name, Math.min(unfilled.count, room));
    }
  }

  #startBatches(now: number): void {
    while (this.#spareSlots > 0) {
      const works = this.#batches.takeDue(now, this.#roomForBatches <= 0);
      if (!works) break;
      this.#actions.add({ kind: "startBatch", works });
    }
    if (this.#freeSlots <= 0) this.#dropGathered((_, leavesAt) => leavesAt <= now, abandon({ unstarted: true }));
  }

  #dropGathered(test: (work: W, leavesAt: number) => boolean, ending: Ending | undefined): void {
    for (const work of this.#batches.remove(test)) {
      this.#running = without(this.#running, work.key);
      this.#reports.send(work, ending);
    }
  }

  /** `isFull`: the claim has got all the jobs that it asked for. */
  #take(work: W, claim: ClaimRequest, isFull: boolean, now: number): void {
    work.session = this.#claims.session as number;
    work.claimedAt = now;
    this.#reports.held++;
    this.#place(work, claim, isFull, now);
  }

  #place(work: W, claim: ClaimRequest, isFull: boolean, now: number): void {
    const ending = this.#endingWithoutRun(work, claim, now);
    if (ending) this.#reports.send(work, ending);
    else {
      this.#running.set(work.key, work);
      const rules = this.#settings.batchOf?.(work.job.name);
      if (work.lacksSteps) this.#actions.add({ kind: "read", work, claim });
      else if (rules) {
        work.isForBatch = true;
        this.#reports.heldForBatches++;
        this.#batches.gather(work, rules, isFull);
      } else this.#actions.add({ kind: "start", work });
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
    if (work.lacksSteps) return undefined;
    try {
      const kept = keptOutcome(work.job);
      work.isReplayed = kept !== undefined;
      if (kept) return kept;
    } catch (error) {
      return trash(`the outcome in the job's checkpoint is invalid: ${messageOf(error)}`);
    }
    return this.#settings.tasks.has(work.job.name) ? undefined : this.#filter.unknown(work, claim, now);
  }

  /** Only the first verdict counts. A batch's handler goes on until all its jobs have one. */
  #end(work: W, verdict: Ending | undefined, reason: JobboardError, now: number): void {
    if (this.#running.get(work.key) !== work || work.verdict) return;
    work.verdict = { ending: verdict, time: now };
    const works = work.batch ? ([...work.batch.works] as W[]) : [work];
    if (!works.every((each) => each.verdict)) return;
    if (reason.code === "claim_lost") this.#actions.log("warn", `${work.title} is told to stop, since ${reason.message}`);
    for (const each of works) {
      this.#told.set(each, now + END_TIMEOUT);
      this.#actions.add({ kind: "end", work: each, reason });
    }
  }

  #giveUp(work: W): void {
    const problem = `ignores ${work.batch ? "batch" : "run"}.signal; this worker won't start the job again until it returns`;
    if (work.batch?.isNews(problem) ?? true) this.#actions.log("warn", `${work.title} ${problem}`);
    this.#told.delete(work);
    work.isStuck = true;
    this.#reports.report(work, work.verdict?.ending);
    // Beyond that, they keep their slots, so that they can't pile up.
    if (this.#slotless.size < this.#settings.concurrency) this.#slotless.add(work.batch ?? work);
  }

  #stop(now: number, failure?: { error: unknown }): void {
    if (this.#phase !== "serving") return;
    this.#phase = "grace";
    this.#graceEnd = now + this.#settings.grace;
    this.#failure = failure;
    this.#actions.add({ kind: "cancel" });
    this.#dropGathered(() => true, abandon({ unstarted: true }));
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
