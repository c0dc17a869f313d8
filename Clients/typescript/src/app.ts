import { ASK_OPTIONS, askJob } from "./asking.js";
import type { CheckOptions, Finding } from "./check.js";
import { JobHandle } from "./handle.js";
import { Settings } from "./job-settings.js";
import { Link, signalMembers } from "./link.js";
import type {
  CountQuery,
  GroupOptions,
  GroupPauseOptions,
  GroupPolicy,
  PauseOptions,
  PolicyOptions,
  ResumeOptions,
} from "./management.js";
import { deletionBody, groupBody, groupPauseBody, pauseBody, resumeBody } from "./management.js";
import { modelOf } from "./model-of.js";
import type { BoardEvent, Job, Schedule, Stored } from "./models.js";
import { WAIT_SLICE } from "./net/cluster.js";
import { inFormat7 } from "./net/formats.js";
import type { Answers, WireSchedule } from "./net/wire.js";
import { checkedJob, NewJob } from "./new-job.js";
import type {
  AppOptions,
  AskOptions,
  BatchTaskOptions,
  BoardOptions,
  CallOptions,
  Definition,
  JobOptions,
  JobQuery,
  KeyedTaskOptions,
  RepeatOptions,
  ScheduleOptions,
  TaskConfig,
  WatchOptions,
  WorkOptions,
} from "./options.js";
import { post, postAll } from "./posting.js";
import { checkRules, type Rules, rulesOf } from "./rules.js";
import type { BatchHandler, BatchMiddleware, BatchOutcomes, BatchResult, Handler, Middleware, StepMiddleware } from "./run.js";
import type { StandardSchema } from "./schema.js";
import { Task } from "./task.js";
import { shareClass } from "./values/copies.js";
import { toMilliseconds } from "./values/durations.js";
import { invalid, withFinalErrors } from "./values/error.js";
import { members } from "./values/json.js";
import { checkedName, checkKeys, shown, uuidText } from "./values/text.js";
import { abortable } from "./values/waiting.js";
import { check } from "./worker/dry-run.js";
import { Worker } from "./worker/worker.js";

/** A handle for each of some jobs, in order. */
export type HandlesOf<Jobs extends readonly NewJob[]> = {
  -readonly [Index in keyof Jobs]: Jobs[Index] extends NewJob<infer Result> ? JobHandle<Result> : never;
};

function checkedMiddleware<Given>(middleware: Given): Given {
  if (typeof middleware === "function") return middleware;
  throw invalid(`middleware must be a function; got ${shown(middleware)}`);
}

/** A program's tasks, and its connection to the cluster. It connects at its first call, and keeps no process alive. */
export class App {
  /** @internal */
  readonly options: AppOptions;
  /** @internal The tasks that have a handler. */
  readonly tasks = new Map<string, Rules>();
  /** @internal */
  readonly middleware: Middleware[] = [];
  /** @internal */
  readonly stepMiddleware: StepMiddleware[] = [];
  /** @internal */
  readonly batchMiddleware: BatchMiddleware[] = [];
  #link: Link | undefined;

  /** Makes an app without tasks. Its files and the environment are first read at its first call. */
  constructor(options: AppOptions = {}) {
    checkKeys(options, ["url", "board", "timeout", "tlsCa", "tokenFile", "token", "logger", "traceparent", "strict"]);
    checkRules(options);
    // Not enumerable, so that logging an app doesn't show its token.
    this.options = { ...options };
    Object.defineProperty(this, "options", { enumerable: false });
  }

  /** @internal */
  get link(): Link {
    this.#link ??= new Link(this.options);
    return this.#link;
  }

  /** @internal For tests. Undefined restores the app's own. */
  redirect(link: Link | undefined): void {
    this.#link = link;
  }

  /** Defines a task whose details a schema checks, both at the post and in the worker. The handler gets the schema's output. */
  task<Input, Output, Result>(
    name: string,
    options: TaskConfig & { schema: StandardSchema<Input, Output> },
    handler: Handler<Output, Result, Input>,
  ): Task<Input, Stored<Awaited<Result>>>;
  /** Defines a task with options. Its details have the type of the handler's parameter, and are not checked at run time. */
  task<Details = void, Result = unknown>(
    name: string,
    options: TaskConfig & { schema?: undefined },
    handler: Handler<Details, Result, Details>,
  ): Task<Details, Stored<Awaited<Result>>>;
  /** Defines a task without options. */
  task<Details = void, Result = unknown>(
    name: string,
    handler: Handler<Details, Result, Details>,
  ): Task<Details, Stored<Awaited<Result>>>;
  /** Defines a task with a schema, whose key depends on each job's details. */
  task<Input, Output, Result>(
    name: string,
    options: KeyedTaskOptions<Input> & { schema: StandardSchema<Input, Output> },
    handler: Handler<Output, Result, Input>,
  ): Task<Input, Stored<Awaited<Result>>>;
  /** Defines a task whose key depends on each job's details. */
  task<Details = void, Result = unknown>(
    name: string,
    options: KeyedTaskOptions<Details> & { schema?: undefined },
    handler: Handler<Details, Result, Details>,
  ): Task<Details, Stored<Awaited<Result>>>;
  /** Defines a task whose handler takes a batch of a schema's outputs. A job whose details don't fit is left out. */
  task<Input, Output, Outcomes extends BatchOutcomes>(
    name: string,
    options: BatchTaskOptions<Input> & { schema: StandardSchema<Input, Output> },
    handler: BatchHandler<Output, Outcomes>,
  ): Task<Input, BatchResult<Awaited<Outcomes>>>;
  /** Defines a task whose handler takes a batch. Its jobs are posted one by one, and each has its own result. */
  task<Details, Outcomes extends BatchOutcomes = BatchOutcomes>(
    name: string,
    options: BatchTaskOptions<Details> & { schema?: undefined },
    handler: BatchHandler<Details, Outcomes>,
  ): Task<Details, BatchResult<Awaited<Outcomes>>>;
  /** Declares a task with a key function that another program runs. */
  task<Details = unknown, Result = unknown>(
    name: string,
    options: KeyedTaskOptions<Details> & { schema?: StandardSchema<Details, unknown> },
  ): Task<Details, Result>;
  /** Declares a task that another program runs, so that this one can post and call it. */
  task<Details = unknown, Result = unknown>(
    name: string,
    options?: TaskConfig & { schema?: StandardSchema<Details, unknown> },
  ): Task<Details, Result>;
  task(name: string, second: Definition | Rules["handler"] = {}, third?: unknown): Task<never> {
    if (typeof second === "function" && third !== undefined) throw invalid("a task's options come before its handler");
    const [options, handler]: [Definition, unknown] = typeof second === "function" ? [{}, second] : [second, third];
    const rules = rulesOf(options, handler as Rules["handler"]);
    const task = new Task(this, name, options);
    if (handler && this.tasks.has(name)) throw invalid(`the task ${shown(name)} is defined twice`);
    if (handler) this.tasks.set(name, rules);
    return task;
  }

  /** Adds middleware around every run, except in batches. The first is the outermost. */
  use(middleware: Middleware): this {
    this.middleware.push(checkedMiddleware(middleware));
    return this;
  }

  /** Adds middleware around every attempt of a step. The first is the outermost. */
  useForSteps(middleware: StepMiddleware): this {
    this.stepMiddleware.push(checkedMiddleware(middleware));
    return this;
  }

  /** Adds middleware around every batch. The first is the outermost. */
  useForBatches(middleware: BatchMiddleware): this {
    this.batchMiddleware.push(checkedMiddleware(middleware));
    return this;
  }

  /**
   * Runs the app's tasks until `signal` is aborted. Rejects if the worker can't go on, as when its token is refused.
   *
   * Heartbeats also come from another thread, so a handler may block the event loop for longer than the `ttl`. One that blocks
   * forever keeps all the worker's claims until their `maxRun`. The thread needs no file of its own, ignores `--require` and
   * `--import`, and stays for the process's next worker.
   */
  async work(options: WorkOptions = {}): Promise<void> {
    await new Worker(this, options).run();
  }

  /**
   * Replays the unfinished jobs of its tasks, and returns those that this code would hold, or for which it throws
   * before the end of their recorded steps. It needs only the role `read`.
   * No step's function runs and the library writes nothing, but the code between steps does run.
   */
  async check(options: CheckOptions = {}): Promise<Finding[]> {
    return await check(this, options);
  }

  /** Makes the job that `post` would post. */
  job(name: string, details?: unknown, options: JobOptions = {}): NewJob {
    return withFinalErrors(() => this.#job(name, details, options));
  }

  /** Posts a job of any name, with only these options. A task's defaults and schema apply only to `Task.post`. */
  async post(name: string, details?: unknown, options: JobOptions & CallOptions = {}): Promise<JobHandle> {
    return await post(this.link, this.#job(name, details, options, ["signal"]), options.signal);
  }

  /** Posts up to 4,096 jobs of one board: all or none. To make one wait for another, give that one a `uuid`. */
  async postAll<Jobs extends readonly NewJob[] | []>(jobs: Jobs, options: RepeatOptions = {}): Promise<HandlesOf<Jobs>> {
    checkKeys(options, ["idempotencyKey", "signal"]);
    if (!Array.isArray(jobs)) throw invalid(`postAll takes an array of jobs; got ${shown(jobs)}`);
    return (await postAll(this.link, Array.from(jobs, checkedJob), options)) as HandlesOf<Jobs>;
  }

  /** A handle for the job with this id. It makes no request. */
  handle<Result = unknown>(uuid: string, options: Pick<BoardOptions, "board"> = {}): JobHandle<Result> {
    checkKeys(options, ["board"]);
    return new JobHandle(this.link, this.link.board(options.board), uuidText(uuid));
  }

  /** Like `JobHandle.signal`, for the job that holds a key. Throws `not_found` if none does. */
  async signalByKey(key: string, name: string, value?: unknown, options: BoardOptions & RepeatOptions = {}): Promise<void> {
    checkKeys(options, ["board", "idempotencyKey", "signal"]);
    await this.link.signal(this.link.board(options.board), { key }, signalMembers(name, value), options);
  }

  /** Like `JobHandle.ask`, for the job that holds a key. Throws `not_found` if none does. */
  async askByKey<Answer = unknown>(
    key: string,
    name: string,
    value?: unknown,
    options: BoardOptions & AskOptions = {},
  ): Promise<Answer> {
    checkKeys(options, ["board", ...ASK_OPTIONS]);
    return await askJob(this.link, this.link.board(options.board), { key }, name, value, options);
  }

  /** Lists a board's jobs. */
  async *jobs(query: JobQuery = {}): AsyncIterable<Job> {
    checkKeys(query, ["filter", "state", "name", "tag", "key", "order", "stored", "onLost", "onProgress", "board", "signal"]);
    const { board, signal, onLost, onProgress, ...conditions } = query;
    if (onProgress !== undefined && typeof onProgress !== "function")
      throw invalid(`onProgress must be a function; got ${shown(onProgress)}`);
    yield* this.link.list<Job>(`${this.#path(board)}/jobs`, "jobs", conditions, signal, { onLost, onProgress });
  }

  /** Counts a board's jobs. `COMPLETE` covers all that were ever consumed. With a `filter`, it reads those that are kept. */
  async count(query: CountQuery = {}): Promise<number> {
    const { state, filter, board, signal } = checkKeys(query, ["state", "filter", "onProgress", "board", "signal"]);
    let total = 0;
    if (filter) {
      for await (const _job of this.jobs(query)) total++;
      return total;
    }
    const path = `${this.#path(board)}/count`;
    // The route takes only one state.
    for (const each of new Set([state].flat())) {
      total += (await this.link.send<Answers["countJobs"]>({ method: "GET", path, query: { state: each }, signal })).count;
    }
    return total;
  }

  /** Pauses claims or posts, on a board or for the jobs of one name. Running jobs go on. */
  async pause(options: PauseOptions = {}): Promise<void> {
    await this.#manage("pause", pauseBody(options), options);
  }

  /** Ends a pause. */
  async resume(options: ResumeOptions = {}): Promise<void> {
    await this.#manage("resume", resumeBody(options), options);
  }

  /** Lets no job of one group be claimed. Posts and running jobs go on. It replaces an earlier pause of the group. */
  async pauseGroup(group: string, options: GroupPauseOptions = {}): Promise<void> {
    await inFormat7(this.#manage("groups/pause", groupPauseBody(group, options), options));
  }

  /** Ends a group's pause. */
  async resumeGroup(group: string, options: BoardOptions = {}): Promise<void> {
    await inFormat7(this.#manage("groups/resume", JSON.stringify({ group }), checkKeys(options, ["board", "signal"])));
  }

  /** Limits each group that matches, or all of them `together`. `pattern` is a group's name, or a prefix followed by `*`. */
  async setGroup(pattern: string, options: GroupOptions): Promise<void> {
    await this.#manage("groups/set", groupBody(pattern, options), options);
  }

  /** Reads all limits that are set for a board's groups. */
  async groupPolicies(options: BoardOptions = {}): Promise<GroupPolicy[]> {
    const { board, signal } = checkKeys(options, ["board", "signal"]);
    const path = `${this.#path(board)}/groups`;
    // A page of groups has all policies unless they are many. Older clusters have no other route.
    const page = await this.link.send<Answers["listGroups"]>({ method: "GET", path, query: { limit: 1 }, signal });
    const readAll = () => this.link.send<Pick<typeof page, "policies">>({ method: "GET", path: `${path}/policies`, signal });
    return modelOf((page.policy_count > page.policies.length ? await readAll() : page).policies);
  }

  /** Deletes the limits that were set with this pattern. The jobs stay. Throws `not_found` if there are none. */
  async deleteGroup(pattern: string, options: PolicyOptions = {}): Promise<void> {
    await this.#manage("groups/delete", deletionBody(pattern, options), options);
  }

  /** Gives a board's events in order, each once, whichever node answers. Throws `compacted` if it falls too far behind. */
  async *watch(options: WatchOptions = {}): AsyncIterable<BoardEvent> {
    checkKeys(options, ["from", "kinds", "filter", "job", "board", "signal"]);
    const { board, signal, ...query } = options;
    const path = `${this.#path(board)}/events`;
    for (;;) {
      // Get a cursor before waiting, so that a retry misses nothing.
      const wait = query.from === undefined ? 0 : WAIT_SLICE;
      const page: Answers["watchEvents"] = await this.link.send({
        method: "GET",
        path,
        query: { ...query, limit: 1000 },
        wait,
        signal,
      });
      for (const { job: _sameAsUuid, ...event } of page.events) {
        signal?.throwIfAborted();
        yield modelOf<BoardEvent>(event);
      }
      query.from = page.cursor;
    }
  }

  /** Creates or replaces a schedule on the job's board. Setting the same one again changes nothing. */
  async setSchedule(name: string, job: NewJob, options: ScheduleOptions): Promise<Schedule> {
    checkKeys(options, ["cron", "tz", "every", "overlap", "catchUp", "jitter", "signal"]);
    const { cron, tz, every, overlap, catchUp, jitter, signal } = options;
    const fields = members({
      cron,
      tz,
      overlap,
      catch_up: catchUp,
      every_ms: every === undefined ? undefined : toMilliseconds(every, "every"),
      jitter_ms: jitter === undefined ? undefined : toMilliseconds(jitter, "jitter"),
    });
    const path = this.#schedulePath(name, checkedJob(job).fields.board ?? job.home);
    if (job.check) await abortable(job.check, signal);
    return modelOf(await this.link.once(`${path}/set`, `{"job":${job.encode(undefined, undefined)}${fields}}`, { signal }));
  }

  /** Reads a schedule. Throws `not_found` if there is none. */
  async getSchedule(name: string, options: BoardOptions = {}): Promise<Schedule> {
    const { board, signal } = checkKeys(options, ["board", "signal"]);
    return modelOf(await this.link.send<WireSchedule>({ method: "GET", path: this.#schedulePath(name, board), signal }));
  }

  /** Lists a board's schedules. */
  async *schedules(options: BoardOptions = {}): AsyncIterable<Schedule> {
    const { board, signal } = checkKeys(options, ["board", "signal"]);
    yield* this.link.list<Schedule>(`${this.#path(board)}/schedules`, "schedules", {}, signal);
  }

  /** Deletes a schedule. The jobs that it has posted stay. Throws `not_found` if there is none. */
  async deleteSchedule(name: string, options: BoardOptions = {}): Promise<void> {
    const { board, signal } = checkKeys(options, ["board", "signal"]);
    await this.link.once(`${this.#schedulePath(name, board)}/delete`, "{}", { signal });
  }

  /** Frees idle connections, and what a busy app holds at the cluster. It is optional, and a later call connects again. */
  async close(): Promise<void> {
    await this.#link?.close();
  }

  #job(name: string, details: unknown, options: JobOptions, others: string[] = []): NewJob {
    return new NewJob(new Settings(checkedName(name, "a job's name"), options, others), details, this.options.board);
  }

  #manage(route: string, body: string, { board, signal }: BoardOptions): Promise<unknown> {
    return this.link.once(`${this.#path(board)}/${route}`, body, { signal });
  }

  #path(board: string | undefined): string {
    return `/v1/boards/${this.link.board(board)}`;
  }

  #schedulePath(name: string, board: string | undefined): string {
    // A URL would take these for folders.
    if (name === "." || name === "..") throw invalid(`a schedule can't be named ${shown(name)}`);
    return `${this.#path(board)}/schedules/${encodeURIComponent(checkedName(name, "a schedule's name"))}`;
  }
}

shareClass(App, "App");
