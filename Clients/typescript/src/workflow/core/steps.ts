// Steps on their way to the cluster.

import type { WireStep } from "../../net/wire.js";
import { members } from "../../values/json.js";
import { byteLength, cut } from "../../values/text.js";

/** The steps of one request, and the names that a job can wait for. */
export const MAX_AT_ONCE = 1000;
/** A request takes no further step beyond this, which is what proxies accept. */
export const MAX_BYTES = 1 << 20;

/** Whether a step is a library's own, and not the job's work. */
export const isInternal = (name: string): boolean => /^\$(version:|schema:|attempt:|retry#|refused outcome$|retry$)/.test(name);

export const MARK = "$retry#";
/** The libraries of 0.6.0 skip only these. */
export const RUN_MARK = `${MARK}parts:#`;
export const isMark = ({ name }: { name: string }): boolean => name.startsWith(MARK);

/** The part of a step's name that the names of its attempts and marks have. */
export const stem = (name: string): string => (name.length <= 66 ? name : cut(name, 200));

export type RecordedStep = Omit<WireStep, "started_on" | "ended_on"> & {
  /** When a wait that this run has recorded ends, by this machine's clock. */
  due?: number;
};

export interface NewStep {
  readonly name: string;
  /** The step as JSON. */
  readonly text: string;
  /** Set for a child. */
  readonly board?: string;
  /** What this run knows of it once it is recorded. */
  readonly known: RecordedStep;
  /** The steps whose errors the handler had got when it began this one. */
  handled?: readonly string[] | undefined;
}

/** The ending of a run that records `steps`, and suspends its job until all or any of `names` are settled. */
export interface Suspend {
  readonly action: "record";
  readonly steps: readonly NewStep[];
  readonly names: readonly string[];
  readonly needsAll: boolean;
}

/** The ending of a run whose job starts again. */
export interface Continue {
  readonly action: "continue";
  /** The details and the unread waits as JSON members, each after a comma. */
  readonly members: string;
}

/** The ending of a run that can't go on. The job is offered again later. */
export interface Hold {
  readonly action: "hold";
  readonly reason: string;
  /** The attempts that the cluster lacks. */
  readonly steps: readonly NewStep[];
}

const RESULTS: Record<string, RecordedStep["state"]> = { value: "done", error: "failed", unstored: "unstored" };

/** `members`: its other members as JSON, each after a comma. */
export function newStep(name: string, kind: string, members = ""): NewStep {
  const state = RESULTS[kind] ?? "pending";
  const known = { name, kind: (state === "pending" ? kind : "value") as RecordedStep["kind"], state, value: null };
  return { name, text: `{"name":${JSON.stringify(name)},"kind":"${kind}"${members}}`, known };
}

/** Splits steps into requests. Each race has its own, and keeps its turn, since the oldest wait takes a signal. */
export function batches(all: readonly NewStep[]): NewStep[][] {
  const marks = all.filter(isMark);
  const runs: NewStep[][] = [];
  for (const step of all.filter((each) => !isMark(each))) {
    if (runs.length === 0 || step.known.race !== runs.at(-1)?.[0]?.known.race) runs.push([]);
    runs.at(-1)?.push(step);
  }
  const requests = runs.flatMap((run) => (isRace(run) ? [run] : byBoardAndSize(run)));
  if (marks.length === 0) return requests;
  // Marks go with the first request, or before it. A restore from a child drops the fingerprints that follow it.
  const isOfCalls = ({ name }: NewStep) => name.startsWith(`${RUN_MARK}calls:`);
  const [first = [], ...others] = requests;
  const together = [...marks.filter((mark) => !isOfCalls(mark)), ...first, ...marks.filter(isOfCalls)];
  const fits = together.length <= MAX_AT_ONCE && together.reduce((sum, { text }) => sum + byteLength(text), 0) <= MAX_BYTES;
  return fits && !isRace(first) ? [together, ...others] : [...byBoardAndSize(marks), ...requests];
}

export const isRace = (steps: readonly NewStep[]): boolean => steps[0]?.known.race !== undefined;

/** The children come first, board by board. */
function byBoardAndSize(steps: readonly NewStep[]): NewStep[][] {
  const boards = [...new Set(steps.flatMap((step) => step.board ?? [])), undefined];
  let batch: NewStep[] = [];
  let size = 0;
  const all = [batch];
  for (const step of boards.flatMap((board) => steps.filter((each) => each.board === board))) {
    const bytes = byteLength(step.text);
    const isOfOtherBoard = step.board !== undefined && step.board !== batch[0]?.board;
    if (batch.length > 0 && (isOfOtherBoard || batch.length === MAX_AT_ONCE || size + bytes > MAX_BYTES)) {
      batch = [];
      size = 0;
      all.push(batch);
    }
    batch.push(step);
    size += bytes;
  }
  return all;
}

/** The members of a record for a job on `board`. */
export function recordMembers(steps: readonly NewStep[], board: string): string {
  const childBoard = steps.find((step) => step.board)?.board ?? board;
  const list = steps.length ? `,"steps":[${steps.map((step) => step.text).join(",")}]` : "";
  const handled = [...new Set([...new Set(steps.map((step) => step.handled ?? []))].flat())].slice(0, MAX_AT_ONCE);
  const marks = `${isRace(steps) ? ',"first":true' : ""}${handled.length > 0 ? members({ handled }) : ""}`;
  return `${list}${marks}${childBoard === board ? "" : `,"child_board":"${childBoard}"`}`;
}
