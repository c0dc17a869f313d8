// The rules of strict apps, on a real node. Holds and the check of a deployment are in deployments.test.ts.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { type JobboardError, Reject, Retry, type Run } from "jobboard";
import { StepRunner } from "#internal/workflow/step-runner.js";
import { forgetTasks, schemaOf, setUp, stepsOf } from "./on-node.js";
import { hasCode, latch } from "./support.js";

const strict = { strict: true, backoff: 0 };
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
  const order = app.task("order", strict, async (_, run) => {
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
  assert.deepEqual([attemptOf, value], ["ship", { type: "Error", message: "é".repeat(512) }]);
  assert.ok(steps.ship?.durationMs);
});

test("a step's last error is the same in every run, and has no cause", async () => {
  const { app, board } = setUp();
  class Declined extends Error {
    details = { code: 51 };
  }
  const seen: unknown[] = [];
  const order = app.task("order", strict, async (_, run) => {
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
  const rules = { ...strict, maxFailures: 3, retryIf: (error: unknown) => (error as Error).message !== "lasting" };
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
  const slow = await app.task("slow", { strict: true }, (_, run) => run.step("a", fail, { backoff: "1h" })).post();
  const second = latch();
  let tries = 0;
  const both = app.task("both", { strict: true }, async (_, run) => {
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
  const task = app.task("order", strict, (_, run) => {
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
  const task = app.task("order", strict, (_, run) => {
    const inner = () => run.step("inner", fail, { backoff: "1h" });
    return run.step("outer", inner, { timeout: 20, attempts: 1 }).catch((error: JobboardError) => error.details.message);
  });
  const job = await task.post();
  await board.runUntilIdle();
  assert.match(String(await job.result(now)), /"outer" exceeded its timeout/);
});

test("without strict, a step's policy is an error that names it", async () => {
  const { app, board } = setUp();
  const job = await app.task("order", (_, run) => run.step("ship", () => 1, { attempts: 2 })).post();
  await board.runUntilIdle();
  await assert.rejects(job.result(now), hasCode("job_failed", /attempts needs strict/));
});

test("the timeout stops each step and not the run; an error is an attempt, and a late success counts", async () => {
  const { app, board } = setUp();
  let tries = 0;
  const task = app.task("slow", { ...strict, timeout: "1h" }, async (_, run) => {
    const work = () => aborted(run).then(() => (++tries === 1 ? run.signal.throwIfAborted() : "late"));
    return [await run.step("work", work, { timeout: 5 }), run.signal.aborted];
  });
  const job = await task.post();
  const inherited = await app.task("inherited", { ...strict, timeout: 50 }, (_, run) => run.step("a", () => aborted(run))).post();
  const endless = await app.task("endless", { strict: true, timeout: 5, maxFailures: 1 }, (_, run) => aborted(run)).post();
  assert.equal((await job.get()).maxRunMs, undefined);
  await board.runUntilIdle();
  assert.deepEqual(await job.result(now), ["late", false]);
  assert.match(JSON.stringify((await stepsOf(job))["$attempt:work:1"]?.value), /exceeded its timeout/);
  assert.equal(await inherited.result(now), null);
  await assert.rejects(endless.result(now), hasCode("job_failed", /exceeded its timeout/));
});

test("a step that ignores its timeout holds the job", async (context) => {
  const { overtime } = StepRunner;
  StepRunner.overtime = 5;
  context.after(() => Object.assign(StepRunner, { overtime }));
  const { app, board } = setUp();
  const task = app.task("stuck", strict, (_, run) => {
    const { signal } = run;
    return run.step("work", () => once(signal, "abort").then(() => fail()), { timeout: 5 });
  });
  const job = await task.post();
  await board.runUntilIdle();
  const { held, failures, steps } = await job.get();
  assert.match(held?.reason ?? "", /the step "work" exceeded its timeout .* had not returned/);
  assert.deepEqual([failures, steps ?? []], [0, []]);
});

test("a stopping worker ends at a step's border, without a failure", async () => {
  const { app, board } = setUp();
  const stop = new AbortController();
  const done: string[] = [];
  const chain = app.task("chain", strict, async (_, run) => {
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

test("a post or signal outside a step is an error, and inside one it works", async () => {
  const { app, board } = setUp();
  const mail = app.task<void>("mail", { board: "mail" });
  const task = app.task("order", strict, async (_, run) => {
    await assert.rejects(app.postAll([mail.job()]), hasCode("invalid_argument", /run\.step.*run\.followUp/));
    await assert.rejects(app.handle(run.job.uuid).signal("go"), hasCode("invalid_argument", /a signal outside a step/));
    await run.step("mail", async () => (await app.post("later", null, { delay: "1h" })).uuid);
    await setTimeout(1);
    await mail.post();
  });
  const job = await task.post();
  await board.runUntilIdle();
  await assert.rejects(job.result(now), hasCode("job_failed", /a post outside a step/));
  assert.deepEqual([await app.count(), await app.count({ board: "mail" })], [1, 0]);
});

test("a post that a step has set off may come after the step's end", async () => {
  const { app, board } = setUp();
  const [ended, posted] = [latch(), latch<unknown>()];
  const task = app.task("order", strict, async (_, run) => {
    await run.step("mail", () => posted.open(ended.then(() => app.post("mail", null, { delay: "1h" }))));
    await run.waitFor("go");
  });
  await task.post();
  await board.runUntilIdle();
  ended.open();
  await posted;
  assert.equal(await app.count(), 2);
});

test("without strict, a repeated post and a caught error get one warning for each task", async () => {
  const { app, board, warnings } = setUp();
  const mail = app.task("mail", () => {});
  const posting = app.task("posting", async (_, run) => {
    await mail.post();
    await run.sleep("nap", 0);
    await run.sleep("nap", 0);
  });
  const catching = app.task("catching", (_, run) => run.step("ship", fail).catch(() => run.step("refund", () => 1)));
  await app.postAll([posting.job(), catching.job(), catching.job()]);
  await board.runUntilIdle();
  const tasks = warnings.map((text) => /^(\w+) .*the option strict/.exec(text)?.[1]);
  assert.deepEqual(tasks.sort(), ["catching", "posting"]);
});

test("a schema's output is fresh in each run, unless the job has stored one without strict", async () => {
  const { app, board } = setUp();
  const schema = schemaOf((_: object) => ({ id: randomUUID() }));
  const ids: Record<string, Set<string>> = {};
  const define = (isStrict: boolean) => {
    forgetTasks(app);
    return app.task("order", { schema, strict: isStrict }, async ({ id }, run) => {
      ids[run.job.uuid] = (ids[run.job.uuid] ?? new Set()).add(id);
      await run.waitFor("go");
    });
  };
  const old = await define(false).post({});
  await board.runUntilIdle();
  const young = await define(true).post({});
  await board.runUntilIdle();
  for (const job of [old, young]) await job.signal("go");
  await board.runUntilIdle();
  assert.deepEqual([ids[old.uuid]?.size, ids[young.uuid]?.size, await app.count()], [1, 2, 0]);
});

test("one restore repeats all failures that nothing has built on, and refuses to ship a refunded order", async () => {
  const { app, board } = setUp();
  let isBroken = true;
  const work = () => (isBroken ? fail() : 1);
  const part = app.task("part", { ...strict, maxFailures: 1 }, work);
  const gather = app.task("gather", strict, async (_, run) => {
    const all = [run.call("a", part), run.call("b", part), run.step("c", work, { attempts: 2 })];
    await Promise.allSettled(all);
    return await Promise.all(all);
  });
  const order = app.task("order", strict, async (_, run) => {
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
  const task = app.task("order", strict, async (_, run) => {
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
  const undo = app.task("undo", { ...strict, priority: "VERY_LOW" }, () => events.push("undone"));
  const book = app.task("book", { ...strict, maxFailures: 1, onTrash: undo }, () => events.push("booked") > 1 || fail());
  const trip = app.task("trip", strict, (_, run) => run.call("first", book).catch(() => run.call("second", book)));
  const job = await trip.post();
  await board.runUntilIdle();
  assert.deepEqual([await job.result(now), events], [true, ["booked", "undone", "booked"]]);
});

test("a caller's compensation sees the result of a child that finished despite the cancel", async () => {
  const { app } = setUp();
  const [charging, seen] = [latch(), latch<unknown>()];
  const charge = app.task("charge", strict, (_, run) => {
    return run.step("card", async () => {
      charging.open();
      await aborted(run);
      return "receipt";
    });
  });
  const refund = app.task("refund", strict, async (_, run) => {
    const { state, value, late } = (await run.parents())[0]?.steps?.[0] ?? {};
    seen.open([state, value, late]);
  });
  const job = await app.task("order", { ...strict, onTrash: refund }, (_, run) => run.call("charge", charge)).post();
  const stop = new AbortController();
  const working = app.work({ signal: stop.signal });
  await charging;
  await job.cancel();
  const step = await seen;
  stop.abort();
  await working;
  assert.deepEqual(step, ["done", "receipt", true]);
});
