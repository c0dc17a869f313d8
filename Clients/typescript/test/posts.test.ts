// What a handler may post and signal, as a plain task and as a workflow.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Reject, type Run } from "jobboard";
import { forgetTasks, kindsOf, setUp, stepsOf } from "./on-node.js";
import { hasCode, latch } from "./support.js";

const now = { timeout: 0 };
const later = { delay: "1h" };

test("a plain task posts and signals, also after a version, and pays no request for that", async () => {
  const { app, board } = setUp();
  const other = await app.post("other", null, later);
  const task = app.task("fan", async (asks: boolean, run) => {
    if (asks) await run.version("change");
    await app.post("mail", null, later);
    await other.signal("go");
  });
  const [plain, versioned] = await app.postAll([task.job(false), task.job(true)]);
  await board.runUntilIdle();
  assert.deepEqual([await kindsOf(plain), await versioned.result(now)], [["POSTED", "CLAIMED", "CONSUMED"], null]);
  assert.deepEqual([await app.count(), (await other.get()).signals?.length], [3, 2]);
});

test("a first step or wait after such a post trashes the job, even if the handler catches the error", async () => {
  const { app, board } = setUp();
  const requests = [(run: Run) => run.step("late", assert.fail as () => never), (run: Run) => run.sleep("late", 0)];
  const task = app.task("order", async (index: number, run) => {
    await app.post("mail", null, later);
    await requests[index]?.(run).catch(() => {});
  });
  const jobs = await app.postAll([task.job(0), task.job(1)]);
  await board.runUntilIdle();
  for (const job of jobs) {
    await assert.rejects(job.result(now), hasCode("job_failed", /a step or wait after its post.*run\.step/));
    assert.deepEqual(await stepsOf(job), {});
  }
  assert.equal(await app.count(), 2);
});

test("a workflow's post or signal outside a step is refused, and holds the job until its code is corrected", async () => {
  const { app, board } = setUp();
  const mail = app.task<void>("mail", { board: "mail" });
  const deploy = (end: (run: Run) => Promise<unknown>) => {
    forgetTasks(app);
    return app.task("order", async (_, run) => {
      await run.step("first", async () => (await app.post("later", null, later)).uuid);
      await assert.rejects(app.postAll([mail.job()]), hasCode("invalid_argument", /run\.step.*run\.followUp/));
      await assert.rejects(app.handle(run.job.uuid).signal("go"), hasCode("invalid_argument", /a signal outside a step/));
      await end(run);
    });
  };
  const job = await deploy(() => mail.post().catch((cause) => Promise.reject(new Error("no mail", { cause })))).post();
  await board.runUntilIdle();
  const { held, failures } = await job.get();
  assert.match(held?.reason ?? "", /^a post outside a step/);
  assert.deepEqual([failures, await app.count({ board: "mail" })], [0, 0]);
  assert.deepEqual(await app.check(), [{ uuid: job.uuid, name: "order", reason: held?.reason }]);
  deploy((run) => run.step("mail", () => mail.post()));
  while ((await job.get()).state === "UNCLAIMED") await board.runUntilIdle({ idle: 100 });
  assert.deepEqual([await job.result(now), await app.count({ board: "mail" })], [null, 1]);
});

test("a handler may still reject its job after such a refusal", async () => {
  const { app, board } = setUp();
  const task = app.task("order", async (_, run) => {
    await run.step("first", () => 1);
    await app.post("mail").catch((cause) => Promise.reject(new Reject("no mail", { cause })));
  });
  const job = await task.post();
  await board.runUntilIdle();
  await assert.rejects(job.result(now), hasCode("job_failed", /no mail/));
});

test("a post that a step has set off may come after the step's end", async () => {
  const { app, board } = setUp();
  const [ended, posted] = [latch(), latch<unknown>()];
  const task = app.task("order", async (_, run) => {
    await run.step("mail", () => posted.open(ended.then(() => app.post("mail", null, later))));
    await run.waitFor("go");
  });
  await task.post();
  await board.runUntilIdle();
  ended.open();
  await posted;
  assert.equal(await app.count(), 2);
});
