import type { Link } from "../link.js";
import type { WorkOptions } from "../options.js";
import type { Rules } from "../rules.js";
import type { BatchMiddleware, Middleware, StepMiddleware } from "../run.js";
import { toMilliseconds } from "../values/durations.js";
import { variable } from "../values/environment.js";
import { invalid } from "../values/error.js";
import { checkedName, checkKeys, shown, wholeNumber } from "../values/text.js";
import { MAX_CLAIMS } from "./core/actions.js";

const GRACE = 30_000;

/** What a worker needs of its app. */
export interface ServedApp {
  readonly link: Link;
  readonly tasks: ReadonlyMap<string, Rules>;
  readonly middleware: readonly Middleware[];
  readonly stepMiddleware: readonly StepMiddleware[];
  readonly batchMiddleware: readonly BatchMiddleware[];
}

/** A worker's options, checked and with their defaults. */
export interface WorkerSettings {
  readonly concurrency: number;
  readonly boards: readonly { board: string; weight: number | undefined }[];
  readonly inOrder: true | undefined;
  readonly who: string | undefined;
  readonly ttl: number;
  readonly grace: number;
  /** The environment has made it shorter than the default. */
  readonly isGraceCut: boolean;
  readonly untilIdle: number | undefined;
  readonly signal: AbortSignal | undefined;
}

function defaultGrace(): number {
  try {
    return toMilliseconds(variable("JOBBOARD_WORK_DRAIN") ?? GRACE);
  } catch {
    return GRACE;
  }
}

export function settingsOf(app: ServedApp, options: WorkOptions): WorkerSettings {
  checkKeys(options, ["signal", "concurrency", "boards", "inOrder", "who", "ttl", "grace", "untilIdle"]);
  const { signal, concurrency = 8, boards, inOrder = false, who, untilIdle } = options;
  if (app.tasks.size === 0) throw invalid("the app has no task with a handler; define or import the tasks before work()");
  if (boards !== undefined && typeof boards !== "object")
    throw invalid(`boards must be an array or an object; got ${shown(boards)}`);
  if (typeof inOrder !== "boolean") throw invalid(`inOrder must be true or false; got ${shown(inOrder)}`);
  if (inOrder && !Array.isArray(boards))
    throw invalid('inOrder needs a list without weights, such as boards: ["urgent", "bulk"]');
  const given = boards ?? [...app.tasks.values()].map((task) => task.board);
  const pairs: [string | undefined, number][] = Array.isArray(given) ? given.map((name) => [name, 1]) : Object.entries(given);
  const weights = new Map(pairs.map(([name, weight]) => [app.link.board(name), wholeNumber(weight, "a board's weight", 1, 1e6)]));
  if (weights.size === 0) throw invalid("a worker needs at least one board");
  const ttl = toMilliseconds(options.ttl ?? 30_000, "ttl");
  if (ttl < 1000 || ttl > 86_400_000) throw invalid(`ttl must be between 1 s and 24 h; got ${ttl} ms`);
  const grace = toMilliseconds(options.grace ?? defaultGrace(), "grace");
  return {
    concurrency: wholeNumber(concurrency, "concurrency", 1, MAX_CLAIMS),
    boards: [...weights].map(([board, weight]) => ({ board, weight: inOrder ? undefined : weight })),
    inOrder: inOrder || undefined,
    who: who === undefined ? undefined : checkedName(who, "who"),
    ttl,
    grace,
    isGraceCut: options.grace === undefined && grace < GRACE,
    untilIdle: untilIdle === undefined ? undefined : toMilliseconds(untilIdle, "untilIdle"),
    signal,
  };
}
