// An interruption changes nothing for a workflow: its order of outcomes, its waits and its children.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import type { JobboardError, Run } from "jobboard";
import { digestOf } from "#internal/workflow/core/children.js";
import { ask, leftBy, pathOf, setUp, stepsOf } from "./on-node.js";
import { latch } from "./support.js";

/** Takes more promise callbacks than a rival that isn't wrapped. */
async function slowly<T>(promise: Promise<T>): Promise<T> {
  const value = await promise;
  for (let count = 0; count < 20; count++) await undefined;
  return value;
}

test("branches that share a wait's name keep their own waits", async () => {
  const { app, board, warnings } = setUp();
  const task = app.task("invoices", (_, run) => {
    const first = latch();
    const review = async (id: string) => {
      await run.step(`load ${id}`, () => (id === "a" ? first : null));
      const answer = run.waitFor("answer");
      first.open();
      return `${id}: ${await answer}`;
    };
    return Promise.all([review("a"), review("b")]);
  });
  const job = await task.post();
  for (const answer of ["refused", "approved"]) {
    await board.runUntilIdle();
    await job.signal("answer", answer);
  }
  await board.runUntilIdle();
  assert.deepEqual([await job.result({ timeout: 0 }), warnings], [["a: approved", "b: refused"], []]);
});

test("a wait that asks out of turn gets the step with its duration or signal", async () => {
  const { app, board } = setUp();
  const ended: unknown[] = [];
  const task = app.task("mails", async (_, run) => {
    for (const time of ["30d", 0]) void run.sleep("delay", time).then(() => ended.push(time));
    for (const name of ["b", "a", "c"]) void run.waitFor("answer", { signalName: name }).then((got) => ended.push(name + got));
    await latch();
  });
  const job = await task.post();
  for (const name of ["a", "b"]) await job.signal(name, name.toUpperCase());
  await leftBy(job, [
    { name: "delay", kind: "sleep", delay_ms: 0 },
    { name: "delay#2", kind: "sleep", delay_ms: 30 * 86_400_000 },
    { name: "answer", kind: "signal", signal: "a" },
    { name: "answer#2", kind: "signal", signal: "b" },
  ]);
  await board.runUntilIdle();
  assert.deepEqual(ended, [0, "aA", "bB"]);
  assert.equal((await stepsOf(job))["answer#3"]?.signal, "c");
});

test("a new sleep leaves a pending one of its name to the branch with that duration", async () => {
  const { app, board } = setUp();
  const task = app.task("mails", (_, run) => Promise.race([0, "30d"].map((time) => run.sleep("delay", time).then(() => time))));
  const job = await task.post();
  await leftBy(job, [{ name: "delay", kind: "sleep", delay_ms: 30 * 86_400_000 }]);
  await board.runUntilIdle();
  assert.equal(await job.result({ timeout: 0 }), 0);
});

test("a sleep whose duration is computed keeps its step", async () => {
  const { app, board } = setUp();
  let runs = 0;
  const task = app.task("jitter", async (_, run) => {
    runs++;
    for (const round of [1, 2]) await run.sleep("nap", 1000 * runs + round);
  });
  const job = await task.post();
  await board.runUntilIdle({ skipSleeps: true });
  assert.deepEqual([await job.result({ timeout: 0 }), Object.keys(await stepsOf(job))], [null, ["nap", "nap#2"]]);
});

test("a race of signals has the same winner after the loser has come", async () => {
  const { app, board, warnings } = setUp();
  const seen: unknown[] = [];
  const task = app.task("order", async (_, run) => {
    seen.push(await Promise.race([run.waitFor("cancel"), slowly(run.waitFor("paid"))]));
    await run.waitFor("end");
  });
  const job = await task.post();
  for (const name of ["paid", "cancel", "end"]) {
    await board.runUntilIdle();
    await job.signal(name, name);
  }
  await board.runUntilIdle();
  assert.deepEqual(new Set(seen), new Set(["paid"]));
  assert.equal(seen.length, 3);
  assert.deepEqual(warnings, []);
});

test("a wait that ends just before a step is seen before it, in the first run as in the next", async () => {
  const { app, board } = setUp();
  const seen: unknown[] = [];
  const task = app.task("close", async (_, run) => {
    const work = async () => {
      const own = app.handle(run.job.uuid);
      while (!(await stepsOf(own)).stop);
      await own.signal("stop", "signal");
      return "step";
    };
    seen.push(await Promise.race([run.step("work", work), slowly(run.waitFor("stop"))]));
    await run.sleep("nap", 0);
  });
  await task.post();
  await board.runUntilIdle();
  assert.deepEqual(new Set(seen), new Set(["signal"]));
});

test("Promise.all throws the error of the child that has failed first, in every run", async () => {
  const { app, board } = setUp();
  const seen: unknown[] = [];
  const task = app.task("both", async (_, run) => {
    const calls = ["a", "b"].map((name) => run.call(name, app.job("elsewhere", name, { board: "other" })));
    seen.push(await Promise.all(calls).catch((error: JobboardError) => error.details.step));
    await run.waitFor("end");
  });
  const job = await task.post();
  await board.runUntilIdle();
  const steps = await stepsOf(job);
  for (const { child } of [steps.b, steps.a].flatMap((step) => step ?? [])) {
    await app.handle(child?.uuid as string, { board: "other" }).cancel();
  }
  await board.runUntilIdle();
  assert.deepEqual(seen, ["b"]);
});

test("a large result that has to be fetched is not overtaken", async () => {
  const { app, board } = setUp();
  const large = app.task("large", () => "x".repeat(20_000));
  const task = app.task("fetch", async (_, run) => {
    const winner = await Promise.race([run.waitFor("late"), run.call("large", large).then(({ length }) => length)]);
    return [winner, await run.waitFor("end")];
  });
  const job = await task.post();
  await board.runUntilIdle();
  for (const name of ["late", "end"]) await job.signal(name, name);
  await board.runUntilIdle();
  assert.deepEqual(await job.result({ timeout: 0 }), [20_000, "end"]);
});

test("a recorded step wins against any timer, as it did in the first run", async () => {
  const { app, board } = setUp();
  const task = app.task("quick", async (_, run) => {
    const replay = async () => {
      for (const name of ["a", "b", "c"]) await run.step(name, () => assert.fail());
      return "steps";
    };
    return await Promise.race([new Promise((resolve) => setImmediate(resolve, "timer")), replay()]);
  });
  const job = await task.post();
  await leftBy(job, [{ name: "a" }, { name: "b" }, { name: "c" }]);
  await board.runUntilIdle();
  assert.equal(await job.result({ timeout: 0 }), "steps");
});

test("children get their own results when their list comes in another order, and a changed one holds the job", async () => {
  const { app, board } = setUp();
  const upper = app.task("upper", ({ file }: { file: string }) => file.toUpperCase());
  const task = app.task("album", (later: string, run) => {
    const files = run.job.steps ? later : "abca";
    return run.callAll(
      "all",
      Array.from(files, (file) => upper.job({ file })),
    );
  });
  const [shuffled, changed] = await app.postAll([task.job("caab"), task.job("xaba")]);
  await board.runUntilIdle();
  assert.deepEqual(await shuffled.result({ timeout: 0 }), [..."CAAB"]);
  assert.match((await changed.get()).held?.reason ?? "", /"all\[2\]" has called another task, or one with other arguments/);
});

test("a child's digest is the hash that all libraries use", () => {
  const job = setUp().app.job("é", { "\u{1f600}": 1e21, "\uffff": [2n ** 63n, 0.5], 10: 'a\n"', 9: null });
  const text = 'é\n{"10":"a\\n\\"","9":null,"\uffff":[9223372036854775808,0.5],"\u{1f600}":1000000000000000000000}';
  assert.equal(digestOf(job as never), createHash("sha256").update(text).digest("hex").slice(0, 16));
});

const WAITS: Record<string, (run: Run, echo: () => Promise<unknown>) => Promise<unknown>> = {
  sleep: (run) => run.sleep("nap", 30),
  timeout: (run) => run.waitFor("never", { timeout: 30 }).catch(() => {}),
  child: (_, echo) => echo(),
};
for (const [kind, wait] of Object.entries(WAITS)) {
  test(`a ${kind} ends while a step is open`, async () => {
    const { app, board } = setUp();
    const echo = app.task("echo", () => {});
    const task = app.task("both", async (_, run) => {
      const over = latch();
      await Promise.all([wait(run, () => run.call("echo", echo)).then(() => over.open()), run.step("long", () => over)]);
    });
    const job = await task.post();
    await board.runUntilIdle({ concurrency: 2 });
    assert.equal(await job.result({ timeout: 0 }), null);
  });
}

test("a sleep or timeout of less than zero ends at once", async () => {
  const { app, board } = setUp();
  const task = app.task("late", async (_, run) => {
    await run.sleep("nap", -5);
    return await run.waitFor("answer", { timeout: -5 }).catch((error) => error.code);
  });
  const job = await task.post();
  await board.runUntilIdle();
  assert.equal(await job.result({ timeout: 0 }), "timeout");
});

test("steps that end together share a request, and one that is refused doesn't harm the others", async () => {
  const { app, board } = setUp();
  const task = app.task("many", async (_, run) => {
    for (const name of ["a", "b", "c"]) await run.step(name, () => "x".repeat(1_000_000));
    const results = await Promise.allSettled([1, 200_000, 2].map((size) => run.step(`${size}`, () => "x".repeat(size))));
    await Promise.all(Array.from({ length: 50 }, (_, index) => run.step(`small ${index}`, () => index)));
    return results.map(({ status }) => status);
  });
  const job = await task.post();
  await board.runUntilIdle();
  assert.deepEqual(await job.result({ timeout: 0 }), ["fulfilled", "rejected", "fulfilled"]);
  const { events } = await ask(`${pathOf(job)}/history`);
  assert.equal(events.at(-2).step, "small 0, small 1 and 48 more");
});
