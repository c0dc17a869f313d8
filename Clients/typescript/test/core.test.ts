// The decisions of the worker's core, in virtual time.

import assert from "node:assert/strict";
import { test } from "node:test";
import type { Work } from "#internal/worker/core/actions.js";
import { abandon, type Ending } from "#internal/worker/endings.js";
import { DONE, refusal, VirtualWorker, work } from "./virtual-worker.js";

const same = (actual: unknown, expected: unknown) => assert.deepEqual(actual, expected);
const LARGE: Ending = { action: "consume", members: `,"result":"${"x".repeat(70_000)}"` };

const finish = (worker: VirtualWorker, job: Work, ending = DONE) => worker.tell((core, now) => core.finished(job, ending, now));
const answer = (worker: VirtualWorker, job: Work, code?: Parameters<typeof refusal>[0]) =>
  worker.tell((core, now) => core.reported(job, code && refusal(code), now));
const failClaim = (worker: VirtualWorker, ...error: Parameters<typeof refusal>) =>
  worker.tell((core, now) => core.claimFailed(worker.claim, refusal(...error), now));
const timeOut = (worker: VirtualWorker, job: Work) =>
  worker.tell((core, now) => core.timedOut(job, abandon({ failure: "late" }), refusal("timeout"), now));

test("jobs that end together share a claim, which travels with their reports; when jobs are scarce, it waits", () => {
  const [worker, a, b] = [new VirtualWorker({ concurrency: 3 }), work("a"), work("b")];
  same(worker.give(a, b), ["start a", "start b", "claim 1 wait 600"]);
  const both = worker.tell((core, now) => [...core.finished(a, DONE, now), ...core.finished(b, DONE, now)]);
  same(both, ["consume a", "consume b", "claim 2"]);
});

test("a stuck handler frees its slot, but no more of them than there are slots", () => {
  const [worker, a, b] = [new VirtualWorker(), work("a"), work("b")];
  worker.give(a);
  same([timeOut(worker, a), worker.pass(4999), worker.pass(1)], [["end a"], [], ["abandon failure a", "claim 1"]]);
  worker.give(b);
  timeOut(worker, b);
  same(worker.pass(60_000), ["abandon failure b"]);
  same(finish(worker, b), ["claim 1"]);
});

test("a job that comes again waits for its earlier run, and fails once that is stuck", () => {
  const [worker, a] = [new VirtualWorker({ concurrency: 2 }), work("a")];
  worker.give(a);
  same(
    worker.tell((core, now) => core.lost(a, "released", now)),
    ["end a"],
  );
  same(worker.give(work("a")), ["abandon unstarted 1000 a", "claim 1"]);
  same(worker.pass(5000), ["forget a", "claim 1"]);
  same(worker.give(work("a")), ["abandon failure 10000 a", "claim 1"]);
});

test("an overdue claim gives its slots to the next, and its late jobs run only if one is free", () => {
  const worker = new VirtualWorker();
  worker.give();
  const slow = worker.claim;
  same(
    worker.tell((core, now) => core.overdue(slow, now)),
    ["claim 1 wait 0 recovering"],
  );
  same(worker.give(work("a")), ["start a"]);
  same(
    worker.tell((core, now) => core.claimed(slow, [work("b")], now)),
    ["abandon unstarted b"],
  );
});

test("twelve claims may be overdue, and four get more time", () => {
  const worker = new VirtualWorker();
  worker.give();
  while (worker.claim.mayBeOverdue) worker.tell((core, now) => core.overdue(worker.claim, now));
  same([worker.claims.length, worker.claims.filter((claim) => claim.overtime).length], [14, 4]);
});

test("a worker isn't idle while a lost answer may have had jobs", () => {
  const worker = new VirtualWorker({ untilIdle: 100 });
  same(worker.give(), ["claim 1 wait 100"]);
  worker.pass(100);
  same(worker.give(), ["claim 1 wait 0"]);
  same(
    worker.tell((core, now) => core.claimed(worker.claim, [], now, true)),
    ["claim 1 wait 0 recovering"],
  );
  same(failClaim(worker, "unavailable").concat(worker.pass(40)), ["claim 1 wait 0 recovering"]);
  same([worker.give(), worker.give()], [["claim 1 wait 0"], ["cancel", "close"]]);
});

test("failed claims back off up to 2 s, with a warning now and then, and start over after a calm", () => {
  const worker = new VirtualWorker();
  const pause = () => {
    failClaim(worker, "unavailable");
    const time = worker.core.nextTick - worker.now;
    same(worker.pass(time + 0.001), ["claim 1"]);
    return time;
  };
  for (const longest of [40, 80, 160, 320, 640, 1280, 2000, 2000]) {
    const time = pause();
    assert.ok(time >= longest / 2 && time <= longest, `${time} of ${longest}`);
  }
  same(worker.logged.length, 1);
  worker.pass(20_001);
  assert.ok(pause() <= 20);
});

test("a bad certificate stops a worker only at its start, and a denial at any time", () => {
  same(failClaim(new VirtualWorker(), "unavailable", { reason: "certificate" }), ["cancel", "close"]);
  const worker = new VirtualWorker();
  worker.give();
  same(failClaim(worker, "unavailable", { reason: "certificate" }).concat(worker.pass(40)), ["claim 1 wait 600"]);
  same(failClaim(worker, "forbidden"), ["cancel", "close"]);
});

test("after its session has ended, a worker opens another, and neither starts nor reports the jobs of the old one", () => {
  const [worker, a] = [new VirtualWorker({ concurrency: 2 }), work("a")];
  worker.give(a);
  same(
    worker.tell((core, now) => core.disconnected(now)),
    ["connect"],
  );
  worker.tell((core, now) => core.connected(now));
  same(worker.give(work("b")), ["claim 1"]);
  same(finish(worker, a), ["forget a", "claim 1"]);
});

test("time in which the event loop is blocked counts towards the grace period, but not the cleanup", () => {
  const worker = new VirtualWorker({ grace: 100 });
  worker.give(work("a"));
  worker.tell((core, now) => core.stop(now));
  const kinds = (now: number, blocked: number) => worker.core.tick(now, blocked).map(({ kind }) => kind);
  same([kinds(100, 100), kinds(2100, 2000), kinds(3000, 2000)], [["log", "end"], [], ["close"]]);
});

test("a stopping worker repeats its last reports for 5 s after a short grace period", () => {
  const [worker, a] = [new VirtualWorker({ grace: 0 }), work("a")];
  worker.give(a);
  finish(worker, a);
  worker.tell((core, now) => core.stop(now));
  same([worker.give(work("b")), answer(worker, a, "unavailable")], [["abandon unstarted b"], []]);
  same([worker.pass(4999), worker.pass(1)], [["consume a"], ["close"]]);
});

test("a refused outcome goes into the checkpoint, or else waits in the worker", () => {
  for (const [error, expected] of [
    [undefined, "abandon failure a"],
    [refusal("read_only"), "consume a"],
    [refusal("not_found"), "forget a"],
  ] as const) {
    const [worker, a] = [new VirtualWorker(), work("a")];
    worker.give(a);
    finish(worker, a);
    same(answer(worker, a, "quota_exceeded"), ["keep a"]);
    same(worker.tell((core, now) => core.kept(a, error, now)).concat(worker.pass(1000)), [expected]);
  }
});

test("an outcome that no checkpoint takes keeps a slot, and is repeated with one warning, beside other reports", () => {
  const [worker, a, b] = [new VirtualWorker({ concurrency: 2 }), work("a"), work("b")];
  worker.give(a, b);
  finish(worker, a, LARGE);
  for (const pause of [1000, 2000, 4000, 8000, 10_000, 10_000])
    same([answer(worker, a, "quota_exceeded"), worker.pass(pause - 1), worker.pass(1)], [[], [], ["consume a"]]);
  same([worker.give(), worker.logged.length], [[], 1]);
  same(finish(worker, b), ["consume b", "claim 1"]);
  same(answer(worker, a), ["forget a", "claim 1 wait 600"]);
});

test("a waiting outcome ends with its claim", () => {
  const [worker, a] = [new VirtualWorker(), work("a")];
  worker.give(a);
  finish(worker, a, LARGE);
  answer(worker, a, "paused");
  same([a.isEnding, worker.give()], [false, []]);
  same(worker.tell((core, now) => core.lost(a, "cancelled", now)).concat(worker.pass(60_000)), ["forget a", "claim 1 wait 600"]);
});

test("after an unknown name, a worker claims only its own for 60 s", () => {
  const tasks = new Set(["task"]);
  const worker = new VirtualWorker({ tasks });
  same(worker.give(work("a", "other")), ["abandon unstarted a", "claim 1 of task"]);
  tasks.add("new");
  worker.pass(59_999);
  same(worker.give(), ["claim 1 wait 600 of task,new"]);
  worker.pass(1);
  same([worker.give(), worker.logged.length], [["claim 1 wait 600"], 1]);
});

test("where a filter is refused or ignored, unknown jobs are delayed for 60 s", () => {
  for (const spoil of [
    (worker: VirtualWorker) => failClaim(worker, "unsupported"),
    (worker: VirtualWorker) => failClaim(worker, "invalid_argument", { key: "operations[1].names" }),
    (worker: VirtualWorker) => worker.give(work("b", "other")).filter((line) => line !== "abandon 10000 b"),
  ]) {
    const worker = new VirtualWorker();
    worker.give(work("a", "other"));
    same(spoil(worker), ["claim 1"]);
    same(worker.give(work("c", "other")), ["abandon 10000 c", "claim 1"]);
    worker.pass(60_000);
    same(worker.give(work("d", "other")), ["abandon unstarted d", "claim 1 of task"]);
  }
  same(failClaim(new VirtualWorker(), "unsupported"), ["cancel", "close"]);
});

test("a worker with more tasks than a claim can name delays unknown jobs", () => {
  const tasks = new Set(Array.from({ length: 1025 }, (_, index) => `task${index}`));
  same(new VirtualWorker({ tasks }).give(work("a", "other")), ["abandon 10000 a", "claim 1"]);
});
