import type { TaskOptions } from "./options.js";
import type { Handler } from "./run.js";
import type { StandardSchema } from "./schema.js";
import { toMilliseconds } from "./values/durations.js";
import { invalid } from "./values/error.js";
import { checkKeys, shown } from "./values/text.js";

/** What a worker needs to know of a task. */
export interface Rules extends Pick<TaskOptions, "schemaOutput" | "waitForNewerWorker"> {
  readonly strict: boolean;
  readonly handler: Handler<unknown, unknown> | undefined;
  readonly schema: StandardSchema | undefined;
  readonly board: string | undefined;
  readonly timeout: number | undefined;
  readonly retryIf: TaskOptions["retryIf"];
  /** The delay after a failure that had this many before it. Undefined leaves it to the board. */
  delay(failures: number): number | undefined;
}

export function delays(backoff: TaskOptions["backoff"]): Rules["delay"] {
  if (typeof backoff !== "object") {
    const fixed = backoff === undefined ? undefined : toMilliseconds(backoff, "backoff");
    return () => fixed;
  }
  checkKeys(backoff, ["first", "longest"]);
  const first = toMilliseconds(backoff.first, "backoff.first");
  const longest = toMilliseconds(backoff.longest, "backoff.longest");
  if (longest < first) throw invalid("backoff.longest must be at least backoff.first");
  return (failures) => Math.round(Math.min(first * 2 ** Math.min(failures, 64), longest) * (1 - Math.random() / 4));
}

export function timeLimit(given: TaskOptions["timeout"]): number | undefined {
  const timeout = given === undefined ? undefined : toMilliseconds(given, "timeout");
  if (timeout === 0) throw invalid("timeout must be above 0; omit it for no limit");
  return timeout;
}

export function rulesOf(
  options: TaskOptions & { schema?: StandardSchema },
  handler: Rules["handler"],
  isAppStrict = false,
): Rules {
  const { schema, retryIf, schemaOutput, waitForNewerWorker, strict = isAppStrict } = options;
  const timeout = timeLimit(options.timeout);
  if (schema !== undefined && typeof schema?.["~standard"]?.validate !== "function") {
    throw invalid(`schema must be a Standard Schema; got ${shown(schema)}`);
  }
  if (schemaOutput !== undefined && schemaOutput !== "fresh" && schemaOutput !== "stored")
    throw invalid(`schemaOutput must be "fresh" or "stored"; got ${shown(schemaOutput)}`);
  for (const [what, given] of Object.entries({ waitForNewerWorker, strict })) {
    if (given !== undefined && typeof given !== "boolean") throw invalid(`${what} must be true or false; got ${shown(given)}`);
  }
  for (const [what, given] of Object.entries({ "the handler": handler, retryIf })) {
    if (given !== undefined && typeof given !== "function") throw invalid(`${what} must be a function; got ${shown(given)}`);
  }
  return {
    strict,
    handler,
    schema,
    board: options.board,
    timeout,
    retryIf,
    schemaOutput,
    waitForNewerWorker,
    delay: delays(options.backoff),
  };
}
