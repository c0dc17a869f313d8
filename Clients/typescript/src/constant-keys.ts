// A task's constant key must not give a post the job of other details. The cluster doesn't compare them.

import { isDeepStrictEqual } from "node:util";
import type { Link } from "./link.js";
import { Repeat } from "./net/operation.js";
import type { WirePostedJob } from "./net/wire.js";
import { isEmpty, KEY_ADVICE, type NewJob } from "./new-job.js";
import { type ErrorCode, hasCode, JobboardError, type Outcome } from "./values/error.js";
import { members, parseJson } from "./values/json.js";

/** With these, a post returns its key's holder, and is refused if there is none. Unlike a list, it needs no role `read`. */
const LOOK_UP = { on_conflict: "same", key_until: "1970-01-02T00:00:00Z" };

const undefinedFor =
  (...codes: ErrorCode[]) =>
  (error: unknown) =>
    hasCode(error, ...codes) ? undefined : Promise.reject(error);

function refusal({ name, fields: { key } }: NewJob, holder: string, outcome: Outcome): JobboardError {
  const message = `all jobs of ${name} have the same key, and ${holder} holds it for other details; ${KEY_ADVICE}`;
  return new JobboardError("duplicate", message, { outcome, details: { key } });
}

export function isSameDetails(details: unknown, job: NewJob): boolean {
  if (!isEmpty(job.details)) return isDeepStrictEqual(details, parseJson(job.details));
  return typeof (details ?? null) === "object" && Object.keys(details ?? {}).length === 0;
}

export class ConstantKeys {
  constructor(
    readonly link: Link,
    readonly board: string,
    readonly signal: AbortSignal | undefined,
  ) {}

  /** Refuses jobs that are about to be posted together, if one would be merged. */
  async checkAll(jobs: readonly NewJob[]): Promise<void> {
    const firsts = new Map<unknown, NewJob>();
    const checked = new Set<unknown>();
    for (const job of jobs) {
      const { key } = job.fields;
      const first = firsts.get(key) ?? job;
      firsts.set(key, first);
      if (!job.hasConstantKey) continue;
      if (!isSameDetails(parseJson(first.details), job)) throw refusal(job, "an earlier one", "not_applied");
      if (checked.has(key)) continue;
      checked.add(key);
      const holder = await this.#post(JSON.stringify({ name: job.name, key, ...LOOK_UP })).catch(
        undefinedFor("invalid_argument"),
      );
      if (holder) await this.#check(job, holder, "not_applied");
    }
  }

  /** `uuids`: those that the post has made up. Of several jobs, one is refused only if its key has just changed hands. */
  async checkAnswers(jobs: readonly NewJob[], posted: WirePostedJob[], uuids: (string | undefined)[]): Promise<void> {
    const known = new Set<string>();
    for (const [index, job] of jobs.entries()) {
      const answer = posted[index] as WirePostedJob;
      const isMerged = answer.duplicate && answer.uuid !== uuids[index] && !known.has(answer.uuid);
      if (job.hasConstantKey && isMerged) await this.#check(job, answer, jobs.length > 1 ? "unknown" : "not_applied");
      if (job.hasConstantKey) known.add(answer.uuid);
    }
  }

  async #check(job: NewJob, holder: WirePostedJob, outcome: Outcome): Promise<void> {
    const { link, board, signal } = this;
    const { uuid } = holder;
    // A complete job has them only on disk. If they can't be read, they count as empty, as those of most such tasks are.
    const isAtHand = !(holder.state === "COMPLETE" || holder.partial || holder.gone);
    if (isAtHand && isSameDetails(holder.details, job)) return;
    const read = () => link.send<WirePostedJob>({ method: "GET", path: `/v1/boards/${board}/jobs/${uuid}/stored`, signal });
    const details = holder.details ?? (await read().catch(undefinedFor("forbidden", "not_found")))?.details;
    if (isSameDetails(details, job)) return;
    // Under its uuid, the cluster accepts only what it was posted with. That needs no role `read`, and outlasts `continueWith`.
    // The node looks in its archive only for a uuid that is the job's last member.
    const again = `${job.encode(undefined, undefined).slice(0, -1)}${members({ on_conflict: "refuse", uuid })}}`;
    if (job.fields.uuid || !(await this.#post(again).catch(undefinedFor("duplicate"))))
      throw refusal(job, `job ${uuid}`, outcome);
  }

  async #post(job: string): Promise<WirePostedJob | undefined> {
    const text = `{"action":"post",${this.link.boardMember(this.board)}"job":${job}}`;
    return (await this.link.exchange.perform(text, Repeat.Recognised, this.signal)).posted?.[0];
  }
}
