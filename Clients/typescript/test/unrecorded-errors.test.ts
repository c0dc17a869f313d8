// Jobs that were begun by workers which didn't record their steps' errors. They finish, or are held.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import process from "node:process";
import { test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { type JobboardError, type JobHandle, Reject, type Run, type StandardSchema } from "jobboard";
import { digestOfText } from "#internal/values/digest.js";
import { ask, forgetTasks, leftBy, leftWith, pathOf, schemaOf, setUp, stepsOf } from "./on-node.js";
import { hasCode } from "./support.js";

const MARK = "$retry#unrecorded-errors";
const now = { timeout: 0 };

function shop() {
  const { app, board } = setUp();
  const effects: string[] = [];
  const step = (run: Run, name: string) => run.step(name, () => effects.push(name));
  // The timeout shortens the wait for slow branches.
  const deploy = (handler: (run: Run) => unknown, options: object = { timeout: "2s" }) => {
    forgetTasks(app);
    return app.task("order", { backoff: 0, ...options }, (_: unknown, run) => handler(run));
  };
  const begun = async (...steps: (string | object)[]) => {
    const job = await app.post("order");
    const recorded = steps.map((each) => (typeof each === "string" ? { name: each } : each));
    await leftBy(job, recorded, false);
    return job;
  };
  /** Runs the job without waiting for its backoff. */
  const run = async (job: JobHandle) => {
    await ask(`${pathOf(job)}/set`, { not_before: new Date(0) });
    await board.runUntilIdle();
    return await job.get();
  };
  const held = async (job: JobHandle, reason: RegExp) => {
    const found = await run(job);
    assert.match(found.held?.reason ?? found.state, reason);
    assert.equal(found.failures, 0);
    assert.deepEqual(await app.check(), [{ uuid: job.uuid, name: "order", reason: found.held?.reason }]);
  };
  const pay = (run: Run) => step(run, "card").catch(() => step(run, "invoice"));
  return { app, effects, step, deploy, begun, run, held, pay };
}

test("the card isn't charged after the invoice, in any later run, until a version skips it", async () => {
  const { effects, step, deploy, begun, run, held, pay } = shop();
  const job = await begun("invoice");
  deploy(pay);
  for (const _ of [1, 2])
    await held(job, /"card" is new, .* gone on to "invoice".*run\.version.*--from-step invoice or --afresh/);
  assert.deepEqual(Object.keys(await stepsOf(job)), ["invoice", MARK]);
  deploy(async (run) => {
    await ((await run.version("card")) ? pay(run) : step(run, "invoice"));
    await step(run, "ship");
  });
  assert.deepEqual([(await run(job)).state, effects], ["COMPLETE", ["ship"]]);
});

for (const options of [{ fromStep: "invoice" }, { afresh: true }]) {
  test(`a restore with ${Object.keys(options)} lets the held step run`, async () => {
    const { effects, deploy, begun, run, pay } = shop();
    const job = await begun("invoice");
    deploy(pay);
    assert.ok((await run(job)).held);
    await job.cancel();
    await job.restore(options);
    assert.deepEqual([(await run(job)).state, effects], ["COMPLETE", ["card"]]);
  });
}

test("an invoice in the checkpoint holds the card too", async () => {
  const { app, effects, step, deploy, held, pay } = shop();
  const job = await app.post("order");
  await leftWith(job, { $steps: { reserve: 1, invoice: 2 } });
  deploy((run) => step(run, "reserve").then(() => pay(run)));
  await held(job, /gone on to "invoice"/);
  assert.deepEqual(effects, []);
});

test("a job that has recorded its errors may get a new step before its results", async () => {
  const { app, effects, deploy, run, pay } = shop();
  const job = await app.post("order");
  await leftBy(job, [{ name: "invoice" }]);
  deploy(pay);
  assert.deepEqual([(await run(job)).state, effects], ["COMPLETE", ["card"]]);
});

test("another branch's later step doesn't hide the invoice", async () => {
  const { effects, step, deploy, begun, held, pay } = shop();
  const job = await begun("invoice", "mail");
  deploy((run) => Promise.all([step(run, "mail"), pay(run)]));
  await held(job, /gone on to "invoice"/);
  assert.deepEqual(effects, []);
});

const DELAYS = {
  "a timer": () => pause(50),
  "a tick": () => new Promise((resolve) => process.nextTick(resolve)),
  "a promise": () => Promise.resolve(),
};
for (const [what, delay] of Object.entries(DELAYS)) {
  for (const place of ["steps", "checkpoint"]) {
    test(`a branch that awaits ${what} doesn't pass the invoice in the ${place} with another branch`, async () => {
      const { app, effects, step, deploy, begun, run, held, pay } = shop();
      const job = await (place === "steps" ? begun("invoice", "mail") : app.post("order"));
      if (place === "checkpoint") await leftWith(job, { $steps: { invoice: 1, mail: 2 } });
      await job.signal("paid", 1);
      const beside = (side: (run: Run) => unknown) => (run: Run) =>
        Promise.all([delay().then(() => side(run)), step(run, "mail").then(() => run.waitFor("paid"))]);
      deploy(beside(pay));
      await held(job, /"card" is new, .* gone on to "invoice"/);
      deploy(beside(async (run) => ((await run.version("card")) ? pay(run) : step(run, "invoice"))));
      assert.deepEqual([(await run(job)).state, effects], ["COMPLETE", []]);
    });
  }
}

test("a branch keeps what it has passed through new steps, versions and waits", async () => {
  const { effects, step, deploy, begun, run } = shop();
  const job = await begun("inner", "outer", "left", "right");
  await job.signal("paid", 1);
  deploy(async (run) => {
    await step(run, "outer");
    await Promise.all([step(run, "left"), step(run, "right")]);
    await step(run, "pack");
    if (await run.version("tax")) await step(run, "tax");
    await run.waitFor("paid");
    await Promise.all([step(run, "ship"), run.sleep("nap", 0).then(() => step(run, "mail"))]);
  });
  assert.deepEqual([(await run(job)).state, effects], ["COMPLETE", ["pack", "tax", "ship", "mail"]]);
});

test("a slow branch, an inner step and a loop's pause hold nothing", async () => {
  const { effects, step, deploy, begun, run, pay } = shop();
  const retried = { name: "pause", kind: "sleep", delay_ms: 0, digest: digestOfText("card") };
  const job = await begun("inner", "outer", "mail", retried);
  const handler = async (run: Run) => {
    await step(run, "outer");
    await Promise.all([pay(run), run.sleep("nap", 0), pause(100).then(() => step(run, "mail"))]);
    await step(run, "ship");
  };
  deploy(handler, {});
  assert.deepEqual([(await run(job)).state, effects], ["COMPLETE", ["card", "ship"]]);
});

test("a step's error holds the job until its code catches step_failed", async () => {
  const { effects, step, deploy, begun, run, held } = shop();
  const job = await begun("reserve");
  const card = (run: Run) => step(run, "reserve").then(() => run.step("card", () => assert.fail("declined"), { attempts: 2 }));
  deploy((run) => card(run).catch(({ cause }) => cause.code), {});
  await held(job, /original error of "card"; deploy code that catches step_failed.* cancel the job.*reading 'code'/);
  assert.deepEqual(Object.keys(await stepsOf(job)), ["reserve", MARK, "$attempt:card:1", "card"]);
  deploy((run) => card(run).catch(() => step(run, "invoice")), {});
  assert.deepEqual([(await run(job)).state, effects], ["COMPLETE", ["invoice"]]);
});

test("a kept error has its stored attributes as details, and an explicit reject still trashes the job", async () => {
  const { deploy, begun, run } = shop();
  const value = { type: "Declined", message: "no", attributes: { code: "E1", response: { status: 402 } } };
  const job = await begun({ name: "card", kind: "error", value });
  const seen: unknown[] = [];
  const reject = (error: JobboardError) => {
    seen.push(error.details, "cause" in error);
    throw new Reject("unpaid");
  };
  deploy((run) => run.step("card", () => 1).catch(reject), {});
  await run(job);
  await assert.rejects(job.result(now), hasCode("job_failed", /unpaid/));
  assert.deepEqual(seen, [{ step: "card", type: "Declined", message: "no", details: value.attributes }, false]);
});

test("a post between steps, an invalid name and an unknown option hold the job, even if the handler catches errors", async () => {
  const { app, effects, step, deploy, begun, held } = shop();
  const job = await begun("reserve");
  const after = (mistake: (run: Run) => Promise<unknown>) => async (run: Run) => {
    await step(run, "reserve");
    await mistake(run).catch(() => step(run, "fallback"));
  };
  deploy(
    after(() => app.post("mail")),
    {},
  );
  await held(job, /a post outside a step.*run\.version/);
  deploy(
    after((run) => step(run, "two\nlines")),
    {},
  );
  await held(job, /a step's name must be/);
  deploy(
    after((run) => run.step("card", () => 1, { replayCause: false } as object)),
    {},
  );
  await held(job, /unknown option "replayCause"/);
  assert.deepEqual([effects, await app.count()], [[], 1]);
});

test("equal waits that another library's threads have recorded hold the job, but those of a loop don't", async () => {
  const { app, deploy, begun, run, held } = shop();
  const votes = ["vote", "vote#2"].map((name) => ({ name, kind: "signal", signal: "vote", digest: "0123456789abcdef" }));
  const loop = await app.post("order");
  for (const vote of [1, 2]) await loop.signal("vote", vote);
  await leftBy(loop, votes, false);
  deploy(async (run) => [await run.waitFor("vote"), await run.waitFor("vote")], {});
  assert.deepEqual((await run(loop)).result, [1, 2]);
  const job = await begun(...votes);
  deploy((run) => Promise.all([run.waitFor("vote"), run.waitFor("vote")]), {});
  await held(job, /several waits named "vote"/);
});

test("a job that continues has left its unrecorded errors behind", async () => {
  const { step, deploy, begun, run } = shop();
  const job = await begun("reserve", { name: MARK, value: true });
  const card = (run: Run) => run.step("card", () => assert.fail("declined"), { attempts: 1 });
  deploy((run) => step(run, "reserve").then(() => (run.job.details ? card(run) : run.continueWith(1))), {});
  await run(job);
  await assert.rejects(job.result(now), hasCode("job_failed", /"card" has thrown/));
});

class Money {
  constructor(readonly id: string) {}
}

const fresh = (input: { id?: string }) => ({ id: input.id ?? randomUUID(), token: "current" });
const lookingUp: StandardSchema<object> = {
  "~standard": { version: 1, vendor: "test", validate: async (input) => ({ value: fresh(input as object) }) },
};
const some = ["Object", { id: "stored", token: ["shared"] }];
const OUTPUTS: [string, object, string, unknown, object][] = [
  ["the random values", { schema: schemaOf(fresh) }, "", some, { id: "stored", token: "current" }],
  [
    "an asynchronous schema's defaults",
    { schema: lookingUp },
    ":defaults",
    ["Object", { id: "stored" }],
    { id: "stored", token: "current" },
  ],
  [
    "an instance",
    { schema: schemaOf(() => new Money(randomUUID())), schemaOutput: "stored" },
    "",
    ["instance", { id: "stored" }, "Money"],
    new Money("stored"),
  ],
];
for (const [what, options, suffix, note, expected] of OUTPUTS) {
  test(`a job keeps ${what} that it has stored`, async () => {
    const { app, board } = setUp();
    const got: unknown[] = [];
    const job = await app.task("order", options, (output: object) => got.push(output)).post({});
    await leftWith(job, { $steps: { [`$schema:${digestOfText("{}")}${suffix}`]: note } });
    await board.runUntilIdle();
    assert.deepEqual(got, [expected]);
  });
}
