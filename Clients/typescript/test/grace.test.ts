import assert from "node:assert/strict";
import process from "node:process";
import { test } from "node:test";
import { App } from "#internal/app.js";
import { type ServedApp, settingsOf } from "#internal/worker/settings.js";
import { VirtualWorker, work } from "./virtual-worker.js";

test("the environment gives the grace period that a program leaves out", () => {
  const app = new App();
  app.task("resize", () => {});
  const grace = (variable: string, given?: number) => {
    process.env.JOBBOARD_WORK_DRAIN = variable;
    return settingsOf(app as unknown as ServedApp, { grace: given }).grace;
  };
  assert.deepEqual([grace("600s"), grace("0s"), grace("600s", 30_000)], [600_000, 0, 30_000]);
  assert.deepEqual([grace(""), grace("soon")], [30_000, 30_000]);
});

test("a worker names the variable whose short grace period has cut off its jobs", () => {
  const app = new App();
  app.task("resize", () => {});
  const isNamed = (variable: string, given?: number) => {
    process.env.JOBBOARD_WORK_DRAIN = variable;
    const worker = new VirtualWorker(settingsOf(app as unknown as ServedApp, { grace: given }));
    worker.give(work("a"));
    worker.tell((core, now) => core.stop(now));
    worker.pass(100_000);
    return /JOBBOARD_WORK_DRAIN gave them only 1 s/.test(worker.logged.join());
  };
  assert.deepEqual([isNamed("1s"), isNamed("1s", 1000), isNamed("60s")], [true, false, false]);
});
