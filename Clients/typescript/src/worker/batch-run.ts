// One call of a batch's handler. Each job has an ordinary run, which checks its details and then awaits its part of the outcome.

import type { Job } from "../models.js";
import type { Rules } from "../rules.js";
import type { Batch, BatchHandler, BatchMiddleware, Run } from "../run.js";
import { invalid, isError } from "../values/error.js";
import { shown } from "../values/text.js";
import type { Assignment } from "./assignment.js";
import { sharedFailure } from "./endings.js";
import { throughMiddleware } from "./middleware.js";

interface Item {
  readonly assignment: Assignment;
  readonly details: unknown;
  readonly run: Run;
  resolve(outcome: unknown): void;
  reject(error: unknown): void;
}

/** Starts a job's run. Gives undefined if that ends before its handler, as when the details don't fit. */
function itemOf(assignment: Assignment, rules: Rules): Promise<Item | undefined> {
  return new Promise((give) => {
    const handler = async (details: unknown, run: Run) => {
      const outcome = await new Promise((resolve, reject) => give({ assignment, details, run, resolve, reject }));
      if (isError(outcome)) throw outcome;
      return outcome;
    };
    assignment.start({ ...rules, handler }, () => give(undefined));
  });
}

function batchOf(runs: readonly Run[]): Batch {
  let jobs: Job[] | undefined;
  return {
    get jobs() {
      jobs ??= runs.map((run) => run.job);
      return jobs;
    },
    // The runs of a batch are told to end together.
    signal: (runs[0] as Run).signal,
  };
}

async function outcomesOf(items: readonly Item[], rules: Rules, middleware: readonly BatchMiddleware[]): Promise<unknown[]> {
  const batch = batchOf(items.map(({ run }) => run));
  const handler = rules.handler as unknown as BatchHandler<unknown, unknown>;
  const details = items.map((item) => item.details);
  let isOver = false;
  const call = async () => {
    const outcomes = await handler(details, batch);
    if (outcomes === undefined || outcomes === null || (Array.isArray(outcomes) && outcomes.length === items.length))
      return outcomes;
    const got = Array.isArray(outcomes) ? `an array of ${outcomes.length}` : shown(outcomes);
    throw invalid(`the handler of a batch of ${items.length} must return nothing, or one outcome for each job; got ${got}`);
  };
  const leave = () => {
    isOver = true;
  };
  return ((await throughMiddleware(middleware, batch, () => (isOver ? undefined : call()), leave)) ?? []) as unknown[];
}

/** It never rejects. */
export async function runBatch(all: readonly Assignment[], rules: Rules, middleware: readonly BatchMiddleware[]): Promise<void> {
  const items: Item[] = [];
  for (const item of await Promise.all(all.map((assignment) => itemOf(assignment, rules)))) {
    if (item?.assignment.verdict) item.reject(invalid("the job's run has ended before its batch began"));
    else if (item) items.push(item);
  }
  if (items.length === 0) return;
  try {
    const outcomes = await outcomesOf(items, rules, middleware);
    for (const [index, item] of items.entries()) item.resolve(outcomes[index]);
  } catch (error) {
    const thrown = items.length > 1 ? sharedFailure(error) : error;
    for (const item of items) item.reject(thrown);
  }
}
