// What each run of a job gets from a schema whose output is stored, and what happens to details that don't fit.

import assert from "node:assert/strict";
import { randomBytes, randomUUID } from "node:crypto";
import { test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { type App, type JobHandle, Reject, Retry, type Run } from "jobboard";
import { ask, pathOf, schemaOf, setUp } from "./on-node.js";
import { all, hasCode, latch } from "./support.js";

class Money {
  constructor(readonly cents: number) {}
}

const schemaOutput = "stored";
let counter = 0;
const withId = schemaOf((input: object) => ({ id: randomUUID(), ...input }));

async function eventsOf(app: App, job: JobHandle): Promise<string[]> {
  const events: string[] = [];
  for await (const { event } of app.watch({ from: "0", job: job.uuid })) if (events.push(event) && event === "CONSUMED") break;
  return events;
}

/** Runs a job three times, and returns what each run got. */
async function threeRuns<Input, Output>(details: Input, convert: (input: Input, run: number) => Output) {
  const { app, board, warnings } = setUp();
  const got: Output[] = [];
  const schema = schemaOf((input: Input) => convert(input, got.length));
  app.task("task", { schema, schemaOutput }, (output, run) => {
    if (!isDeepStrictEqual(run.job.details, details)) throw new Reject("the details have changed");
    if (got.push(output) < 3) throw new Retry(0);
  });
  // As from another language or a schedule.
  const job = await app.post("task", details);
  await board.runUntilIdle();
  await job.result({ timeout: 0 });
  const writes = (await eventsOf(app, job)).filter((event) => event === "EXTENDED").length;
  return { got: got as [Output, Output, Output], warnings, writes, job };
}

test("every run gets the first run's defaults and transforms, in their types, for one write", async () => {
  const { got, warnings, writes, job } = await threeRuns({ name: "ann", lines: [{ item: "tea" }], big: 2n ** 70n }, (input) => ({
    ...input,
    name: `Dear ${input.name}`,
    id: randomUUID(),
    // As a clock does, these repeat themselves within a run.
    day: new Date(counter),
    lines: input.lines.map((line) => Object.freeze({ ...line, id: randomUUID() })),
    byId: new Map([[randomUUID(), ++counter]]),
    keys: { [randomUUID()]: new Set([BigInt(counter), Math.random()]) },
    bytes: randomBytes(4),
    link: new URL(`https://example.com/${counter}`),
    odd: [NaN, undefined, counter % 2 ? null : "set"],
  }));
  assert.deepEqual([got[1], got[2], warnings, writes], [got[0], got[0], [], 1]);
  assert.deepEqual([got[2].name, Object.isFrozen(got[2].lines[0])], ["Dear ann", true]);
  assert.deepEqual(await all(job.steps()), []);
});

test("that holds for a default of the whole details, a schema that changes its argument, and one that shuffles", async () => {
  const items = [{ n: 1, a: 1 }, { n: 2, b: 2 }, { n: 3 }];
  let shuffles = 0;
  for (const { got } of [
    await threeRuns(null, () => randomUUID()),
    await threeRuns({}, (input) => Object.assign(input, { id: randomUUID() })),
    await threeRuns(items, ([a, b, c], run) => (run === 0 && ++shuffles === 1 ? [b, a, c] : [c, b, a])),
  ])
    assert.deepEqual([got[1], got[2]], [got[0], got[0]]);
});

test("an output with an instance of a class is refused", async () => {
  const { app, board } = setUp();
  const job = await app.task("task", { schema: schemaOf(() => new Money(1)), schemaOutput }, () => {}).post(null);
  await board.runUntilIdle();
  await assert.rejects(job.result({ timeout: 0 }), hasCode("job_failed", /an instance of a class .*"fresh"/));
});

test("newer code gets its new fields and types, and a value that can't be rebuilt is named", async () => {
  const { got, warnings } = await threeRuns({ address: { city: "Ulm" } }, ({ address }, run) => ({
    id: randomUUID(),
    address: run === 0 ? address : { ...address, id: randomUUID() },
    due: run === 0 ? randomUUID() : new Date(run),
  }));
  assert.deepEqual([got[2].id, got[2].address, got[2].due], [got[0].id, got[1].address, new Date(1)]);
  assert.ok("id" in got[2].address);
  assert.match(warnings[0] ?? "", /other values from its schema .*: due$/);
});

test("an output beyond the checkpoint is a step, and one beyond that is a warning", async () => {
  const large = await threeRuns({}, () => randomBytes(50_000).toString("hex"));
  assert.deepEqual([large.got[2] === large.got[0], large.warnings], [true, []]);
  assert.match((await threeRuns({}, () => randomBytes(600_000).toString("hex"))).warnings[0] ?? "", /can't be stored/);
});

test("the output is stored before the handler begins, so another worker gets it", async () => {
  const { app, board } = setUp();
  const [first, stop] = [latch<string>(), new AbortController()];
  const task = app.task("task", { schema: withId, schemaOutput }, ({ id }, run) => {
    if (run.job.claims > 1) return id;
    first.open(id);
    return latch();
  });
  const job = await task.post({});
  const working = app.work({ signal: stop.signal, grace: 0 });
  await first;
  stop.abort();
  await working;
  await board.runUntilIdle();
  assert.equal(await job.result({ timeout: 0 }), await first);
});

test("the task's checkpoint keeps its form and all its room", async () => {
  const { app, board } = setUp();
  const seen: unknown[][] = [];
  const values = [{ row: 7 }, "x".repeat((64 << 10) - 2)];
  const task = app.task("task", { schema: withId, schemaOutput }, async ({ id }, run) => {
    const value = values[seen.push([id, run.checkpoint, run.job.checkpoint]) - 1];
    if (value) await run.saveCheckpoint(value).then(() => Promise.reject(new Retry(0)));
  });
  await task.post({});
  await board.runUntilIdle();
  const id = seen[0]?.[0];
  assert.deepEqual(seen, [[id, undefined, undefined], ...values.map((value) => [id, value, value])]);
});

test("a restore from a step keeps the output, and replaced details get a new one", async () => {
  const { app, board } = setUp();
  const ids: string[] = [];
  const handler = async ({ id }: { id: string }, run: Run) => {
    ids.push(id);
    await run.step("first", () => 1);
    throw new Error("no");
  };
  const job = await app.task("task", { schema: withId, schemaOutput, maxFailures: 1 }, handler).post({}, { key: "k" });
  await board.runUntilIdle();
  await ask(`${pathOf(job)}/restore-steps`, { from_step: "first" });
  await board.runUntilIdle();
  await ask(`${pathOf(job)}/restore`, {});
  await app.post("task", { id: "given" }, { key: "k", onConflict: "replace" });
  await board.runUntilIdle();
  assert.deepEqual(ids, [ids[0], ids[0], "given"]);
});

test("the hour for details that don't fit counts delays in a row, not claims", async () => {
  const { app, board } = setUp();
  let fits = true;
  const schema = schemaOf(() => assert.ok(fits));
  const task = app.task("poll", { schema }, async (_, run) => {
    if (run.job.claims === 1) await run.saveCheckpoint({ row: 7 });
    if (run.job.claims > 360) return [run.checkpoint, run.job.checkpoint];
    fits = run.job.claims < 360;
    throw new Retry(0);
  });
  const job = await task.post(null);
  const again = () => ask(`${pathOf(job)}/set`, { not_before: new Date(0) }).then(() => board.runUntilIdle());
  await board.runUntilIdle();
  await again();
  const stored = await ask(pathOf(job));
  assert.deepEqual(stored.checkpoint, { $steps: {}, $checkpoint: { row: 7 }, $misfit: { count: 2, claims: 362 } });
  fits = true;
  await again();
  assert.deepEqual(await job.result({ timeout: 0 }), [{ row: 7 }, { row: 7 }]);
});

test("the 360th delay in a row trashes the job", async () => {
  for (const [claims, state] of [
    [1, "TRASHED"],
    [0, "UNCLAIMED"],
  ]) {
    const { app, board } = setUp();
    app.task("task", { schema: schemaOf(() => assert.fail()) }, () => {});
    const job = await app.post("task", 1, { maxFailures: 20 });
    const { fence } = await ask(`${pathOf(job)}/claim`, { who: "other" });
    await ask(`${pathOf(job)}/extend`, { who: "other", fence, checkpoint: { $steps: {}, $misfit: { count: 359, claims } } });
    await ask(`${pathOf(job)}/abandon`, { who: "other", fence });
    await board.runUntilIdle();
    assert.equal((await job.get()).state, state);
  }
});

for (const isStored of [true, false]) {
  test(`a job that sleeps past its schema's demand ${isStored ? "goes on" : "is held, and told of the option"}`, async () => {
    const { app, board, warnings } = setUp();
    let now = 0;
    const schema = schemaOf(({ at, text = "hello" }: { at: number; text?: string }) => {
      assert.ok(at > now);
      return { at: new Date(at), text };
    });
    const task = app.task("remind", { schema, ...(isStored && { schemaOutput }) }, async ({ at, text }, run) => {
      now = 2000;
      await run.sleep("until", at);
      return [at.getTime(), text];
    });
    const job = await task.post({ at: 1000 });
    await board.runUntilIdle();
    if (isStored) assert.deepEqual([await job.result({ timeout: 0 }), warnings], [[1000, "hello"], []]);
    else assert.match((await job.get()).held?.reason ?? "", /don't fit.*schemaOutput: "stored"/s);
  });
}

test("a task refuses an unknown schemaOutput", () => {
  assert.throws(() => setUp().app.task("mail", { schemaOutput: "first" as never }, () => {}), /must be/);
});

test("a post or child without a task keeps its hour if it doesn't fit", async () => {
  const { app, board } = setUp();
  app.task("task", { schema: schemaOf(() => assert.fail()) }, () => {});
  const job = app.job("task", 1, { maxFailures: 1 });
  await app.task("caller", (_, run) => run.call("child", job)).post();
  await app.post("task", 1, { maxFailures: 1, uuid: "3fa85f64-5717-4562-b3fc-2c963f3fa85f" });
  await app.postAll([job]);
  await board.runUntilIdle();
  const delayed = (await all(app.jobs({ name: "task" }))).filter(({ claims, failures }) => claims > 0 && failures === 0);
  assert.equal(delayed.length, 3);
});
