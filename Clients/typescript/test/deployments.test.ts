// Code that doesn't fit a job's record: the check that finds it, and the hold that protects the job.

import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { App, type Run, Wait } from "jobboard";
import { ask, forgetTasks, pathOf, schemaOf, setUp } from "./on-node.js";
import { hasCode, quiet } from "./support.js";

function shop() {
  const { app, board } = setUp();
  const effects: string[] = [];
  const deploy = (handler: (run: Run) => Promise<unknown>, options = {}, to = app) => {
    forgetTasks(to);
    const refund = to.task("refund", () => effects.push("refunded"));
    return to.task("order", { onTrash: refund, ...options }, (_: unknown, run) => handler(run));
  };
  const code =
    (...waits: Wait[]) =>
    async (run: Run) => {
      await run.step("charge", () => effects.push("charged"));
      await run.first("answer", ...waits);
      await run.step("ship", () => effects.push("shipped"));
      await run.waitFor("rating");
    };
  return { app, board, effects, deploy, old: code(Wait.signal("yes")), changed: code(Wait.signal("no"), Wait.signal("yes")) };
}

test("a misfit is caught by the check; deployed anyway and rolled back, every job finishes uncompensated", async () => {
  const { app, board, effects, deploy, old, changed } = shop();
  const order = deploy(old);
  const [waiting, passed] = await app.postAll([order.job(1), order.job(2)]);
  await passed.signal("yes");
  await board.runUntilIdle();
  assert.deepEqual(await app.check(), []);

  deploy(changed);
  const before = await waiting.get();
  const reason = 'the race "answer" was recorded with signal "yes", but now has signal "no", signal "yes"';
  assert.deepEqual(await app.check(), [{ uuid: waiting.uuid, name: "order", reason }]);
  assert.deepEqual(await waiting.get(), before);

  await waiting.signal("yes");
  for (const job of [waiting, passed]) await job.signal("rating");
  await board.runUntilIdle();
  const { held, failures, strict } = await waiting.get();
  assert.deepEqual([held?.reason, failures, strict, (await passed.get()).state], [reason, 0, "required", "COMPLETE"]);

  deploy(old);
  const stop = new AbortController();
  const working = app.work({ signal: stop.signal });
  await waiting.result().finally(() => stop.abort());
  await working;
  assert.deepEqual(effects.sort(), ["charged", "charged", "shipped", "shipped"]);
});

test("a handler can't catch a mismatch, and its open steps are recorded first", async () => {
  const { board, effects, deploy, old } = shop();
  const job = await deploy(old).post(null);
  await board.runUntilIdle();
  deploy(async (run) => {
    await run.first("answer", Wait.signal("yes"));
    const open = run.step("open", () => 1).then(() => run.step("next", () => effects.push("next")));
    await run.sleep("charge", 0).catch(() => effects.push("caught"));
    await open;
  });
  await job.signal("yes");
  await board.runUntilIdle();
  const { held, steps = [] } = await job.get();
  assert.match(held?.reason ?? "", /"charge" was recorded as a result, but is now a sleep/);
  assert.deepEqual([effects, steps.at(-1)?.name], [["charged"], "open"]);
});

test("the check takes a listing, needs no cluster for it, runs no step, and blocks writes", async () => {
  const { board, effects, deploy, old } = shop();
  const job = await deploy(old).post(null);
  await board.runUntilIdle();
  const whole = await ask(pathOf(job));
  const offline = new App({ url: "127.0.0.1:1", logger: quiet });
  const reasons = async (jobs: string | unknown[]) => (await offline.check({ jobs })).map(({ reason }) => reason).join();

  deploy(old, { schema: schemaOf(() => assert.fail("a field is missing")) }, offline);
  assert.match(await reasons(JSON.stringify([whole], null, 2)), /the details don't fit order/);
  deploy((run) => run.waitFor("consent"), {}, offline);
  assert.match(await reasons(`${JSON.stringify(whole)}\n`), /has the wait "answer\[0\]", but the code now waits in "consent"/);
  deploy((run) => run.parents(), {}, offline);
  assert.match(await reasons([whole]), /can't be checked/);
  deploy((run) => offline.handle(run.job.uuid).cancel(), {}, offline);
  assert.match(await reasons([whole]), /can't be checked: a handler can't write/);

  const eager = async (run: Run) => {
    const cancel = offline.handle(run.job.uuid).cancel();
    await cancel.catch((error) => effects.push(error.message));
    await run.version("gift");
    await run.step("charge", () => effects.push("charged"));
    await run.step("gift", () => effects.push("gift"));
  };
  deploy(eager, {}, offline);
  assert.equal(await reasons([whole]), "");
  assert.deepEqual(effects, ["charged", "a handler can't write while its job is being checked"]);
  await assert.rejects(reasons((await ask(`${job.board}/jobs`)).jobs), hasCode("invalid_argument", /--with-steps/));
});

test("a step that is asked for right after a mismatch doesn't start", async () => {
  const { board, effects, deploy, old } = shop();
  const job = await deploy(old).post(null);
  await board.runUntilIdle();
  deploy((run) => Promise.all([run.sleep("charge", 0), run.step("next", () => effects.push("next"))]));
  await job.signal("yes");
  await board.runUntilIdle();
  assert.match((await job.get()).held?.reason ?? "", /"charge" was recorded as a result/);
  assert.deepEqual(effects, ["charged"]);
});

test("the check finds an error only before the end of the record, and a recorded one only if it was handled", async () => {
  const { app, board, deploy, old } = shop();
  const job = await deploy(old).post(null);
  await board.runUntilIdle();
  await job.signal("yes");
  const whole = await ask(pathOf(job));
  const reasons = async () => (await app.check({ jobs: [whole] })).map(({ reason }) => reason);
  const charge = (run: Run) => run.step("charge", () => 1);

  deploy((run) => charge(run).then(() => assert.fail("no id")));
  assert.deepEqual(await reasons(), ['it fails before the step "answer[0]": no id']);
  deploy(async (run) => {
    await charge(run);
    await run.first("answer", Wait.signal("yes"));
    assert.fail("no id");
  });
  assert.deepEqual(await reasons(), []);
  deploy(charge);
  assert.match((await reasons()).join(), /has taken a signal/);
  for (const handled of [false, true]) {
    Object.assign(whole.steps[0], { state: "failed", value: { message: "declined" }, handled });
    assert.equal((await reasons()).length, Number(handled));
  }
});

test("a branch that is slow to ask for its recorded wait isn't taken for changed code", async () => {
  const { app, board, deploy } = shop();
  let delay = 0;
  const job = await deploy((run) => {
    const slow = delay ? pause(delay).then(() => run.waitFor("delivered")) : run.waitFor("delivered");
    return Promise.all([slow, run.waitFor("packed").then(() => run.waitFor("paid"))]);
  }).post(null);
  await board.runUntilIdle();
  delay = 150;
  await job.signal("packed", 1);
  await job.signal("paid", 2);
  assert.deepEqual(await app.check(), []);
  await board.runUntilIdle();
  const { held, steps = [] } = await job.get();
  assert.deepEqual([held?.reason, steps.map(({ state }) => state)], [undefined, ["pending", "done", "done"]]);
});

test("the wait for slow branches ends in a hold before the task's timeout", async () => {
  const { board, deploy } = shop();
  const job = await deploy((run) => run.waitFor("old")).post(null);
  await board.runUntilIdle();
  deploy((run) => run.waitFor("new"), { timeout: "1s" });
  await job.signal("old");
  await board.runUntilIdle();
  const { held, failures } = await job.get();
  assert.deepEqual([held?.reason, failures], ['the job has the wait "old", but the code now waits in "new" instead', 0]);
});
