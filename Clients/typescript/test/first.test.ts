// `first`, `continueWith` and `version`, and the signals that a job would lose without them.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Reject, type Run, Wait } from "jobboard";
import { kindsOf, leftBy, schemaOf, setUp, stepsOf } from "./on-node.js";
import { hasCode, latch } from "./support.js";

test("the first signal wins, and the other waits take none", async () => {
  const { app, board, warnings } = setUp();
  const task = app.task("order", async (_, run) => {
    const race = () => run.first("next", Wait.signal("cancel"), Wait.signal("paid"), Wait.sleep("3d"));
    return [await race(), await race()];
  });
  const job = await task.post();
  await board.runUntilIdle();
  for (const name of ["paid", "cancel"]) await job.signal(name, name);
  await board.runUntilIdle();
  assert.deepEqual(await job.result({ timeout: 0 }), [
    { index: 1, value: "paid" },
    { index: 0, value: "cancel" },
  ]);
  const done = Object.values(await stepsOf(job)).filter(({ state }) => state !== "withdrawn");
  assert.deepEqual([done.map(({ name }) => name), warnings], [["next[1]", "next#2[0]"], []]);
  assert.equal((await kindsOf(job)).filter((kind) => kind === "SUSPENDED").length, 1);
});

test("a sleep that wins cancels the children that aren't detached, also while a step is open", async () => {
  const { app, board } = setUp();
  const slow = app.task("slow", (_, run) => run.waitFor("never"));
  const task = app.task("deadline", async (_, run) => {
    const race = run.first("race", Wait.call(slow.job()), Wait.call(slow.job(), { detach: true }), Wait.sleep(30));
    return await run.step("long", async () => (await race).index);
  });
  const job = await task.post();
  await board.runUntilIdle();
  const children = Object.values(await stepsOf(job)).flatMap(({ child }) => (child ? [app.handle(child.uuid).get()] : []));
  assert.deepEqual(
    [await job.result({ timeout: 0 }), ...(await Promise.all(children)).map(({ state }) => state)],
    [2, "TRASHED", "UNCLAIMED"],
  );
});

test("a failed child that wins throws, and a restore runs the race again", async () => {
  const { app, board } = setUp();
  const flaky = app.task("flaky", { board: "other" }, (_, run) => (run.job.claims > 1 ? 7 : Promise.reject(new Reject("boom"))));
  const job = await app.task("race", (_, run) => run.first("race", Wait.sleep("1d"), Wait.call(flaky.job()))).post();
  await board.runUntilIdle();
  await assert.rejects(job.result({ timeout: 0 }), hasCode("job_failed", /boom/));
  await job.restore();
  await board.runUntilIdle();
  assert.deepEqual(await job.result({ timeout: 0 }), { index: 1, value: 7 });
});

test("a test skips to the earliest sleep", async () => {
  const { app, board } = setUp();
  const task = app.task("race", async (_, run) => {
    return (await run.first("race", Wait.sleep("2d"), Wait.sleep("1d"))).index;
  });
  const job = await task.post();
  await board.runUntilIdle({ skipSleeps: true });
  assert.equal(await job.result({ timeout: 0 }), 1);
});

test("wrong uses of first and continueWith trash the job", async () => {
  const { app, board } = setUp();
  const wrong: [RegExp, (run: Run) => unknown][] = [
    [/1 to 1000 waits/, (run) => run.first("race")],
    [/Wait\.signal/, (run) => run.first("race", "approval" as never)],
    [/one board/, (run) => run.first("race", ...["a", "b"].map((board) => Wait.call(app.job("x", null, { board }))))],
    [/inside the step/, (run) => run.step("outer", () => run.continueWith(1))],
    [/follow-ups/, (run) => [run.followUp(app.job("x")), run.continueWith(1)][1]],
    [/NaN/, (run) => run.continueWith(NaN)],
    [/too many/, (run) => run.continueWith(100)],
  ];
  const schema = schemaOf((index: number) => (index < 100 ? index : assert.fail("too many")));
  const task = app.task("wrong", { schema }, (index, run) => wrong[index]?.[1](run));
  const jobs = await app.postAll(wrong.map((_, index) => task.job(index)));
  await board.runUntilIdle();
  for (const [index, job] of jobs.entries())
    await assert.rejects(job.result({ timeout: 0 }), hasCode("job_failed", wrong[index]?.[0]));
});

test("a loop that continues gets each signal once", async () => {
  const { app, board, warnings } = setUp();
  const task = app.task("account", async (booked: number[], run): Promise<number[]> => {
    if (booked.length === 12) return booked;
    return await run.continueWith([...booked, await run.waitFor<number>("deposit"), await run.waitFor<number>("deposit")]);
  });
  const job = await task.post([]);
  for (let amount = 0; amount < 12; amount++) {
    await job.signal("deposit", amount);
    if (amount % 5 === 0) await board.runUntilIdle();
  }
  await board.runUntilIdle();
  assert.deepEqual([await job.result({ timeout: 0 }), warnings], [[...Array(12).keys()], []]);
});

test("continueWith awaits open steps, and holds without an await", async () => {
  const { app, board } = setUp();
  const seen: unknown[] = [];
  const task = app.task("round", (round: number, run) => {
    seen.push(round);
    if (round > 0) return;
    void run.step("open", () => run.progress(1).then(() => seen.push(run.signal.aborted)));
    void run.continueWith(1);
  });
  await task.post(0);
  await board.runUntilIdle();
  assert.deepEqual(seen, [0, false, 1]);
});

test("a signal that the handler has got is used up, even if it has lost a race of promises", async () => {
  const { app, board } = setUp();
  const task = app.task("round", async (round: number, run) => {
    if (round > 0) return [await run.waitFor("b"), await run.waitFor("a", { timeout: 0 }).catch(() => "no a")];
    const [a, b] = [run.waitFor("a"), run.waitFor("b")];
    assert.equal(await Promise.race([a, b]), "a");
    await run.step("later", () => {});
    return await run.continueWith(1);
  });
  const job = await task.post(0);
  for (const value of ["a", "b1", "b2"]) await job.signal(value.slice(0, 1), value);
  await board.runUntilIdle();
  assert.deepEqual(await job.result({ timeout: 0 }), ["b2", "no a"]);
});

test("a job that completes with signals in its inbox warns once, also of those that came during its run", async () => {
  const { app, board, warnings } = setUp();
  const task = app.task("hasty", (_, run) => app.handle(run.job.uuid).signal("deposit"));
  const job = await task.post();
  await job.signal("deposit");
  await board.runUntilIdle();
  assert.match(warnings.join("\n"), /^.*not received.* 2 in its inbox.*continueWith\)$/);
  assert.equal((await job.get()).lostSignals, 2);
});

test("a version is false for a job that had passed it, and true for the others, for good", async () => {
  const { app, board, warnings } = setUp();
  const task = app.task("ship", async (_, run) => {
    await run.step("load", () => run.step("inner", () => {}));
    await run.sleep("nap", 0);
    const form = await run.step((await run.version("parcel")) ? "parcel" : "letter", () => "new");
    await run.sleep("nap", 0);
    return [form, await run.version("parcel")];
  });
  const [old, fresh] = await app.postAll([task.job(), task.job()]);
  await leftBy(old, [{ name: "load" }, { name: "nap", kind: "sleep", delay_ms: 0 }, { name: "letter", value: "old" }]);
  await board.runUntilIdle();
  assert.deepEqual(await old.result({ timeout: 0 }), ["old", false]);
  assert.deepEqual([await fresh.result({ timeout: 0 }), warnings], [["new", true], []]);
});

test("a version isn't misled by another branch's steps, and doesn't change the winner of an earlier race", async () => {
  const { app, board } = setUp();
  const task = app.task("branches", async (_, run) => {
    const step = (name: string) => run.step(name, () => latch());
    const other = step("x").then(() => step("y"));
    const isNew = run.version("change");
    return await Promise.race([isNew.then((is) => (is ? "new" : step("old"))), run.job.details ? other : latch()]);
  });
  const [fresh, old] = await app.postAll([task.job(), app.job("branches", "race")]);
  await leftBy(fresh, [{ name: "x" }, { name: "y" }]);
  await leftBy(old, [{ name: "x" }, { name: "old", value: "old" }, { name: "y" }]);
  await board.runUntilIdle();
  assert.deepEqual([await fresh.result({ timeout: 0 }), await old.result({ timeout: 0 })], ["new", "old"]);
});

test("a step of the old code makes a job old, also behind an added sleep", async () => {
  const { app, board, warnings } = setUp();
  const added = app.task("added", (_, run) => run.sleep("new", 0).then(() => run.version("change")));
  const jobs = await app.postAll([added.job(), added.job(), added.job()]);
  await leftBy(jobs[0], [{ name: "old" }]);
  await leftBy(jobs[1], [{ name: "$5 fee" }]);
  await leftBy(jobs[2], [{ name: "old", kind: "sleep", delay_ms: 0 }]);
  await board.runUntilIdle({ skipSleeps: true });
  assert.deepEqual([await Promise.all(jobs.map((job) => job.result({ timeout: 0 }))), warnings], [[false, false, false], []]);
});

test("a sleep or wait until a time before 1970 ends at once", async () => {
  const { app, board } = setUp();
  const task = app.task("late", async (_, run) => {
    await run.sleep("nap", new Date(-1));
    await assert.rejects(run.waitFor("answer", { until: new Date(-1) }), hasCode("timeout"));
    return (await run.first("race", Wait.signal("answer"), Wait.sleep(new Date(-1)))).index;
  });
  const job = await task.post();
  await board.runUntilIdle();
  assert.equal(await job.result({ timeout: 0 }), 1);
});

test("a wait that has taken another signal holds its job, unless it is another branch's", async () => {
  const { app, board } = setUp();
  const task = app.task("order", (signals: string[], run) =>
    Promise.all(signals.map((signalName) => run.waitFor("vote", { signalName }))),
  );
  const jobs = await app.postAll([task.job(["approved"]), task.job(["approved", "ok"])]);
  for (const job of jobs) {
    await job.signal("ok", "ann");
    await leftBy(job, [{ name: "vote", kind: "signal", signal: "ok" }]);
    await job.signal("approved", "bob");
  }
  await board.runUntilIdle();
  assert.match((await jobs[0].get()).held?.reason ?? "", /recorded for the signal "ok", not "approved"/);
  assert.deepEqual(await jobs[1].result({ timeout: 0 }), ["bob", "ann"]);
});
