// A program that uses the explicit forms reaches no guess. V8's coverage shows which functions of that folder have run.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { type Profiler, Session } from "node:inspector";
import { test } from "node:test";
import { type Run, Wait } from "jobboard";
import { schemaOf, setUp } from "./on-node.js";

/** These only prepare a promise for a guess, or report that none was made. */
const BOOKKEEPING = /^(<instance_members_initializer>|StepRaces|WaitRaces|watch|get|get hasOnlyLost)$/;

async function guessesOf(
  options: object,
  handler: (details: unknown, run: Run) => unknown,
  ignored = BOOKKEEPING,
): Promise<string[]> {
  const { app, board } = setUp();
  const session = new Session();
  session.connect();
  session.post("Profiler.enable");
  session.post("Profiler.startPreciseCoverage", { callCount: true });
  const job = await app.task("order", options, handler).post({ id: 7 });
  for (const name of ["paid", "packed"]) {
    await board.runUntilIdle();
    await job.signal(name, 1);
  }
  await board.runUntilIdle();
  assert.equal(await job.result({ timeout: 0 }), 1);
  const result = await new Promise<Profiler.ScriptCoverage[]>((resolve) =>
    session.post("Profiler.takePreciseCoverage", (_, coverage) => resolve(coverage.result)),
  );
  session.disconnect();
  const functions = result.filter(({ url }) => url.includes("/dist/guesses/")).flatMap((script) => script.functions);
  return functions.flatMap(({ functionName: name, ranges }) => (ranges[0]?.count && !ignored.test(name) ? [name] : []));
}

async function explicit(_: unknown, run: Run): Promise<unknown> {
  await run.step("id", () => randomUUID());
  await run.first("payment", Wait.signal("paid"), Wait.sleep("3d"));
  return await run.waitFor("packed");
}

test("a workflow with first, awaited steps and a schema that only converts reaches no guess", async () => {
  const schema = schemaOf(({ id }: { id: number }) => ({ id: BigInt(id) }));
  assert.deepEqual(await guessesOf({ schema, maxFailures: 5 }, explicit), []);
});

test("a race of promises and a schema's default do reach guesses", async () => {
  const schema = schemaOf(({ id, at = Date.now() }: { id: number; at?: number }) => ({ id, at }));
  const guesses = await guessesOf({ schema }, async (_, run) => {
    await Promise.race([run.waitFor("paid"), run.sleep("limit", "3d")]);
    return await run.waitFor("packed");
  });
  assert.ok(guesses.includes("isRace") && guesses.includes("hasTimestamp"), String(guesses));
});

test("a strict task calls nothing in that folder, whatever its schema makes and its handler races", async () => {
  const schema = schemaOf(({ id, at = Date.now() }: { id: number; at?: number }) => ({ id, at, tags: new (class Tags {})() }));
  const handler = async (_: unknown, run: Run) => {
    await Promise.race([run.step("id", () => randomUUID()), run.sleep("limit", "3d")]);
    await Promise.race([run.waitFor("paid"), run.sleep("limit", "3d")]);
    return await run.waitFor("packed");
  };
  assert.deepEqual(await guessesOf({ schema, strict: true }, handler, /(?!)/), []);
});

for (const schemaOutput of ["fresh", "stored"]) {
  test(`a schema's default reaches no guess if its output is ${schemaOutput}`, async () => {
    const schema = schemaOf(({ id, at = Date.now() }: { id: number; at?: number }) => ({ id, at }));
    assert.deepEqual(await guessesOf({ schema, schemaOutput, maxFailures: 5 }, explicit), []);
  });
}
