import { type Job, modelOf } from "../models.js";
import { checkedJob, type NewJob } from "../new-job.js";
import type { ChildOptions, Run, StepOptions, WaitOptions } from "../run.js";
import { Task } from "../task.js";
import type { Duration } from "../values/durations.js";
import { invalid, withFinalErrors } from "../values/error.js";
import { encode, parseJson, type Wire } from "../values/json.js";
import { checkedName, checkKeys, shown } from "../values/text.js";
import { handled } from "../values/waiting.js";
import { ownValue, withValue } from "./checkpoint.js";
import type { Execution } from "./execution.js";

const PROGRESS_BYTES = 1 << 10;

/** What a handler sees of its execution. None of its promises can become an unhandled rejection. */
export class Context implements Run {
  readonly #execution: Execution;
  #job: Job | undefined;
  #saved: { value: unknown } | undefined;
  #saving: Promise<unknown> | undefined;
  #unreported: string | undefined;
  #reporting: Promise<unknown> | undefined;

  constructor(execution: Execution) {
    this.#execution = execution;
  }

  get job(): Job {
    this.#job ??= modelOf<Job>(this.#execution.claimed);
    return this.#job;
  }

  get fence(): number {
    return this.#execution.claimed.fence;
  }

  get traceparent(): string | undefined {
    return this.#execution.claimed.traceparent ?? undefined;
  }

  get signal(): AbortSignal {
    return this.#execution.signal;
  }

  get checkpoint(): unknown {
    return this.#saved ? this.#saved.value : ownValue(this.#execution.claimed);
  }

  saveCheckpoint(given: unknown): Promise<void> {
    return this.#execution.busy(async () => {
      if (given === undefined || given === null) throw invalid("a checkpoint needs a value; to start over, save one such as {}");
      const value = parseJson(encode(given, "the checkpoint"));
      const save = () => this.#execution.write("extend", `,"checkpoint":${withValue(this.#execution.claimed, value)}`);
      // One after the other, so that the last one stays.
      this.#saving = this.#saving ? this.#saving.then(save, save) : save();
      await this.#saving;
      this.#saved = { value };
    });
  }

  progress(value: unknown): Promise<void> {
    return this.#execution.busy(async () => {
      const isQueued = this.#unreported !== undefined;
      const report = () => {
        const text = this.#unreported;
        this.#unreported = undefined;
        return this.#execution.write("extend", `,"progress":${text}`);
      };
      this.#unreported = encode(value, "the progress", PROGRESS_BYTES);
      // One at a time, and then only the latest, since a loop may not await them.
      if (!isQueued) this.#reporting = this.#reporting ? this.#reporting.then(report, report) : report();
      await this.#reporting;
    });
  }

  followUp(job: NewJob): void {
    withFinalErrors(() => this.#execution.followUp(checkedJob(job)));
  }

  parents(): Promise<Job[]> {
    return this.#execution.busy(async () => {
      const jobs: Job[] = [];
      let cursor: string | null = null;
      do {
        const page: Wire = await this.#execution.read("parents", { cursor, limit: 1000 });
        jobs.push(...modelOf<Job[]>(page.jobs));
        cursor = page.cursor;
      } while (cursor !== null);
      return jobs;
    });
  }

  step(name: string, work: () => unknown, options: StepOptions = {}): Promise<Wire> {
    return handled(this.#execution.workflow.step(name, work, options));
  }

  sleep(name: string, time: Duration | Date): Promise<void> {
    return handled(this.#execution.workflow.sleep(name, time));
  }

  waitFor(name: string, options: WaitOptions = {}): Promise<Wire> {
    return handled(this.#execution.workflow.waitFor(name, options));
  }

  call(name: string, what: Wire, third?: Wire, fourth?: Wire): Promise<Wire> {
    const plan = () => {
      const { detach, ...options } = (what instanceof Task ? fourth : third) ?? {};
      if (!(what instanceof Task)) checkKeys(third ?? {}, ["detach"]);
      return { names: [name], jobs: [what instanceof Task ? what.job(third, options) : checkedJob(what)], detach };
    };
    return handled(this.#execution.workflow.call(plan).then(([result]) => result));
  }

  callAll(name: string, jobs: readonly NewJob[], options: ChildOptions = {}): Promise<Wire> {
    const plan = () => {
      checkKeys(options, ["detach"]);
      checkedName(name, "a step's name");
      if (!Array.isArray(jobs)) throw invalid(`callAll takes an array of jobs; got ${shown(jobs)}`);
      return { names: jobs.map((_, index) => `${name}[${index}]`), jobs: Array.from(jobs, checkedJob), detach: options.detach };
    };
    return handled(this.#execution.workflow.call(plan));
  }
}
