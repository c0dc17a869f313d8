import type { Definition, TaskConfig } from "./options.js";
import type { Handler } from "./run.js";
import type { StandardSchema } from "./schema.js";
import { type Duration, toMilliseconds } from "./values/durations.js";
import { invalid } from "./values/error.js";
import { checkKeys, shown, wholeNumber } from "./values/text.js";
import { handled } from "./values/waiting.js";

const LONGEST_DELAY = 300_000;
const MAX_BATCH = 1000;
const BATCH_WAIT = 1000;

export interface FailureLog {
  logFailure(message: string, error: unknown): void;
}

export interface BatchRules {
  readonly size: number;
  readonly wait: number;
}

/** What a worker needs to know of a task. */
export interface Rules extends Pick<TaskConfig, "schemaOutput" | "atMostOnce"> {
  readonly handler: Handler<unknown, unknown> | undefined;
  /** If this is set, the handler is a `BatchHandler`. */
  readonly batch?: BatchRules | undefined;
  readonly schema: StandardSchema | undefined;
  readonly board: string | undefined;
  readonly timeout: number | undefined;
  readonly retryIf: TaskConfig["retryIf"];
  /** The delay after a failure that had this many before it. Undefined leaves it to the board. */
  delay(failures: number, error: unknown, log: FailureLog | undefined): number | undefined;
}

/** Without a backoff, or if its function fails, `usual` applies. */
export function delays(backoff: TaskConfig["backoff"], usual: Rules["delay"] = () => undefined): Rules["delay"] {
  if (backoff === undefined) return usual;
  if (typeof backoff === "function") {
    return (failures, error, log) => {
      try {
        const delay: unknown = backoff(failures + 1, error);
        // Its rejection would end the process.
        if (delay instanceof Promise) handled(delay);
        return toMilliseconds(delay as Duration, "its result");
      } catch (another) {
        log?.logFailure("gets the default backoff, since its own has failed", another);
        return usual(failures, error, log);
      }
    };
  }
  if (typeof backoff !== "object" || Array.isArray(backoff)) {
    const list = Array.from(Array.isArray(backoff) ? backoff : [backoff], (each) => toMilliseconds(each, "backoff"));
    if (list.length === 0) throw invalid("a list for backoff needs at least one duration");
    return (failures) => list[Math.min(failures, list.length - 1)];
  }
  const range = checkKeys(backoff as Extract<typeof backoff, { first: Duration }>, ["first", "longest"]);
  const first = toMilliseconds(range.first, "backoff.first");
  const longest = toMilliseconds(range.longest ?? Math.max(first, LONGEST_DELAY), "backoff.longest");
  if (longest < first) throw invalid("backoff.longest must be at least backoff.first");
  return (failures) => Math.round(Math.min(first * 2 ** Math.min(failures, 64), longest) * (1 - Math.random() / 4));
}

export function timeLimit(given: TaskConfig["timeout"]): number | undefined {
  const timeout = given === undefined ? undefined : toMilliseconds(given, "timeout");
  if (timeout === 0) throw invalid("timeout must be above 0; omit it for no limit");
  return timeout;
}

/** An app or task can't choose other rules for its workflows. */
export function checkRules({ strict = true }: { strict?: unknown }): void {
  if (strict !== true)
    throw invalid(`strict can't be ${shown(strict)}, since a step whose error isn't recorded may run twice; remove the option`);
}

function batchRules(options: Definition, hasHandler: boolean): BatchRules | undefined {
  const { batch, batchWait, atMostOnce, maxFailures, maxLostClaims, schemaOutput } = options;
  if (batch === undefined) {
    if (batchWait !== undefined) throw invalid("batchWait has no effect without batch");
    return undefined;
  }
  const size = wholeNumber(batch, "batch", 2, MAX_BATCH);
  if (!hasHandler) throw invalid("batch has no effect without the handler; set it in the worker's program");
  const once = atMostOnce ? "atMostOnce" : maxFailures === 1 ? "maxFailures: 1" : maxLostClaims === 1 && "maxLostClaims: 1";
  if (once) throw invalid(`a task with batch can't have ${once}, since one bad job would take the others to the trash`);
  if (schemaOutput === "stored")
    throw invalid(`a task with batch can't have schemaOutput: "stored", since it has no checkpoints`);
  return { size, wait: toMilliseconds(batchWait ?? BATCH_WAIT, "batchWait") };
}

export function rulesOf(options: Definition, handler: Rules["handler"]): Rules {
  const { schema, retryIf, schemaOutput, atMostOnce } = options;
  checkRules(options);
  const timeout = timeLimit(options.timeout);
  if (schema !== undefined && typeof schema?.["~standard"]?.validate !== "function") {
    throw invalid(`schema must be a Standard Schema; got ${shown(schema)}`);
  }
  if (schemaOutput !== undefined && schemaOutput !== "fresh" && schemaOutput !== "stored")
    throw invalid(`schemaOutput must be "fresh" or "stored"; got ${shown(schemaOutput)}`);
  if (atMostOnce !== undefined && typeof atMostOnce !== "boolean")
    throw invalid(`atMostOnce must be true or false; got ${shown(atMostOnce)}`);
  for (const [what, given] of Object.entries({ "the handler": handler, retryIf })) {
    if (given !== undefined && typeof given !== "function") throw invalid(`${what} must be a function; got ${shown(given)}`);
  }
  if (atMostOnce && !handler) throw invalid("atMostOnce has no effect without the handler; set it in the worker's program");
  if (atMostOnce && (options.backoff !== undefined || retryIf))
    throw invalid(`a task with atMostOnce is never retried, so it can't have ${retryIf ? "retryIf" : "a backoff"}`);
  const batch = batchRules(options, handler !== undefined);
  const delay = delays(options.backoff);
  return { atMostOnce, handler, batch, schema, board: options.board, timeout, retryIf, schemaOutput, delay };
}
