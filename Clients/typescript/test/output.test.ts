// What a job emits, logs and reports, as a reader sees it.

import assert from "node:assert/strict";
import { type mock, test } from "node:test";
import { JobboardError, type JobHandle, type LogLine, type OutputEntry, type Run } from "jobboard";
import { Cluster, type Request } from "#internal/net/cluster.js";
import { ask, pathOf, setUp } from "./on-node.js";
import { all, hasCode, latch } from "./support.js";

const shown = (entry: OutputEntry) => (entry.kind === "value" ? entry.value : entry.kind);
/** Of a job that is complete. */
const entriesOf = (job: JobHandle, topic: string) => job.result({ timeout: 0 }).then(() => all(job.follow(topic)));
const seen = async (job: JobHandle, topic: string) => (await entriesOf(job, topic)).map(shown);
const linesOf = async (job: JobHandle) => (await all(job.logs())).map(shown) as LogLine[];

/** The values that no void covers. */
function kept(entries: OutputEntry[]): unknown[] {
  return entries
    .filter((entry) => entry.kind === "value" && !entries.some((each) => each.kind === "void" && each.covers(entry)))
    .map(shown);
}

/** Calls `before` ahead of each request with output. */
function beforeEmits(t: { mock: typeof mock }, before: (request: Request) => unknown): void {
  const { send } = Cluster.prototype;
  t.mock.method(Cluster.prototype, "send", async function (this: Cluster, request: Request) {
    if (request.path.endsWith("/emit")) await before(request);
    return await send.call(this, request);
  });
}

test("a reader follows a running job through a continue to its end, and can stop and resume", async () => {
  const { app, board } = setUp();
  const hasRead = latch();
  const task = app.task("count", async (round: number, run) => {
    run.emit("n", round);
    run.emit("other", 2n ** 64n);
    await hasRead;
    if (round < 2) await run.continueWith(round + 1);
  });
  const job = await task.post(0);
  const working = board.runUntilIdle();
  const stop = new AbortController();
  const entries = job.follow("n", { signal: stop.signal })[Symbol.asyncIterator]();
  const { value: first } = await entries.next();
  const second = entries.next();
  stop.abort(new Error("enough"));
  await assert.rejects(second, /enough/);
  hasRead.open();
  const rest = job.follow("n", { after: first.position });
  assert.deepEqual([first.value, (await all(rest)).map(shown), rest.end], [0, [1, 2], { state: "COMPLETE" }]);
  assert.deepEqual([first.time instanceof Date, (await seen(job, "other"))[0]], [true, 2n ** 64n]);
  await working;
});

test("a replay emits nothing again, also in parallel branches and when output is slow", async (t) => {
  const { app, board } = setUp();
  // The record or ending would overtake the values if it didn't wait for them.
  beforeEmits(t, () => app.count());
  const branch = async (run: Run, name: string) => {
    for (const round of [1, 2]) {
      run.emit("status", `${name}${round}`);
      await run.step(`${name}${round}`, () => run.emit("tokens", `${name}${round}`));
      await run.waitFor(name);
    }
    run.emit("status", `${name} done`);
  };
  const job = await app.task("two", (_, run) => Promise.all([branch(run, "a"), branch(run, "b")])).post();
  for (const name of ["b", "a", "b", "a"]) {
    await board.runUntilIdle();
    await job.signal(name);
  }
  await board.runUntilIdle();
  assert.deepEqual(await seen(job, "status"), ["a1", "b1", "b2", "a2", "b done", "a done"]);
  assert.deepEqual(await seen(job, "tokens"), ["a1", "b1", "b2", "a2"]);
});

test("a failed attempt's values are void, and what it leaves behind emits nothing", async () => {
  const { app, board, warnings } = setUp();
  const [hasRestarted, hasLeftOver] = [latch(), latch()];
  let attempts = 0;
  const think = async (run: Run) => {
    run.emit("tokens", ++attempts);
    if (attempts > 1) return await Promise.all([hasRestarted.open(), hasLeftOver]);
    void hasRestarted.then(() => hasLeftOver.open(run.emit("tokens", "late")));
    throw new Error("down");
  };
  const task = app.task("chat", { backoff: 0 }, async (_, run) => {
    run.emit("tokens", "before");
    // The other step keeps the claim, so both attempts are in one run.
    await Promise.all([run.step("think", () => think(run)), run.step("other", () => hasLeftOver)]);
  });
  const job = await task.post();
  await board.runUntilIdle();
  const entries = await entriesOf(job, "tokens");
  assert.deepEqual(
    [entries.map(shown), kept(entries)],
    [
      ["before", 1, "void", 2],
      ["before", 2],
    ],
  );
  assert.match(warnings.join("\n"), /^chat \S+ drops what the step "think" emits.*$/);
});

test("a lost claim emits nothing more, and its values since the last checkpoint are void", async () => {
  const { app, board } = setUp();
  const task = app.task("export", async (_, run) => {
    if (run.checkpoint) return run.emit("rows", "again");
    run.emit("rows", "saved");
    await run.saveCheckpoint(1);
    run.emit("rows", "unsaved");
    const job = app.handle(run.job.uuid);
    for await (const entry of job.follow("rows")) if (shown(entry) === "unsaved") break;
    await ask(`${pathOf(job)}/force-release`, { reason: "stuck" });
    run.emit("rows", "lost");
  });
  const job = await task.post();
  await board.runUntilIdle();
  const entries = await entriesOf(job, "rows");
  assert.deepEqual(
    [entries.map(shown), kept(entries)],
    [
      ["saved", "unsaved", "void", "again"],
      ["saved", "again"],
    ],
  );
});

test("a job with steps can't both emit and save a checkpoint outside steps", async () => {
  const { app, board } = setUp();
  const task = app.task("export", async (order: string, run) => {
    for (const deed of order) {
      if (deed === "e") run.emit("rows", 1);
      else await (deed === "s" ? run.step("first", () => 0) : run.saveCheckpoint(1));
    }
  });
  for (const order of ["sec", "sce", "ecs", "ces"]) {
    const job = await task.post(order);
    await board.runUntilIdle();
    const { held, lastFailure } = await job.get();
    assert.match((order[0] === "s" ? held?.reason : lastFailure) ?? "", /can't both emit and save a checkpoint/);
  }
});

test("a checkpoint inside a step leaves the values before that step counted", async () => {
  const { app, board } = setUp();
  const inside = app.task("inside", async (_, run) => {
    run.emit("rows", "begun");
    await run.step("copy", () => run.saveCheckpoint(1));
    await run.sleep("pause", 0);
    run.emit("rows", "ended");
  });
  const job = await inside.post();
  await board.runUntilIdle();
  assert.deepEqual(await seen(job, "rows"), ["begun", "ended"]);
});

test("the output of a run whose outcome is kept for the next attempt stays valid", async () => {
  const { app, board } = setUp();
  const uuid = "0af76519-16cd-43dd-8448-eb211c80319c";
  const task = app.task("export", (_, run) => {
    run.emit("rows", "only");
    run.followUp(app.job("mail", null, { after: [uuid] }));
  });
  const job = await task.post();
  await board.runUntilIdle();
  assert.match((await job.get()).lastFailure ?? "", /kept for the next attempt/);
  await app.post("missing", null, { uuid });
  await ask(`${pathOf(job)}/set`, { not_before: "2000-01-01T00:00:00Z" });
  await board.runUntilIdle();
  assert.deepEqual(await seen(job, "rows"), ["only"]);
});

test("a bad value or topic throws at once, and loses nothing else", async () => {
  const { app, board } = setUp();
  const largest = "x".repeat((1 << 16) - 2);
  const task = app.task("bad", async (_, run) => {
    run.emit("n", largest);
    assert.throws(() => run.emit("n", `${largest}x`), hasCode("too_large", /emitted value must be at most 65536 bytes/));
    assert.throws(() => run.emit("n", new Map()), hasCode("invalid_argument", /Map/));
    for (const topic of ["", "$log", "é".repeat(128)])
      assert.throws(() => run.emit(topic, 1), hasCode("invalid_argument", /topic/));
    assert.throws(
      () => {
        for (let index = 0; index < 100; index++) run.emit(String(index).padEnd(255), 1);
      },
      hasCode("too_large", /16 KiB/),
    );
    await run.sleep("nap", 0);
    run.emit("n", "last");
  });
  const job = await task.post();
  await board.runUntilIdle();
  assert.deepEqual([await job.result({ timeout: 0 }), await seen(job, "n")], [null, [largest, "last"]]);
});

test("a job that emits without a pause loses only its oldest values, and waits out its rate", async (t) => {
  const { app, board } = setUp();
  let requests = 0;
  beforeEmits(t, () => requests++ === 1 && Promise.reject(new JobboardError("overloaded", "too fast")));
  const task = app.task("flood", (_, run) => {
    for (let index = 0; index < 6000; index++) run.emit("n", String(index).padEnd(1000));
  });
  const job = await task.post();
  await board.runUntilIdle();
  const entries = await seen(job, "n");
  const rest = entries.slice(entries.lastIndexOf("dropped") + 1).map(Number);
  assert.ok(rest.length > 3500 && rest.length < 4100, `${rest.length} are left`);
  assert.deepEqual(
    rest,
    Array.from(rest.keys(), (index) => 6000 - rest.length + index),
  );
});

test("jobs complete although the cluster takes no output, and the worker warns once", async (t) => {
  const { app, board, warnings } = setUp();
  beforeEmits(t, () => Promise.reject(new JobboardError("not_found", "no such route")));
  const task = app.task("talk", (_, run) => run.step("say", () => run.log.info("hello")));
  await app.postAll([task.job(), task.job()]);
  await board.runUntilIdle();
  assert.equal(await app.count({ state: "COMPLETE" }), 2);
  assert.match(warnings.join("\n"), /^emitted values and log lines are dropped: .*format 7.*$/);
});

test("a log takes any line", async () => {
  const { app, board } = setUp();
  const circle: Record<string, unknown> = {};
  circle.self = circle;
  const task = app.task("talk", (_, { log }) => {
    log.debug("plain", { id: 7, map: new Map([[1, 2]]), circle });
    log.error("failed", Object.assign(new RangeError("down"), { password: "secret" }));
    log.warn("\ud83d".repeat(1 << 16), { id: 7, large: "\0".repeat(1 << 16) });
    log.info(7 as never, Object.defineProperty({}, "bad", { enumerable: true, get: assert.fail }));
  });
  const job = await task.post();
  assert.deepEqual(await linesOf(job), []);
  await board.runUntilIdle();
  const [plain, failed, long, odd] = await linesOf(job);
  const fields = { id: 7, map: "Map(1) { 1 => 2 }", circle: "<ref *1> { self: [Circular *1] }" };
  assert.deepEqual(plain, { level: "debug", message: "plain", fields });
  assert.match(failed?.stack ?? "", /^RangeError: down\n {4}at (?!.*secret)/s);
  assert.deepEqual([long?.level, long?.message.slice(-2), long?.fields?.id, odd?.message], ["warning", "\ufffd…", 7, "7"]);
});

test("a replay repeats no log line, and its progress never runs backwards", async () => {
  const { app, board } = setUp();
  const replaying: boolean[] = [];
  const shownProgress: unknown[] = [];
  let tries = 0;
  const task = app.task("import", { backoff: 0 }, async (_, run) => {
    const report = async (stage: number) => {
      run.log.info(`stage ${stage}`);
      await run.progress(stage);
      const { progress, lastProgress } = await app.handle(run.job.uuid).get();
      shownProgress.push(progress ?? lastProgress);
    };
    replaying.push(run.isReplaying);
    await report(1);
    await run.step("outer", () => run.step("inner", () => report(2)));
    await run.sleep("nap", 0);
    await report(3);
    await run.step("flaky", () => report(4).then(() => assert.ok(tries++)));
    await run.waitFor("go");
    replaying.push(run.isReplaying);
  });
  const job = await task.post();
  await board.runUntilIdle();
  assert.equal((await job.get()).lastProgress, 4);
  await job.signal("go");
  await board.runUntilIdle();
  assert.deepEqual(shownProgress, [1, 2, 2, 3, 4, 4, 4, 4, 4, 4]);
  assert.deepEqual(replaying, [false, true, true, true, false]);
  const lines = (await all(job.logs())).map((entry) => entry.kind === "value" && `${entry.value.message} ${entry.step}`);
  assert.deepEqual(lines, ["stage 1 undefined", "stage 2 inner", "stage 3 undefined", "stage 4 flaky", "stage 4 flaky"]);
});
