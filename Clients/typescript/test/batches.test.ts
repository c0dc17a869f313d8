// Handlers that take a batch: what the conformance suite doesn't show.

import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { once } from "node:events";
import { test } from "node:test";
import { App, type JobHandle, Reject, Retry } from "jobboard";
import { type CoreSettings, Work } from "#internal/worker/core/actions.js";
import { schemaOf, setUp } from "./on-node.js";
import { hasCode, latch } from "./support.js";
import { DONE, refusal, VirtualWorker, work } from "./virtual-worker.js";

const same = (actual: unknown, expected: unknown) => assert.deepEqual(actual, expected);
const numbers = (count: number) => Array.from({ length: count }, (_, index) => index);
const read = (handles: JobHandle[]) => Promise.all(handles.map((handle) => handle.get()));

let made = 0;
const items = (count: number, facts: Partial<Work["job"]> = {}) =>
  numbers(count).map(() => new Work({ uuid: `${made++}`, name: "bulk", board: "board", failures: 0, ...facts }));

function workerWith(size: number, wait: number, settings: Partial<CoreSettings> = {}) {
  const batchOf = (name: string) => (name === "bulk" ? { size, wait } : undefined);
  return new VirtualWorker({ tasks: new Set(["task", "bulk"]), batchOf, ...settings });
}

test("a backlog fills a batch with one more claim, even without a wait", () => {
  const worker = workerWith(20, 0);
  same(worker.give(...items(1)), ["claim 19 of bulk"]);
  same(worker.give(...items(19)), ["batch of 20"]);
});

test("a waiting claim ends when a batch is due, which then gets the next slot", () => {
  const [worker, other] = [workerWith(20, 300), work("other")];
  worker.give();
  worker.give(...items(1));
  same(worker.give(...items(2)), ["claim 1"]);
  same(worker.give(), ["claim 1 wait 300"]);
  same([worker.give(other), worker.pass(1000)], [["start other"], []]);
  same(
    worker.tell((core, now) => core.finished(other, DONE, now)),
    ["consume other", "batch of 3"],
  );
});

test("batches leave the other tasks some of the session's claims", () => {
  const worker = workerWith(1000, 60_000, { concurrency: 8 });
  worker.give(...items(8));
  const fill = worker.claims.at(-2) as typeof worker.claim;
  same([fill.count, worker.claim.count, worker.claim.names], [985, 7, ["task"]]);
  same(
    worker.tell((core, now) => core.claimed(fill, items(985), now)),
    ["batch of 993"],
  );
  same(worker.give(work("a")), ["start a", "claim 6 of task wait 100"]);
});

test("a job waits for a quarter of its maxRun, and returns to the board at half of it if no slot is free", () => {
  const worker = workerWith(20, 60_000, { concurrency: 2 });
  const [first, second] = [items(1, { max_run_ms: 400 }), items(1, { max_run_ms: 400, uuid: "late" })];
  same(worker.give(...first), ["claim 2 wait 100"]);
  worker.pass(100);
  same(worker.give(), ["batch of 1", "claim 1 wait 600"]);
  worker.give(...second);
  worker.give();
  same([worker.give(work("a")), worker.pass(199), worker.pass(1)], [["start a"], [], ["abandon unstarted late"]]);
});

test("jobs that have failed or lost claims share smaller batches, and run alone before the last time", () => {
  const worker = workerWith(128, 60_000, { concurrency: 100 });
  const kinds = [
    items(17, { failures: 1 }),
    items(3, { failures: 1, lost_claims: 1, max_lost_claims: 0 }),
    items(2, { lost_claims: 1, max_lost_claims: 2 }),
    items(5),
  ];
  const sizes = worker.give(...kinds.flat()).flatMap((line) => line.match(/(?<=batch of )\d+/) ?? []);
  same(sizes.join(), "16,1,2,1,1,1");
});

test("a batch that ignores its signal gives up one slot, and gets one line of each kind in the log", () => {
  const [worker, all] = [workerWith(3, 0, { concurrency: 3 }), items(3)];
  same(worker.give(...all), ["batch of 3", "claim 2"]);
  for (const each of all)
    worker.tell((core, now) => core.timedOut(each, { action: "abandon", failure: "late" }, refusal("timeout"), now));
  same(worker.pass(5000), [...all.map(({ job }) => `abandon failure ${job.uuid}`), "claim 1"]);
  same([worker.logged.length, worker.tell((core, now) => all.flatMap((each) => core.finished(each, DONE, now)))], [2, []]);
  same(worker.give(), ["claim 1 wait 600"]);
});

test("options that can't work with a batch are refused", () => {
  const define = (options: object) => () => new App().task("bulk", { batch: 2, ...options }, () => {});
  const bad = [{ batch: 1 }, { batch: 1001 }, { batch: undefined, batchWait: 1 }, { batchWait: "soon" }, { atMostOnce: true }];
  for (const options of [...bad, { maxFailures: 1 }, { maxLostClaims: 1 }, { schemaOutput: "stored" }])
    assert.throws(define(options), hasCode("invalid_argument", /batch/));
  assert.throws(() => new App().task("bulk", { batch: 2 } as object), /without the handler/);
});

test("each job gets its own outcome, without waiting, and details that don't fit stay out", async () => {
  const { app, board } = setUp();
  const outcomes = ["fine", new Error("again"), new Reject("never"), new Retry("1h"), new TypeError("hopeless")];
  const seen: unknown[] = [];
  const schema = schemaOf((index: number) => index.toFixed());
  const retryIf = (error: unknown) => !(error instanceof TypeError);
  const task = app.task("bulk", { batch: 9, batchWait: "1h", backoff: "1h", schema, retryIf }, (all, { jobs }) => {
    seen.push(
      all,
      jobs.map((job) => job.uuid),
    );
    return outcomes;
  });
  const misfit = await app.post("bulk", "text");
  const handles = await app.postAll(numbers(5).map((index) => task.job(index)));
  await board.runUntilIdle();
  same(seen, [numbers(5).map(String), handles.map((handle) => handle.uuid)]);
  same(
    (await read([...handles, misfit])).map(({ state, failures, result }) => result ?? (state === "TRASHED" ? state : failures)),
    ["fine", 1, "TRASHED", 0, "TRASHED", "TRASHED"],
  );
});

test("a wrong list, a timeout or an error that isn't worth a retry fails all jobs, with one line in the log", async () => {
  for (const [handler, failure] of [
    [() => [1], /batch of 2 must return nothing, or one outcome for each job; got an array of 1/],
    [(signal: AbortSignal) => once(signal, "abort").then(() => [1, 2]), /exceeded its timeout/],
    [() => Promise.reject(new Error("hopeless")), /hopeless/],
    [() => Promise.reject(new Retry("1h")), undefined],
  ] as const) {
    const errors: string[] = [];
    const { app, board } = setUp(errors);
    const options = { batch: 2, timeout: handler.length ? 20 : undefined, backoff: "1h", retryIf: () => false };
    const task = app.task("bulk", options, (_: number[], { signal }) => handler(signal));
    const handles = await app.postAll([task.job(1), task.job(2)]);
    await board.runUntilIdle();
    same(errors.length, failure ? 1 : 0);
    for (const job of await read(handles)) {
      same([job.state, job.failures], ["UNCLAIMED", errors.length]);
      assert.match(job.lastFailure ?? "", failure ?? /^$/);
    }
  }
});

test("a batch has its own middleware, and its posts belong to no job's trace", async () => {
  const { app, board } = setUp();
  const sizes = new AsyncLocalStorage<number>();
  const posted: JobHandle[] = [];
  const next = app.task("next", (size?: number) => size);
  const task = app.task("bulk", { batch: 9 }, async (_: null[]) => {
    posted.push(await next.post(sizes.getStore()));
  });
  app.useForBatches(({ jobs }, next) => sizes.run(jobs.length, next));
  app.use((run, next) => (run.job.name === "bulk" ? Promise.reject(new Reject("not for batches")) : next()));
  const traceparent = `00-${"a".repeat(32)}-${"b".repeat(16)}-01`;
  const handles = await app.postAll([task.job(null, { traceparent }), task.job(null)]);
  await board.runUntilIdle();
  same(
    (await read([...handles, ...posted])).map((job) => [job.state, job.result, job.traceparent]),
    [
      ["COMPLETE", null, traceparent],
      ["COMPLETE", null, undefined],
      ["COMPLETE", 2, undefined],
    ],
  );
});

test("the largest batches stay within the session, and don't keep other tasks from running", async () => {
  const errors: string[] = [];
  const { app, board, warnings } = setUp(errors);
  const [other, sizes] = [latch(), [] as number[]];
  const task = app.task("bulk", { batch: 1000 }, async (all: number[]) => {
    sizes.push(all.length);
    await other;
  });
  await app.postAll([...numbers(1100).map((index) => task.job(index)), app.task("other", () => other.open()).job()]);
  await board.runUntilIdle({ concurrency: 4 });
  same([sizes[0], await app.count({ state: "COMPLETE" }), errors, warnings], [997, 1101, [], []]);
});
