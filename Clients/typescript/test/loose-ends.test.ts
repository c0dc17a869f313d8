// Steps that a handler doesn't await, steps that never return, and what an interrupted handler may still store.

import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { type JobboardError, Reject, type Run, Suspended } from "jobboard";
import { StepRunner } from "#internal/workflow/step-runner.js";
import { setUp, stepsOf } from "./on-node.js";
import { hasCode, latch } from "./support.js";

const now = { timeout: 0 };
StepRunner.overtime = 5;

test("a step or call without an await gets its attempts, and its error fails the job", async () => {
  const { app, board } = setUp();
  let tries = 0;
  const charge = (run: Run) => run.step("charge", () => Promise.reject(new Error(`declined ${++tries}`)));
  const child = app.task("child", () => Promise.reject(new Reject("declined")));
  const handlers: ((run: Run) => unknown)[] = [
    (run) => void charge(run),
    async (run) => {
      void charge(run);
      await run.sleep("nap", 0);
    },
    (run) => run.step("outer", () => void charge(run)),
    (run) => {
      void charge(run);
      return run.continueWith(null);
    },
    (run) => void run.call("child", child),
  ];
  for (const [index, handler] of handlers.entries()) {
    const job = await app.task(`order${index}`, { backoff: 0, maxFailures: 2 }, (_, run) => handler(run)).post();
    await board.runUntilIdle({ idle: 50 });
    await assert.rejects(job.result(now), hasCode("job_failed", /declined/));
  }
  assert.equal(tries, 8);
});

test("the loser of a race doesn't fail the job", async () => {
  const { app, board } = setUp();
  const task = app.task("quote", { backoff: "1h" }, (_, run) =>
    Promise.any([run.step("a", () => Promise.reject(new Error("down"))), run.step("b", () => 7)]),
  );
  const job = await task.post();
  await board.runUntilIdle();
  assert.equal(await job.result(now), 7);
});

const SHAPES: Record<string, (run: Run, hang: () => unknown) => Promise<unknown>> = {
  "a step": (run, hang) => run.step("pay", hang, { timeout: 5, attempts: 2 }),
  "an inner step": (run, hang) => run.step("outer", () => run.step("pay", hang, { timeout: 5, attempts: 2 })),
  "an outer step": (run, hang) => run.step("pay", () => run.step("inner", hang), { timeout: 50, attempts: 2 }),
};
for (const [shape, pay] of Object.entries(SHAPES)) {
  test(`each start of ${shape} that ignores its timeout counts, and it then fails with an unknown outcome`, async () => {
    const { app, board } = setUp();
    let starts = 0;
    const hang = () => ++starts && latch();
    const task = app.task("order", { backoff: 0 }, (_, run) => pay(run, hang).catch((error: JobboardError) => error.message));
    const job = await task.post();
    await board.runUntilIdle({ idle: 50 });
    assert.match(String(await job.result(now)), /"pay" has thrown Timeout: outcome unknown: the step "pay" exceeded/);
    assert.deepEqual([starts, (await job.get()).failures], [2, 0]);
  });
}

test("such a step trashes a job that runs at most once", async () => {
  const { app, board } = setUp();
  const job = await app.task("pay", { atMostOnce: true }, (_, run) => run.step("pay", latch, { timeout: 5 })).post();
  await board.runUntilIdle();
  await assert.rejects(job.result(now), hasCode("job_failed", /trash: outcome unknown: /));
});

test("a step can return the handle of a post", async () => {
  const { app, board } = setUp();
  const mail = app.task("mail", () => "sent");
  const job = await app.task("order", async (_, run) => (await run.step("mail", () => mail.post())).uuid).post();
  await board.runUntilIdle();
  assert.equal(await app.handle(await job.result(now)).result(now), "sent");
  assert.deepEqual(Object.keys(await stepsOf(job)), ["mail"]);
});

test("a run that is suspending stores no progress or checkpoint", async () => {
  const { app, board } = setUp();
  const stored = latch<PromiseSettledResult<unknown>[]>();
  const task = app.task("report", async (_, run) => {
    void run.waitFor("go");
    await once(run.signal, "abort");
    stored.open(await Promise.allSettled([run.progress("1 failed"), run.saveCheckpoint("1 failed")]));
  });
  const job = await task.post();
  await board.runUntilIdle();
  const { progress, checkpoint } = await job.get();
  assert.deepEqual([progress ?? null, checkpoint ?? null], [null, null]);
  assert.deepEqual(await stored, [
    { status: "fulfilled", value: undefined },
    { status: "rejected", reason: new Suspended() },
  ]);
});

test("nor does one whose steps were interrupted", async () => {
  const { app } = setUp();
  const stop = new AbortController();
  const task = app.task("report", async (_, run) => {
    const work = () => once(run.signal, "abort").then(() => run.signal.throwIfAborted());
    const outcome = run.step("load", work);
    stop.abort();
    await Promise.allSettled([outcome]);
    await run.saveCheckpoint("1 failed");
  });
  const job = await task.post();
  await app.work({ signal: stop.signal, grace: 0 });
  assert.equal((await job.get()).checkpoint ?? undefined, undefined);
});
