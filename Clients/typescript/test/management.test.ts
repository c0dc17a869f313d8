// Managing jobs on a real node, through a proxy that loses the first answer to every write.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type IncomingMessage, request } from "node:http";
import { after, before, describe, test } from "node:test";
import { App, Reject } from "jobboard";
import { TestNode } from "jobboard/testing";
import { all, hasCode, listen, quiet, shut } from "./support.js";

describe("although answers are lost", () => {
  let node: TestNode;
  let url: string;
  const keys = new Set<string>();
  const proxy = createServer(async (incoming, response) => {
    const { method, headers } = incoming;
    const [answer] = (await once(incoming.pipe(request(node.url + incoming.url, { method, headers })), "response")) as [
      IncomingMessage,
    ];
    const key = headers["idempotency-key"] as string | undefined;
    if (key === undefined || keys.has(key)) return void answer.pipe(response.writeHead(answer.statusCode ?? 500, answer.headers));
    keys.add(key);
    answer.resume();
    response.destroy();
  });
  before(async () => {
    node = await TestNode.start();
    url = await listen(proxy);
  });
  after(async () => {
    shut(proxy);
    await node.stop();
  });

  /** `app` goes through the proxy, and `worker` doesn't. */
  function setUp() {
    const worker = new App({ logger: quiet });
    const board = node.use(worker);
    return { app: new App({ url, board: board.name, timeout: "2m", logger: quiet, tlsCa: "", tokenFile: "" }), worker, board };
  }

  test("jobs are counted by state, and with a filter over several pages", async () => {
    const { app, worker } = setUp();
    const [first] = await worker.postAll(Array.from({ length: 1003 }, (_, index) => worker.job(index === 1 ? "rare" : "common")));
    await first?.cancel();
    const queries = [{}, { state: "TRASHED" }, { state: ["UNCLAIMED", "TRASHED"] }, { board: "empty" }] as const;
    assert.deepEqual(await Promise.all(queries.map((query) => app.count(query))), [1002, 1, 1003, 0]);
    assert.deepEqual(
      await Promise.all(queries.map((query) => app.count({ ...query, filter: "name=common" }))),
      [1001, 1, 1002, 0],
    );
  });

  test("a job is restored, with its dependants or without, and purged", async () => {
    const { app } = setUp();
    const parent = await app.post("parent");
    const child = await app.post("child", null, { after: [parent] });
    await assert.rejects(parent.restore(), hasCode("not_trashed"));
    await assert.rejects(parent.purge(), hasCode("not_trashed"));
    for (const [options, state] of [
      [{ withDependants: true }, "UNCLAIMED"],
      [{ withDependants: true, afresh: true }, "UNCLAIMED"],
      [{ withDependants: false, afresh: false }, "TRASHED"],
    ] as const) {
      await parent.cancel();
      await parent.restore(options);
      assert.deepEqual([(await parent.get()).state, (await child.get()).state], ["UNCLAIMED", state]);
    }
    await child.purge();
    await assert.rejects(child.get(), hasCode("not_found"));
    await assert.rejects(child.purge(), hasCode("not_found"));
  });

  test("a workflow is restored with the steps that are asked for", async () => {
    const { app, worker, board } = setUp();
    const steps: string[] = [];
    const flow = worker.task("flow", { onTrash: worker.task("undo", () => {}) }, async (_, run) => {
      for (const name of ["a", "b"]) await run.step(name, () => steps.push(name));
      throw new Reject("no");
    });
    const job = app.handle((await flow.post()).uuid);
    await board.runUntilIdle();
    await assert.rejects(job.restore(), /on_trash/);
    await assert.rejects(job.restore({ afresh: true, fromStep: "a" }), hasCode("invalid_argument", /only one of fromStep/));
    for (const [options, repeated] of [
      [{ keepSteps: true }, ""],
      [{ fromStep: "b" }, "b"],
      [{ afresh: true }, "a,b"],
    ] as const) {
      steps.length = 0;
      await job.restore(options);
      await board.runUntilIdle();
      assert.equal(steps.join(), repeated);
    }
  });

  test("claims and posts are paused, on a board or for a name", async () => {
    const { app, worker, board } = setUp();
    for (const name of ["a", "b"]) worker.task(name, () => {});
    const waiting = () => board.runUntilIdle().then(async () => (await all(app.jobs())).map((job) => job.name).join());
    await app.pause();
    await app.postAll([app.job("a"), app.job("b")]);
    assert.equal(await waiting(), "a,b");
    await app.pause({ name: "a", posts: true, reason: "repairs", duration: "1h" });
    await app.resume();
    assert.equal(await waiting(), "a");
    await assert.rejects(app.post("a"), hasCode("paused"));
    await app.resume({ name: "a", claims: false });
    await app.post("a");
    assert.equal(await waiting(), "a,a");
    await app.resume({ name: "a" });
    await app.pause({ posts: true, claims: false, until: new Date(Date.now() + 3_600_000) });
    assert.equal(await waiting(), "");
    await assert.rejects(app.post("b"), hasCode("paused"));
  });

  test("a pause ends at its time", async () => {
    const { app, worker } = setUp();
    const [task, stop] = [worker.task("a", () => "ran"), new AbortController()];
    const working = worker.work({ signal: stop.signal });
    // The node refuses a time that has passed when the request arrives.
    const untilSoon = (lead: number): Promise<unknown> =>
      app.pause({ until: new Date(Date.now() + lead) }).catch((error) => {
        if (error.code !== "invalid_argument" || lead > 30_000) throw error;
        return untilSoon(4 * lead);
      });
    try {
      for (const pause of [() => app.pause({ duration: 50 }), () => untilSoon(50)]) {
        await pause();
        assert.equal(await (await task.post()).result({ timeout: "2m" }), "ran");
      }
    } finally {
      stop.abort();
      await working;
    }
  });

  test("a group's limits are set, changed, read and deleted", async () => {
    const { app } = setUp();
    const [pattern, rest] = ["user:*", { weight: 3, order: "fifo", maxJobs: 1 }] as const;
    await app.setGroup(pattern, { running: 2, rates: [{ count: 10, per: "1m", burst: 5 }], ...rest });
    await app.setGroup(pattern, { running: 0 });
    assert.deepEqual(await app.groupPolicies(), [
      { pattern, running: 0, rates: [{ count: 10, perMs: 60_000, burst: 5 }], ...rest },
    ]);
    await app.post("a", null, { group: "user:1" });
    await assert.rejects(app.post("a", null, { group: "user:1" }), hasCode("quota_exceeded"));
    await assert.rejects(app.setGroup(pattern, { running: Number.NaN }), hasCode("invalid_argument", /running is NaN/));
    await assert.rejects(app.setGroup(pattern, { running: 4, reset: true }), hasCode("invalid_argument", /fifo/));
    await app.setGroup(pattern, { running: 4, order: "ready", reset: true });
    assert.deepEqual(await app.groupPolicies(), [{ pattern, running: 4, order: "ready", rates: [] }]);
    await app.deleteGroup(pattern);
    assert.deepEqual([await app.groupPolicies(), await app.count()], [[], 1]);
    await assert.rejects(app.deleteGroup(pattern), hasCode("not_found"));
  });

  test("one schedule name on three boards gives three schedules", async () => {
    const { app, board } = setUp();
    const boards = [board.name, `${board.name}.2`, `${board.name}.3`];
    const report = app.task<string>("report");
    for (const board of boards) await app.setSchedule("nightly", report.job(board, { board }), { cron: "0 2 * * *" });
    for (const board of boards) assert.equal((await app.getSchedule("nightly", { board })).job.details, board);
  });

  test("the library's own idempotency keys begin with auto-, and a caller's is sent unchanged", async () => {
    const { app } = setUp();
    keys.clear();
    const job = await app.post("a");
    await job.signal("go", null, { idempotencyKey: "mine" });
    await job.cancel();
    assert.match([...keys].join(), /^auto-[\da-f-]{36},mine,auto-[\da-f-]{36}$/);
  });
});
