// Turns the requests that wait into steps: it finds the recorded ones, and makes the others.

import type { WireStep } from "../../net/wire.js";
import { members } from "../../values/json.js";
import { shown } from "../../values/text.js";
import type { ReplayedJob } from "./claimed-job.js";
import type { Decisions } from "./decisions.js";
import type { Journal } from "./journal.js";
import { Matcher, otherChild } from "./matching.js";
import type { Child, End, Member } from "./members.js";
import { haveSameMembers, Mismatch, otherKind, otherMembers } from "./mismatches.js";
import { type Choice, Repeats } from "./repeats.js";
import { checkedStepName } from "./step-errors.js";
import { type NewStep, newStep, type RecordedStep } from "./steps.js";
import type { TurnQueue } from "./turn-queue.js";
import { restoreAdvice, type UnaskedSteps } from "./unrecorded-errors.js";

/** One call of `sleep`, `waitFor`, `call`, `callAll` or `first`; or the pause before a step's next attempt. */
export interface Plan {
  readonly kind: "single" | "children" | "race" | "attempt";
  readonly names: string[];
  /** The plan's steps that the cluster lacks. */
  missing: NewStep[];
  /** The fingerprints of the children among those. */
  mark?: NewStep | undefined;
  /** For a recorded race: the index that each of its steps has among the members of this code. */
  indexes?: readonly number[];
  /** For a `callAll` with more children than are recorded: how they differ, should that turn out to be a mismatch. */
  growth?: string | undefined;
  /** If it has steps that the job has never had: how far its branch had come. */
  position?: number;
}

/** The kinds of waits that a test lets end at once. */
export interface Skipped {
  sleeps?: boolean | undefined;
  timeouts?: boolean | undefined;
}

/** What only the shell knows at the moment of a request. */
export interface Facts {
  /** In milliseconds since 1970. */
  readonly now: number;
  /** Whether another branch seems to be active. */
  readonly hasOtherBranches: boolean;
  readonly skipped: Skipped;
}

export interface Warning {
  readonly subject: "other_child";
  readonly message: string;
}

/** The step's name for each position among a call's children, or undefined beyond the last that there can be. */
export type NameAt = (position: number) => string | undefined;

const dueAt = ({ ms, until }: End, now: number) => (until === undefined ? now + (ms ?? Infinity) : Date.parse(until));

/** The member that a test lets end at once. */
function skippedAmong(all: readonly Member[], { now, skipped }: Facts): Member | undefined {
  const due = ({ end }: Member) => (end ? dueAt(end(), now) : Infinity);
  const candidates = all.filter((each) => (each.kind === "sleep" ? skipped.sleeps : skipped.timeouts) && due(each) !== Infinity);
  return candidates.sort((a, b) => due(a) - due(b))[0];
}

export class Planner {
  readonly #journal: Journal;
  /** The warnings that `Workflow` has yet to log and remove. */
  readonly warnings: Warning[] = [];
  readonly #unasked: UnaskedSteps;
  readonly #decisions: Decisions;
  readonly #matcher: Matcher;
  readonly #repeats: Repeats;
  #hasWarned = false;
  #races = 0;

  constructor(job: ReplayedJob, journal: Journal, turns: TurnQueue, unasked: UnaskedSteps, decisions: Decisions) {
    this.#journal = journal;
    this.#decisions = decisions;
    this.#matcher = new Matcher(journal.marks);
    this.#unasked = unasked;
    this.#repeats = new Repeats(job.steps ?? [], journal, turns);
  }

  /** A sleep or a wait for a signal. Undefined if the other branches should have their choice first; ask again after theirs. */
  single(given: string, member: Member, facts: Facts, hasYielded: boolean): Plan | undefined {
    if (!hasYielded && this.#repeats.shouldYield(checkedStepName(given), member)) return undefined;
    const name = this.#numbered(given, [member], false, facts);
    const recorded = member.signal ? this.#journal.steps.get(name)?.signal : undefined;
    if (recorded && recorded !== member.signal)
      throw new Mismatch(`the wait ${shown(name)} was recorded for the signal ${shown(recorded)}, not ${shown(member.signal)}`);
    return this.#plan("single", [name], [member], facts);
  }

  /** `group`: the name of a `callAll`. */
  call(nameAt: NameAt, all: readonly Member[], facts: Facts, group?: string): Plan {
    const stepAt = (position: number) => this.#journal.claimed(nameAt(position) ?? "");
    const recorded: (RecordedStep | undefined)[] = [];
    while (recorded.length < all.length || stepAt(recorded.length)) recorded.push(stepAt(recorded.length));
    const children = all.map(({ child }) => child as Child);
    const positions = this.#matcher.positions(children, recorded);
    const growth = group ? this.#checkGroup(group, recorded, children, positions) : undefined;
    this.#checkChildren(recorded, children, positions);
    const plan = this.#plan("children", (positions as number[]).map(nameAt) as string[], all, facts);
    plan.growth = growth;
    return plan;
  }

  first(given: string, all: readonly Member[], facts: Facts): Plan {
    const name = this.#numbered(given, all, true, facts);
    const stepAt = (index: number) => this.#journal.binding(`${name}[${index}]`);
    const recorded: RecordedStep[] = [];
    for (let step = stepAt(0); step; step = stepAt(recorded.length)) recorded.push(step);
    this.#checkKind(name, "race");
    const indexes = recorded.length > 0 ? this.#indexesIn(name, recorded, all) : [...all.keys()];
    // The recorded members decide, even if the code has gained or lost some since.
    const chosen = indexes.map((index, place): Member => {
      const kind = (recorded[place] ?? (all[index] as Member)).kind;
      return all[index]?.kind === kind ? all[index] : { kind, isLike: () => true };
    });
    const names = Array.from(chosen.keys(), (place) => `${name}[${place}]`);
    const plan = this.#plan("race", names, chosen, facts);
    plan.indexes = indexes;
    return plan;
  }

  /** The member that each step of a race belongs to. Once the job has passed the race, only the winner needs one. */
  #indexesIn(name: string, recorded: readonly RecordedStep[], all: readonly Member[]): number[] {
    const { progress } = this.#journal;
    const indexes = [...recorded.keys()];
    const places = [...all.keys()].filter((index) => all[index]?.child);
    const children = places.map((index) => all[index]?.child as Child);
    const winner = progress.passedWinner(recorded);
    const kept = progress.keptWinner(recorded, all);
    if (kept === undefined && !haveSameMembers(recorded, all)) throw new Mismatch(otherMembers(name, recorded, all));
    if (!winner) {
      const steps = places.map((place) => recorded[place]);
      const positions = this.#matcher.positions(children, steps);
      this.#checkChildren(steps, children, positions);
      for (const [index, position] of positions.entries())
        indexes[places[position as number] as number] = places[index] as number;
    } else
      indexes[recorded.indexOf(winner)] =
        winner.kind === "child" ? this.#memberOf(winner, kept as number, all) : (kept as number);
    return indexes;
  }

  /** The index of the child that has won a race. Of equal children, that is the `preferred` one. */
  #memberOf(winner: RecordedStep, preferred: number, all: readonly Member[]): number {
    const find = (test: (child: Child) => boolean) =>
      [preferred, ...all.keys()].find((index) => all[index]?.child && test(all[index].child));
    const index = find((child) => child.digest() === winner.digest) ?? find((child) => this.#matcher.fits(child, winner));
    if (index === undefined) throw new Mismatch(otherChild(winner.name));
    this.#warnOfStranger(winner, all[index]?.child as Child);
    return index;
  }

  /** Each recorded step must have got a child. */
  #checkChildren(recorded: readonly (RecordedStep | undefined)[], children: Child[], positions: (number | undefined)[]): void {
    const taken = new Set(positions);
    const left = recorded.find((step, position) => step && !taken.has(position));
    if (left) throw new Mismatch(otherChild(left.name));
    for (const [index, child] of children.entries()) this.#warnOfStranger(recorded[positions[index] as number], child);
  }

  #checkKind(name: string, kind: "race" | "children"): void {
    const member = this.#journal.binding(`${name}[0]`);
    const recorded = member ? (member.race ? "race" : "children") : this.#journal.unasked(name)?.kind;
    if (recorded && recorded !== kind) throw new Mismatch(otherKind(name, recorded, kind));
  }

  /**
   * Fewer children may be recorded because a quota, the size of a request or a restore has left out the rest. So if all of those
   * are still among the children, this only returns the difference.
   */
  #checkGroup(
    name: string,
    recorded: (RecordedStep | undefined)[],
    children: Child[],
    positions: (number | undefined)[],
  ): string | undefined {
    const count = children.length;
    const had = recorded.filter(Boolean).length;
    this.#checkKind(name, "children");
    this.#decisions.noteList(name, count);
    if (had === 0 || (had === count && recorded.length === count)) return undefined;
    const problem = `the step ${shown(name)} was recorded with ${had} children, but now has ${count}`;
    const [wanted, taken] = [new Set(children.map((child) => child.digest())), new Set(positions)];
    const isGone = (step: RecordedStep | undefined, position: number) =>
      step?.digest && !wanted.has(step.digest) && !(this.#matcher.isChecked(step) && taken.has(position));
    if (recorded.length > count || recorded.some(isGone)) throw new Mismatch(problem);
    return problem;
  }

  #numbered(given: string, wanted: readonly Member[], isRace: boolean, { hasOtherBranches }: Facts): string {
    const choice = this.#repeats.choose(checkedStepName(given), wanted, isRace, !hasOtherBranches);
    if (!this.#journal.lacksErrors || !this.#isAmbiguous(choice, hasOtherBranches)) return choice.name;
    const problem = `the job has several waits named ${shown(given)}, and it is unknown which belongs to which branch`;
    throw new Mismatch(`${problem}; ${restoreAdvice(isRace ? `${given}[0]` : given)}`);
  }

  /** Equal waits are matched by the order of settling. That fails if it is unknown, or if threads matched them by digest. */
  #isAmbiguous({ own, twin }: Choice, hasOtherBranches: boolean): boolean {
    if (!twin || this.#journal.followedFailure(twin.name)) return false;
    if (this.#journal.isOrdered && !(twin.digest && twin.kind !== "child")) return false;
    // Two sleeps that are over have the same outcome.
    if ([own, twin].every((step) => step?.kind === "sleep" && step.state === "done" && !step.race)) return false;
    const endsAfter = (a: WireStep, b: WireStep) => a.state === "pending" || (a.ended_on ?? "") > b.started_on;
    return hasOtherBranches || (own !== undefined && endsAfter(own, twin) && endsAfter(twin, own));
  }

  /** Without a fingerprint, another child can't be told from one with a new argument. */
  #warnOfStranger(step: RecordedStep | undefined, child: Child): void {
    if (this.#hasWarned || !step?.digest || step.digest === child.digest()) return;
    if (this.#matcher.isChecked(step) || this.#journal.marks.isAccepted(step.name)) return;
    const text = `has a child that matches no recorded child, and gives it the outcome of the step ${shown(step.name)}`;
    this.warnings.push({
      subject: "other_child",
      message: `${text}; compute a child's details from the job's details and its steps alone`,
    });
    this.#hasWarned = true;
  }

  #plan(kind: Plan["kind"], names: string[], all: readonly Member[], facts: Facts): Plan {
    const plan: Plan = { kind, names, missing: [] };
    const isNew = names.map((name, index) => !this.#journal.take(checkedStepName(name), all[index]?.kind as string));
    if (!isNew.includes(true)) return plan;
    // New races get negative numbers, which can't clash with the cluster's.
    const race = kind === "race" ? -++this.#races : undefined;
    const skipped = skippedAmong(all, facts);
    const handled = this.#journal.raised.size > 0 ? [...this.#journal.raised] : undefined;
    for (const [index, member] of all.entries()) {
      if (!isNew[index]) continue;
      const name = names[index] as string;
      const step = member.child ? this.#child(name, member.child) : this.#timed(name, member, member === skipped, facts);
      step.known.race = race;
      step.handled = handled;
      plan.missing.push(step);
    }
    const children = all.flatMap(({ child }) => child ?? []);
    if (children.length > 0)
      plan.mark = this.#matcher.mark(
        all.flatMap(({ child }, index) => (isNew[index] && child) || []),
        children.length,
      );
    if (plan.missing.some(({ name }) => !this.#journal.claimed(name))) plan.position = this.#unasked.position;
    this.#takeFromInbox(plan);
    return plan;
  }

  #timed(name: string, { kind, signal, end: makeEnd }: Member, isSkipped: boolean, { now }: Facts): NewStep {
    const end = isSkipped ? { ms: 0 } : (makeEnd?.() as End);
    const fields = { signal, [kind === "sleep" ? "delay_ms" : "timeout_ms"]: end.ms, until: end.until };
    this.#journal.reserve(name, signal);
    const step = newStep(name, kind, members(fields));
    Object.assign(step.known, { signal, due: dueAt(end, now) });
    return step;
  }

  #child(name: string, child: Child): NewStep {
    const board = child.board();
    const fields = members({ detach: child.detach ? true : undefined, digest: child.digest() });
    const text = child.text();
    this.#journal.reserve(name, board);
    return { ...newStep(name, "child", `,"job":${text}${fields}`), board };
  }

  /** Only this run can take a signal that came with the claim, so the outcome is known without a suspension. */
  #takeFromInbox({ missing: steps, position }: Plan): void {
    const names = steps.flatMap(({ known }) => known.signal ?? []);
    const signal = this.#journal.takeSignal(names, position !== undefined && this.#unasked.holdUp(position));
    if (!signal) return;
    const winner = steps.find(({ known }) => known.signal === signal.name) as NewStep;
    for (const { known } of steps) known.state = "withdrawn";
    Object.assign(winner.known, { state: "done", value: signal.value, request: signal.request });
  }
}
