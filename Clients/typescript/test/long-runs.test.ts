// Runs that their branches keep going towards `maxRun`, in real time. late-runs.test.ts has those that can move the clock.

import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as delay } from "node:timers/promises";
import { setUp } from "./on-node.js";
import { latch } from "./support.js";

// These run side by side, since they mostly wait for a time limit.
test("branches that keep a run going", { concurrency: true }, async (context) => {
  const campaign = context.test("complete with each step once, although together they exceed maxRun", async () => {
    const { app, board } = setUp();
    const sent: number[] = [];
    const all = [...Array(40).keys()];
    const task = app.task("campaign", { maxRun: "8s", maxFailures: 1 }, async (_, run) => {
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
      const task = app.task("relay", { maxRun: "10s", maxFailures: 1 }, async (_, run) => {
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
