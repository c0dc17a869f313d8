// A task's key: computed from the details, or the same for all its jobs.

import assert from "node:assert/strict";
import { test } from "node:test";
import { JobboardError } from "jobboard";
import type { AnyJson } from "./mock.js";
import { ask, forgetTasks, schemaOf, setUp } from "./on-node.js";
import { all, hasCode } from "./support.js";

type User = { id: number };
const key = ({ id }: User) => `user:${id}`;

test("a computed key merges only the posts for which it is the same, and a post's own wins", async () => {
  const { app, warnings } = setUp();
  const sync = app.task<User>("sync", { key });
  const [first, other, again] = [await sync.post({ id: 1 }), await sync.post({ id: 2 }), await sync.post({ id: 1 })];
  assert.deepEqual([other.duplicate, again.uuid], [false, first.uuid]);
  assert.equal((await (await sync.post(null as never, { key: "own" })).get()).key, "own");
  const { key: kept, priority, maxFailures } = await (await sync.post({ id: 3 }, { priority: "HIGH" })).get();
  assert.deepEqual([kept, priority, maxFailures, warnings], ["user:3", "HIGH", 20, []]);
});

test("a job for which the function gives no key has none, whatever the task's rules for keys", async () => {
  const { app } = setUp();
  const rules = { onConflict: "replace", keyFor: "1h", maxDelay: "1h", delay: "1m" } as const;
  const sync = app.task<[string | null | undefined]>("sync", { ...rules, key: ([text]) => text });
  for (const text of [undefined, null, "", "", "a", "a"]) await sync.post([text]);
  assert.deepEqual((await all(app.jobs())).map((job) => job.key).sort(), ["a", ...Array(4).fill(undefined)]);
});

test("batches, follow-ups, children and schedules get the computed key", async () => {
  const { app, board } = setUp();
  const sync = app.task("sync", { key }, (_: User, run) => run.job.key);
  const parent = app.task("parent", (_, run) => {
    run.followUp(sync.job({ id: 1 }, { delay: "1h" }));
    return run.call("child", sync, { id: 2 });
  });
  const [job, direct] = await app.postAll([parent.job(), sync.job({ id: 3 })]);
  await board.runUntilIdle();
  const schedule = await app.setSchedule("nightly", sync.job({ id: 4 }), { every: "365d" });
  const keys = [(await all(app.jobs()))[0]?.key, await job.result(), await direct.result(), schedule.job.key];
  assert.deepEqual(keys, ["user:1", "user:2", "user:3", "user:4"]);
});

test("a key function's mistake refuses the post, but invalid details are named first", async () => {
  const { app } = setUp();
  const loose: AnyJson = app;
  await assert.rejects(loose.task("a", { key: () => 7 }).post(), hasCode("invalid_argument", /of a must return a string; got 7/));
  await assert.rejects(loose.task("b", { key }).post(), TypeError);
  const schema = schemaOf(({ id }: User) => id);
  await assert.rejects(loose.task("c", { key, schema }).post(), hasCode("invalid_argument", /don't fit c/));
  await assert.rejects(loose.task("d").post({ id: 1 }, { key }), hasCode("invalid_argument", /key must be a string/));
  assert.equal(await app.count(), 0);
});

const merged = hasCode("duplicate", /same key, .* other details; write key: \(details\) => …, or .* onConflict: "same"/);

test("a constant key refuses other details, unless the task or the post asks for a merge", async () => {
  const { app } = setUp();
  const sync = app.task<object | null>("sync", { key: "sync" });
  const first = await sync.post({ a: 1, b: 2 });
  await assert.rejects(sync.post({ a: 2 }), merged);
  const same = [
    await sync.post({ b: 2, a: 1 }),
    await sync.post({ a: 2 }, { key: "sync" }),
    await sync.post({ a: 2 }, { onConflict: "same" }),
    await app.task<object>("sync", { key: "sync", onConflict: "same" }).post({ a: 2 }),
  ];
  assert.deepEqual([...new Set(same.map(({ uuid }) => uuid))], [first.uuid]);
});

test("a constant key refuses a batch before any of its jobs is posted", async () => {
  const { app } = setUp();
  const sync = app.task<User>("sync", { key: "sync" });
  const batch = (...ids: number[]) => app.postAll([app.job("mail"), ...ids.map((id) => sync.job({ id }))]);
  await assert.rejects(batch(7, 8), merged);
  assert.equal(await app.count(), 0);
  await batch(7, 7);
  await assert.rejects(batch(8), merged);
  await batch(7);
  assert.equal(await app.count(), 3);
});

test("a constant key's holder is recognised after it has continued or ended", async () => {
  const { app, board } = setUp();
  const count = app.task("count", { key: "count", keyFor: "1h" }, ({ id }: User, run) =>
    id === 0 ? run.continueWith({ id: 1 }) : run.waitFor("end"),
  );
  const job = await count.post({ id: 0 });
  await board.runUntilIdle();
  assert.equal((await count.post({ id: 0 })).uuid, job.uuid);
  await job.signal("end");
  await board.runUntilIdle();
  assert.equal((await count.post({ id: 0 })).uuid, job.uuid);
  await assert.rejects(count.post({ id: 2 }), merged);
});

test("a job with a constant key and details can't be a child or a follow-up", async () => {
  const { app, board } = setUp();
  const sync = app.task("sync", { key: "sync" }, (_: User) => assert.fail());
  const jobs = await app.postAll([
    app.task("caller", (_, run) => run.call("sync", sync, { id: 7 })).job(),
    app.task("leader", (_, run) => run.followUp(sync.job({ id: 7 }))).job(),
  ]);
  await board.runUntilIdle();
  for (const job of jobs) await assert.rejects(job.result({ timeout: 0 }), hasCode("job_failed", /could be merged .* write key/));
  assert.equal(await app.count({ filter: "name=sync" }), 0);
});

test("a constant key's holder is recognised in the archive, even by a poster that may not read it", async (t) => {
  const { app, board } = setUp();
  const sync = app.task("sync", { key: "sync", keyFor: "1h" }, (_: User) => null);
  const job = await sync.post({ id: 7 });
  await ask(`${job.board}/set`, { keep_complete: 1 });
  await board.runUntilIdle();
  await app.task("later", () => null).post();
  await board.runUntilIdle();
  t.mock.method((app as AnyJson).link, "send", () => Promise.reject(new JobboardError("forbidden", "no role read")));
  assert.equal((await sync.post({ id: 7 })).uuid, job.uuid);
  await assert.rejects(sync.post({ id: 8 }), merged);
});

test("a recorded child with a constant key is replayed, and a new one holds the job", async () => {
  const { app, board } = setUp();
  let replays = 0;
  const deploy = (rule: { onConflict?: "same" }) => {
    forgetTasks(app);
    const sync = app.task("sync", { key: "sync", ...rule }, (_: User) => null);
    return app.task("caller", async (_, run) => {
      await run.call("old", sync, { id: 7 });
      await run.waitFor("go");
      replays++;
      await run.call("new", sync, { id: 8 });
    });
  };
  const job = await deploy({ onConflict: "same" }).post();
  await board.runUntilIdle();
  deploy({});
  await job.signal("go");
  await board.runUntilIdle();
  const { held, failures } = await job.get();
  assert.match(held?.reason ?? "", /this child could be merged/);
  assert.deepEqual([replays > 0, failures], [true, 0]);
});

test("a job's own constant key passes to its follow-up, but not to two different ones", async () => {
  for (const steps of [[1], [1, 1], [1, 2]]) {
    const { app, board } = setUp();
    const ids: number[] = [];
    const poll = app.task<User>("poll", { key: "poll" });
    forgetTasks(app);
    app.task("poll", ({ id }: User, run) => {
      ids.push(id);
      if (id < 2) for (const step of steps) run.followUp(poll.job({ id: id + step }));
    });
    await poll.post({ id: 0 });
    await board.runUntilIdle();
    assert.deepEqual(ids, steps.includes(2) ? [0] : [0, 1, 2]);
  }
});

test("a job that keeps its key isn't taken for its own successor", async () => {
  const { app, board } = setUp();
  const poll = app.task<User>("poll", { key: "poll", keyFor: "1h", maxFailures: 1 });
  forgetTasks(app);
  app.task("poll", (_: User, run) => run.followUp(poll.job({ id: 1 })));
  const job = await poll.post({ id: 0 });
  await board.runUntilIdle();
  assert.match((await job.get()).lastFailure ?? "", /cluster refused/);
});

test("another follow-up with a constant key holds a job that has steps", async () => {
  const { app, board } = setUp();
  const sync = app.task<User>("sync", { key: "sync" });
  const leader = app.task("leader", async (_, run) => {
    await run.step("charge", () => null);
    run.followUp(sync.job({ id: 7 }));
  });
  const job = await leader.post();
  await board.runUntilIdle();
  assert.match((await job.get()).held?.reason ?? "", /this follow-up could be merged/);
});

test("empty details are compared too, and equal each other", async () => {
  const { app, board } = setUp();
  const report = app.task("report", { key: "report", keyFor: "1h" }, (_: object | null) => null);
  const tidy = app.task("tidy", { key: "tidy", keyFor: "1h" }, (_: object | null) => null);
  await report.post({ user: 7 });
  const { uuid } = await tidy.post(null);
  // The holders are waiting at first, and then complete.
  for (const _ of [1, 2]) {
    for (const empty of [null, {}, []]) {
      await assert.rejects(report.post(empty), merged);
      await assert.rejects(app.postAll([app.job("mail"), report.job(empty)]), merged);
      assert.equal((await tidy.post(empty, { priority: "HIGH" })).uuid, uuid);
      assert.equal((await app.postAll([tidy.job({}), tidy.job(empty)]))[1]?.uuid, uuid);
    }
    await board.runUntilIdle();
  }
});
