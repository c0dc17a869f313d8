import type { JobHandle } from "./handle.js";
import { Settings } from "./job-settings.js";
import type { Link } from "./link.js";
import { NewJob } from "./new-job.js";
import type { AppOptions, CallOptions, Definition, JobOptions } from "./options.js";
import { post } from "./posting.js";
import type { StandardSchema } from "./schema.js";
import { shareClass } from "./values/copies.js";
import { invalid, withFinalErrors } from "./values/error.js";
import { checkedName, shown } from "./values/text.js";

const DEFAULTS = { max_failures: 20, max_failures_is_default: true };

/** The options of a task that aren't sent with its jobs. */
const WORKER_OPTIONS = ["schema", "timeout", "backoff", "retryIf", "schemaOutput", "strict", "atMostOnce"];

/** Overrides a task's rules for keys, which the cluster refuses without a key. */
const NO_KEY: object = { keyUntil: null, keyFor: null, onConflict: null, maxDelay: null };

/** What a task needs of its app. */
interface Home {
  readonly link: Link;
  readonly options: AppOptions;
}

/** A kind of job: its name, the types of its details and result, and the defaults for its posts. `App.task` makes one. */
export class Task<Details = unknown, Result = unknown> {
  /** The name of its jobs. */
  readonly name: string;
  readonly #schema: StandardSchema | undefined;
  readonly #settings: Settings;
  readonly #app: Home;
  readonly #keyOf: ((details: never) => unknown) | undefined;
  readonly #constantKey: NewJob["constantKey"];

  /** @internal */
  constructor(app: Home, name: string, options: Definition) {
    this.name = checkedName(name, "a task's name");
    const { key } = options;
    const isComputed = typeof key === "function";
    const fixed = isComputed ? { ...options, key: undefined } : (options as JobOptions);
    this.#settings = new Settings(name, fixed, WORKER_OPTIONS, DEFAULTS);
    this.#keyOf = isComputed ? key : undefined;
    this.#constantKey = key && !isComputed ? { hasWarned: false } : undefined;
    this.#schema = options.schema;
    this.#app = app;
  }

  /** Posts a job. If its `uuid` or `key` is taken, the handle is the existing job's and has `duplicate` set. */
  post(details: Details, options?: JobOptions & CallOptions): Promise<JobHandle<Result>> {
    try {
      return post(this.#app.link, this.#job(details, options, ["signal"]), options?.signal);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /** Makes a job without posting it: for `postAll`, a schedule, a follow-up or a child. */
  job(details: Details, options?: JobOptions): NewJob<Result> {
    return withFinalErrors(() => this.#job(details, options, []));
  }

  #job(details: Details, options: JobOptions | undefined, others: string[]): NewJob<Result> {
    const settings = options === undefined ? this.#settings : new Settings(this.name, options, others, this.#settings.fields);
    const hasOwnKey = options?.key !== undefined;
    const job = this.#make(this.#keyOf && !hasOwnKey ? this.#withKey(settings, details) : settings, details);
    if (this.#constantKey && !hasOwnKey) job.constantKey = this.#constantKey;
    return job;
  }

  #make(settings: Settings, details: Details): NewJob<Result> {
    return new NewJob(settings, details, this.#app.options.board, this.#schema);
  }

  #withKey(settings: Settings, details: Details): Settings {
    try {
      const key = this.#keyOf?.(details as never) ?? "";
      if (typeof key !== "string") throw invalid(`the key function of ${this.name} must return a string; got ${shown(key)}`);
      return new Settings(this.name, key ? { key } : NO_KEY, [], settings.fields);
    } catch (error) {
      // If the details are invalid, that is the better error.
      this.#make(settings, details);
      throw error;
    }
  }
}

shareClass(Task, "Task");
