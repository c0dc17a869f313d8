// Steps that fail, time out or are cut short, on a real node. Holds and the check of a deployment are in deployments.test.ts.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { App, type JobboardError, Reject, Retry, type Run } from "jobboard";
import { setUp, stepsOf } from "./on-node.js";
import { hasCode, latch } from "./support.js";

const eager = { backoff: 0 };
const now = { timeout: 0 };

function fail(message = "no"): never {
  throw new Error(message);
}

async function aborted({ signal }: Run): Promise<void> {
  if (!signal.aborted) await once(signal, "abort");
}

test("a handler doesn't see a failed attempt, so it doesn't both refund and ship", async () => {
  const { app, board } = setUp();
  const effects: string[] = [];
  let tries = 0;
  const order = app.task("order", eager, async (_, run) => {
    try {
      await run.step("ship", () => (++tries < 3 ? fail("é".repeat(1000)) : effects.push("shipped")));
    } catch (error) {
      await run.step("refund", () => effects.push("refunded"));
      throw error;
    }
  });
  const job = await order.post();
  await board.runUntilIdle();
  const { state, failures } = await job.get();
  assert.deepEqual([state, failures, effects], ["COMPLETE", 0, ["shipped"]]);
  const steps = await stepsOf(job);
  assert.deepEqual(Object.keys(steps), ["$attempt:ship:1", "$attempt:ship:2", "ship"]);
  const { attemptOf, value } = steps["$attempt:ship:2"] ?? assert.fail();
  const { stack, ...error } = value as { stack: string };
  assert.deepEqual([attemptOf, error], ["ship", { type: "Error", message: "é".repeat(512) }]);
  assert.match(stack, /^ {4}at .*attempts\.test\.js/);
  assert.ok(steps.ship?.durationMs);
});

test("a card that has failed for good isn't charged after its invoice was sent", async () => {
  const { app, board } = setUp();
  const effects: string[] = [];
  const order = app.task("order", eager, async (_, run) => {
    const charge = () => (effects.length > 0 ? effects.push("card") : fail());
    await run.step("card", charge).catch(() => run.step("invoice", () => effects.push("invoice")));
    await run.sleep("pause", 0);
  });
  const job = await order.post();
  await board.runUntilIdle();
  assert.deepEqual([await job.result(now), effects], [null, ["invoice"]]);
});

test("the option strict has no effect, and can't be false", () => {
  new App({ strict: true }).task("order", { strict: true }, () => {});
  for (const define of [() => new App({ strict: false }), () => new App().task("order", { strict: false }, () => {})])
    assert.throws(define, hasCode("invalid_argument", /strict can't be false, since/));
});

test("a step's last error is the same in every run, and has no cause", async () => {
  const { app, board } = setUp();
  class Declined extends Error {
    details = { code: 51 };
  }
  const seen: unknown[] = [];
  const order = app.task("order", eager, async (_, run) => {
    const charge = run.step("charge", () => Promise.reject(new Declined("no funds")), { attempts: 2 });
    await charge.catch((error: JobboardError) => seen.push([error.code, error.details, "cause" in error]));
    await run.sleep("pause", 0);
  });
  await order.post();
  await board.runUntilIdle();
  const error = ["step_failed", { step: "charge", type: "Declined", message: "no funds", details: { code: 51 } }, false];
  assert.deepEqual(seen, [error, error]);
});

test("a step's policy defaults to the task's, and an uncaught error trashes the job at once", async () => {
  const { app, board } = setUp();
  const cases = [
    [new Error("passing"), {}, 3],
    [new Error("passing"), { attempts: 2 }, 2],
    [new Error("passing"), { keepIf: () => true }, 1],
    [new Error("lasting"), {}, 1],
    [new Error("lasting"), { retryIf: () => true }, 3],
    [new Reject("passing"), {}, 1],
    [new Retry(0), { backoff: "1h" }, 3],
  ] as const;
  const tries: number[] = [];
  const rules = { ...eager, maxFailures: 3, retryIf: (error: unknown) => (error as Error).message !== "lasting" };
  const task = app.task("try", rules, (index: number, run) => {
    const [error, options] = cases[index] ?? assert.fail();
    const work = () => {
      tries[index] = (tries[index] ?? 0) + 1;
      throw error;
    };
    return run.step("work", work, options);
  });
  const jobs = await app.postAll(cases.map((_, index) => task.job(index)));
  await board.runUntilIdle();
  const expected = cases.map(([, , count]) => count);
  assert.deepEqual(tries, expected);
  for (const job of jobs) await assert.rejects(job.result(now), hasCode("job_failed", /the step "work" has thrown/));
});

test("a backoff holds no worker, and a sibling's step doesn't hold up the next attempt", async () => {
  const { app, board } = setUp();
  const slow = await app.task("slow", (_, run) => run.step("a", fail, { backoff: "1h" })).post();
  const second = latch();
  let tries = 0;
  const both = app.task("both", async (_, run) => {
    const retried = async () => {
      const id = await run.step("inner", randomUUID as () => string);
      return ++tries === 1 ? fail() : (second.open() ?? id);
    };
    return await Promise.all([run.step("long", () => second), run.step("outer", retried, { backoff: 0 })]);
  });
  const job = await both.post();
  await board.runUntilIdle();
  assert.equal((await slow.get()).suspended?.step.name, "$attempt:a:1");
  assert.deepEqual(await job.result(now), [null, (await stepsOf(job)).inner?.value]);
});

test("a step's next attempt doesn't repeat an inner step that the last one has left open", async () => {
  const { app, board } = setUp();
  let [tries, charges] = [0, 0];
  const task = app.task("order", eager, (_, run) => {
    const charge = () => setTimeout(200, ++charges);
    const check = async () => ++tries > 1 || fail();
    return run.step("outer", () => Promise.all([run.step("charge", charge), check()]));
  });
  const job = await task.post();
  await board.runUntilIdle();
  assert.deepEqual([await job.result(now), charges], [[1, true], 1]);
});

test("a step's timeout ends its wait for an inner step's next attempt", async () => {
  const { app, board } = setUp();
  const task = app.task("order", eager, (_, run) => {
    const inner = () => run.step("inner", fail, { backoff: "1h" });
    return run.step("outer", inner, { timeout: 20, attempts: 1 }).catch((error: JobboardError) => error.details.message);
  });
  const job = await task.post();
  await board.runUntilIdle();
  assert.match(String(await job.result(now)), /"outer" exceeded its timeout/);
});

test("the timeout stops each step and not the run; an error is an attempt, and a late success counts", async () => {
  const { app, board } = setUp();
  let tries = 0;
  const task = app.task("slow", { ...eager, timeout: "1h" }, async (_, run) => {
    const work = () => aborted(run).then(() => (++tries === 1 ? run.signal.throwIfAborted() : "late"));
    return [await run.step("work", work, { timeout: 5 }), run.signal.aborted];
  });
  const job = await task.post();
  const inherited = await app.task("inherited", { ...eager, timeout: 50 }, (_, run) => run.step("a", () => aborted(run))).post();
  const endless = await app.task("endless", { timeout: 5, maxFailures: 1 }, (_, run) => aborted(run)).post();
  assert.equal((await job.get()).maxRunMs, undefined);
  await board.runUntilIdle();
  assert.deepEqual(await job.result(now), ["late", false]);
  assert.match(JSON.stringify((await stepsOf(job))["$attempt:work:1"]?.value), /exceeded its timeout/);
  assert.equal(await inherited.result(now), null);
  await assert.rejects(endless.result(now), hasCode("job_failed", /exceeded its timeout/));
});

test("a stopping worker ends at a step's border, without a failure", async () => {
  const { app, board } = setUp();
  const stop = new AbortController();
  const done: string[] = [];
  const chain = app.task("chain", eager, async (_, run) => {
    await run.step("a", () => done.push("a") && stop.abort());
    await run.step("b", () => done.push("b"));
  });
  const job = await chain.post();
  await app.work({ signal: stop.signal });
  const { state, failures, claims } = await job.get();
  assert.deepEqual([state, failures, claims, done], ["UNCLAIMED", 0, 0, ["a"]]);
  await board.runUntilIdle();
  assert.deepEqual(done, ["a", "b"]);
});

test("one restore repeats all failures that nothing has built on, and refuses to ship a refunded order", async () => {
  const { app, board } = setUp();
  let isBroken = true;
  const work = () => (isBroken ? fail() : 1);
  const part = app.task("part", { ...eager, maxFailures: 1 }, work);
  const gather = app.task("gather", eager, async (_, run) => {
    const all = [run.call("a", part), run.call("b", part), run.step("c", work, { attempts: 2 })];
    await Promise.allSettled(all);
    return await Promise.all(all);
  });
  const order = app.task("order", eager, async (_, run) => {
    await run.step("ship", work, { attempts: 1 }).catch(async (error) => {
      await run.step("refund", () => 1);
      throw error;
    });
  });
  const [gathered, refunded] = await app.postAll([gather.job(), order.job()]);
  await board.runUntilIdle();
  isBroken = false;
  await gathered.restore();
  await assert.rejects(refunded.restore(), hasCode("invalid_argument", /ship/));
  await board.runUntilIdle();
  assert.deepEqual(await gathered.result(now), [1, 1, 1]);
});

test("a job that is cancelled before its first step can run again as soon as that run has ended", async () => {
  const { app, board } = setUp();
  let runs = 0;
  const task = app.task("order", eager, async (_, run) => {
    if (++runs > 1) return;
    await app.handle(run.job.uuid).cancel();
    await aborted(run);
  });
  const job = await task.post();
  await board.runUntilIdle();
  await job.restore();
  await board.runUntilIdle();
  assert.equal(await job.result(now), null);
});

test("a child is tried again only after its compensation", async () => {
  const { app, board } = setUp();
  const events: string[] = [];
  const undo = app.task("undo", { ...eager, priority: "VERY_LOW" }, () => events.push("undone"));
  const book = app.task("book", { ...eager, maxFailures: 1, onTrash: undo }, () => events.push("booked") > 1 || fail());
  const trip = app.task("trip", eager, (_, run) => run.call("first", book).catch(() => run.call("second", book)));
  const job = await trip.post();
  await board.runUntilIdle();
  assert.deepEqual([await job.result(now), events], [true, ["booked", "undone", "booked"]]);
});

test("a caller's compensation sees the result of a child that finished despite the cancel", async () => {
  const { app } = setUp();
  const [charging, seen] = [latch(), latch<unknown>()];
  const charge = app.task("charge", eager, (_, run) => {
    return run.step("card", async () => {
      charging.open();
      await aborted(run);
      return "receipt";
    });
  });
  const refund = app.task("refund", eager, async (_, run) => {
    const { state, value, late } = (await run.parents())[0]?.steps?.[0] ?? {};
    seen.open([state, value, late]);
  });
  const job = await app.task("order", { ...eager, onTrash: refund }, (_, run) => run.call("charge", charge)).post();
  const stop = new AbortController();
  const working = app.work({ signal: stop.signal });
  await charging;
  await job.cancel();
  const step = await seen;
  stop.abort();
  await working;
  assert.deepEqual(step, ["done", "receipt", true]);
});
