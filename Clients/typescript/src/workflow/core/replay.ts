// A workflow's handler starts from the top in every run. If an earlier run has recorded the step "charge", this one must get that
// result instead of charging again. `Replay` takes the claim's steps and the handler's requests, and decides what each gets.
//
// It has no clock, timer or I/O; `Workflow` performs what it answers. It refuses a request by throwing the handler's error.
// Tests/Conformance/transcripts/replay has its decisions by example.

import { hasCode, JobboardError } from "../../values/error.js";
import { encode, members, parseJson } from "../../values/json.js";
import { shown } from "../../values/text.js";
import { Attempts } from "./attempts.js";
import { CatchingUp } from "./catching-up.js";
import { storedStep } from "./checkpoint.js";
import { hasSteps, type ReplayedJob } from "./claimed-job.js";
import { Decisions } from "./decisions.js";
import { EmittedCounts } from "./emitted.js";
import { Journal } from "./journal.js";
import { newMark } from "./marks.js";
import { type Plan, Planner } from "./planner.js";
import { Postponement } from "./postponement.js";
import { checkedStepName, childFailed, resultOf, timedOut } from "./step-errors.js";
import { type Continue, isInternal, type NewStep, newStep, type RecordedStep, type Suspend } from "./steps.js";
import { suspension } from "./suspension.js";
import { type Turn, TurnQueue } from "./turn-queue.js";
import { UnaskedSteps } from "./unrecorded-errors.js";
import { hasPassed, VERSION_STEP } from "./versions.js";

/** A replay without a turn gets its outcome at once. A deferred step may run once `takeReleased` returns it. */
export type StepAnswer = { kind: "run" | "postpone" | "defer" } | { kind: "replay"; step: RecordedStep; turn: Turn | undefined };

const mayReplaceWait = ({ kind, missing: [step] }: Plan) =>
  step !== undefined && (kind === "race" || step.known.kind === "signal");

export class Replay {
  readonly journal: Journal;
  /** Finds or makes the steps of a wait. `advance` then says what happens to its plan. */
  readonly planner: Planner;
  readonly attempts: Attempts;
  readonly catchingUp: CatchingUp;
  readonly turns = new TurnQueue();
  readonly postponement = new Postponement();
  /** The details with which the job is to start again, as JSON. */
  next: string | undefined;
  /** The first step whose error the handler has got in this run. */
  failedStep: string | undefined;
  /** Why the run must hold its job. No new step starts then. */
  hold: string | undefined;
  /** A step was left to the next run, since the worker is stopping or another step doesn't. */
  isCutShort = false;
  readonly #job: ReplayedJob;
  /** The waits that aren't over. */
  readonly #waiting = new Set<Plan>();
  readonly #decisions: Decisions;
  readonly #unasked: UnaskedSteps;
  /** The new steps that wait for other branches to ask for later ones, and how far their own had come. */
  readonly #deferred = new Map<string, number>();
  #emitted: EmittedCounts | undefined;

  constructor(job: ReplayedJob) {
    this.#job = job;
    this.journal = new Journal(job);
    this.attempts = new Attempts(this.journal);
    this.catchingUp = new CatchingUp(job.steps ?? []);
    this.#decisions = new Decisions(job.steps ?? [], this.journal);
    this.#unasked = new UnaskedSteps(job, this.journal, this.turns, this.#decisions);
    this.planner = new Planner(job, this.journal, this.turns, this.#unasked, this.#decisions);
  }

  /** Whether the job has steps of its own, from this run or an earlier one. */
  get hasSteps(): boolean {
    const isOwn = ({ name, attempt_of: owner }: RecordedStep) => owner || !isInternal(name);
    return hasSteps(this.#job) || [...this.journal.steps.values()].some(isOwn) || this.attempts.missing.length > 0;
  }

  /** Counts a value outside steps. It gives its number on its topic, or undefined if an earlier run has emitted it. */
  emit(topic: string): number | undefined {
    this.#emitted ??= new EmittedCounts(this.#job.steps);
    const count = this.#emitted.next(topic);
    if (count !== undefined) this.journal.reserveEmittedMark(this.#emitted.markBytes);
    return count;
  }

  /** Whether the run has emitted outside steps since its last checkpoint. */
  get hasCounts(): boolean {
    return this.#emitted?.isEmpty === false;
  }

  /** At a checkpoint, since the next run won't pass the code before it. */
  restartCounts(): void {
    this.#emitted = new EmittedCounts([]);
  }

  // Steps with a function

  /** `isLate`: the run has used much of its time limit. `isInner`: another step encloses this one. */
  step(name: string, isLate: boolean, isInner = false): StepAnswer {
    // A checkpoint may have a result under any name.
    const step = this.journal.take(storedStep(this.#job, name) ? name : checkedStepName(name), "value");
    if (step) {
      const order = step.order ?? this.journal.estimates.turnOf([name], this.turns.reached);
      return { kind: "replay", step, turn: this.#unasked.turnOf([name], order, true) };
    }
    this.journal.reserve(name);
    this.catchingUp.reached([name]);
    const { position } = this.#unasked;
    if (isInner || !this.#isNew(name) || !this.#unasked.holdUp(position))
      return { kind: this.postponement.takes(name, isLate && !isInner) ? "postpone" : "run" };
    this.#deferred.set(name, position);
    return { kind: "defer" };
  }

  #isNew(name: string): boolean {
    return !this.journal.claimed(name) && this.attempts.count(name) === 0;
  }

  /** The marks to record before a step's function is called. */
  marksBefore(name: string, isInner: boolean): NewStep[] {
    return [...this.journal.fitting(this.#isNew(name) ? this.#decisions.due : []), ...(isInner ? this.innerMark(name) : [])];
  }

  /** The mark of a step or version inside another step. Only versions need it, but a restore may reopen an error for one. */
  innerMark(name: string, hasFailed = false): NewStep[] {
    return hasFailed || this.#decisions.hasVersion ? this.journal.fitting([newMark("inner", name)]) : [];
  }

  /** The deferred steps that may now run. */
  takeReleased(): string[] {
    const names = [...this.#deferred].flatMap(([name, position]) => (this.#unasked.holdUp(position) ? [] : [name]));
    for (const name of names) this.#deferred.delete(name);
    return names;
  }

  /** The result of a recorded step whose turn has come. It throws a recorded error. */
  replayed(step: RecordedStep): unknown {
    this.catchingUp.given([step.name]);
    if (step.state === "failed") this.#raise(step.name);
    return resultOf(step, this.#job);
  }

  #raise(name: string): void {
    this.failedStep ??= name;
    this.journal.raise([name]);
  }

  /** Whether the run may begin a step or its next attempt. If not, that branch goes no further. */
  mayBegin(isStopping: boolean): boolean {
    this.isCutShort ||= isStopping;
    return !this.isCutShort && this.hold === undefined;
  }

  /** The record of a step's result or last error. `recorded` gives the value as later runs will get it, once it is accepted. */
  record(
    name: string,
    kind: "value" | "error",
    value: unknown,
    duration?: number,
    others = "",
  ): { step: NewStep; recorded(): unknown } {
    const text = encode(value, "the result");
    const step = newStep(name, kind, `,"value":${text}${duration ? `,"duration_ms":${duration}` : ""}${others}`);
    const recorded = () => {
      this.journal.grow(text);
      // The next attempt of an enclosing step replays it.
      step.known.value = parseJson(text);
      return parseJson(text);
    };
    return { step, recorded };
  }

  /** A step has no result. If its value can't be stored, this gives the mark that keeps the step from running again. */
  unrecorded(name: string, refusal?: unknown): NewStep | undefined {
    if (refusal instanceof JobboardError && hasCode(refusal, "invalid_argument", "too_large")) return newStep(name, "unstored");
    this.journal.release(name);
    return undefined;
  }

  /** The turn of a step that has run. An error that isn't recorded comes after all that is. */
  turnAfterRun(name: string): Turn {
    return { order: this.journal.steps.get(name)?.order ?? Infinity };
  }

  /** The handler gets the outcome of a step that has run. */
  ended(name: string): void {
    this.postponement.stepEnded(name);
    this.catchingUp.given([name]);
    if (this.journal.steps.get(name)?.state === "failed") this.#raise(name);
  }

  // Versions

  /** The name of a version's step, and its answer if that is recorded. */
  version(given: string): { name: string; isNew: boolean | undefined } {
    const name = checkedStepName(VERSION_STEP + checkedStepName(given, "a version's name"));
    const step = this.journal.take(name, "value");
    this.#decisions.hasVersion = true;
    const isNew = step && resultOf(step, this.#job) === true;
    if (isNew === false) this.#decisions.noteFalse(name);
    return { name, isNew };
  }

  /** The answer to record for a version that has none. It yields each turn that must come first. */
  *decideVersion(name: string): Generator<Turn, boolean> {
    const isNew = !(yield* hasPassed(this.#job, this.journal, this.turns));
    this.journal.reserve(name);
    if (!isNew) this.#decisions.noteFalse(name);
    return isNew;
  }

  /** The old code's steps were settled before the version's, so the answer false must not hold them up. */
  turnOfVersion(name: string, isNew: boolean): Turn | undefined {
    const order = isNew && this.journal.steps.get(name)?.order;
    return order ? { order } : undefined;
  }

  // Waits

  /**
   * `replay`: the plan is settled. `record`: a signal in the inbox settles it, once its missing steps are sent. `wait`: it is
   * pending until `takeEnded` returns it.
   */
  advance(plan: Plan): "replay" | "record" | "wait" {
    if (this.#isOver(plan)) return "replay";
    if (plan.missing.some(({ known }) => known.state !== "pending")) return "record";
    this.#waiting.add(plan);
    this.catchingUp.reached(plan.names);
    return "wait";
  }

  get hasWaits(): boolean {
    return this.#waiting.size > 0;
  }

  /** The steps of the waits that the cluster lacks. A job that is held, or may yet be, must not be left with them. */
  get missing(): NewStep[] {
    if (this.hold !== undefined) return this.attempts.missing;
    const isInDoubt = (plan: Plan) =>
      this.#isAhead(plan) || this.#hasGrown(plan) || (mayReplaceWait(plan) && this.journal.unaskedWait !== undefined);
    return this.stepsOf([...this.#waiting].filter((plan) => plan.missing.length > 0 && !isInDoubt(plan)));
  }

  /** The steps that the cluster lacks of these plans, after their marks. */
  stepsOf(plans: readonly Plan[]): NewStep[] {
    const due = plans.some(({ position }) => position !== undefined) ? this.#decisions.due : [];
    const marks = this.journal.fitting([...due, ...plans.flatMap(({ mark }) => mark ?? [])]);
    return [...marks, ...plans.flatMap(({ missing }) => missing)];
  }

  /** To be called when the journal has changed. It gives the waits that are now over. */
  takeEnded(): Plan[] {
    const ended: Plan[] = [];
    for (const plan of this.#waiting) {
      if (plan.missing.length > 0) plan.missing = plan.missing.filter(({ name }) => !this.journal.steps.has(name));
      if (!this.#isOver(plan)) continue;
      this.#waiting.delete(plan);
      this.postponement.waitEnded(plan.names.find((name) => this.journal.recorded(name).state !== "withdrawn"));
      ended.push(plan);
    }
    return ended;
  }

  #isOver({ names }: Plan): boolean {
    return names.every((name) => this.journal.isSettled(name));
  }

  /** The turn of a wait that is over, unless it has no order; and whether results that are only referenced must be read first. */
  turnOf({ names }: Plan): { turn: Turn | undefined; isIncomplete: boolean } {
    const steps = names.map((name) => this.journal.recorded(name));
    const known = steps.reduce((last, step) => Math.max(last, step.order ?? 0), 0);
    const order = known || this.journal.estimates.turnOf(names, this.turns.reached);
    const isReplay = names.every((name) => this.journal.claimed(name));
    const isIncomplete = steps.some((step) => step.referenced) && !steps.some((step) => step.state === "failed");
    return { turn: this.#unasked.turnOf(names, order, isReplay), isIncomplete };
  }

  /** The steps of a wait whose turn has come, or a race's winner. It throws for a timeout or a failed child. */
  outcome({ kind, names }: Plan): RecordedStep[] {
    this.catchingUp.given(names);
    const all = names.map((name) => this.journal.recorded(name));
    const steps = kind === "race" ? all.filter(({ state }) => state !== "withdrawn").slice(0, 1) : all;
    const failed = steps.filter(({ state }) => state === "failed");
    if (failed.length > 0) {
      this.journal.raise(failed.map(({ name }) => name));
      throw childFailed(failed);
    }
    const [step] = steps;
    if (!step || step.state === "done" || (kind !== "race" && step.kind !== "signal")) return steps;
    this.journal.raise([step.name]);
    throw timedOut(step);
  }

  /** Likewise, the step of a wait for a request, or undefined for a timeout. */
  request(plan: Plan): RecordedStep | undefined {
    try {
      return this.outcome(plan)[0];
    } catch {
      return undefined;
    }
  }

  /** The position of the winner among the members that a race has in this code. */
  winnerOf({ names, indexes }: Plan): number {
    return indexes?.[names.findIndex((name) => this.journal.recorded(name).state !== "withdrawn")] as number;
  }

  // The end of a run

  /**
   * No branch is between requests. `attend`: other work keeps the claim, so the waits must be recorded and watched.
   * `doubt`: the job will be held unless a slow branch asks for its steps; give it time, and ask again with `hasWaited`.
   */
  idle(isBusy: boolean, hasWaited: boolean): "suspend" | "attend" | "doubt" | undefined {
    if (!isBusy && this.hold === undefined) {
      const growth = [...this.#waiting].find((plan) => this.#hasGrown(plan))?.growth;
      // The recorded steps may come after one that was left out.
      const reason = growth ?? (this.isCutShort ? undefined : (this.#otherPath() ?? this.#forsakenWait()));
      if (reason !== undefined && !hasWaited) return "doubt";
      this.hold = reason;
    }
    const isUnwinding = this.hold !== undefined || this.isCutShort;
    if (!this.hasWaits && !this.postponement.wakeUp && this.next === undefined && !isUnwinding) return undefined;
    if (!isBusy) return "suspend";
    return this.next === undefined ? "attend" : undefined;
  }

  /** A `callAll` that lacks children, although it was complete: what the job did next is recorded, and no branch asks for it. */
  #hasGrown({ growth, names, missing }: Plan): boolean {
    const { journal } = this;
    const steps = growth && missing.length > 0 ? names.flatMap((name) => journal.claimed(name) ?? []) : [];
    if (steps.length === 0 || steps.some(({ ended_on: end }) => !end)) return false;
    const last = steps.reduce((one, other) => (Date.parse(one.ended_on ?? "") > Date.parse(other.ended_on ?? "") ? one : other));
    return journal.progress.hasPassed(last.name, (name) => journal.isUsed(name));
  }

  /** A new wait seems to replace a recorded one, which would take the job's signal or has taken it already. */
  #forsakenWait(): string | undefined {
    const added = [...this.#waiting].find(mayReplaceWait)?.missing[0];
    const old = added && this.journal.unaskedWait;
    return old && `the job has the wait ${shown(old)}, but the code now waits in ${shown(added.name)} instead`;
  }

  #isAhead({ position, missing }: Plan): boolean {
    return missing.length > 0 && position !== undefined && this.#unasked.holdUp(position);
  }

  /** A new step or wait, or the next round, comes before recorded ones that no branch asks for. */
  #otherPath(): string | undefined {
    for (const [name, position] of this.#deferred) return this.#unasked.reason(name, position);
    const plan = [...this.#waiting].find((each) => this.#isAhead(each));
    if (plan) return this.#unasked.reason((plan.missing[0] as NewStep).name, plan.position as number);
    return this.next === undefined ? undefined : this.#decisions.offPath();
  }

  /** The handler has returned. This gives the reason to hold its job instead of ending it, if there is one. */
  returned(): string | undefined {
    this.hold ??= this.#decisions.offPath() ?? (this.next === undefined ? this.#decisions.lostSignal : undefined);
    return this.hold;
  }

  /** The ending of a run that was left at `continueWith`, if it was. A step between two attempts must end first. */
  get continuation(): Continue | undefined {
    if (this.next === undefined || [...this.#waiting].some(({ kind }) => kind === "attempt")) return undefined;
    const unread = this.journal.unread.map(({ name }) => name);
    return { action: "continue", members: `,"details":${this.next}${members(unread.length > 0 ? { unread } : {})}` };
  }

  /** The ending of a run that was left at its waits. */
  suspension(): Generator<NewStep[], Suspend, boolean> {
    return suspension([...this.#waiting], this.missing, this.postponement.wakeUp, this.journal);
  }
}
