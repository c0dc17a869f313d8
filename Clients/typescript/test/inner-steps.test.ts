// A handler ends while a step inside another is between two attempts.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Reject, type Run } from "jobboard";
import { Execution } from "#internal/worker/execution.js";
import { setUp, stepsOf } from "./on-node.js";
import { latch } from "./support.js";

const endings: [string, string, (run: Run) => unknown][] = [
  ["returns", "COMPLETE", () => 1],
  ["throws", "TRASHED", () => Promise.reject(new Reject("no"))],
  ["continues", "COMPLETE", (run) => run.continueWith(true)],
];

for (const [how, state, end] of endings) {
  test(`an inner step gets its further attempts after the handler ${how}, and the claim ends`, { timeout: 50_000 }, async () => {
    const { app, board } = setUp();
    const hasTried = latch();
    const effects: string[] = [];
    const work = () => {
      hasTried.open();
      if (effects.push("try") < 3) throw new Error("not yet");
    };
    const task = app.task("order", { backoff: 20 }, async (isSecondRound: boolean, run) => {
      if (isSecondRound) return undefined;
      void run.step("outer", () => run.step("inner", work).then(() => effects.push("done"))).catch(() => {});
      await hasTried;
      void run.sleep("left", "1h");
      return await end(run);
    });
    const job = await task.post(false);
    await board.runUntilIdle();
    assert.deepEqual([(await job.get()).state, effects], [state, ["try", "try", "try", "done"]]);
    if (how === "continues") return;
    assert.deepEqual(Object.keys(await stepsOf(job)), ["$attempt:inner:1", "$attempt:inner:2", "inner", "outer"]);
  });
}

test("a run that can't read the end of an inner step's backoff fails instead of waiting", { timeout: 50_000 }, async (t) => {
  const { app, board } = setUp();
  t.mock.method(Execution.prototype, "read", () => Promise.reject(new Error("forbidden")));
  const task = app.task("order", { backoff: "1h" }, (_, run) => {
    void run.step("outer", () => run.step("inner", () => Promise.reject(new Error("not yet")))).catch(() => {});
  });
  const job = await task.post();
  await board.runUntilIdle();
  assert.deepEqual([(await job.get()).failures, Object.keys(await stepsOf(job))], [1, ["$attempt:inner:1"]]);
});
