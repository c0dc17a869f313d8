import type { Book, EventKind, JobState, LostRange, Priority, SearchProgress } from "./models.js";
import type { NewJob } from "./new-job.js";
import type { StandardSchema } from "./schema.js";
import type { Duration } from "./values/durations.js";

/** Takes the library's messages. `console`, pino and winston all fit. */
export interface Logger {
  /** Something is wrong but may pass, such as an outage or a lost claim. */
  warn(message: string): void;
  /** A job has failed. */
  error(message: string): void;
}

/** How an app reaches its cluster. Files and variables are first read when it makes a call. */
export interface AppOptions {
  /** The addresses of all nodes, as a list or with commas. Default: `JOBBOARD_URL`, or `127.0.0.1:7301`. */
  url?: string | readonly string[] | undefined;
  /** Where the app posts and reads. Default: `JOBBOARD_BOARD`, or `default`. */
  board?: string | undefined;
  /**
   * How long a call tries the nodes before it throws `unavailable`, not counting time in which the event loop is blocked.
   * Default: 10 s.
   */
  timeout?: Duration | undefined;
  /** The path of the cluster's CA file, or `""` for none. Default: `JOBBOARD_TLS_CA`. */
  tlsCa?: string | undefined;
  /** The path of a file with the token, or `""` for none. It is read again when it changes. Default: `JOBBOARD_TOKEN_FILE`. */
  tokenFile?: string | undefined;
  /** The token itself, instead of a file. */
  token?: string | undefined;
  /** Takes the library's messages. Default: standard error. */
  logger?: Logger | undefined;
  /** Has no effect. False is an error. */
  strict?: boolean | undefined;
  /**
   * Supplies the current W3C trace context whenever a job is posted. If it gives none, a handler's posts, follow-ups and
   * children inherit their job's trace, except for a post with an `idempotencyKey`.
   */
  traceparent?: (() => string | undefined) | undefined;
}

/** What every call takes. */
export interface CallOptions {
  /** Ends the call with the signal's reason. A write that has been sent may take effect all the same. */
  signal?: AbortSignal | undefined;
}

/** For calls that name a board. */
export interface BoardOptions extends CallOptions {
  /** The board that the call is about. Default: the app's. */
  board?: string | undefined;
}

/** For writes that a caller may want to repeat. The library's own retries need no key. */
export interface RepeatOptions extends CallOptions {
  /** A later call with the same key and content has no effect, and gets the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of `JobHandle.ask`. */
export interface AskOptions extends CallOptions {
  /** How long to wait for the answer. The request stays with the job afterwards. Default: forever. */
  timeout?: Duration | undefined;
  /** Names the request on its board. A later call with the same key and content sends nothing, and waits for the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of a job. `undefined` is the same as omitting one. */
export interface JobOptions {
  /** Where the job is posted. Default: the app's board. */
  board?: string | undefined;
  /** The job's id. Posting the same job with it again has no effect. Default: a random one. */
  uuid?: string | undefined;
  /** Jobs of a higher priority are claimed first. Default: `NORMAL`, or for a child its caller's. */
  priority?: Priority | undefined;
  /** How long after the post the job can first be claimed. */
  delay?: Duration | undefined;
  /** When the job can first be claimed; instead of `delay`. */
  notBefore?: Date | string | undefined;
  /** How long after the post an unfinished job goes to the trash. */
  expiresAfter?: Duration | undefined;
  /** How long a claim lasts unless it is extended. It has no effect on this library's workers, which use sessions. */
  lease?: Duration | undefined;
  /** A claim that lasts this long ends as a failure. Default: none. */
  maxRun?: Duration | undefined;
  /** The job is trashed after this many failures; `null` for no limit. Default: 20 for a task, otherwise no limit. */
  maxFailures?: number | null | undefined;
  /** The job is trashed after this many expired leases or sessions; 0 for no limit. Default: 16. */
  maxLostClaims?: number | undefined;
  /** Up to 8 labels, for filters. A child, follow-up or `onTrash` job also gets those of the job that it comes from. */
  tags?: readonly string[] | undefined;
  /** Prevents duplicates, since only one job can hold a key at a time. */
  key?: string | undefined;
  /** When the key becomes free. Default: `ended`. */
  keyUntil?: "claimed" | "ended" | Date | undefined;
  /** How long after the post the key becomes free; instead of `keyUntil`. */
  keyFor?: Duration | undefined;
  /**
   * What the post does if another job holds the key.
   * By default it returns that job, but refuses one of another name, and for a task's constant key one with other details.
   * `supersede` cancels that job in any state, and the new one starts when the old run and its `onTrash` job have ended.
   */
  onConflict?: "same" | "refuse" | "replace" | "extend_delay" | "supersede" | undefined;
  /** How long after the job's first post `replace` and `extend_delay` can delay it at most. */
  maxDelay?: Duration | undefined;
  /** A logbook that the job points to. */
  book?: Book | undefined;
  /** A W3C trace context; `null` keeps the job out of any trace. Default: the app's hook, then the trace of the calling run. */
  traceparent?: string | null | undefined;
  /** The group whose limits apply to the job. Default: none, or for a child on its caller's board the caller's. */
  group?: string | undefined;
  /** Whether a child, follow-up or `onTrash` job inherits a priority, tags and group as those options say. Default: true. */
  inherit?: boolean | undefined;
  /** Up to 64 jobs of the same board that must be complete first. */
  after?: readonly (string | { readonly uuid: string })[] | undefined;
  /** A group that must have no unclaimed or claimed jobs first. */
  afterGroup?: string | undefined;
  /** What happens to the job if one that it waits for is trashed. Default: `trash`. */
  afterFailed?: "trash" | "run" | "wait" | undefined;
  /**
   * A job that the cluster posts to the same board if this one is trashed. It can't have a key, or name another board. A task
   * gets the details that this job was posted with, whatever its type, and even after `continueWith`.
   */
  onTrash?: NewJob | { job(details: never): NewJob } | undefined;
}

/** The options of a task. Its job options are defaults for its posts; the worker applies the others to every job of its name. */
export interface TaskOptions extends JobOptions {
  /** As in `AppOptions`. */
  strict?: boolean | undefined;
  /** How long each step may take, and the code between two steps. Then `run.signal` is aborted. Default: no limit. */
  timeout?: Duration | undefined;
  /**
   * The handler starts at most once. If it fails, or its outcome is unknown, the job is trashed. It can't wait, call or
   * continue, and each step gets one attempt. Default: false.
   */
  atMostOnce?: boolean | undefined;
  /** The delay after a failure: fixed, or doubling from `first` to `longest`. `TaskConfig` has further forms. */
  backoff?: Duration | { first: Duration; longest: Duration } | undefined;
  /** Whether an error is worth a retry. If not, the job is trashed, or its step fails. Default: all are. */
  retryIf?: ((error: unknown) => boolean) | undefined;
  /**
   * What a later run gets from the schema. `fresh`: its own output. `stored`: the first run's whole output, even if the details
   * no longer fit. Storing takes one request, the output can't have instances of your own classes, and all who may read the job
   * can see it. Default: `fresh`.
   */
  schemaOutput?: "fresh" | "stored" | undefined;
}

/** What `App.task` takes: the `TaskOptions`, with every form of `backoff`. */
export interface TaskConfig extends Omit<TaskOptions, "backoff"> {
  /**
   * The delay after a failure: fixed; from a list, whose last repeats; doubling from `first` to `longest`, less up to 25 %; or
   * from a function of the failure's number, from 1, and its error. `longest` defaults to 5 minutes, or to `first` if that is
   * more. Default: the board's.
   */
  backoff?:
    | Duration
    | readonly Duration[]
    | { first: Duration; longest?: Duration | undefined }
    | ((failure: number, error: unknown) => Duration)
    | undefined;
  /** Only `BatchTaskOptions` can set it, since it changes what the handler gets. */
  batch?: undefined;
}

/** The options of a task whose `key` depends on each job's details. */
export interface KeyedTaskOptions<Details> extends Omit<TaskConfig, "key"> {
  /**
   * Gets the details as they are posted, before any schema, unless the post has its own key. If it gives `undefined`, `null` or
   * `""`, the job has no key.
   */
  key: (details: Details) => string | null | undefined;
}

/**
 * The options of a task whose handler takes a batch. `timeout` applies to the whole batch. `maxFailures` and `maxLostClaims`
 * can't be 1.
 */
export interface BatchTaskOptions<Details> extends Omit<TaskConfig, "batch" | "key" | "atMostOnce" | "schemaOutput"> {
  /**
   * The most jobs that the handler gets at once, from 2 to 1,000. Each failure or lost claim divides a job's largest batch by 8,
   * and such a batch doesn't wait to fill. A job's last attempt runs alone.
   */
  batch: number;
  /**
   * How long the first job waits for the batch to fill, but at most a quarter of its `maxRun`. A worker with `untilIdle` doesn't
   * wait. Default: 1 s.
   */
  batchWait?: Duration | undefined;
  /** The same for all jobs, or as in `KeyedTaskOptions`. */
  key?: string | ((details: Details) => string | null | undefined) | undefined;
}

/** The options of any task, whatever its details. */
export type Definition = Omit<TaskConfig, "batch" | "key"> &
  Partial<BatchTaskOptions<never>> & { schema?: StandardSchema | undefined };

/** The options of `App.work`. */
export interface WorkOptions {
  /** Stops the worker gracefully. */
  signal?: AbortSignal | undefined;
  /** How many jobs run at once, up to 1,000. A batch counts as one. Default: 8. */
  concurrency?: number | undefined;
  /** The boards to serve, or their weights. Default: those of the app's tasks. */
  boards?: readonly string[] | Readonly<Record<string, number>> | undefined;
  /** Take jobs from a board only while those before it in the list `boards` have none ready. Default: false. */
  inOrder?: boolean | undefined;
  /** The worker's name. Default: host name and process id, after any prefix that the token requires. */
  who?: string | undefined;
  /** How long its claims outlast its last heartbeat. Below 10 s, they may not survive a change of leader. Default: 30 s. */
  ttl?: Duration | undefined;
  /**
   * How long running jobs get to finish when it stops. The others return to the board without a failure.
   * Default: `JOBBOARD_WORK_DRAIN`, or 30 s.
   */
  grace?: Duration | undefined;
  /** Stop once no job has run or been ready for this long. */
  untilIdle?: Duration | undefined;
}

/** Which jobs `App.jobs` lists. All conditions must hold. */
export interface JobQuery extends BoardOptions {
  /** Conditions such as `name^=re failures>=3`. `details.order.id=4711` and `details~TEXT` search the details, page by page. */
  filter?: string | undefined;
  /** Only jobs in these states. Default: `UNCLAIMED` and `CLAIMED`. */
  state?: JobState | readonly JobState[] | undefined;
  /** Only jobs of this name. */
  name?: string | undefined;
  /** Only jobs with this tag. */
  tag?: string | undefined;
  /** Only jobs with this key. */
  key?: string | undefined;
  /** Which jobs come first. Default: by priority, and then the oldest first. */
  order?: "priority" | "newest" | undefined;
  /** List the complete jobs in the archive instead, the last consumed first. */
  stored?: boolean | undefined;
  /** With `stored`: gets the lost parts of the archive that the list skips. Default: log a warning. */
  onLost?: ((ranges: LostRange[]) => void) | undefined;
  /** Called for each page of a search of details, even an empty one. Default: log a warning if details can't be read. */
  onProgress?: ((progress: SearchProgress) => void) | undefined;
}

/** Which events `App.watch` gives. */
export interface WatchOptions extends BoardOptions {
  /** The cursor of the last event seen, or `"0"` for the oldest that is kept. Default: when the loop begins. */
  from?: string | undefined;
  /** Only these kinds. */
  kinds?: readonly EventKind[] | undefined;
  /** Conditions such as `name^=re failure~timeout`, `group=tenant:7` or `tag=urgent`. */
  filter?: string | undefined;
  /** Only the events of the job with this id. */
  job?: string | undefined;
}

/** When a schedule posts its job. It needs `cron` or `every`. */
export interface ScheduleOptions extends CallOptions {
  /** Five fields, or six with seconds first. */
  cron?: string | undefined;
  /** The time zone of `cron`, such as `Europe/Berlin`. Default: UTC. */
  tz?: string | undefined;
  /** Run at each multiple of this interval since 1970. */
  every?: Duration | undefined;
  /** What to do if an earlier job has not ended. Default: `allow`. */
  overlap?: "allow" | "skip" | "queue_one" | undefined;
  /** What to do about runs that are over a minute late. Default: `once`. */
  catchUp?: "once" | "none" | "all" | undefined;
  /** Delay each job by up to this long. */
  jitter?: Duration | undefined;
}
