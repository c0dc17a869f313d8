import { randomUUID } from "node:crypto";
import { ConstantKeys } from "./constant-keys.js";
import { JobHandle } from "./handle.js";
import type { Link } from "./link.js";
import { inFormat7 } from "./net/formats.js";
import { Repeat } from "./net/operation.js";
import type { WireJob, WireOutcome, WirePostedJob } from "./net/wire.js";
import type { NewJob } from "./new-job.js";
import type { RepeatOptions } from "./options.js";
import { invalid } from "./values/error.js";
import { abortable } from "./values/waiting.js";
import { announce } from "./writes.js";

/** The outcome of a post that has succeeded. */
type Posted = { posted: [WirePostedJob, ...WirePostedJob[]] };

function repeatOf({ fields }: NewJob): Repeat {
  if (!fields.key || fields.on_conflict === "refuse") return Repeat.Recognised;
  return (fields.on_conflict ?? "same") === "same" ? Repeat.Keyed : Repeat.KeyedHarmful;
}

/** Like `postAll` for one job, at less cost. */
export function post<Result>(link: Link, job: NewJob<Result>, signal: AbortSignal | undefined): Promise<JobHandle<Result>> {
  if (job.check || job.hasConstantKey) return postAll(link, [job], { signal }).then(([handle]) => handle as JobHandle<Result>);
  announce("post");
  const board = link.boardOf(job);
  const uuid = randomUUID();
  const text = `{"action":"post",${link.boardMember(board)}"job":${job.encode(uuid, link.trace())}}`;
  return new Promise((done, reject) => {
    const resolve = (outcome: WireOutcome) => done(handleOf(link, board, (outcome as Posted).posted[0], uuid));
    link.exchange.submit(text, repeatOf(job), { resolve, reject }, signal);
  });
}

export async function postAll(
  link: Link,
  jobs: readonly NewJob[],
  { signal, idempotencyKey }: RepeatOptions,
): Promise<JobHandle[]> {
  const [board, other] = new Set(jobs.map((job) => link.boardOf(job)));
  if (board === undefined) return [];
  announce("post");
  if (other) throw invalid(`the jobs of one post must be on one board, not on ${board} and ${other}`);
  // Runs in different traces may use the same key.
  const trace = link.trace(idempotencyKey === undefined);
  if (jobs.some((job) => job.check)) await abortable(Promise.all(jobs.map((job) => job.check)), signal);
  const keys = jobs.some((job) => job.hasConstantKey) ? new ConstantKeys(link, board, signal) : undefined;
  // A single job that meets its key's holder has no effect, so it is enough to compare them afterwards.
  if (keys && jobs.length > 1) await keys.checkAll(jobs);
  // The caller's key must meet the same content in another call.
  const uuids = jobs.map(() => (idempotencyKey === undefined ? randomUUID() : undefined));
  const body = `[${jobs.map((job, index) => job.encode(uuids[index], trace)).join(",")}]`;
  let posted: WirePostedJob[];
  if (idempotencyKey === undefined) {
    const repeat = jobs.reduce((worst, job) => Math.max(worst, repeatOf(job)), Repeat.Recognised);
    const text = `{"action":"post",${link.boardMember(board)}"jobs":${body}}`;
    ({ posted } = (await link.exchange.perform(text, repeat, signal)) as Posted);
  } else posted = (await link.once<{ jobs: WireJob[] }>(`/v1/boards/${board}/jobs`, body, { signal, idempotencyKey })).jobs;
  if (keys) await keys.checkAnswers(jobs, posted, uuids);
  return posted.map((answer, index) => handleOf(link, board, answer, uuids[index]));
}

/** `members`: from `signalMembers`. */
export async function postWithSignal<Result>(
  link: Link,
  job: NewJob<Result>,
  members: string,
  options: RepeatOptions,
): Promise<JobHandle<Result>> {
  announce("post");
  const board = link.boardOf(job);
  // The caller's key must meet the same content in another call.
  const trace = options.idempotencyKey === undefined ? link.trace() : undefined;
  const body = `{"job":${job.encode(undefined, trace)},${members}}`;
  if (job.check) await abortable(job.check, options.signal);
  // Afterwards, the job with other details would already have the signal.
  if (job.hasConstantKey) await new ConstantKeys(link, board, options.signal).checkAll([job]);
  const posted = await inFormat7(link.once<WireJob>(`/v1/boards/${board}/post-with-signal`, body, options));
  return handleOf(link, board, posted, undefined);
}

function handleOf<Result>(link: Link, board: string, answer: WirePostedJob, uuid: string | undefined): JobHandle<Result> {
  // A job that our own earlier attempt has posted isn't a duplicate to the caller.
  const isDuplicate = answer.duplicate === true && answer.uuid !== uuid;
  if (answer.after_unknown_group && !isDuplicate) {
    link.log.warn(`no job is known in the group ${answer.parent_group}, so job ${answer.uuid} doesn't wait for it`);
  }
  if (answer.state === "TRASHED" && isDuplicate) {
    link.log.warn(`nothing was posted: job ${answer.uuid} has this uuid or key, and was cancelled or has failed`);
  }
  return new JobHandle(link, board, answer.uuid, isDuplicate);
}
