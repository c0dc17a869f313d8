// Which recorded step a wait gets if its name is repeated.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Wait } from "jobboard";
import { leftBy, setUp } from "./on-node.js";

const DAY = 86_400_000;

for (const call of ["waitFor", "first"]) {
  test(`a loop of ${call} keeps its order if a computed timeout equals a later one`, async () => {
    const { app, board, warnings } = setUp();
    let hours = 9;
    const task = app.task("votes", async (_, run) => {
      const timeout = 3_600_000 * hours;
      const vote = async () =>
        call === "waitFor"
          ? await run.waitFor("vote", { timeout })
          : (await run.first("vote", Wait.signal("vote"), Wait.sleep(timeout))).value;
      return [await vote(), await vote()];
    });
    const job = await task.post();
    for (const vote of ["yes", "no"]) {
      await board.runUntilIdle();
      hours = 8;
      await job.signal("vote", vote);
    }
    await board.runUntilIdle();
    assert.deepEqual([await job.result({ timeout: 0 }), warnings], [["yes", "no"], []]);
  });
}

test("a name may look like the repeat of another", async () => {
  const { app, board } = setUp();
  const task = app.task("orders", async (_, run) => {
    for (const name of ["order#17", "order"]) await run.sleep(name, 0);
    return "done";
  });
  const job = await task.post();
  await board.runUntilIdle();
  assert.equal(await job.result({ timeout: 0 }), "done");
});

test("a branch that asks out of turn keeps the wait with its timeout, although another had ended before it", async () => {
  const { app, board } = setUp();
  const task = app.task("votes", (_, run) => Promise.all([2, 1].map((days) => run.waitFor("vote", { timeout: days * DAY }))));
  const job = await task.post();
  for (const vote of ["one", "two"]) await job.signal("vote", vote);
  await leftBy(job, [
    { name: "vote", kind: "signal", signal: "vote", timeout_ms: DAY },
    { name: "vote#2", kind: "signal", signal: "vote", timeout_ms: 2 * DAY },
  ]);
  await board.runUntilIdle();
  assert.deepEqual(await job.result({ timeout: 0 }), ["two", "one"]);
});
