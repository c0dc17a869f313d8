// Feeds the transcripts that all libraries share to the worker's core. Tests/Conformance/README.md describes them.

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { type ErrorCode, JobboardError, Reject, Retry } from "jobboard";
import type { Rules } from "#internal/rules.js";
import { type Action, type ClaimRequest, Work } from "#internal/worker/core/actions.js";
import { WorkerCore } from "#internal/worker/core/core.js";
import { abandon, consume, type Ending, endingFor } from "#internal/worker/endings.js";

type Options = Record<string, string | undefined>;
type Entry = { line: number; event: string; expected: string[] };

const folder = new URL("../../../../../../Tests/Conformance/transcripts/", import.meta.url);
const THROWN: Record<string, Error> = { error: new Error("boom"), reject: new Reject("boom"), retry: new Retry(3000) };
const RULES = { delay: () => undefined } as unknown as Rules;

function entriesOf(text: string): Entry[] {
  const entries: Entry[] = [];
  let [isOwn, wasOwn, start, times] = [true, false, 0, 0];
  for (const [index, line] of text.split("\n").entries()) {
    const [word = "", second] = line.split(" ");
    if (["if", "elif", "else"].includes(word)) {
      isOwn = !wasOwn && (word === "else" || second === "typescript:");
      wasOwn ||= isOwn;
    } else if (word === "end") [isOwn, wasOwn] = [true, false];
    else if (!isOwn || !line || word === "#") continue;
    else if (word === "repeat") [start, times] = [entries.length, Number(second)];
    else if (word === "done") entries.push(...new Array<Entry[]>(times).fill(entries.splice(start)).flat());
    else if (word === "") entries.at(-1)?.expected.push(line.trim());
    else entries.push({ line: index + 1, event: line, expected: [] });
  }
  return entries;
}

function errorOf(options: Options, key: string): JobboardError | undefined {
  const code = options[key] as ErrorCode | undefined;
  return code && new JobboardError(code, code, { details: { key: options.key, reason: options.reason } });
}

function described({ job }: Work, ending: Ending): string {
  if (ending.action !== "abandon") return `${ending.action} ${job.uuid}`;
  const { failure, unstarted, delay_ms: delay } = ending;
  return `${failure ? "fail" : "abandon"} ${job.uuid}${unstarted ? " unstarted" : ""}${delay ? ` delay=${delay / 1000}` : ""}`;
}

/** Stands in for the shell around a core, and notes what that asks for. */
class Player {
  readonly #core: WorkerCore;
  readonly #tasks: Set<string>;
  readonly #origins = new Map<Work, Options>();
  readonly #handlers: Work[] = [];
  readonly #timeouts: { due: number; work: Work }[] = [];
  readonly #claims: ClaimRequest[] = [];
  /** What is submitted up to a tick shares an exchange. */
  readonly #exchanges: { works: Work[]; claim?: ClaimRequest }[] = [];
  #gathering: { works: Work[]; claim?: ClaimRequest } = { works: [] };
  readonly #noted: string[] = [];
  #now = 0;

  constructor({ slots = "1", grace = "30", tasks = "1", name_bytes: bytes = "4", until }: Options) {
    this.#tasks = new Set(Array.from({ length: Number(tasks) }, (_, index) => String(index).padStart(Number(bytes), "0")));
    const settings = { concurrency: Number(slots), grace: Number(grace) * 1000, untilIdle: until ? 0 : undefined };
    this.#core = new WorkerCore({ ...settings, tasks: this.#tasks }, 0);
  }

  play(verb: string, jobs: string[], options: Options): string[] {
    const end = this.#now + (verb === "wait" ? Number(jobs[0]) * 1000 : 5);
    this.#tell(verb, jobs, options);
    for (;;) {
      const timeout = this.#timeouts.sort((a, b) => a.due - b.due)[0];
      this.#now = Math.min(this.#core.nextTick, timeout?.due ?? Infinity, end);
      if (timeout?.due === this.#now) {
        this.#timeouts.shift();
        const reason = new JobboardError("timeout", "late");
        this.#perform(this.#core.timedOut(timeout.work, abandon({ failure: "late" }), reason, this.#now));
      } else if (this.#core.nextTick > end) return this.#noted.splice(0).sort();
      this.#perform(this.#core.tick(this.#now));
      if (this.#gathering.works.length > 0) this.#exchanges.push(this.#gathering);
      this.#gathering = { works: [] };
    }
  }

  #tell(verb: string, jobs: string[], options: Options): void {
    const [core, now] = [this.#core, this.#now];
    const handler = (uuid?: string) => this.#handlers.findIndex(({ job }) => job.uuid === uuid);
    const answer = (claim: ClaimRequest, error: JobboardError | undefined) => {
      const works = jobs.map((uuid) => this.#work(uuid, options));
      this.#perform(error ? core.claimFailed(claim, error, now) : core.claimed(claim, works, now));
    };
    if (verb === "add_task") this.#tasks.add(jobs[0] as string);
    else if (verb === "stop") this.#perform(core.stop(now));
    else if (verb === "claimed") answer(this.#claims.shift() as ClaimRequest, errorOf(options, "error"));
    else if (verb === "reported") {
      const { works, claim } = this.#exchanges.shift() ?? assert.fail("no report is in flight");
      for (const work of works) this.#perform(core.reported(work, errorOf(options, "error"), now));
      if (claim) answer(claim, errorOf(options, "claim_error"));
    } else if (verb === "lost") this.#perform(core.lost(this.#handlers[handler(jobs[0])] as Work, "released", now));
    else if (verb === "finished") {
      const ending = options.with ? endingFor(THROWN[options.with], RULES, 0) : consume("null", [], "");
      for (const uuid of jobs) this.#perform(core.finished(this.#handlers.splice(handler(uuid), 1)[0] as Work, ending, now));
    } else assert.match(verb, /^(worker|wait)$/);
  }

  #work(uuid: string, options: Options): Work {
    const { name = [...this.#tasks][0] as string, failures = 0, max_failures: limit = 0, max_run: maxRun = 0, outcome } = options;
    const step = { name: "$refused outcome", kind: "value", value: { result: 7 }, started_on: "", ended_on: "" } as const;
    const work = new Work({
      ...{ uuid, name, board: "b", failures: Number(failures), max_failures: Number(limit), max_run_ms: Number(maxRun) * 1000 },
      ...{ max_failures_is_default: options.overcome !== undefined, overcome_failures: Number(options.overcome ?? 0) },
      checkpoint: outcome === "checkpoint" ? { $steps: {}, $outcome: step.value } : null,
      steps: outcome === "done" || outcome === "reopened" ? [{ ...step, state: outcome }] : [],
    });
    this.#origins.set(work, options);
    return work;
  }

  #perform(actions: Action[]): void {
    const [core, now] = [this.#core, this.#now];
    for (const action of actions) {
      const options = ("work" in action && this.#origins.get(action.work)) || {};
      if (action.kind === "connect") this.#perform(core.connected(now));
      else if (action.kind === "claim") {
        const { count, names, wait } = action.claim;
        this.#noted.push(`claim ${count}${names ? ` names=${names.length}` : ""}`);
        if (wait === undefined && this.#gathering.works.length > 0) this.#gathering.claim = action.claim;
        else this.#claims.push(action.claim);
      } else if (action.kind === "start") {
        this.#noted.push(`start ${action.work.job.uuid}`);
        this.#handlers.push(action.work);
        if (options.timeout) this.#timeouts.push({ due: now + Number(options.timeout) * 1000, work: action.work });
      } else if (action.kind === "end") this.#noted.push(`interrupt ${action.work.job.uuid}`);
      else if (action.kind === "report") {
        this.#noted.push(described(action.work, action.ending));
        this.#gathering.works.push(action.work);
      } else if (action.kind === "keep") {
        const request = action.isInStep ? "record" : "extend";
        this.#noted.push(`${request} ${action.work.job.uuid}`);
        this.#perform(core.kept(action.work, errorOf(options, request), now));
      } else if (action.kind === "cancel") {
        const waiting = this.#claims.filter(({ wait }) => wait !== undefined);
        for (const claim of waiting) this.#perform(core.claimFailed(claim, new Error("aborted"), now));
      } else if (action.kind === "close")
        this.#noted.push(action.failure ? `exit error=${(action.failure.error as JobboardError).code}` : "exit");
    }
  }
}

for (const file of readdirSync(folder).filter((name) => name.endsWith(".txt"))) {
  test(`the transcript ${file}`, () => {
    let player: Player | undefined;
    for (const { line, event, expected } of entriesOf(readFileSync(new URL(file, folder), "utf8"))) {
      const [verb = "", ...words] = event.split(" ");
      const options = Object.fromEntries(words.filter((word) => word.includes("=")).map((word) => word.split("=")));
      const jobs = words.filter((word) => !word.includes("="));
      if (verb === "worker") player = new Player(options);
      const got = player?.play(verb, jobs, options);
      assert.deepEqual(got, [...expected].sort(), `line ${line}: ${event}: got [${got}], want [${expected}]`);
    }
  });
}
