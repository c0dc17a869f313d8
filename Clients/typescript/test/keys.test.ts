// A task's key: computed from the details, or the same for all its jobs.

import assert from "node:assert/strict";
import { test } from "node:test";
import type { AnyJson } from "./mock.js";
import { schemaOf, setUp } from "./on-node.js";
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

test("a task warns once that its constant key has merged other details", async () => {
  const { app, warnings } = setUp();
  const sync = app.task<object>("sync", { key: "sync" });
  for (const details of [
    { a: 1, b: 2 },
    { b: 2, a: 1 },
  ])
    await sync.post(details);
  await sync.post({ a: 2 }, { key: "sync" });
  assert.equal(warnings.length, 0);
  await app.postAll([sync.job({ a: 3 })]);
  await sync.post({ a: 4 });
  assert.match(warnings.join("\n"), /^a post of sync was merged .* key: \(details\) => …$/);
});
