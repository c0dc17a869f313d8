// Programs that were written for an earlier release keep working, or are told what to change.

import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as delay } from "node:timers/promises";
import { Reject } from "jobboard";
import { schemaOf, setUp } from "./on-node.js";
import { latch } from "./support.js";

// These run side by side, since they mostly wait for a time limit.
test("branches that keep a run going", { concurrency: true }, async (context) => {
  const campaign = context.test("complete with each step once, although together they exceed the timeout", async () => {
    const { app, board } = setUp();
    const sent: number[] = [];
    const all = [...Array(40).keys()];
    const task = app.task("campaign", { timeout: "8s", maxFailures: 1 }, async (_, run) => {
      const mail = async (index: number) => {
        await run.sleep(`pause ${index}`, 250 * index);
        await run.step(`mail ${index}`, () => delay(600).then(() => sent.push(index)));
      };
      await Promise.all(all.map(mail));
    });
    const job = await task.post();
    while (/CLAIMED/.test((await job.get()).state)) await board.runUntilIdle({ idle: 300 });
    assert.deepEqual([await job.result({ timeout: 0 }), sent.sort((a, b) => a - b)], [null, all]);
  });

  const lateSteps = (title: string, isAwaited: boolean) =>
    context.test(title, async () => {
      const { app, board } = setUp();
      const ran: string[] = [];
      const task = app.task("relay", { timeout: "10s", maxFailures: 1 }, async (_, run) => {
        const [woken, second] = [latch(), latch()];
        await Promise.all([run.step("early", () => woken), run.sleep("nap", 0).then(() => woken.open())]);
        await run.step("slow", () => delay(5100));
        const first = run.step("first", () => second);
        void run.step("second", () => {
          ran.push("second");
          second.open();
        });
        if (isAwaited) await first;
      });
      const job = await task.post();
      await board.runUntilIdle();
      assert.deepEqual([await job.result({ timeout: 0 }), ran], [null, ["second"]]);
    });
  const needed = lateSteps("get a postponed step that an open one needs", true);
  await Promise.all([campaign, needed, lateSteps("get a postponed step if the handler returns", false)]);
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

test("a job that rejects itself after an alert about its child names the restore that repeats the child", async () => {
  const { app, board, warnings } = setUp();
  const ship = app.task("ship", { maxFailures: 1 }, () => (warnings.length > 0 ? "shipped" : assert.fail()));
  const alert = app.task("alert", () => {});
  const task = app.task("order", (_, run) =>
    run.call("ship", ship).catch(async () => {
      await run.call("alert", alert);
      throw new Reject("not shipped");
    }),
  );
  const job = await task.post();
  await board.runUntilIdle();
  assert.match(warnings.join("\n"), RegExp(`^order .*plain restore won't.*restore ${job.uuid} .*--from-step ship$`));
  await job.restore({ fromStep: "ship" });
  await board.runUntilIdle();
  assert.equal(await job.result({ timeout: 0 }), "shipped");
});

test("with a fresh output, a retry gets a new deadline from its schema", async () => {
  const { app, board } = setUp();
  let now = Date.now();
  const schema = schemaOf(({ deadline = now }: { deadline?: number }) => ({ deadline }));
  const task = app.task("fetch", { schema, schemaOutput: "fresh", backoff: 0 }, ({ deadline }, run) => {
    if (run.job.failures > 0) return deadline;
    now += 1000;
    throw new Error("again");
  });
  const job = await task.post({});
  await board.runUntilIdle();
  assert.equal(await job.result({ timeout: 0 }), now);
});

for (const schemaOutput of ["stored", undefined] as const) {
  test(`a job that sleeps past its schema's demand ${schemaOutput ? "goes on" : "is told of the option"}`, async () => {
    const { app, board, warnings } = setUp();
    let now = 0;
    const schema = schemaOf(({ at, text = "hello" }: { at: number; text?: string }) => {
      assert.ok(at > now);
      return { at: new Date(at), text };
    });
    const task = app.task("remind", { schema, schemaOutput }, async ({ at, text }, run) => {
      now = 2000;
      await run.sleep("until", at);
      return [at.getTime(), text];
    });
    const job = await task.post({ at: 1000 });
    await board.runUntilIdle();
    if (schemaOutput) assert.deepEqual([await job.result({ timeout: 0 }), warnings], [[1000, "hello"], []]);
    else assert.match(warnings.join(), /don't fit.*schemaOutput: "stored"/s);
  });
}

for (const waitForNewerWorker of [true, false]) {
  test(`a plain post with a new argument ${waitForNewerWorker ? "waits" : "fails, and is told of the option"}`, async () => {
    const { app, board, warnings } = setUp();
    const schema = schemaOf((details: object) => assert.deepEqual(details, {}));
    app.task("mail", { schema, waitForNewerWorker }, () => {});
    const job = await app.post("mail", { locale: "de" }, { uuid: "abcdef00-0000-4000-8000-000000abcdef", maxFailures: 1 });
    await board.runUntilIdle();
    assert.equal((await job.get()).state, waitForNewerWorker ? "UNCLAIMED" : "TRASHED");
    assert.match(warnings.join(), waitForNewerWorker ? /is delayed/ : /waitForNewerWorker/);
  });
}

test("a task refuses unknown values of its options for schemas", () => {
  for (const options of [{ schemaOutput: "first" }, { waitForNewerWorker: "yes" }])
    assert.throws(() => setUp().app.task("mail", options as object, () => {}), /must be/);
});

test("without replayCause, code that parses a kept error's cause finds none in later runs", async () => {
  const { app, board } = setUp();
  const bodies: unknown[] = [];
  const task = app.task("pay", async (_, run) => {
    const declined = () => Promise.reject(Object.assign(new Error("declined"), { body: "[402]" }));
    const step = run.step("card", declined, { keepIf: () => true, replayCause: false });
    await step.catch(({ cause }) => bodies.push(cause && JSON.parse(cause.body)));
    await run.sleep("nap", 0);
  });
  const job = await task.post();
  await board.runUntilIdle();
  assert.deepEqual([await job.result({ timeout: 0 }), bodies], [null, [[402], undefined]]);
});
