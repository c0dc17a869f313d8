// Runs that meet limits, foreign jobs and a test's clock, on a real node.

import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import type { Run } from "jobboard";
import { ask, pathOf, setUp } from "./on-node.js";
import { hasCode, latch } from "./support.js";

test("a task whose large outcome meets a quota runs once, and holds up no other job", async () => {
  const { app, board, said, warnings } = setUp();
  let runs = 0;
  const task = app.task("fan", (_, run) => {
    for (const size of [1, 2, 3]) run.followUp(app.job("leaf", "x".repeat(size * 30_000)));
    return ++runs;
  });
  app.task("leaf", () => {});
  const job = await task.post();
  await ask(`${board.name}/set`, { max_jobs: 2 });
  const stop = new AbortController();
  const working = app.work({ concurrency: 2, signal: stop.signal });
  try {
    await said(/refused the outcome/);
    await (await app.post("leaf")).result();
    await ask(`${board.name}/set`, { max_jobs: 100 });
    assert.deepEqual([await job.result(), (await job.get()).failures, warnings.length], [1, 0, 1]);
  } finally {
    stop.abort();
    await working;
  }
});

test("an outcome that meets a quota and that no step can hold trashes its job, instead of being dropped", async () => {
  const { app, board, said } = setUp();
  const task = app.task("fan", (_, run) => {
    for (const letter of "abc") run.followUp(app.job("leaf", letter.repeat(400_000)));
  });
  const job = await task.post();
  await ask(`${board.name}/set`, { max_jobs: 2 });
  const stop = new AbortController();
  await Promise.all([app.work({ signal: stop.signal }), said(/refused the outcome/).then(() => stop.abort())]);
  await assert.rejects(job.result({ timeout: 0 }), hasCode("job_failed", /the task has run, but the cluster refused/));
});

test("one follow-up too many is refused at once, and not after the work", async () => {
  const { app, board } = setUp();
  const task = app.task("fan", (_, run) => {
    for (;;) run.followUp(app.job("leaf"));
  });
  const job = await task.post();
  await board.runUntilIdle();
  await assert.rejects(job.result({ timeout: 0 }), hasCode("job_failed", /can have 4096 follow-ups/));
});

test("a handler takes only the attempt that trashes its job for the last, although steps reset the default limit", async () => {
  const { app, board, warnings } = setUp();
  const refunds: number[] = [];
  const task = app.task("order", { backoff: 0 }, async (_, run) => {
    const { job } = run;
    if (job.failures === 19) await run.step("charge", () => {});
    if (job.failures + 1 >= (job.maxFailures as number)) refunds.push(job.failures + 1);
    if (job.failures + 1 === job.maxFailures) refunds.push(job.failures + 1);
    throw new Error("declined");
  });
  const job = await task.post();
  await board.runUntilIdle();
  const { state, failures } = await job.get();
  assert.deepEqual([state, failures, refunds], ["TRASHED", 39, [39, 39]]);
  assert.match(warnings.join("\n"), /^order \S+ goes on after 20 failures.*set maxFailures.*$/);
});

test("large follow-ups that a quota refuses leave their group's slot to the jobs that make room", async () => {
  const { app } = setUp();
  let crawls = 0;
  const page = app.task("page", { group: "site" }, (_: string) => {});
  const crawl = app.task("crawl", { group: "site", maxFailures: 20 }, (_, run) => {
    crawls++;
    for (const letter of "ab") run.followUp(page.job(letter.repeat(40_000)));
  });
  await app.setGroup("site", { running: 1, maxJobs: 3 });
  const [job] = await app.postAll([crawl.job(undefined), page.job("c"), page.job("d")]);
  const stop = new AbortController();
  const working = app.work({ signal: stop.signal });
  await job.result({ timeout: "30s" }).finally(() => stop.abort());
  await working;
  assert.deepEqual([crawls, (await job.get()).failures], [1, 0]);
});

test("a job of another service is left to it at once, and not claimed again", async () => {
  const { app, board, warnings } = setUp();
  const foreign = await app.post("foreign");
  const own = await app.task("own", () => 7).post();
  await board.runUntilIdle();
  const { claims, notBefore } = await foreign.get();
  assert.deepEqual([await own.result({ timeout: 0 }), claims, notBefore, warnings.length], [7, 0, undefined, 1]);
});

test("a step that returns a Response says what to return, and how to repeat it", async () => {
  const { app, board } = setUp();
  const { Response } = globalThis as unknown as { Response: new () => { status: number } };
  let call = (): unknown => new Response();
  const job = await app.task("hook", (_, run) => run.step("hook", () => call())).post();
  const command = `jobboard restore ${job.uuid} --board ${job.board} --from-step hook$`;
  await board.runUntilIdle();
  await assert.rejects(job.result({ timeout: 0 }), hasCode("job_failed", RegExp(`Response.* Return only .*status.*${command}`)));
  call = () => new Response().status;
  await ask(`${pathOf(job)}/restore`, {});
  await board.runUntilIdle();
  await assert.rejects(job.result({ timeout: 0 }), hasCode("job_failed", RegExp(command)));
  await ask(`${pathOf(job)}/restore-steps`, { from_step: "hook" });
  await board.runUntilIdle();
  assert.equal(await job.result({ timeout: 0 }), 200);
});

test("a handler that stops its worker keeps the other jobs of its claim from starting", async () => {
  const { app } = setUp();
  const stop = new AbortController();
  const task = app.task("last", () => stop.abort());
  const jobs = await app.postAll([task.job(), task.job()]);
  await app.work({ signal: stop.signal });
  assert.deepEqual(await Promise.all(jobs.map(async (job) => (await job.get()).claims)), [1, 0]);
});

test("runUntilIdle works while a test has frozen the clock and the timers", async () => {
  const { app, board } = setUp();
  const leaf = app.task("leaf", () => 7);
  const job = await app.task("root", (_, run) => run.call("leaf", leaf)).post();
  const { setTimeout, setInterval, setImmediate } = globalThis;
  const time = performance.now();
  Object.assign(globalThis, { setTimeout: () => 1, setInterval: () => 1, setImmediate: () => 1 });
  performance.now = () => time;
  try {
    await board.runUntilIdle({ concurrency: 4 });
  } finally {
    Object.assign(globalThis, { setTimeout, setInterval, setImmediate });
    Reflect.deleteProperty(performance, "now");
  }
  assert.equal(await job.result({ timeout: 0 }), 7);
});

/** Runs a job with a step that hangs at first, and lets a minute pass once it has been given the chance to end. */
async function withHungStep(handler: (step: () => Promise<string>, run: Run) => Promise<unknown>) {
  const { app, board, warnings } = setUp();
  const [hung, minute] = [latch<string>(), latch<() => void>()];
  let signal: AbortSignal | undefined;
  const task = app.task("task", { backoff: 0 }, (_, run) => {
    signal ??= run.signal;
    return handler(() => run.step("quote", () => (run.job.failures ? "second" : hung)), run);
  });
  const job = await task.post();
  const { setTimeout } = globalThis;
  const fake = (action: () => void, time: number) => (time === 60_000 ? minute.open(action) : setTimeout(action, time));
  Object.assign(globalThis, { setTimeout: fake });
  const working = board.runUntilIdle();
  const fire = await minute;
  Object.assign(globalThis, { setTimeout });
  // The timer checks the clock, and nothing else may see the jump.
  const real = performance.now.bind(performance);
  performance.now = () => (Reflect.deleteProperty(performance, "now") ? real() + 60_000 : 0);
  fire();
  await setImmediate();
  const result = () => working.then(() => job.result({ timeout: 0 }));
  return { result, hung, warnings, signal: signal as AbortSignal };
}

test("an open step is still awaited after its handler has returned, with a warning", async () => {
  const { result, hung, warnings, signal } = await withHungStep(async (step) => void Promise.all([step()]));
  assert.match(warnings.join(), /is still waiting for the step "quote"/);
  assert.equal(signal.aborted, false);
  hung.open("late");
  assert.equal(await result(), null);
});

test("an open step is told to end a minute after its handler has failed", async () => {
  const timer = (run: Run) => (run.job.failures ? latch() : Promise.reject(new Error("too slow")));
  const { result, hung, signal } = await withHungStep((step, run) => Promise.race([step(), timer(run)]));
  assert.match(signal.reason.message, /the handler has failed, and its open steps have not ended/);
  hung.open("late");
  assert.equal(await result(), "late");
});
