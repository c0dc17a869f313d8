// Steps that begin late in a run. The tests move the clock forward instead of waiting.

import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import type { Run } from "jobboard";
import { setUp } from "./on-node.js";
import { latch } from "./support.js";

type Program = (run: Run, pass: (seconds: number) => void) => Promise<unknown>;

const realNow = performance.now.bind(performance);
let skipped = 0;
performance.now = () => realNow() + skipped;

/** Runs the program under a limit of 100 s, after a wait has ended within the run. */
async function afterWaking(program: Program): Promise<unknown> {
  const { app, board } = setUp();
  const task = app.task("export", { maxRun: "100s", maxFailures: 1 }, async (_, run) => {
    const woken = latch();
    await Promise.all([run.step("early", () => woken), run.sleep("nap", 0).then(() => woken.open())]);
    return await program(run, (seconds) => {
      skipped += 1000 * seconds;
    });
  });
  const job = await task.post();
  await board.runUntilIdle();
  return await job.result({ timeout: 0 });
}

/** Whether a step that begins late in the run starts while another one is open, which then has the given age. */
function startsBeside(age: number): Program {
  return async (run, pass) => {
    const [begun, end] = [latch(), latch()];
    let hasStarted = false;
    pass(Math.min(55 - age, 45));
    const long = run.step("long", async () => {
      begun.open();
      await end;
      return hasStarted;
    });
    await Promise.race([begun, long.then(() => {})]);
    pass(age);
    const short = run.step("short", () => {
      hasStarted = true;
    });
    await nextTurn();
    end.open();
    return (await Promise.all([long, short]))[0];
  };
}

test("a step is left to the next run beside a young step", async () => {
  assert.equal(await afterWaking(startsBeside(6)), false);
});

test("a step starts at once beside an old step", async () => {
  assert.equal(await afterWaking(startsBeside(53)), true);
});

test("a postponed step starts when the open one grows old", async () => {
  const program: Program = async (run, pass) => {
    const started = latch();
    const began = performance.now();
    pass(35);
    const long = run.step("long", () => started);
    await nextTurn();
    pass(16.4);
    await Promise.all([long, run.step("short", () => started.open())]);
    return performance.now() - began;
  };
  assert.ok(Number(await afterWaking(program)) < 80_000);
});
