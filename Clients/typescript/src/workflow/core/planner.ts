// Turns the requests that wait into steps: it finds the recorded ones, and makes the others.

import type { WireStep } from "../../net/wire.js";
import { members } from "../../values/json.js";
import { shown } from "../../values/text.js";
import { positions } from "./children.js";
import type { ReplayedJob } from "./claimed-job.js";
import type { Journal } from "./journal.js";
import { type Child, type End, type Member, positionOfChild } from "./members.js";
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
  /** For a race that the job has passed with other members: the position that its winner has now. */
  winner?: number | undefined;
  /** For a race: the members that it has in this code. */
  members?: readonly Member[];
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
  readonly subject: "other_child" | "older_code";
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
  readonly #warnings: Warning[];
  readonly #unasked: UnaskedSteps;
  readonly #repeats: Repeats;
  #hasWarned = false;
  #races = 0;

  /** It adds to `warnings`. */
  constructor(job: ReplayedJob, journal: Journal, turns: TurnQueue, unasked: UnaskedSteps, warnings: Warning[]) {
    this.#journal = journal;
    this.#warnings = warnings;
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
  call(nameAt: NameAt, children: readonly Member[], facts: Facts, group?: string): Plan {
    const stepAt = (position: number) => this.#journal.claimed(nameAt(position) ?? "");
    const recorded: (string | undefined)[] = [];
    while (recorded.length < children.length || stepAt(recorded.length))
      recorded.push(stepAt(recorded.length)?.digest ?? undefined);
    const digests = recorded.some(Boolean) ? children.map((child) => child.digest?.() as string) : [];
    const growth = group ? this.#checkGroup(group, recorded, children.length, digests) : undefined;
    const areUnmoved = digests.every((digest, index) => digest === recorded[index]);
    const chosen = areUnmoved ? [...children.keys()] : positions(digests, recorded);
    const stranger = chosen.find((at, index) => recorded[at] !== undefined && recorded[at] !== digests[index]);
    if (stranger !== undefined) this.#warnOfStranger(nameAt(stranger) as string);
    return { ...this.#plan("children", chosen.map(nameAt) as string[], children, facts), growth };
  }

  first(given: string, all: readonly Member[], facts: Facts): Plan {
    const name = this.#numbered(given, all, true, facts);
    const stepAt = (index: number) => this.#journal.binding(`${name}[${index}]`);
    const recorded: RecordedStep[] = [];
    for (let step = stepAt(0); step; step = stepAt(recorded.length)) recorded.push(step);
    this.#checkKind(name, "race");
    const isChanged = recorded.length > 0 && !haveSameMembers(recorded, all);
    const winner = isChanged ? this.#journal.progress.keptWinner(recorded, all) : undefined;
    if (isChanged && winner === undefined) throw new Mismatch(otherMembers(name, recorded, all));
    // The recorded members decide, even if the code has gained or lost some since.
    const known = recorded.map((step, index): Member => {
      const member = winner === undefined || all[index]?.kind === step.kind ? all[index] : undefined;
      if (member?.digest && step.digest && positionOfChild(step, index, all) === undefined) this.#warnOfStranger(step.name);
      return member ?? { kind: step.kind, isLike: () => true };
    });
    const chosen = known.length > 0 ? known : all;
    const names = Array.from(chosen.keys(), (index) => `${name}[${index}]`);
    return { ...this.#plan("race", names, chosen, facts), winner, members: all };
  }

  #checkKind(name: string, kind: "race" | "children"): void {
    const member = this.#journal.binding(`${name}[0]`);
    const recorded = member ? (member.race ? "race" : "children") : this.#journal.unasked(name)?.kind;
    if (recorded && recorded !== kind) throw new Mismatch(otherKind(name, recorded, kind));
  }

  /**
   * Fewer children may be recorded because a quota, the size of a request or a restore has left out the rest. So if all of those
   * are still among the children, this only returns the difference. `recorded` has the digest at each position.
   */
  #checkGroup(name: string, recorded: (string | undefined)[], count: number, digests: string[]): string | undefined {
    this.#checkKind(name, "children");
    const had = recorded.filter((_, index) => this.#journal.claimed(`${name}[${index}]`)).length;
    if (had === 0 || (had === count && recorded.length === count)) return undefined;
    const problem = `the step ${shown(name)} was recorded with ${had} children, but now has ${count}`;
    const wanted = new Set(digests);
    if (recorded.length > count || recorded.some((digest) => digest && !wanted.has(digest))) throw new Mismatch(problem);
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

  #warnOfStranger(name: string): void {
    const text = `has a child that matches no recorded child, and gives it the outcome of the step ${shown(name)}`;
    const message = `${text}; compute a child's details from the job's details and its steps alone`;
    if (!this.#hasWarned) this.#warnings.push({ subject: "other_child", message });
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
      const step = member.child ? this.#child(name, member, member.child) : this.#timed(name, member, member === skipped, facts);
      step.known.race = race;
      step.handled = handled;
      plan.missing.push(step);
    }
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

  #child(name: string, { digest }: Member, child: Child): NewStep {
    const board = child.board();
    const fields = members({ detach: child.detach ? true : undefined, digest: digest?.() });
    this.#journal.reserve(name, board);
    return { ...newStep(name, "child", `,"job":${child.text()}${fields}`), board };
  }

  /** Only this run can take a signal that came with the claim, so the outcome is known without a suspension. */
  #takeFromInbox({ missing: steps, position = Infinity }: Plan): void {
    const names = steps.flatMap(({ known }) => known.signal ?? []);
    const signal = this.#journal.takeSignal(names, this.#unasked.existAfter(position));
    if (!signal) return;
    const winner = steps.find(({ known }) => known.signal === signal.name) as NewStep;
    for (const { known } of steps) known.state = "withdrawn";
    Object.assign(winner.known, { state: "done", value: signal.value });
  }
}
