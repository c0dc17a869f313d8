// Workflows that are cancelled, restored, fail often or lack room.

import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { type JobHandle, Reject, type Run } from "jobboard";
import { Link } from "#internal/link.js";
import { setUp, stepsOf } from "./on-node.js";
import { hasCode, latch } from "./support.js";
import { refusal, VirtualWorker, work } from "./virtual-worker.js";

/** An order whose compensation returns the names of the steps that it sees. */
function withRefund(handler: (run: Run, own: JobHandle) => Promise<unknown>) {
  const made = setUp();
  const { app } = made;
  const refund = app.task("refund", async (_, run) => (await run.parents())[0]?.steps?.map(({ name }) => name));
  const order = app.task("order", { onTrash: refund }, (_, run) => handler(run, app.handle(run.job.uuid)));
  const refundOf = async (job: JobHandle) => app.handle((await job.get()).onTrashJob as string);
  return { ...made, order, refundOf };
}

for (const isNoticed of [false, true]) {
  test(`compensation waits for a step that ends after a cancel that is ${isNoticed ? "" : "not yet "}noticed`, async () => {
    let seen: unknown;
    const { board, order, refundOf } = withRefund(async (run, own) => {
      const charge = async () => {
        await own.cancel();
        if (isNoticed && !run.signal.aborted) await once(run.signal, "abort");
      };
      seen = await run.step("charge", charge).catch((error) => error.code);
    });
    const job = await order.post();
    await board.runUntilIdle({ concurrency: 2 });
    await board.runUntilIdle();
    assert.deepEqual([await (await refundOf(job)).result({ timeout: 0 }), seen], [["charge"], "not_claimed"]);
  });
}

const ENDS: Record<string, (run: Run) => unknown> = {
  returns: () => {},
  throws: () => assert.fail(),
  rejects: () => Promise.reject(new Reject()),
  waits: (run) => run.waitFor("never"),
  continues: (run) => run.continueWith(null),
};
for (const [how, end] of Object.entries(ENDS)) {
  test(`compensation starts when a run ${how} without having noticed its cancel`, async () => {
    const { board, order, refundOf } = withRefund((run, own) => own.cancel().then(() => end(run)));
    const job = await order.post();
    await board.runUntilIdle();
    assert.equal((await (await refundOf(job)).get()).notBefore, undefined);
  });
}

test("compensation starts when a cancelled run ends with its worker", async () => {
  const stop = new AbortController();
  const { app, order, refundOf } = withRefund(async (run, own) => {
    await own.cancel();
    stop.abort();
    if (!run.signal.aborted) await once(run.signal, "abort");
  });
  const job = await order.post();
  await app.work({ signal: stop.signal, grace: 0 });
  assert.equal((await (await refundOf(job)).get()).notBefore, undefined);
});

test("compensation starts when a child without steps ends, which was cancelled with its caller", async () => {
  const { app, order, refundOf } = withRefund((run) => run.call("card", app.job("card")));
  app.task("card", () => job.cancel());
  const job: JobHandle = await order.post();
  const stop = new AbortController();
  const working = app.work({ signal: stop.signal, ttl: "2m" });
  try {
    await assert.rejects(job.result(), hasCode("job_failed"));
    // Without the child's report, the cluster would wait for 60 s.
    await (await refundOf(job)).result({ timeout: "50s" });
  } finally {
    stop.abort();
    await working;
  }
});

test("a timeout waits for a step or child only if a compensation could overtake it", async (t) => {
  const { app } = setUp();
  const [stop, mayEnd, slow] = [new AbortController(), latch(), [] as string[]];
  const [onTrash, timedOut] = [app.task("refund", () => {}), latch()];
  const hang = async (run: Run) => {
    await once(run.signal, "abort");
    if (slow.push(run.job.uuid) === 3) timedOut.open();
    await mayEnd;
  };
  const limits = { timeout: 1 };
  const charge = app.task("charge", { ...limits, maxFailures: 1 }, (_, run) => hang(run));
  const pay = app.task("pay", (_, run) => run.call("charge", charge));
  const order = app.task("order", { onTrash }, (_, run) => run.call("pay", pay));
  await order.post();
  const slowToRead = await order.post();
  const { send } = Link.prototype;
  t.mock.method(Link.prototype, "send", async function (this: Link, ...call: Parameters<typeof send>) {
    if (call[0].path.endsWith(slowToRead.uuid)) await mayEnd;
    return await send.apply(this, call);
  });
  await app.task("direct", { ...limits, onTrash }, (_, run) => run.step("charge", () => hang(run))).post();
  const working = app.work({ signal: stop.signal, concurrency: 5, ttl: "2m" });
  await timedOut;
  // It times out later, and is reported while its handler runs.
  await assert.rejects((await pay.post()).result(), hasCode("job_failed"));
  const jobs = await Promise.all(slow.slice(0, 3).map((uuid) => app.handle(uuid).get()));
  mayEnd.open();
  stop.abort();
  await working;
  assert.deepEqual([jobs[0]?.failures, jobs[1]?.failures, jobs[2]?.failures], [0, 0, 0]);
});

test("callers are read once if a child has the id of a purged one", async (t) => {
  const { app } = setUp();
  const [stop, failed] = [new AbortController(), latch()];
  const charge = app.task("charge", { timeout: 1, maxFailures: 1 }, () => failed);
  let middle = "";
  const pay = app.task("pay", async (_, run) => {
    middle = run.job.uuid;
    await run.step("purge", () => order.cancel().then(() => order.purge()));
    await run.call("charge", charge.job(undefined, { uuid: order.uuid })).catch(failed.open);
  });
  const order: JobHandle = await app.task("order", (_, run) => run.call("pay", pay, undefined, { detach: true })).post();
  const send = t.mock.method(Link.prototype, "send");
  const working = app.work({ signal: stop.signal, ttl: "2m" });
  await failed;
  stop.abort();
  await working;
  assert.equal(send.mock.calls.filter((call) => call.arguments[0]?.path.endsWith(middle)).length, 1);
});

test("a step that returns after its worker has told it to stop is kept, with a warning", async () => {
  const { app, board, warnings } = setUp();
  const stop = new AbortController();
  const task = app.task("slow", (_, run) =>
    run.step("charge", async () => {
      stop.abort();
      await once(run.signal, "abort");
      return "first";
    }),
  );
  const job = await task.post();
  await app.work({ signal: stop.signal, grace: 0 });
  await board.runUntilIdle();
  assert.deepEqual(
    [await job.result({ timeout: 0 }), warnings.filter((text) => text.includes("stops early")).length],
    ["first", 1],
  );
});

test("a cancelled run doesn't handle the failure of the child that was cancelled with it", async () => {
  const effects: string[] = [];
  const { app, board, order } = withRefund(async (run, own) => {
    const call = run.call("card", app.job("card", null, { delay: "1d" })).catch(() => effects.push("invoice"));
    await run.step("long", async () => {
      while (!(await stepsOf(own)).card);
      await own.cancel();
      if (!run.signal.aborted) await once(run.signal, "abort");
    });
    await call;
  });
  await order.post();
  await board.runUntilIdle();
  assert.deepEqual(effects, []);
});

test("a restore leaves a handled failure alone, and warns of a child whose caller was compensated", async () => {
  let [cards, isBroken] = [0, true];
  const { app, board, order, warnings } = withRefund(async (run) => {
    const paid = await run.call("card", app.job("card")).catch(() => run.step("invoice", () => "invoice"));
    if (isBroken) throw new Reject("later");
    return paid;
  });
  app.task("card", () => Promise.reject(new Reject(`declined ${++cards}`)));
  const job = await order.post();
  await board.runUntilIdle();
  const child = app.handle((await stepsOf(job)).card?.child?.uuid as string);
  await child.restore();
  assert.match(warnings.join("\n"), RegExp(`^job ${child.uuid}: .*${job.uuid}`));
  await child.cancel();
  isBroken = false;
  await job.restore({ keepSteps: true });
  await board.runUntilIdle();
  assert.deepEqual([await job.result({ timeout: 0 }), cards], ["invoice", 1]);
});

const WRAPPERS: Record<string, (error: unknown) => unknown> = {
  itself: (error) => error,
  "as a cause": (cause) => new Reject("no answer", { cause: new Error("inner", { cause }) }),
  "in a group": (error) => new AggregateError([new Error(), error]),
  "through another error": () => new Reject("something else"),
};
for (const [how, wrap] of Object.entries(WRAPPERS)) {
  test(`a restore reopens a timeout that has ended the job ${how}`, async () => {
    const { app, board } = setUp();
    const wait = (run: Run) => run.waitFor("approval", { timeout: "1d" }).catch((error) => Promise.reject(wrap(error)));
    const job = await app.task("approval", { maxFailures: 1 }, (_, run) => wait(run)).post();
    await board.runUntilIdle({ skipTimeouts: true });
    await job.restore();
    await job.signal("approval", "ann");
    await board.runUntilIdle();
    assert.equal(await job.result({ timeout: 0 }), "ann");
  });
}

test("all failed children of callAll are reopened", async () => {
  const { app, board } = setUp();
  const flaky = app.task("flaky", (_, run) => (run.job.claims > 1 ? 7 : Promise.reject(new Reject("boom"))));
  const task = app.task("all", (_, run) => run.callAll("all", [flaky.job(), flaky.job()]));
  const job = await task.post();
  await board.runUntilIdle();
  await job.restore();
  await board.runUntilIdle();
  assert.deepEqual(await job.result({ timeout: 0 }), [7, 7]);
});

test("the default limit counts from the last new step, and an explicit 20 from the start", async () => {
  const errors: string[] = [];
  const { app, board } = setUp(errors);
  const task = app.task("bumpy", { backoff: 0 }, async (_, run) => {
    for (let index = 0; index < 22; index++) {
      await run.step(`${index}`, () => {});
      assert.ok(run.job.failures > index);
    }
  });
  const [marked, explicit] = await app.postAll([task.job(), task.job(undefined, { maxFailures: 20 })]);
  await board.runUntilIdle();
  assert.equal(await marked.result({ timeout: 0 }), null);
  await assert.rejects(explicit.result({ timeout: 0 }), hasCode("job_failed"));
  const counts = errors.filter((line) => line.includes(marked.uuid)).map((line) => /failed and .*?\)/.exec(line)?.[0]);
  assert.deepEqual(new Set(counts), new Set(["failed and will run again (failure 1 of 20)"]));
});

test("a child that a quota refuses while a step is open is reported, and called once there is room", async () => {
  const { app, board, said } = setUp();
  const child = app.task("child", { group: "full" }, () => 7);
  const task = app.task("parent", (_, run) => {
    const call = run.call("child", child);
    return run.step("long", async () => {
      await said(/refuses to store more/);
      await app.deleteGroup("full");
      return await call;
    });
  });
  const job = await task.post();
  await app.setGroup("full", { maxJobs: 1 });
  await app.post("blocker", null, { group: "full", delay: "1d" });
  await board.runUntilIdle({ concurrency: 2 });
  assert.equal(await job.result({ timeout: 0 }), 7);
});

test("refusals for lack of room are logged now and then, and a job that can't continue tries again later", () => {
  const worker = new VirtualWorker({ concurrency: 2 });
  const works = [work("a"), work("b")];
  worker.give(...works);
  for (const each of works) {
    worker.tell((core, now) => core.lacksRoom(each, refusal("read_only"), now));
    worker.tell((core, now) => core.finished(each, { action: "continue", members: "" }, now));
    assert.match(worker.tell((core, now) => core.reported(each, refusal("read_only"), now)).join(), /^abandon unstarted \d+/);
  }
  assert.equal(worker.logged.length, 1);
});
