import type { WireSignal, WireStep } from "../../net/wire.js";
import { digestOfText } from "../../values/digest.js";
import { final, invalid, JobboardError } from "../../values/error.js";
import { stringifyJson } from "../../values/json.js";
import { byteLength, shown } from "../../values/text.js";
import { storedStep } from "./checkpoint.js";
import { lacksErrors, type ReplayedJob } from "./claimed-job.js";
import { EstimatedOrder } from "./estimated-order.js";
import { Marks } from "./marks.js";
import { Mismatch, otherKind, Progress } from "./mismatches.js";
import { isMark, MAX_AT_ONCE, type NewStep, type RecordedStep } from "./steps.js";

/** A job's room for steps and signals, and what each takes besides its names and value. */
const MAX_STEPS = 10_000;
const MAX_BYTES = 3 << 20;
const OVERHEAD = 96;
/** Errors have stacks while the steps take less than this. */
const STACK_ROOM = 1 << 20;

/** Copies of a step keep this member, and users don't see it. */
const SIZE = Symbol("size");
type Sized = Partial<RecordedStep> & { name: string; [SIZE]?: number };

/** The room that a step takes. It notes that in the step, so that the runs which share it needn't encode its value again. */
export function measure(step: Sized): number {
  step[SIZE] = sizeOf(step);
  return step[SIZE];
}

function sizeOf({ name, value, signal, child, [SIZE]: known }: Sized): number {
  if (known !== undefined) return known;
  let text = "";
  try {
    if (value !== null && value !== undefined) text = stringifyJson(value);
  } catch {
    // Another program may have stored a number that is infinite here. The cluster has the last word on room anyway.
  }
  return OVERHEAD + byteLength(name + (child?.board ?? signal ?? "") + text);
}

type Recorded = Omit<ReplayedJob, "uuid" | "board">;

/** A run's view of its job's steps: which are recorded, which names it has used, and how much room is left. */
export class Journal {
  readonly #job: Recorded;
  /** The steps that the cluster has. A reopened one must be recorded again. */
  readonly steps = new Map<string, RecordedStep>();
  readonly pending = new Set<string>();
  /** The waits whose signals were given to the handler. */
  readonly receipts = new Set<string>();
  /** The signals that came with the claim, and that no wait has taken. */
  readonly inbox: WireSignal[];
  /** Whether the order of all settled steps is known. */
  readonly isOrdered: boolean = true;
  readonly estimates: EstimatedOrder;
  readonly progress: Progress;
  readonly marks: Marks;
  /** Earlier runs may have left errors unrecorded. */
  readonly lacksErrors: boolean;
  /** The steps whose errors the handler has got, and that aren't marked as handled. */
  readonly raised = new Set<string>();
  /** The journal has every step that was settled up to this order. */
  lastOrder = 0;
  /** The least offset that each step can have in the job's list. */
  readonly #offsets = new Map<string, number>();
  /** The names that this run has asked for, and those of them that it can't use again. */
  readonly asked = new Set<string>();
  readonly used = new Set<string>();
  /** What the steps and signals take, with those that have only begun. The bytes are counted when the first one begins. */
  #count: number;
  #bytes: number | undefined;
  /** The waits for signals that the job is in. Those that this run has asked for may be left out. */
  #openWaits: string[] | undefined;
  /** A wait was left to take its signal on the cluster, so `inbox` may have signals that are gone. */
  #isInboxStale = false;
  /** The room that is kept for the mark of emitted values, which the cluster adds to the next record. */
  #emittedMark = 0;

  constructor(job: Recorded) {
    this.#job = job;
    this.lacksErrors = lacksErrors(job);
    this.progress = new Progress(job.steps ?? [], this.#offsets);
    this.marks = new Marks(job.steps ?? [], (name) => this.claimed(name) && this.offset(name));
    for (const step of job.steps ?? []) {
      this.#offsets.set(step.name, this.#offsets.size);
      if (step.state === "reopened") continue;
      this.steps.set(step.name, step);
      if (step.order) this.lastOrder = Math.max(this.lastOrder, step.order);
      else if (step.state === "pending") this.pending.add(step.name);
      else if (step.state !== "withdrawn") this.isOrdered = false;
    }
    this.estimates = new EstimatedOrder(job.steps ?? [], (name) => this.isUsed(name));
    this.inbox = [...(job.signals ?? [])];
    this.#count = this.steps.size + this.inbox.length;
  }

  /** A step that is known to be recorded. */
  recorded(name: string): RecordedStep {
    return this.steps.get(name) as RecordedStep;
  }

  /** The step as it came with the claim, even if it is reopened. */
  claimed(name: string): WireStep | undefined {
    const offset = this.#offsets.get(name);
    return offset === undefined ? undefined : this.#job.steps?.[offset];
  }

  offset(name: string): number {
    return this.#offsets.get(name) ?? 0;
  }

  isSettled(name: string): boolean {
    return this.steps.has(name) && !this.pending.has(name);
  }

  isUsed(name: string): boolean {
    return this.used.has(name);
  }

  /** The waits that have taken a signal which the handler hasn't got, and then those that may still take one. */
  get unread(): RecordedStep[] {
    const waits = [...this.steps.values()].filter(({ name, kind }) => kind === "signal" && !this.receipts.has(name));
    return ["done", "pending"].flatMap((state) => waits.filter((step) => step.state === state));
  }

  /** The same for a consume, where they may start a successor. A wait that only earlier code had has done its work. */
  get unreadAtEnd(): RecordedStep[] {
    const isPassed = (name: string) => !this.isUsed(name) && this.progress.hasPassed(name) && !this.marks.binds("skipped", name);
    return this.unread.filter(({ name, state }) => state === "pending" || !isPassed(name));
  }

  /** Whether a wait followed the unrecorded failure of a step that this run has asked for. It has that name's digest. */
  followedFailure(name: string): boolean {
    const digest = this.claimed(name)?.digest;
    const isLater = (step: string) => !this.claimed(step) || this.offset(step) > this.offset(name);
    return Boolean(digest) && [...this.used].some((step) => isLater(step) && digestOfText(step) === digest);
  }

  /** Whether a step is the sleep of a loop that retried another step. */
  wasPause(name: string): boolean {
    return this.claimed(name)?.kind === "sleep" && this.followedFailure(name);
  }

  /** Takes the steps that this run has recorded. */
  add(steps: readonly NewStep[]): void {
    for (const name of steps.find((step) => !isMark(step))?.handled?.slice(0, MAX_AT_ONCE) ?? []) this.raised.delete(name);
    for (const step of steps) {
      const { name, known, text } = step;
      if (isMark(step)) {
        this.#bytes = this.#size + OVERHEAD + byteLength(text);
        this.#count++;
      }
      this.steps.set(name, known);
      if (!this.#offsets.has(name)) this.#offsets.set(name, this.#offsets.size);
      if (known.state === "pending") this.pending.add(name);
    }
  }

  /** Gives an order to the settled steps of a record, unless the cluster's is known. */
  number(steps: readonly NewStep[]): void {
    for (const { name } of steps) {
      const step = this.recorded(name);
      if (step.state !== "pending" && step.state !== "withdrawn") step.order ??= ++this.lastOrder;
    }
  }

  /** Takes a settled step that was read from the cluster. */
  settle(step: WireStep): void {
    const own = this.steps.get(step.name);
    this.lastOrder = step.order ?? this.lastOrder + 1;
    if (!this.pending.delete(step.name)) {
      if (own) own.order ??= this.lastOrder;
      return;
    }
    this.steps.set(step.name, { ...step, order: this.lastOrder });
    // A child's result is referenced where it doesn't fit.
    if (step.kind === "signal" && this.#bytes !== undefined) this.#bytes += sizeOf(step) - sizeOf({ ...step, value: null });
    for (const name of own?.race ? this.pending : []) {
      const rival = this.recorded(name);
      if (rival.race !== own?.race) continue;
      this.pending.delete(name);
      this.steps.set(name, { ...rival, state: "withdrawn" });
    }
  }

  /** Uses up a name. Returns its step, if that is recorded. */
  take(name: string, kind: string): RecordedStep | undefined {
    if (this.used.has(name)) throw final(invalid(`the step ${shown(name)} is used twice in one run; give each its own name`));
    const own = this.steps.get(name);
    const stored = storedStep(this.#job, name);
    // Python stores a result in the checkpoint if an error or a mark has taken its name.
    const step = own?.kind === "value" && own.state !== "done" && stored?.state === "done" ? stored : (own ?? stored);
    if (step && step.kind !== kind) throw new Mismatch(otherKind(name, step.kind, kind));
    // A race or a `callAll` has no step under its own name.
    const reopened = step ? undefined : this.binding(name);
    if (reopened && reopened.kind !== kind) throw new Mismatch(otherKind(name, reopened.kind, kind));
    const member = !step && !reopened ? this.unasked(`${name}[0]`) : undefined;
    if (member?.race || member?.kind === "child") throw new Mismatch(otherKind(name, member.race ? "race" : "children", kind));
    this.used.add(name);
    this.asked.add(name);
    return step;
  }

  /** A step that the code must fit. A reopened call or race is one: another request would repeat its children. */
  binding(name: string): RecordedStep | undefined {
    const claimed = this.steps.has(name) ? undefined : this.claimed(name);
    const isRival = ({ kind, race }: WireStep) => kind === "child" && race === claimed?.race;
    return claimed?.kind === "child" || (claimed?.race && this.#job.steps?.some(isRival)) ? claimed : this.steps.get(name);
  }

  /** The same, unless this run has asked for it. */
  unasked(name: string): RecordedStep | undefined {
    return this.used.has(name) ? undefined : this.binding(name);
  }

  /** A wait for a signal that the job hasn't passed, and that no branch has asked for. */
  get unaskedWait(): string | undefined {
    const isOpen = ({ name, kind, state }: RecordedStep) =>
      kind === "signal" && state !== "withdrawn" && !this.used.has(name) && !this.progress.hasWaitedSince(name);
    this.#openWaits ??= [...this.steps.values()].filter(isOpen).map(({ name }) => name);
    return this.#openWaits.find((name) => !this.used.has(name) && !(this.lacksErrors && this.followedFailure(name)));
  }

  /** The handler gets the errors of these steps. */
  raise(names: readonly string[]): void {
    for (const name of names) if (this.steps.has(name) && !this.recorded(name).handled) this.raised.add(name);
  }

  /** Keeps room for a step without its value, so that it can at least be marked as unstored. `subject`: its signal or board. */
  reserve(name: string, subject = ""): void {
    const size = sizeOf({ name, signal: subject });
    const bytes = this.#size;
    if (this.#count >= MAX_STEPS || bytes + size > MAX_BYTES) {
      const limit = `a job has room for ${MAX_STEPS} steps and signals, and ${MAX_BYTES >> 20} MiB`;
      throw final(
        new JobboardError(
          "too_large",
          `the step ${shown(name)} was not started: ${limit}; go on in a child, or with continueWith`,
        ),
      );
    }
    this.#count++;
    this.#bytes = bytes + size;
  }

  /** Those of these marks that the job lacks, and has room for beside the reserved steps. */
  fitting(marks: readonly NewStep[]): NewStep[] {
    const chosen = new Map<string, NewStep>();
    let bytes = 0;
    for (const mark of marks) {
      const size = OVERHEAD + byteLength(mark.text);
      if (this.steps.has(mark.name) || this.#count + chosen.size >= MAX_STEPS || this.#size + bytes + size > MAX_BYTES) continue;
      chosen.set(mark.name, mark);
      bytes += size;
    }
    return [...chosen.values()];
  }

  /** The run has emitted a value outside steps. */
  reserveEmittedMark(bytes: number): void {
    if (this.#emittedMark === 0) this.#count++;
    this.#bytes = this.#size + OVERHEAD + bytes - this.#emittedMark;
    this.#emittedMark = OVERHEAD + bytes;
  }

  /** A record is about to be sent. Later values may need another mark. */
  beginRecord(): void {
    this.#emittedMark = 0;
  }

  /** Stacks must never fill a job. */
  get keepsStacks(): boolean {
    return this.#size < STACK_ROOM;
  }

  get #size(): number {
    this.#bytes ??= [...this.steps.values(), ...this.inbox].reduce((sum: number, each) => sum + sizeOf(each), 0);
    return this.#bytes;
  }

  /** A reserved step's value has been recorded. */
  grow(value: string): void {
    this.#bytes = (this.#bytes ?? 0) + byteLength(value);
  }

  /** A reserved step has failed without a record, and may be tried again under its name. */
  release(name: string): void {
    this.used.delete(name);
    this.#free(name);
  }

  /** The oldest signal in the inbox that has one of these names. A new wait gets none while it may yet hold the job. */
  takeSignal(names: readonly string[], isInDoubt: boolean): WireSignal | undefined {
    const index = this.inbox.findIndex((signal) => names.includes(signal.name));
    this.#isInboxStale ||= index >= 0 && (isInDoubt || this.unaskedWait !== undefined);
    const [signal] = index < 0 || this.#isInboxStale ? [] : this.inbox.splice(index, 1);
    if (signal) this.#free(signal.name);
    return signal;
  }

  #free(name: string): void {
    this.#count--;
    if (this.#bytes !== undefined) this.#bytes -= sizeOf({ name });
  }
}
