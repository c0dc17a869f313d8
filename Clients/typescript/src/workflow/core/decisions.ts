// A job never goes on past a recorded decision that its code doesn't make: the path of a version, an empty list of children,
// or a wait that has taken a signal.

import type { WireStep } from "../../net/wire.js";
import { shown } from "../../values/text.js";
import type { Journal } from "./journal.js";
import { markName, newMark, OR_ACCEPT } from "./marks.js";
import { Mismatch } from "./mismatches.js";
import { isInternal, type NewStep, type RecordedStep } from "./steps.js";
import { VERSION_STEP } from "./versions.js";

const OR_BOTH_PATHS = `${OR_ACCEPT} to take this path too`;

const SKIPPED = markName("skipped", "");

export class Decisions {
  /** Whether the job has a version, or this run has asked for one. */
  hasVersion: boolean;
  readonly #journal: Journal;
  readonly #steps: readonly WireStep[];
  /** The versions, and the marks of those that a run has skipped. */
  readonly #forks: WireStep[];
  /** The steps that may lie on their paths, and that this run may not have asked for. The latest is last. */
  readonly #onPaths: WireStep[];
  /** The offset from which on all inner steps have their marks. */
  readonly #startOfInnerMarks: number;
  /** The waits for signals that the job hasn't passed, and that this run may not have asked for. */
  #openWaits: WireStep[] | undefined;
  /** For each version that is false, the steps of which this run must ask for one. Empty once it has. */
  readonly #oldPaths = new Map<string, WireStep[]>();
  readonly #emptyLists = new Set<string>();
  /** Those of them that may still need their mark. */
  readonly #unmarkedLists = new Set<string>();

  constructor(steps: readonly WireStep[], journal: Journal) {
    const isVersion = ({ name }: WireStep) => name.startsWith(VERSION_STEP);
    this.#journal = journal;
    this.#steps = steps;
    this.hasVersion = steps.some(isVersion);
    this.#forks = steps.filter((step) => (isVersion(step) || step.name.startsWith(SKIPPED + VERSION_STEP)) && this.#binds(step));
    this.#onPaths = this.#forks.length > 0 ? steps.filter((step) => step.state !== "reopened" && this.#isWork(step)) : [];
    // Those of 0.6.0 have at most 1 ms.
    const first = this.hasVersion ? steps.findIndex((step) => isVersion(step) && (step.duration_ms ?? 0) > 1) : -1;
    this.#startOfInnerMarks = first < 0 ? steps.length : first;
  }

  #binds({ name, attempt_of: owner, state }: WireStep): boolean {
    const { marks } = this.#journal;
    return state !== "withdrawn" && !marks.isAccepted(name) && !marks.isInner(owner ?? name);
  }

  #isWork(step: WireStep): boolean {
    return !isInternal(step.attempt_of ?? step.name) && this.#binds(step);
  }

  /** For a step from before inner ones were marked: whether a step that this run has asked for may have been around it. */
  #mayBeInner({ name }: WireStep): boolean {
    const offset = this.#journal.offset(name);
    if (offset >= this.#startOfInnerMarks) return false;
    for (let index = offset; ; index++) {
      const step = this.#steps[index];
      if (!step || (step.kind !== "value" && !step.attempt_of)) return false;
      if (index > offset && this.#journal.asked.has(step.name) && !isInternal(step.name)) return true;
    }
  }

  #isMissed(step: WireStep): boolean {
    return !this.#isAsked(step) && !this.#mayBeInner(step);
  }

  get #unaskedForks(): WireStep[] {
    return this.#forks.filter((fork) => fork.state !== "reopened" && (fork.name.startsWith(SKIPPED) || this.#isMissed(fork)));
  }

  /** The handler gets that answer from this step. */
  noteFalse(version: string): void {
    if (this.#oldPaths.has(version)) return;
    const earlier = this.#journal.claimed(version) ? this.#steps.slice(0, this.#journal.offset(version)) : this.#steps;
    const unasked = earlier.filter((step) => this.#isWork(step) && !this.#isAsked(step));
    this.#oldPaths.set(version, unasked);
  }

  /** A false version with a step that may be from its new path, in code that had lost the version. */
  get onlyLooksOld(): { version: string; step: WireStep } | undefined {
    for (const [version, steps] of this.#oldPaths) {
      if (steps.some((step) => this.#isAsked(step))) steps.length = 0;
      if (steps[0]) return { version, step: steps[0] };
    }
    return undefined;
  }

  /** Why the job is held instead of beginning the step `next` after such a version, if it is. */
  offOldPath(next: string): string | undefined {
    const found = this.onlyLooksOld;
    if (!found) return undefined;
    const version = shown(found.version.slice(VERSION_STEP.length));
    const fact = `version ${version} is false since the job has the step ${shown(found.step.attempt_of ?? found.step.name)}`;
    return `${fact}, but this code begins ${shown(next)} instead; deploy the code that has recorded it, ${OR_BOTH_PATHS}`;
  }

  /** Whether the job has a step on the path of a version, and this run has so far asked for neither. */
  get isOffPath(): boolean {
    const forks = this.#onPaths.length > 0 ? this.#unaskedForks : [];
    if (forks.length === 0) return false;
    while (this.#onPaths.length > 0 && !this.#isMissed(this.#onPaths.at(-1) as WireStep)) this.#onPaths.pop();
    const last = this.#onPaths.at(-1);
    return last !== undefined && forks.some((fork) => this.#follows(last, fork));
  }

  /** Why the job is held instead of beginning the step `next`, or of ending, if it is. */
  offPath(next?: string): string | undefined {
    if (!this.isOffPath) return undefined;
    const fork = this.#unaskedForks.find((each) => this.#follows(this.#onPaths.at(-1) as WireStep, each)) as WireStep;
    const step = this.#onPaths.find((each) => this.#follows(each, fork) && this.#isMissed(each)) as WireStep;
    const isSkipped = fork.name.startsWith(SKIPPED);
    const version = shown(fork.name.slice((isSkipped ? SKIPPED.length : 0) + VERSION_STEP.length));
    const name = shown(step.attempt_of ?? step.name);
    const place = next === undefined ? "it ends" : shown(next);
    const problem = isSkipped
      ? `the job has recorded the step ${name} in code without the version ${version}, but this code doesn't ask for that step`
      : `the job has taken a path of the version ${version} and recorded the step ${name}, but this code asks for neither`;
    return `${problem}; deploy code that asks for the ${isSkipped ? "step" : "version"} before ${place}, ${OR_BOTH_PATHS}`;
  }

  /** Why the job can't be complete yet, if a removed wait would take its signal with it. */
  get lostSignal(): string | undefined {
    const { marks, progress, steps } = this.#journal;
    const isLost = (step: RecordedStep) =>
      step.state === "done" && this.#isRemovedWait(step) && (marks.binds("skipped", step.name) || !progress.hasPassed(step.name));
    const name = [...steps.values()].find(isLost)?.name;
    const problem = `the wait ${shown(name)} has taken a signal, but this code ends without asking for it`;
    return name && `${problem}; deploy code that has the wait, ${OR_ACCEPT}`;
  }

  /** The handler calls a list of children. */
  noteList(name: string, count: number): void {
    if (count === 0) {
      this.#emptyLists.add(name);
      this.#unmarkedLists.add(name);
    } else if (this.#journal.marks.binds("empty", name) && !this.#journal.claimed(`${name}[0]`) && !this.#emptyLists.has(name)) {
      const problem = `the step ${shown(name)} had no children when the job went on, but now has ${count}`;
      throw new Mismatch(`${problem}; compute its list in a step, ${OR_ACCEPT}`);
    }
  }

  /** The marks that must precede new work. Some may be recorded already. */
  get due(): NewStep[] {
    const { steps, progress } = this.#journal;
    const isRemoved = (step: WireStep) => this.#isRemovedWait(step);
    this.#openWaits ??= this.#steps.filter((step) => isRemoved(step) && !progress.hasPassed(step.name));
    this.#openWaits = this.#openWaits.filter((step) => isRemoved(step) && !steps.has(markName("skipped", step.name)));
    for (const name of this.#unmarkedLists) {
      if (steps.has(`${name}[0]`) || steps.has(markName("empty", name))) this.#unmarkedLists.delete(name);
    }
    const versions = this.#unaskedForks.filter((fork) => !fork.name.startsWith(SKIPPED));
    return [
      ...[...versions, ...this.#openWaits].map(({ name }) => newMark("skipped", name)),
      ...[...this.#unmarkedLists].map((name) => newMark("empty", name)),
    ];
  }

  /** The answer false says that the job was on the old path before the version was recorded. */
  #follows(step: WireStep, fork: WireStep): boolean {
    return fork.value !== true || this.#journal.offset(step.name) > this.#journal.offset(fork.name);
  }

  #isAsked({ name, attempt_of: owner }: RecordedStep): boolean {
    return this.#journal.asked.has(owner ?? name) || this.#journal.wasPause(name);
  }

  #isRemovedWait(step: RecordedStep): boolean {
    const journal = this.#journal;
    const { name, kind, state } = step;
    if (kind !== "signal" || (state !== "pending" && state !== "done") || this.#isAsked(step)) return false;
    return !journal.marks.isAccepted(name) && !(journal.lacksErrors && journal.followedFailure(name));
  }
}
