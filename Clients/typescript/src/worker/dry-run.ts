// Checks a deployment. A job is replayed as by a worker that is stopping, so no step's function runs, and nothing is written.

import type { CheckOptions, Finding } from "../check.js";
import type { Link } from "../link.js";
import type { Job } from "../models.js";
import type { WireJob } from "../net/wire.js";
import type { Rules } from "../rules.js";
import { isObject } from "../values/envelope.js";
import { final, hasCode, invalid } from "../values/error.js";
import { parseJson } from "../values/json.js";
import { checkKeys, messageOf, shown } from "../values/text.js";
import { abortable, ignore } from "../values/waiting.js";
import { type ClaimedJob, hasSteps } from "../workflow/core/claimed-job.js";
import { stepsBehind } from "../workflow/core/step-errors.js";
import { isInternal } from "../workflow/core/steps.js";
import type { Write } from "../writes.js";
import type { Ending } from "./endings.js";
import { Execution } from "./execution.js";
import type { Observer } from "./observer.js";
import type { ServedApp } from "./settings.js";

/** For the code between two steps of a task that has no timeout. */
const TIMEOUT = 60_000;

class DryRun extends Execution {
  /** Whether the job is on the cluster. */
  isLive = false;
  onUnreadable: (error: unknown) => void = ignore;
  /** What the handler's writes throw. */
  readonly refusal = final(invalid("a handler can't write while its job is being checked"));

  override get isStopping(): boolean {
    return true;
  }

  override async write(): Promise<void> {}

  override async read<Answer>(route: string, query: Record<string, unknown>): Promise<Answer> {
    // The replay ends where the record did when the job was read.
    if ("settled_after" in query) return { steps: [], cursor: null } as Answer;
    try {
      if (!this.isLive) throw invalid("a listing has neither its parents nor its children's large results");
      return await this.link.send({
        method: "GET",
        path: `/v1/boards/${this.claimed.board}/jobs/${this.claimed.uuid}/${route}`,
        query,
      });
    } catch (error) {
      this.onUnreadable(error);
      throw error;
    }
  }

  protected override checkWrite(write: Write): void {
    super.checkWrite(write);
    throw this.refusal;
  }
}

/** A settled step before a replayed result doesn't count: it may be inside that step, where no replay asks for it. */
function firstUnreached({ steps }: WireJob, asked: ReadonlySet<string> | undefined): string | undefined {
  let first: string | undefined;
  let isBeforeResult = false;
  for (const step of [...(steps ?? [])].reverse()) {
    const name = step.attempt_of ?? step.name;
    if (step.late || step.state === "reopened" || step.state === "withdrawn" || isInternal(name)) continue;
    if (asked?.has(name)) isBeforeResult ||= step.kind === "value";
    else if (step.state === "pending" || !isBeforeResult) first = name;
  }
  return first;
}

/** Describes the handler's error if it has come before the end of the job's record. */
function earlyFailure(job: WireJob, asked: ReadonlySet<string> | undefined, error: unknown): string | undefined {
  // The old code gets a recorded error too, which may keep other branches from their steps.
  const behind = new Set(stepsBehind(error));
  if (job.steps?.some((step) => behind.has(step.name) && !step.handled)) return undefined;
  const name = firstUnreached(job, asked);
  return name && `it fails before the step ${shown(name)}: ${messageOf(error)}`;
}

/** Why a worker would hold or break the job, if it would. */
function reasonToHold(job: WireJob, rules: Rules, link: Link, isLive: boolean): Promise<string | undefined> {
  return new Promise((resolve) => {
    const giveUp = (error: unknown) => {
      resolve(`it can't be checked: ${messageOf(error)}`);
      run.cancelTimers();
      run.suspend();
    };
    const observer: Observer = {
      failures: 0,
      claimedAt: Infinity,
      markLast: async () => {},
      emit: ignore,
      progressed: ignore,
      recordLate: async () => false,
      lacksRoom: ignore,
      lose: ignore,
      holdsUpCompensation: ignore,
      timedOut: (_, reason) => giveUp(reason),
      finished: (ending: Ending, journal, thrown) => {
        if (ending.action === "hold") resolve(ending.reason);
        // The code after the write has not been compared with the record.
        else if (thrown === run.refusal) giveUp(thrown);
        else if (ending.action === "trash" || (ending.action === "abandon" && ending.failure))
          resolve(earlyFailure(job, journal?.used, thrown));
        else resolve(undefined);
      },
    };
    const around = { link, exchange: link.exchange, middleware: [], stepMiddleware: [], skipped: {}, isStopping: true };
    const claimed = { ...job, fence: job.fence ?? 0, called_by: null } as ClaimedJob;
    // A batch's handler asks for no steps, so it needn't run.
    const handler = rules.batch ? ignore : rules.handler;
    const run = new DryRun(around, claimed, { ...rules, handler, timeout: rules.timeout ?? TIMEOUT }, observer);
    Object.assign(run, { isLive, onUnreadable: giveUp });
    run.start();
  });
}

function listed(given: NonNullable<CheckOptions["jobs"]>): WireJob[] {
  const parse = (text: string) => (text.startsWith("[") ? parseJson(text) : text.split("\n").filter(Boolean).map(parseJson));
  const jobs = typeof given === "string" ? parse(given.trim()) : given;
  if (!Array.isArray(jobs)) throw invalid(`jobs must be an array or its JSON; got ${shown(jobs)}`);
  for (const job of jobs) {
    if (!isObject(job) || typeof job.uuid !== "string") throw invalid(`${shown(job)} is not a job`);
    if (job.omitted_steps || job.omittedSteps) throw invalid(`job ${job.uuid} lacks its steps; list it with --with-steps`);
    if ("createdOn" in job) throw invalid("jobs must be spelled as jobboard list prints them, not as App.jobs gives them");
  }
  return jobs;
}

async function* onBoards(app: ServedApp, { boards, signal }: CheckOptions): AsyncIterable<WireJob> {
  const { link, tasks } = app;
  for (const board of new Set((boards ?? [...tasks.values()].map((task) => task.board)).map((name) => link.board(name)))) {
    const path = `/v1/boards/${board}/jobs`;
    for await (const job of link.list<Job>(path, "jobs", {}, signal)) {
      if (!(job.omittedSteps || job.checkpoint) || !tasks.has(job.name)) continue;
      try {
        yield await link.send<WireJob>({ method: "GET", path: `${path}/${job.uuid}`, signal });
      } catch (error) {
        if (!hasCode(error, "not_found")) throw error;
      }
    }
  }
}

export async function check(app: ServedApp, options: CheckOptions): Promise<Finding[]> {
  const { jobs, boards, signal } = checkKeys(options, ["boards", "jobs", "signal"]);
  if (app.tasks.size === 0) throw invalid("the app has no task with a handler; define or import the tasks before check()");
  if (boards !== undefined && (jobs !== undefined || !Array.isArray(boards))) throw invalid("pass an array of boards, or jobs");
  const findings: Finding[] = [];
  for await (const job of jobs === undefined ? onBoards(app, options) : listed(jobs)) {
    const rules = app.tasks.get(job.name ?? "");
    if (!rules || !(job.steps?.length || hasSteps(job)) || job.state === "COMPLETE" || job.state === "TRASHED") continue;
    const reason = await abortable(reasonToHold(job, rules, app.link, jobs === undefined), signal);
    if (reason !== undefined) findings.push({ uuid: job.uuid, name: job.name as string, reason });
  }
  return findings;
}
