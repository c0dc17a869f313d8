// What only this library has, on a real node. The conformance suite covers the rest.

import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { once } from "node:events";
import { after, before, describe, test } from "node:test";
import { App, type AppOptions, type StandardSchema, Suspended } from "jobboard";
import { TestNode } from "jobboard/testing";
import { all, hasCode, latch, quiet } from "./support.js";

function daySchema(isAsync: boolean): StandardSchema<{ day: string | Date }, Date> {
  const check = (value: unknown) => {
    const day = new Date((value as { day: string }).day);
    return Number.isNaN(day.getTime()) ? { issues: [{ message: "not a day", path: [{ key: "day" }] }] } : { value: day };
  };
  return { "~standard": { version: 1, vendor: "test", validate: isAsync ? async (value) => check(value) : check } };
}

describe("on a test node", () => {
  let node: TestNode;
  before(async () => {
    node = await TestNode.start();
  });
  after(() => node.stop());

  function setUp(options: AppOptions = {}) {
    const app = new App({ logger: quiet, ...options });
    return { app, board: node.use(app) };
  }

  for (const isAsync of [false, true]) {
    test(`a${isAsync ? "n asynchronous" : ""} schema checks posts, follow-ups, children and claims`, async () => {
      const { app, board } = setUp();
      const year = app.task("year", { schema: daySchema(isAsync) }, (day) => day.getUTCFullYear());
      const follow = app.task("follow", (_, run) => run.followUp(year.job({ day: "never" })));
      const call = app.task("call", (_, run) => run.call("child", year, { day: "never" }));
      await assert.rejects(year.post({ day: "never" }), hasCode("invalid_argument", /day: not a day/));
      const good = await year.post({ day: new Date("2027-01-05") });
      const trashed = await app.postAll([app.job("year", {}), follow.job(), call.job()]);
      const ofOtherCode = await app.task("year").post({});
      await board.runUntilIdle();
      assert.equal(await good.result({ timeout: 0 }), 2027);
      for (const job of trashed) await assert.rejects(job.result({ timeout: 0 }), hasCode("job_failed", /not a day/));
      const { state, failures, claims } = await ofOtherCode.get();
      assert.deepEqual([state, failures, claims > 0], ["UNCLAIMED", 0, true]);
    });
  }

  test("retryIf and backoff decide what follows a failure", async () => {
    const { app, board } = setUp();
    const rules = { backoff: 0, retryIf: (error: unknown) => error instanceof RangeError };
    const job = await app
      .task("picky", rules, (_, run) => {
        throw run.job.claims < 3 ? new RangeError("again") : new TypeError("enough");
      })
      .post();
    await board.runUntilIdle();
    await assert.rejects(job.result({ timeout: 0 }), hasCode("job_failed", /TypeError: enough/));
    assert.equal((await job.get()).claims, 3);
  });

  test("a result or a step that is not JSON trashes the job after one run", async () => {
    const { app, board } = setUp();
    const result = await app.task("result", () => ({ total: NaN })).post();
    const step = await app.task("step", (_, run) => run.step("load", () => new Map())).post();
    await board.runUntilIdle();
    await assert.rejects(result.result({ timeout: 0 }), hasCode("job_failed", /total is NaN/));
    await assert.rejects(step.result({ timeout: 0 }), hasCode("job_failed", /instance of Map/));
    assert.deepEqual(
      (await all(step.steps())).map(({ state }) => state),
      ["unstored"],
    );
  });

  test("a suspension reaches middleware and the signal, but no catch or branch of the handler", async () => {
    const { app, board } = setUp();
    const seen: unknown[] = [];
    app.use((run, next) => next().catch((error) => seen.push(error instanceof Suspended && run.signal.reason === error)));
    const job = await app
      .task("both", async (_, run) => {
        const [first, second] = ["a", "b"].map(async (name) => await run.waitFor(name));
        return [await first?.catch(() => seen.push("caught")), await second];
      })
      .post();
    for (const name of ["b", "a"]) {
      await board.runUntilIdle();
      await job.signal(name, name.toUpperCase());
    }
    await board.runUntilIdle();
    assert.deepEqual(await job.result({ timeout: 0 }), ["A", "B"]);
    assert.deepEqual(seen, [true, true]);
  });

  test("middleware can replace a failure, but can't hide one", async () => {
    const { app, board } = setUp();
    app.use((run, next) => next().catch(() => (run.job.details === "late" ? run.step("late", () => 1) : 0)));
    const task = app.task("failing", { maxFailures: 1 }, (_: string) => assert.fail("boom"));
    const [hidden, late] = await app.postAll([task.job("hidden"), task.job("late")]);
    await board.runUntilIdle();
    await assert.rejects(hidden.result({ timeout: 0 }), hasCode("job_failed", /boom/));
    await assert.rejects(late.result({ timeout: 0 }), hasCode("job_failed", /after the handler has ended/));
  });

  test("a handler that ignores its signal is reported without it, and its job isn't started beside it", async () => {
    const { app, board } = setUp();
    let runs = 0;
    const deaf = () => {
      runs++;
      return latch();
    };
    const job = await app.task("deaf", { timeout: 1, maxFailures: 2, backoff: 0 }, deaf).post();
    await board.runUntilIdle();
    await assert.rejects(job.result({ timeout: 0 }), hasCode("job_failed", /an earlier run/));
    assert.equal(runs, 1);
  });

  test("a child starts while another step is still open", async () => {
    const { app, board } = setUp();
    const started = latch();
    const child = app.task("child", () => started.open());
    const job = await app
      .task("parent", (_, run) => Promise.all([run.call("child", child.job()), run.step("slow", () => started)]))
      .post();
    await board.runUntilIdle({ concurrency: 2 });
    assert.deepEqual(await job.result({ timeout: 0 }), [null, null]);
  });

  test("after a failure, open steps end before the job runs again", async () => {
    const { app, board } = setUp();
    let charges = 0;
    const task = app.task("half", { backoff: 0 }, async (_, run) => {
      const failing = (async () => assert.ok(run.job.failures > 0))();
      const charge = async () => {
        await failing.catch(() => run.progress("a round trip later"));
        return ++charges;
      };
      return await Promise.all([failing, run.step("charge", charge)]);
    });
    const job = await task.post();
    await board.runUntilIdle({ concurrency: 2 });
    assert.deepEqual(await job.result({ timeout: 0 }), [null, 1]);
  });

  test("a wait or a follow-up inside a step trashes the job", async () => {
    const { app, board } = setUp();
    const jobs = [
      await app
        .task("wait", (_, run) => run.step("outer", async () => await run.step("inner", () => 1).then(() => run.sleep("nap", 1))))
        .post(),
      await app.task("follow", (_, run) => run.step("outer", () => run.followUp(app.job("next")))).post(),
    ];
    await board.runUntilIdle();
    for (const job of jobs) await assert.rejects(job.result({ timeout: 0 }), hasCode("job_failed", /the step "outer"/));
  });

  test("a test skips sleeps and timeouts, and serves every board", async () => {
    const { app, board } = setUp();
    const far = app.task("far", { board: "elsewhere" }, (_, run) => run.job.board);
    const task = app.task("patient", async (_, run) => {
      await run.sleep("nap", "30d");
      return [await run.waitFor("answer", { timeout: "3d" }).catch((error) => error.code), await run.call("far", far)];
    });
    const job = await task.post();
    await board.runUntilIdle({ skipSleeps: true, skipTimeouts: true });
    assert.deepEqual(await job.result({ timeout: 0 }), ["timeout", board.name.replace(/default$/, "elsewhere")]);
  });

  test("onTrash gives a task the same details, and the hook's trace is posted", async () => {
    const traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
    const { app, board } = setUp({ traceparent: () => traceparent });
    const undone: unknown[] = [];
    const undo = app.task("undo", (details: { id: bigint }) => undone.push(details));
    const job = await app.task("do", { onTrash: undo }, (_: { id: bigint }) => {}).post({ id: 2n ** 63n });
    await job.cancel();
    await board.runUntilIdle();
    assert.deepEqual([undone, (await job.get()).traceparent], [[{ id: 2n ** 63n }], traceparent]);
  });

  test("what a handler returns after its time limit isn't a result", async () => {
    const { app, board } = setUp();
    const job = await app
      .task("late", { timeout: 1, maxFailures: 1 }, (_, run) => once(run.signal, "abort").then(() => 7))
      .post();
    await board.runUntilIdle();
    await assert.rejects(job.result({ timeout: 0 }), hasCode("job_failed", /exceeded its timeout/));
  });

  test("a handler has the asynchronous context of its worker, never that of another job", async () => {
    const { app, board } = setUp();
    const tenant = new AsyncLocalStorage<string>();
    const task = app.task("tenant", (name: string) => {
      const found = tenant.getStore();
      tenant.enterWith(name);
      return found;
    });
    const jobs = await app.postAll(["a", "b", "c", "d"].map((name) => task.job(name)));
    await tenant.run("worker", () => board.runUntilIdle({ concurrency: 2 }));
    for (const job of jobs) assert.equal(await job.result({ timeout: 0 }), "worker");
  });

  test("of the reports of progress that wait for their turn, only the last is sent", async () => {
    const { app, board } = setUp();
    const task = app.task("count", async (_, run) => {
      await Promise.all(Array.from({ length: 2000 }, (_, index) => run.progress(index)));
      return (await app.handle(run.job.uuid).get()).progress;
    });
    const job = await task.post();
    await board.runUntilIdle();
    assert.equal(await job.result({ timeout: 0 }), 1999);
    let reports = 0;
    for await (const { event } of app.watch({ from: "0" })) {
      if (event === "CONSUMED") break;
      if (event === "EXTENDED") reports++;
    }
    assert.ok(reports <= 2, `${reports} reports`);
  });

  test("a post's option replaces the task's default that it excludes", async () => {
    const { app } = setUp();
    const [notBefore, task] = [new Date("2099-01-05"), app.task("later", { delay: "1m", keyUntil: "claimed" })];
    const job = await (await task.post(null, { notBefore, key: "k", keyFor: "1h" })).get();
    assert.deepEqual([job.notBefore, job.keyUntil instanceof Date], [notBefore, true]);
    await assert.rejects(task.post(null, { notBefore, delay: 1 }), hasCode("invalid_argument"));
  });

  test("a post that meets a cancelled job warns", async () => {
    const warnings: string[] = [];
    const task = setUp({ logger: { ...quiet, warn: (text) => warnings.push(text) } }).app.task("charge", () => {});
    const handle = await task.post();
    await handle.cancel();
    await task.post(undefined, { uuid: handle.uuid });
    assert.match(warnings.join(), /nothing was posted/);
  });

  test("a branch that is left behind is reported", async () => {
    const warnings: string[] = [];
    const { app, board } = setUp({ logger: { ...quiet, warn: (text) => warnings.push(text) } });
    const task = app.task("hasty", (_, run) => {
      void run.step("failing", () => run.progress(1).then(() => assert.fail("boom"))).catch(() => {});
      void run.step("first", () => 1).then(() => run.step("second", () => 2));
      void run.waitFor("approval");
    });
    await task.post();
    await board.runUntilIdle();
    for (const text of [/"failing", which has failed: boom/, /steps are left out/, /a sleep, wait/])
      assert.match(warnings.join(), text);
  });

  test("a result's timeout says what the job waits for", async () => {
    const { app, board } = setUp();
    const task = app.task("patient", (_, run) => run.waitFor("approval"));
    const [waiting, delayed] = await app.postAll([task.job(), task.job(undefined, { delay: "1d" })]);
    await board.runUntilIdle();
    assert.equal((await waiting.get()).suspended?.step.name, "approval");
    await assert.rejects(waiting.result({ timeout: 0 }), hasCode("timeout", /its step "approval"$/));
    await assert.rejects(delayed.result({ timeout: 0 }), hasCode("timeout", /delayed until/));
  });

  test("a URL with a wrong path is named", async () => {
    const app = new App({ url: `${node.url}/v1`, timeout: "2m", tlsCa: "", tokenFile: "" });
    await assert.rejects(app.post("a"), hasCode("unsupported", /\/v1 has no route/));
  });

  test("lists have all pages, and a caller's idempotency key makes a repeat harmless", async () => {
    const { app } = setUp();
    const jobs = Array.from({ length: 1001 }, (_, index) => app.job("item", index));
    const first = await app.postAll(jobs, { idempotencyKey: "items" });
    const second = await app.postAll(jobs, { idempotencyKey: "items" });
    assert.equal(second[1000]?.uuid, first[1000]?.uuid);
    assert.deepEqual(
      (await all(app.jobs({ name: "item" }))).map((job) => job.details),
      [...jobs.keys()],
    );
    await app.setSchedule("shop:tick", app.job("tick"), { every: "1d" });
    assert.deepEqual(
      (await all(app.schedules())).map(({ schedule, everyMs }) => [schedule, everyMs]),
      [["shop:tick", 86_400_000]],
    );
  });

  test("a signal ends a wait for a result, and a watch", async () => {
    const { app } = setUp();
    const job = await app.post("idle");
    await assert.rejects(job.result({ signal: AbortSignal.timeout(20) }), { name: "TimeoutError" });
    await assert.rejects(all(app.watch({ signal: AbortSignal.timeout(20) })), { name: "TimeoutError" });
  });
});
