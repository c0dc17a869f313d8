// Steps on their way to the cluster.

import { byteLength } from "../values/text.js";

/** The steps of one request, and the names that a job can wait for. */
export const MAX_AT_ONCE = 1000;
/** A request takes no further step beyond this, which is what proxies accept. */
const MAX_BYTES = 1 << 20;

export interface NewStep {
  readonly name: string;
  /** The step as JSON. */
  readonly text: string;
  /** Set for a child. */
  readonly board?: string;
}

/** `members`: its other members as JSON, each after a comma. */
export function newStep(name: string, kind: string, members = ""): NewStep {
  return { name, text: `{"name":${JSON.stringify(name)},"kind":"${kind}"${members}}` };
}

/** Splits steps into requests, of which there is at least one. The children come first, board by board. */
export function batches(steps: readonly NewStep[]): NewStep[][] {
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
  const childBoard = steps[0]?.board ?? board;
  const list = steps.length ? `,"steps":[${steps.map((step) => step.text).join(",")}]` : "";
  return childBoard === board ? list : `${list},"child_board":"${childBoard}"`;
}
