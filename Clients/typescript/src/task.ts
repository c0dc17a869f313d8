import type { App } from "./app.js";
import type { JobHandle } from "./handle.js";
import { NewJob, Settings } from "./new-job.js";
import type { CallOptions, JobOptions, StandardSchema, TaskOptions } from "./options.js";
import type { Handler } from "./run.js";
import { toMilliseconds } from "./values/durations.js";
import { invalid, withFinalErrors } from "./values/error.js";
import { checkedName, checkKeys, shown } from "./values/text.js";

/** The cluster refuses a `maxRun` of over 100 years. */
const LONGEST_RUN = 3e12;

/** @internal What a worker needs to know of a task. */
export interface Rules {
  readonly handler: Handler<unknown, unknown> | undefined;
  readonly schema: StandardSchema<unknown, unknown> | undefined;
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
  const [first, longest] = [toMilliseconds(backoff.first, "backoff.first"), toMilliseconds(backoff.longest, "backoff.longest")];
  if (longest < first) throw invalid("backoff.longest must be at least backoff.first");
  return (failures) => Math.round(Math.min(first * 2 ** Math.min(failures, 64), longest) * (1 - Math.random() / 4));
}

/** A kind of job: its name, the types of its details and result, and the defaults for its posts. `App.task` makes one. */
export class Task<Details = unknown, Result = unknown> {
  /** The name of its jobs. */
  readonly name: string;
  /** @internal */
  readonly rules: Rules;
  /** @internal */
  readonly settings: Settings;
  readonly #app: App;

  /** @internal */
  constructor(app: App, name: string, options: TaskOptions & Partial<Pick<Rules, "schema">>, handler: Rules["handler"]) {
    const { schema, retryIf } = options;
    const timeout = options.timeout === undefined ? undefined : toMilliseconds(options.timeout, "timeout");
    if (timeout === 0) throw invalid("timeout must be above 0; omit it for no limit");
    if (schema !== undefined && typeof schema?.["~standard"]?.validate !== "function") {
      throw invalid(`schema must be a Standard Schema; got ${shown(schema)}`);
    }
    for (const [what, given] of Object.entries({ "the handler": handler, retryIf })) {
      if (given !== undefined && typeof given !== "function") throw invalid(`${what} must be a function; got ${shown(given)}`);
    }
    // The worker's limit comes first. The cluster's ends the claim of a handler that blocks forever.
    const defaults = { max_failures: 20, max_run_ms: timeout && Math.min(Math.round(1.05 * timeout) + 15_000, LONGEST_RUN) };
    this.name = checkedName(name, "a task's name");
    this.settings = new Settings(name, options, ["schema", "timeout", "backoff", "retryIf"], defaults);
    this.rules = { handler, schema, timeout, retryIf, delay: delays(options.backoff) };
    this.#app = app;
  }

  /** Posts a job. If its `uuid` or `key` is taken, the handle is the existing job's and has `duplicate` set. */
  post(details: Details, options?: JobOptions & CallOptions): Promise<JobHandle<Result>> {
    try {
      return this.#app.link.post(this.#job(details, options, ["signal"]), options?.signal);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /** Makes a job without posting it: for `postAll`, a schedule, a follow-up or a child. */
  job(details: Details, options?: JobOptions): NewJob<Result> {
    return withFinalErrors(() => this.#job(details, options, []));
  }

  #job(details: Details, options: JobOptions | undefined, others: string[]): NewJob<Result> {
    const settings = options === undefined ? this.settings : new Settings(this.name, options, others, this.settings.fields);
    return new NewJob(settings, details, this.#app.options.board, this.rules.schema);
  }
}
