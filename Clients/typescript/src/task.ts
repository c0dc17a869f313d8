import { ASK_OPTIONS, ask } from "./asking.js";
import type { JobHandle } from "./handle.js";
import { Settings } from "./job-settings.js";
import { type Link, signalMembers } from "./link.js";
import { NewJob } from "./new-job.js";
import type { AppOptions, AskOptions, CallOptions, Definition, JobOptions, RepeatOptions } from "./options.js";
import { post, postWithSignal } from "./posting.js";
import type { StandardSchema } from "./schema.js";
import { shareClass } from "./values/copies.js";
import { invalid, withFinalErrors } from "./values/error.js";
import { checkedName, shown } from "./values/text.js";

const DEFAULTS = { max_failures: 20, max_failures_is_default: true };

/** The options of a task that aren't sent with its jobs. */
const WORKER_OPTIONS = ["schema", "timeout", "backoff", "retryIf", "schemaOutput", "strict", "atMostOnce", "batch", "batchWait"];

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

  /** @internal */
  constructor(app: Home, name: string, options: Definition) {
    this.name = checkedName(name, "a task's name");
    const { key } = options;
    const isComputed = typeof key === "function";
    const fixed = isComputed ? { ...options, key: undefined } : (options as JobOptions);
    this.#settings = new Settings(name, fixed, WORKER_OPTIONS, DEFAULTS);
    this.#keyOf = isComputed ? key : undefined;
    this.#schema = options.schema;
    this.#app = app;
  }

  /**
   * Posts a job. If its `uuid` or `key` is taken, the handle is the existing job's and has `duplicate` set. Concurrent posts and
   * signals share requests.
   */
  post(details: Details, options?: JobOptions & CallOptions): Promise<JobHandle<Result>> {
    try {
      return post(this.#app.link, this.#job(details, options, ["signal"]), options?.signal);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /**
   * Sends a signal to the job that holds the `key`, or else posts the job with it, atomically. If that job completes without
   * taking the signal, the post starts a successor, which takes over the key and the unread signals. A wait that has lost a
   * `Promise.race` takes a signal for good unless the handler returns first, so race with `Run.first` or a `timeout`.
   *
   * The job can't have `uuid`, `after`, `afterGroup`, `keyUntil`, `keyFor`, an `onConflict` other than `same`, or over 256 KiB of
   * details.
   */
  async postWithSignal(
    name: string,
    value: unknown,
    details: Details,
    options: JobOptions & RepeatOptions = {},
  ): Promise<JobHandle<Result>> {
    const job = this.#job(details, options, ["idempotencyKey", "signal"]);
    return await postWithSignal(this.#app.link, job, signalMembers(name, value), options);
  }

  /** Like `postWithSignal`, and then waits for the answer as `JobHandle.ask` does, also from a successor. */
  async postAndAsk<Answer = unknown>(
    name: string,
    value: unknown,
    details: Details,
    options: JobOptions & AskOptions = {},
  ): Promise<Answer> {
    const { link } = this.#app;
    const job = this.#job(details, options, ASK_OPTIONS);
    const send = (id: string) => postWithSignal(link, job, signalMembers(name, value, id), options);
    return await ask(link, link.boardOf(job), name, options, send);
  }

  /** Makes a job without posting it: for `postAll`, a schedule, a follow-up or a child. */
  job(details: Details, options?: JobOptions): NewJob<Result> {
    return withFinalErrors(() => this.#job(details, options, []));
  }

  #job(details: Details, options: JobOptions | undefined, others: string[]): NewJob<Result> {
    const settings = options === undefined ? this.#settings : new Settings(this.name, options, others, this.#settings.fields);
    const hasOwnKey = options?.key !== undefined;
    const job = this.#make(this.#keyOf && !hasOwnKey ? this.#withKey(settings, details) : settings, details);
    const isConstant = this.#settings.fields.key && !hasOwnKey;
    if (isConstant && !job.fields.on_conflict) job.hasConstantKey = true;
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
