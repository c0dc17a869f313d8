import type { TaskOptions } from "./options.js";
import type { Handler } from "./run.js";
import type { StandardSchema } from "./schema.js";
import { toMilliseconds } from "./values/durations.js";
import { invalid } from "./values/error.js";
import { checkKeys, shown } from "./values/text.js";

/** What a worker needs to know of a task. */
export interface Rules extends Pick<TaskOptions, "schemaOutput" | "waitForNewerWorker"> {
  readonly handler: Handler<unknown, unknown> | undefined;
  readonly schema: StandardSchema | undefined;
  readonly board: string | undefined;
  readonly timeout: number | undefined;
  readonly retryIf: TaskOptions["retryIf"];
  /** The delay after a failure that had this many before it. Undefined leaves it to the board. */
  delay(failures: number): number | undefined;
}

function delays(backoff: TaskOptions["backoff"]): Rules["delay"] {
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

export function rulesOf(options: TaskOptions & { schema?: StandardSchema }, handler: Rules["handler"]): Rules {
  const { schema, retryIf, schemaOutput, waitForNewerWorker } = options;
  const timeout = options.timeout === undefined ? undefined : toMilliseconds(options.timeout, "timeout");
  if (timeout === 0) throw invalid("timeout must be above 0; omit it for no limit");
  if (schema !== undefined && typeof schema?.["~standard"]?.validate !== "function") {
    throw invalid(`schema must be a Standard Schema; got ${shown(schema)}`);
  }
  if (schemaOutput !== undefined && schemaOutput !== "fresh" && schemaOutput !== "stored")
    throw invalid(`schemaOutput must be "fresh" or "stored"; got ${shown(schemaOutput)}`);
  if (waitForNewerWorker !== undefined && typeof waitForNewerWorker !== "boolean")
    throw invalid(`waitForNewerWorker must be true or false; got ${shown(waitForNewerWorker)}`);
  for (const [what, given] of Object.entries({ "the handler": handler, retryIf })) {
    if (given !== undefined && typeof given !== "function") throw invalid(`${what} must be a function; got ${shown(given)}`);
  }
  return {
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
