import { type Receiver, Repeat } from "../net/operation.js";
import type { WireJob, WireOutcome } from "../net/wire.js";
import type { Rules } from "../rules.js";
import { hasCode, isLoss, JobboardError } from "../values/error.js";
import { encode } from "../values/json.js";
import { messageOf, shown } from "../values/text.js";
import { onAbort } from "../values/waiting.js";
import { type ClaimedJob, UNKNOWN_DELAY } from "../workflow/core/claimed-job.js";
import type { Journal } from "../workflow/core/journal.js";
import { type NewStep, newStep, recordMembers } from "../workflow/core/steps.js";
import { missingMark } from "../workflow/core/unrecorded-errors.js";
import type { Host } from "../workflow/host.js";
import { type Action, type ClaimRequest, Work } from "./core/actions.js";
import type { WorkerCore } from "./core/core.js";
import { abandon, type Consume, type Ending, operation, operationOf } from "./endings.js";
import { Execution } from "./execution.js";
import { outcomeStep, startOfOutcomeStep, withOutcome } from "./kept-outcomes.js";
import type { Claim, Ledger } from "./ledger.js";
import type { Observer, Surroundings } from "./observer.js";
import type { Outlet } from "./outlet.js";
import { type Emitted, OutputBuffer } from "./output-buffer.js";
import type { Session } from "./session.js";
import type { StepCache } from "./step-cache.js";
import type { WindUps } from "./wind-ups.js";

/** Keeps a job whose steps can't be read from circling. */
const UNREAD_DELAY = 1000;

/** What an assignment needs of its worker. */
export interface WorkerCallbacks extends Surroundings {
  readonly windUps: WindUps;
  readonly outlet: Outlet;
  readonly stepCache: StepCache;
  readonly tasks: ReadonlyMap<string, Rules>;
  /** Logs an error, unless one with this topic has been logged. */
  complainOnce(topic: string, message: string): void;
  /** Gives the core an event, and performs its actions. */
  tell(event: (core: WorkerCore<Assignment>, now: number) => Action<Assignment>[]): void;
}

/** The shell's side of one claim: its run, its reports and its entry in the ledger. */
export class Assignment extends Work<ClaimedJob> implements Claim, Observer, Receiver {
  output: OutputBuffer | undefined;
  readonly #worker: WorkerCallbacks;
  readonly #ledger: Ledger;
  #execution: Execution | undefined;
  #reading: AbortController | undefined;
  #onFinish: (() => void) | undefined;
  #journal: Journal | undefined;
  /** Why the job may have been cancelled without an ending of ours, and whether the cluster has been told of the run's end. */
  #doubt: "lost" | "stopped" | undefined;
  #isWoundUp = false;
  /** What a child has returned, as a JSON member. If it was cancelled meanwhile, its caller must still learn of that. */
  #result = "";

  constructor(worker: WorkerCallbacks, { ledger, isLive }: Session, job: ClaimedJob) {
    super(job, job.gone === true || !isLive || !ledger.admits(job.fence));
    this.lacksSteps = !worker.stepCache.complete(job);
    this.outcomeAge = outcomeAgeOf(job);
    this.#worker = worker;
    this.#ledger = ledger;
    if (!this.isVoid) ledger.claims.set(job.fence, this);
    else this.#windUp("lost");
  }

  get fence(): number {
    return this.job.fence;
  }

  // The core's actions

  /** It never rejects. A stop or the loss of the claim interrupts it. */
  async read(claim: ClaimRequest, stopping: AbortSignal): Promise<void> {
    const { link, stepCache } = this.#worker;
    const { job } = this;
    this.#reading = new AbortController();
    const { signal } = this.#reading;
    const stopListening = onAbort(stopping, () => this.#reading?.abort());
    let delay: number | undefined;
    try {
      const path = `/v1/boards/${job.board}/jobs/${job.uuid}`;
      const read = await link.cluster.send<WireJob>({ method: "GET", path, signal, stepsCache: stepCache.id });
      if (read.state !== "CLAIMED" || read.fence !== job.fence) this.lose("it was cancelled, released or ran too long");
      else if (!stepCache.complete(read)) throw new Error("they don't match their checks");
      Object.assign(job, { steps: read.steps, signals: read.signals });
      this.outcomeAge = outcomeAgeOf(job);
    } catch (error) {
      if (hasCode(error, "not_found")) this.lose(messageOf(error));
      if (!signal.aborted) {
        this.#warn(`goes back to the board, since its steps can't be read: ${messageOf(error)}`);
        delay = UNREAD_DELAY;
      }
    }
    stopListening();
    if (signal.aborted || delay) this.finished(abandon({ unstarted: true, delay_ms: delay }));
    else this.#worker.tell((core, now) => core.stepsRead(this, claim, now));
  }

  start(rules: Rules, onFinish?: () => void): void {
    this.#onFinish = onFinish;
    this.#execution = new Execution(this.#worker, this.job, rules, this);
    this.#execution.start();
  }

  end(reason: JobboardError): void {
    if (reason.code === "worker_stopped") this.#doubt ??= "stopped";
    if (reason.code === "claim_lost") this.output?.discard();
    this.#reading?.abort();
    this.#execution?.abort(reason);
  }

  report(ending: Ending): void {
    // Without its steps, a job only repeats the hold of an earlier claim, which has had the mark.
    const mayLackMark = ending.action === "hold" && !this.lacksSteps;
    const marked = mayLackMark ? { ...ending, steps: [...missingMark(this.job), ...ending.steps] } : ending;
    this.#submit(operationOf(this.job, marked), this, this.output?.flush());
  }

  keep(ending: Consume, isInStep: boolean): void {
    const request = isInStep
      ? operation(this.job, "record", recordMembers([outcomeStep(ending)], this.job.board))
      : operation(this.job, "extend", `,"checkpoint":${withOutcome(ending)}`);
    const receiver: Receiver = {
      resolve: () => this.#worker.tell((core, now) => core.kept(this, undefined, now)),
      reject: (error) => {
        if (isLoss(error)) this.#windUp("lost");
        this.#worker.tell((core, now) => core.kept(this, asOwn(error), now));
      },
    };
    this.#submit(request, receiver, this.output?.finalize());
  }

  /** `output`: the values that must arrive first. */
  #submit(request: string, receiver: Receiver, output: Promise<void> | undefined): void {
    if (output) void output.then(() => this.#submit(request, receiver, undefined));
    else this.#worker.exchange.submit(request, Repeat.Fenced, receiver);
  }

  forget(isDoubted: boolean): void {
    this.output?.discard();
    this.#ledger.remove(this.fence, isDoubted);
    if (isDoubted) this.#windUp(this.#doubt ?? "lost");
  }

  /** The worker has ended, and no timer of this run may keep the process alive. */
  cancelTimers(): void {
    this.#execution?.cancelTimers();
  }

  // The core's events

  lose(reason: string): void {
    if (!this.isEnding) this.#windUp("lost");
    this.#worker.tell((core, now) => core.lost(this, reason, now));
  }

  timedOut(verdict: Ending, reason: JobboardError): void {
    this.#worker.tell((core, now) => core.timedOut(this, verdict, reason, now));
  }

  holdsUpCompensation(answer: Promise<boolean>): void {
    const tell = (isPossible: boolean) => this.#worker.tell((core, now) => core.holdsUpCompensation(this, isPossible, now));
    // Hold the failure until the callers are read, which may be slow.
    tell(true);
    void answer.then(tell);
  }

  async markLast(host: Host): Promise<void> {
    const handBack = (reason: JobboardError, delay?: number) =>
      this.timedOut(abandon({ unstarted: true, delay_ms: delay }), reason);
    if (this.#worker.isStopping) handBack(new JobboardError("worker_stopped", "the worker is stopping"));
    if (host.abortReason) throw host.abortReason;
    // A change of leader must not use up the handler's time.
    host.limit?.pause();
    try {
      await host.write("extend", ',"at_most_once":true');
      this.#worker.tell((core) => core.markedLast(this));
    } catch (thrown) {
      if (host.abortReason) throw host.abortReason;
      const error = asOwn(thrown);
      this.#worker.complainOnce(error.code, `can't start ${this.job.name}: atMostOnce was refused: ${error.message}`);
      handBack(error, UNKNOWN_DELAY);
      throw error;
    } finally {
      host.limit?.resume();
    }
    if (host.abortReason) throw host.abortReason;
  }

  emit(value: Emitted): void {
    if (this.ending || this.isForgotten || this.#doubt === "lost") return;
    this.openOutput().add(value);
  }

  openOutput(): OutputBuffer {
    this.output ??= new OutputBuffer(this.#worker.outlet, this.job);
    return this.output;
  }

  progressed(): void {
    if (!this.hasProgressed) this.#worker.tell((core) => core.progressed(this));
  }

  lacksRoom(error: JobboardError): void {
    this.#worker.tell((core, now) => core.lacksRoom(this, error, now));
  }

  finished(ending: Ending, journal?: Journal, value?: unknown): void {
    if (ending.action === "consume" && this.job.called_by) this.#result = `,"result":${encode(value, "it")}`;
    this.#execution = undefined;
    this.#journal = journal;
    if (this.#doubt) this.#windUp(this.#doubt);
    this.#worker.tell((core, now) => core.finished(this, ending, now));
    this.#onFinish?.();
  }

  resolve(outcome: WireOutcome): void {
    const action = this.ending?.action;
    if (action === "consume") this.#warnOfSignals(outcome.lost_signals ?? 0);
    if (action === "consume" || action === "trash") this.#worker.stepCache.drop(this.job);
    this.#worker.tell((core, now) => core.reported(this, undefined, now));
  }

  reject(error: unknown): void {
    if (isLoss(error)) this.#windUp("lost");
    this.#worker.tell((core, now) => core.reported(this, asOwn(error), now));
  }

  // What a run leaves behind

  async recordLate(steps: readonly NewStep[]): Promise<boolean> {
    const results = steps.filter(({ known }) => known.kind === "value");
    if (results.length === 0) return false;
    const send = (list: NewStep[]) => this.#worker.windUps.send(this.job, recordMembers(list, this.job.board));
    try {
      return await send(results).then(
        () => true,
        async (error) => {
          if (!hasCode(error, "too_large", "invalid_argument", "read_only")) throw error;
          await send(results.map(({ name }) => newStep(name, "unstored")));
          return false;
        },
      );
    } catch (error) {
      if (isLoss(error) || hasCode(error, "not_found")) return false;
      this.#warn(`has lost its claim, and can't record the step ${shown(results[0]?.name)}: ${messageOf(error)}`);
      return false;
    }
  }

  /** Lets the compensation or the restore of a cancelled job go ahead, once this run is over. */
  #windUp(doubt: "lost" | "stopped"): void {
    this.#doubt = doubt;
    if (this.#execution || this.#isWoundUp) return;
    this.#isWoundUp = true;
    this.#worker.windUps.ended(this.job, doubt === "stopped", this.#result);
  }

  /** `inbox`: how many were lost there. Only the cluster knows which have gone to a successor instead. */
  #warnOfSignals(inbox: number): void {
    if (!this.#journal && !inbox) return;
    const taken = this.#journal?.unreadAtEnd.filter(({ state }) => state === "done") ?? [];
    const losses = [
      inbox > 0 && `${inbox} in its inbox (a loop keeps them with run.continueWith)`,
      taken[0] && `${taken.length} in waits that it has left behind, such as ${shown(taken[0].name)} (race with run.first)`,
    ].filter(Boolean);
    if (losses.length > 0) this.#warn(`is complete, but has not received all its signals: ${losses.join(", and ")}`);
  }

  #warn(message: string): void {
    this.#worker.link.log.warn(`${this.title} ${message}`);
  }
}

function outcomeAgeOf(job: ClaimedJob): number | undefined {
  const start = startOfOutcomeStep(job);
  return start === undefined ? undefined : Date.now() - Date.parse(start);
}

function asOwn(error: unknown): JobboardError {
  return error instanceof JobboardError ? error : new JobboardError("internal", messageOf(error));
}
