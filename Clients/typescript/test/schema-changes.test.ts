// What a job's later run gets from its schema when the world or the code has changed.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { Retry, type StandardSchema } from "jobboard";
import { ask, pathOf, schemaOf, setUp } from "./on-node.js";

/** Runs a job twice. `stored` is the job as the node had it during the second run. */
async function twoRuns<Input, Output>(details: Input, convert: (input: Input, run: number) => Output, schemaOutput?: "stored") {
  const { app, board, warnings } = setUp();
  const got: Awaited<Output>[] = [];
  let stored = "";
  const validate = (input: unknown) => {
    const value = convert(input as Input, got.length);
    return value instanceof Promise ? value.then((value) => ({ value })) : { value };
  };
  const schema = { "~standard": { version: 1, vendor: "test", validate } } as StandardSchema<Input, Awaited<Output>>;
  app.task("task", { schema, schemaOutput }, async (output, run) => {
    if (got.push(output) < 2) throw new Retry(0);
    stored = JSON.stringify(await ask(pathOf(app.handle(run.job.uuid))));
  });
  const job = await app.task("task", { schema }).post(details);
  await board.runUntilIdle();
  await job.result({ timeout: 0 });
  assert.deepEqual([warnings, stored.includes(job.uuid)], [[], true]);
  return { first: got[0] as Awaited<Output>, second: got[1] as Awaited<Output>, stored };
}

test("what an asynchronous schema looks up is current in every run, and is not stored", async () => {
  const row = (run: number) => ({ password: "hunter2", isPaid: run > 0 });
  const lookUps: ((input: { user: string }, run: number) => Promise<object>)[] = [
    async (_, run) => ({ user: row(run) }),
    async ({ user }, run) => ({ user, row: row(run) }),
    async (input, run) => ({ ...input, ...row(run) }),
  ];
  for (const lookUp of lookUps) {
    const { second, stored } = await twoRuns({ user: "ann" }, lookUp);
    assert.deepEqual(second, await lookUp({ user: "ann" }, 1));
    assert.doesNotMatch(stored, /hunter2|\$schema/);
  }
});

test("defaults are neither posted nor stored, and each run has its own", async () => {
  const { first, second, stored } = await twoRuns({}, (_, run) => ({
    token: `secret ${run}`,
    id: randomUUID(),
    at: new Date(run),
  }));
  assert.deepEqual([second.token, second.id === first.id, second.at], ["secret 1", false, new Date(1)]);
  assert.deepEqual(JSON.parse(stored).details, {});
  assert.doesNotMatch(stored, /secret|\$schema/);
});

test("a stored output gains the new defaults of newer code, and keeps the members that it has dropped or changed", async () => {
  const details = { renamed: [{ item: "tea", old: 1 }], changed: [{ price: 2 }], note: null };
  const old = { ...details, options: { a: 1 }, unset: undefined };
  const { first, second } = await twoRuns(
    details,
    (_, run): { id: string; [key: string]: unknown } => {
      const id = randomUUID();
      if (run === 0) return { ...old, id };
      const [renamed, changed] = [[{ item: "tea", count: 1 }], [{ price: 200, unit: "kg" }]];
      return { id, renamed, changed, options: { b: 1 }, note: "none", unset: "set" };
    },
    "stored",
  );
  const [renamed, changed] = [[{ item: "tea", old: 1, count: 1 }], [{ price: 2, unit: "kg" }]];
  assert.deepEqual(second, { id: first.id, renamed, changed, options: { a: 1, b: 1 }, note: "none", unset: "set" });
});

test("a program that reads a job sees the task's checkpoint, and nothing of the schema", async () => {
  const { app, board } = setUp();
  const task = app.task("task", { schema: schemaOf(() => randomUUID()), schemaOutput: "stored" }, async (_, run) => {
    const read = async () => (await app.handle(run.job.uuid).get()).checkpoint ?? "none";
    const before = await read();
    await run.saveCheckpoint({ row: 7 });
    return [before, await read()];
  });
  const job = await task.post(null);
  await board.runUntilIdle();
  assert.deepEqual(await job.result({ timeout: 0 }), ["none", { row: 7 }]);
});
