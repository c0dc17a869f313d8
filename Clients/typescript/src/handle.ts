import { ASK_OPTIONS, askJob } from "./asking.js";
import { type Link, signalMembers } from "./link.js";
import { LOG_TOPIC, type LogLine } from "./log.js";
import { type RestoreOptions, restoration } from "./management.js";
import { modelOf } from "./model-of.js";
import type { Job, Step } from "./models.js";
import type { WireJob } from "./net/wire.js";
import type { AskOptions, CallOptions, RepeatOptions } from "./options.js";
import { type FollowOptions, type JobOutput, outputOf } from "./output.js";
import { type Duration, toMilliseconds } from "./values/durations.js";
import { JobboardError, jobFailed } from "./values/error.js";
import { checkKeys } from "./values/text.js";
import { now } from "./values/time.js";

/** Stands for a job that has been posted. `App.handle` makes one from an id. */
export class JobHandle<Result = unknown> {
  /** The job's id. */
  readonly uuid: string;
  /** The job's board. */
  readonly board: string;
  /** The post has met an existing job with the same `uuid` or `key`, and this is that job. */
  readonly duplicate: boolean;
  readonly #link: Link;

  /** @internal */
  constructor(link: Link, board: string, uuid: string, duplicate = false) {
    this.uuid = uuid;
    this.board = board;
    this.duplicate = duplicate;
    this.#link = link;
  }

  /** What a step, result or signal stores of a handle. `App.handle` makes a handle of it again. */
  toJSON(): { uuid: string; board: string; duplicate: boolean } {
    return { uuid: this.uuid, board: this.board, duplicate: this.duplicate };
  }

  get #path(): string {
    return `/v1/boards/${this.board}/jobs/${this.uuid}`;
  }

  /** Reads the job. Throws `not_found` if it never existed or is no longer kept. */
  async get(options: CallOptions = {}): Promise<Job<Result>> {
    const { signal } = checkKeys(options, ["signal"]);
    return modelOf(await this.#link.send<WireJob>({ method: "GET", path: this.#path, signal }));
  }

  /** Waits for the job's result. Throws `job_failed` if it is trashed, cancelled or superseded, and `timeout` after `timeout`. */
  async result(options: CallOptions & { timeout?: Duration | undefined } = {}): Promise<Result> {
    checkKeys(options, ["timeout", "signal"]);
    const { timeout, signal } = options;
    const end = timeout === undefined ? Infinity : now() + toMilliseconds(timeout, "timeout");
    for (;;) {
      const job = await this.#link.results.read(this.board, this.uuid, end, signal);
      if (job.may_be_outdated) {
        this.#link.log.warn(`the result of ${job.name} ${job.uuid} may be outdated, since a later part of the archive is lost`);
      }
      if (job.state === "COMPLETE") return job.result as Result;
      if (job.state === "TRASHED") throw jobFailed(`${job.name} ${job.uuid}`, job.last_failure, { uuid: job.uuid });
      if (now() >= end) throw new JobboardError("timeout", `${job.name} ${job.uuid} ${whyUnfinished(job)}`);
    }
  }

  /** Moves the job to the trash, whether it is waiting or running. Throws `unclaimable` if it is complete. */
  async cancel(options: CallOptions = {}): Promise<void> {
    const { signal } = checkKeys(options, ["signal"]);
    await this.#link.once(`${this.#path}/cancel`, "{}", { signal });
  }

  /** Returns the job from the trash to its board. It logs the cluster's warnings. Throws `not_trashed` if it isn't there. */
  async restore(options: RestoreOptions = {}): Promise<void> {
    const { route, body } = restoration(options);
    await this.#manage(route, body, options.signal);
  }

  /** Deletes a trashed or complete job permanently. It logs the cluster's warnings. Throws `not_trashed` if it has not ended. */
  async purge(options: CallOptions = {}): Promise<void> {
    const { signal } = checkKeys(options, ["signal"]);
    await this.#manage("purge", "{}", signal);
  }

  /** Sends up to 64 KiB of JSON to the job's `waitFor`, now or later. Throws `unclaimable` if the job has ended. */
  async signal(name: string, value?: unknown, options: RepeatOptions = {}): Promise<void> {
    checkKeys(options, ["idempotencyKey", "signal"]);
    await this.#link.signal(this.board, { uuid: this.uuid }, signalMembers(name, value), options);
  }

  /**
   * Sends a signal to the job's `nextRequest`, and gives the handler's answer unchecked. Throws `request_refused`, `unanswered`,
   * or `timeout`. Their `details.idempotency_key` resumes the wait. A job that has ended already gives `unclaimable`.
   */
  async ask<Answer = unknown>(name: string, value?: unknown, options: AskOptions = {}): Promise<Answer> {
    return await askJob(this.#link, this.board, { uuid: this.uuid }, name, value, checkKeys(options, ASK_OPTIONS));
  }

  /**
   * What the job emits on a topic, or without one all its output with the log: in order, each once, whichever node answers. It
   * goes on through `continueWith`, and ends when the job does. Throws `not_found` if the job is unknown.
   */
  follow<Value = unknown>(topic?: string, options: FollowOptions = {}): JobOutput<Value> {
    return outputOf(this.#link, this.#path, topic, checkKeys(options, ["after", "signal"]), true);
  }

  /** The lines of the job's log so far. With `follow`, it goes on until the job ends. */
  logs(options: FollowOptions & { follow?: boolean | undefined } = {}): JobOutput<LogLine> {
    checkKeys(options, ["follow", "after", "signal"]);
    return outputOf(this.#link, this.#path, LOG_TOPIC, options, options.follow === true);
  }

  /** The job's steps in order, with the large results of its children. */
  steps(options: CallOptions = {}): AsyncIterable<Step> {
    const { signal } = checkKeys(options, ["signal"]);
    return this.#link.list(`${this.#path}/steps`, "steps", {}, signal);
  }

  /** The jobs that this one was posted after, or else the one that posted it. Throws `not_found` rather than leave one out. */
  parents(options: CallOptions = {}): AsyncIterable<Job> {
    const { signal } = checkKeys(options, ["signal"]);
    return this.#link.list(`${this.#path}/parents`, "jobs", {}, signal);
  }

  async #manage(route: string, body: string, signal: AbortSignal | undefined): Promise<void> {
    const { warnings } = await this.#link.once<WireJob>(`${this.#path}/${route}`, body, { signal });
    for (const warning of warnings ?? []) this.#link.log.warn(`job ${this.uuid}: ${warning}`);
  }
}

function whyUnfinished(job: WireJob): string {
  const step = job.suspended?.step;
  const failures = (job.failures ?? 0) + (job.step_failures ?? 0);
  if (step?.attempt_of) return `is waiting to try its step ${JSON.stringify(step.attempt_of)} again`;
  if (step) return `is still waiting for its step ${JSON.stringify(step.name)}`;
  if (failures) return `is not finished (failures: ${failures})`;
  if (job.not_before && Date.parse(job.not_before) > Date.now()) return `is delayed until ${job.not_before}`;
  if (job.after?.length || job.after_group) return "is still waiting for the jobs that it was posted after";
  if (job.state === "CLAIMED") return "is still running";
  return `is still unclaimed; does a worker with this task serve the board ${job.board}, and does no pause or limit stop it?`;
}
