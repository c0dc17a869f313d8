// Many customers on one board: shared limits, paused groups, inheritance and superseding.

import assert from "node:assert/strict";
import { test } from "node:test";
import { type AnyJson, posted, withMock } from "./mock.js";
import { setUp } from "./on-node.js";
import { hasCode } from "./support.js";

const same = (actual: unknown, expected: unknown) => assert.deepEqual(actual, expected);

test("the keys of format 7 are sent only if they are set, and all policies are asked for only if some are missing", async () => {
  const sent: AnyJson[] = [];
  const pages = [{ policies: [] }, { policies: [], policy_count: 0 }, { policies: [], policy_count: 1 }];
  await withMock(
    (body, path) => {
      if (path.endsWith("/policies")) return [200, { policies: [{ pattern: "a" }] }];
      if (path.includes("?limit")) return [200, pages.shift() as object];
      if (path.endsWith("/sessions")) return [404, {}];
      sent.push(body.operations?.[0].job ?? body);
      return body.operations ? posted(body) : [200, {}];
    },
    async (app) => {
      const task = app.task("a", { inherit: false });
      for (const isSet of [false, true]) {
        await task.post(null, isSet ? {} : { inherit: true });
        await app.setGroup("a", { running: 1, together: isSet });
        await app.deleteGroup("a", { together: isSet });
      }
      same(
        sent.map((body) => body.inherit ?? body.together),
        [undefined, undefined, undefined, false, true, true],
      );
      for (const expected of [[], [], [{ pattern: "a" }]]) same(await app.groupPolicies(), expected);
    },
  );
});

test("a pattern has a shared limit beside its own policy", async () => {
  const { app } = setUp();
  await app.setGroup("user:*", { running: 1 });
  await app.setGroup("user:*", { running: 5, together: true });
  const limits = async () => (await app.groupPolicies()).map(({ running, together }) => `${running} ${together}`).sort();
  same(await limits(), ["1 undefined", "5 true"]);
  await app.deleteGroup("user:*", { together: true });
  same(await limits(), ["1 undefined"]);
});

test("more than 64 policies are all read", async () => {
  const { app } = setUp();
  await Promise.all(Array.from({ length: 65 }, (_, index) => app.setGroup(`user:${index}`, { running: 1 })));
  same((await app.groupPolicies()).length, 65);
});

test("one group is paused and resumed", async () => {
  const { app, board } = setUp();
  const ran: string[] = [];
  const task = app.task("note", (group: string) => ran.push(group));
  await app.pauseGroup("a", { reason: "unpaid", duration: "1h" });
  await app.postAll(["a", "b"].map((group) => task.job(group, { group })));
  await board.runUntilIdle();
  same(ran, ["b"]);
  await app.resumeGroup("a");
  await board.runUntilIdle();
  same(ran, ["b", "a"]);
});

test("a child inherits its caller's priority, tags and group unless it is told not to, and events have them", async () => {
  const { app, board } = setUp();
  const child = app.task("child", (_, { job }) => [job.priority, job.tags, job.group ?? null, job.groupInherited ?? false]);
  const children = [{}, { priority: "NORMAL" }, { inherit: false }] as const;
  const jobs = children.map((options) => child.job(undefined, options));
  const caller = app.task("caller", { priority: "HIGH", tags: ["t"], group: "g" }, (_, run) => run.callAll("all", jobs));
  const handle = await caller.post();
  await board.runUntilIdle();
  same(await handle.result({ timeout: 0 }), [
    ["HIGH", ["t"], "g", true],
    ["NORMAL", ["t"], "g", true],
    ["NORMAL", [], null, false],
  ]);
  for await (const { group, tags } of app.watch({ from: "0", filter: "group=g tag=t" })) return same([group, tags], ["g", ["t"]]);
});

test("a superseded job looks cancelled to those who wait for it", async () => {
  const { app } = setUp();
  const task = app.task<number>("sync", { key: "doc", onConflict: "supersede" });
  const [old, latest] = [await task.post(1), await task.post(2)];
  await assert.rejects(old.result(), hasCode("job_failed", /was cancelled$/));
  same([(await old.get()).superseded, (await latest.get()).details], [true, 2]);
});
