// What a job's later run gets from its schema when the world or the code has changed.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { Retry, type StandardSchema } from "jobboard";
import { ask, pathOf, schemaOf, setUp } from "./on-node.js";

/** Runs a job twice. `stored` is the job as the node had it during the second run. */
async function twoRuns<Input, Output>(details: Input, convert: (input: Input, run: number) => Output) {
  const { app, board, warnings } = setUp();
  const got: Awaited<Output>[] = [];
  let stored = "";
  const validate = (input: unknown) => {
    const value = convert(input as Input, got.length);
    return value instanceof Promise ? value.then((value) => ({ value })) : { value };
  };
  const schema = { "~standard": { version: 1, vendor: "test", validate } } as StandardSchema<Input, Awaited<Output>>;
  app.task("task", { schema }, async (output, run) => {
    if (got.push(output) < 2) throw new Retry(0);
    stored = JSON.stringify(await ask(pathOf(app.handle(run.job.uuid))));
  });
  const job = await app.post("task", details);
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

test("an asynchronous schema's defaults are kept beside its look-ups", async () => {
  const details: { day?: Date; lines: { id?: string }[] } = { lines: [{}, { id: "given" }] };
  const { first, second, stored } = await twoRuns(details, async ({ day, lines }, run) => ({
    day: day ?? new Date(Date.now() + run * 1000),
    lines: lines.map((line) => ("id" in line ? line : Object.freeze({ id: randomUUID() }))),
    token: `secret ${run}`,
  }));
  assert.deepEqual(structuredClone(second), { ...first, token: "secret 1" });
  assert.ok(Object.isFrozen(second.lines[0]));
  assert.doesNotMatch(stored, /secret/);
});

test("a constant is current in every run, and is not stored, also beside a random default", async () => {
  const alone = await twoRuns({}, (_, run) => ({ token: `secret ${run}`, sizes: [run], options: { size: 10 + run } }));
  assert.deepEqual(alone.second, { token: "secret 1", sizes: [1], options: { size: 11 } });
  assert.doesNotMatch(alone.stored, /secret|\$schema/);
  const { first, second, stored } = await twoRuns({}, (_, run) => ({ token: `secret ${run}`, id: randomUUID() }));
  assert.equal(JSON.stringify(second), JSON.stringify({ ...first, token: "secret 1" }));
  assert.doesNotMatch(stored, /secret/);
});

test("a default that looks like a time is kept, with the times that come from it, although two validations agree", async () => {
  const start = Date.now();
  const day = (time: Date) => time.toISOString().slice(0, 10);
  const forms = [(time: Date) => time, Number, String, day, (time: Date) => Math.floor(Number(time) / 1000)];
  for (const form of forms) {
    const { first, second } = await twoRuns({} as { at?: unknown }, ({ at }, run) => {
      const time = new Date(start + run * 90_000_000);
      return { at: at ?? form(time), iso: time.toISOString(), files: [`${day(time).replaceAll("-", "")}.csv`] };
    });
    assert.deepEqual(second, first);
  }
});

test("a transform's time is current, also beside a random default, and even if the clock has moved meanwhile", async () => {
  let ticks = Date.now();
  const { first, second, stored } = await twoRuns({ file: "a" } as { file: string; id?: string }, ({ file, id }) => ({
    id: id ?? randomUUID(),
    url: `https://example.com/${file}?expires=${++ticks}&signature=hunter2`,
    deadline: new Date(ticks),
  }));
  assert.ok(second.id === first.id && second.url > first.url && second.deadline > first.deadline);
  assert.doesNotMatch(stored, /hunter2/);
});

test("a default id with the current year in it isn't a time", async () => {
  const year = new Date().getFullYear();
  const { second, stored } = await twoRuns({} as { id?: string }, ({ id }, run) => ({
    id: id ?? randomUUID().replace(/-\w+/, `-${year}`),
    url: `https://example.com/?expires=${Date.now()}&signature=secret${run}`,
  }));
  assert.match(second.url, /secret1/);
  assert.doesNotMatch(stored, /secret/);
});

test("an instance that all jobs share is passed on unread", async () => {
  class Cache {
    readonly next: Cache | undefined;
    constructor(next?: Cache) {
      this.next = next;
    }
  }
  let cache = new Cache();
  for (let count = 0; count < 20_000; count++) cache = new Cache(cache);
  const { second } = await twoRuns({} as { cache?: Cache }, (details) => ({ cache: details.cache ?? cache, now: Date.now() }));
  assert.ok(second.cache === cache);
});

test("a constant default that resembles a time can be corrected", async () => {
  const version = new Date(Date.now() - 90 * 86_400_000).toISOString().slice(0, 10);
  for (const constant of [version, "09:00", "http://10.0.0.12:80/", 2 ** 30, new Date(0)]) {
    const { stored } = await twoRuns({} as { value?: unknown }, ({ value }) => ({ value: value ?? constant }));
    assert.doesNotMatch(stored, /\$schema/);
  }
});

test("newer code gets its new defaults, also where it has dropped or changed a member", async () => {
  const details = { renamed: [{ item: "tea", old: 1 }], changed: [{ price: 2 }], note: null };
  const old = { ...details, options: { a: 1 }, unset: undefined };
  const { first, second } = await twoRuns(details, (_, run): { id: string; [key: string]: unknown } => {
    const id = randomUUID();
    if (run === 0) return { ...old, id };
    const [renamed, changed] = [[{ item: "tea", count: 1 }], [{ price: 200, unit: "kg" }]];
    return { id, renamed, changed, options: { b: 1 }, note: "none", unset: "set" };
  });
  const [renamed, changed] = [[{ item: "tea", count: 1 }], [{ price: 200, unit: "kg" }]];
  assert.deepEqual(second, { id: first.id, renamed, changed, options: { b: 1 }, note: "none", unset: "set" });
});

test("a program that reads a job sees the task's checkpoint, and nothing of the schema", async () => {
  const { app, board } = setUp();
  const task = app.task("task", { schema: schemaOf(() => randomUUID()) }, async (_, run) => {
    const read = async () => (await app.handle(run.job.uuid).get()).checkpoint ?? "none";
    const before = await read();
    await run.saveCheckpoint({ row: 7 });
    return [before, await read()];
  });
  const job = await task.post(null);
  await board.runUntilIdle();
  assert.deepEqual(await job.result({ timeout: 0 }), ["none", { row: 7 }]);
});
