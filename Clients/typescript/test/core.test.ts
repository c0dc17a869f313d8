// The decisions of the worker's core, in virtual time, that the shared transcripts don't show.

import assert from "node:assert/strict";
import { test } from "node:test";
import type { Work } from "#internal/worker/core/actions.js";
import type { Ending } from "#internal/worker/endings.js";
import { DONE, refusal, VirtualWorker, work } from "./virtual-worker.js";

const same = (actual: unknown, expected: unknown) => assert.deepEqual(actual, expected);
const LARGE: Ending = { action: "consume", members: `,"result":"${"x".repeat(70_000)}"` };

const finish = (worker: VirtualWorker, job: Work, ending = DONE) => worker.tell((core, now) => core.finished(job, ending, now));
const answer = (worker: VirtualWorker, job: Work, code?: Parameters<typeof refusal>[0]) =>
  worker.tell((core, now) => core.reported(job, code && refusal(code), now));
const failClaim = (worker: VirtualWorker, ...error: Parameters<typeof refusal>) =>
  worker.tell((core, now) => core.claimFailed(worker.claim, refusal(...error), now));

test("jobs that end together share a claim, which travels with their reports; when jobs are scarce, it waits", () => {
  const [worker, a, b] = [new VirtualWorker({ concurrency: 3 }), work("a"), work("b")];
  same(worker.give(a, b), ["start a", "start b", "claim 1 wait 600"]);
  const both = worker.tell((core, now) => [...core.finished(a, DONE, now), ...core.finished(b, DONE, now)]);
  same(both, ["consume a", "consume b", "claim 2"]);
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

test("a job that is gone when its outcome is stored is forgotten", () => {
  const [worker, a] = [new VirtualWorker(), work("a")];
  worker.give(a);
  finish(worker, a);
  same(answer(worker, a, "quota_exceeded"), ["keep a"]);
  same(worker.tell((core, now) => core.kept(a, refusal("not_found"), now)).concat(worker.pass(60_000)), ["forget a"]);
});

test("a waiting outcome ends with its claim", () => {
  const [worker, a] = [new VirtualWorker(), work("a")];
  worker.give(a);
  finish(worker, a, LARGE);
  answer(worker, a, "paused");
  same([a.isEnding, worker.give()], [false, ["claim 1 wait 600"]]);
  same(worker.tell((core, now) => core.lost(a, "cancelled", now)).concat(worker.pass(60_000)), ["forget a"]);
});

test("a timeout waits longer for a run that holds up a compensation", () => {
  for (const time of [5000, 60_000]) {
    const worker = new VirtualWorker();
    const order = work("a");
    worker.give(order);
    worker.tell((core, now) => core.timedOut(order, { action: "abandon", failure: "late" }, refusal("timeout"), now));
    for (const isPossible of [true, time > 5000]) worker.tell((core, now) => core.holdsUpCompensation(order, isPossible, now));
    assert.deepEqual([worker.pass(time - 1), worker.pass(1)[0]], [[], "abandon failure a"]);
  }
});
