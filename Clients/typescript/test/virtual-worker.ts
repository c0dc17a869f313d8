// Drives a worker's core in virtual time, without an app or a node.

import assert from "node:assert/strict";
import { type ErrorCode, JobboardError } from "jobboard";
import { type Action, type ClaimRequest, type CoreSettings, Work } from "#internal/worker/core/actions.js";
import { WorkerCore } from "#internal/worker/core/core.js";
import type { Ending } from "#internal/worker/endings.js";

export const refusal = (code: ErrorCode, details = {}) => new JobboardError(code, code, { details });
export const work = (uuid: string) => new Work({ uuid, name: "task", board: "board", failures: 0 });
export const DONE: Ending = { action: "consume", members: "" };

function endingText(ending: Ending): string {
  if (ending.action !== "abandon") return ending.action;
  const { unstarted, failure, delay_ms: delay } = ending;
  return ["abandon", unstarted && "unstarted", failure && "failure", delay].filter(Boolean).join(" ");
}

export class VirtualWorker {
  now = 0;
  readonly core: WorkerCore;
  readonly logged: string[] = [];
  /** All that it has sent. */
  readonly claims: ClaimRequest[] = [];
  #lines: string[] = [];

  /** It has a session, and has sent its first claim. */
  constructor(settings: Partial<CoreSettings> = {}) {
    this.core = new WorkerCore({ concurrency: 1, grace: 30_000, tasks: new Set(["task"]), ...settings }, 0);
    assert.deepEqual(this.pass(0), ["connect"]);
    this.tell((core, now) => core.connected(now));
  }

  get claim(): ClaimRequest {
    return this.claims.at(-1) as ClaimRequest;
  }

  /** Returns the actions of the event and of the tick that follows it. */
  tell(event: (core: WorkerCore, now: number) => Action[]): string[] {
    this.#note(event(this.core, this.now));
    return this.pass(0);
  }

  /** Answers the latest claim. */
  give(...works: Work[]): string[] {
    return this.tell((core, now) => core.claimed(this.claim, works, now));
  }

  /** Returns the actions of the ticks within this time. */
  pass(time: number): string[] {
    const end = this.now + time;
    while (this.core.nextTick <= end) {
      this.now = this.core.nextTick;
      this.#note(this.core.tick(this.now));
    }
    this.now = end;
    return this.#lines.splice(0);
  }

  #note(actions: Action[]): void {
    for (const action of actions) {
      if (action.kind === "log") this.logged.push(action.message);
      else if (action.kind === "claim") {
        const { count, names, wait, recovers } = action.claim;
        this.claims.push(action.claim);
        const words = [`claim ${count}`, names && `of ${names}`, wait !== undefined && `wait ${wait}`, recovers && "recovering"];
        this.#lines.push(words.filter(Boolean).join(" "));
      } else if (action.kind === "report") this.#lines.push(`${endingText(action.ending)} ${action.work.job.uuid}`);
      else if (action.kind === "startBatch") this.#lines.push(`batch of ${action.works.length}`);
      else this.#lines.push("work" in action ? `${action.kind} ${action.work.job.uuid}` : action.kind);
    }
  }
}
