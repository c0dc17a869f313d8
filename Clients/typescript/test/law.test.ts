// A job never gets an outcome that was recorded for other work, and never goes on past a decision that its code doesn't make.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Reject, type Run, Wait } from "jobboard";
import { fingerprintOf } from "#internal/workflow/core/children.js";
import { Marks } from "#internal/workflow/core/marks.js";
import { Matcher } from "#internal/workflow/core/matching.js";
import { forgetTasks, leftBy, setUp, stepsOf } from "./on-node.js";

type Code = (run: Run) => Promise<unknown>;

function shop() {
  const { app, board } = setUp();
  const effects: string[] = [];
  const deploy = (code: Code) => {
    forgetTasks(app);
    for (const name of ["dhl", "ups"]) app.task(name, (details) => [name, details]);
    return app.task("order", { backoff: 0 }, (_, run) => code(run));
  };
  /** Posts a job, and runs it up to its wait for "go". */
  const begin = async (code: Code) => {
    const job = await deploy(code).post();
    await board.runUntilIdle();
    /** Lets other code go on with it. This gives the reason for its hold, which the check must have found too. */
    const goOn = async (other: Code) => {
      deploy(other);
      await job.signal("go");
      const [finding] = await app.check();
      await board.runUntilIdle();
      const reason = (await job.get()).held?.reason;
      assert.equal(finding?.reason, reason);
      return reason ?? "";
    };
    return { job, goOn };
  };
  const step = (run: Run, name: string) => run.step(name, () => effects.push(name));
  return { app, board, effects, deploy, begin, step };
}

const then =
  (...parts: Code[]): Code =>
  async (run) => {
    const results = [];
    for (const part of parts) results.push(await part(run));
    return results[0];
  };
const go: Code = (run) => run.waitFor("go");

test("code from before a version is held on the new path, but the version and the old path can be deleted", async () => {
  const { effects, begin, step } = shop();
  const pay: Code = async (run) => step(run, (await run.version("by invoice")) ? "invoice" : "card");
  const olders: Code[] = [then((run) => step(run, "card"), go), go, async () => {}, (run) => run.continueWith(null)];
  for (const older of olders) {
    const { job, goOn } = await begin(then(pay, go));
    assert.match(
      await goOn(older),
      /version "by invoice" and recorded the step "invoice", .* or run 'jobboard accept' to take this path too$/,
    );
    await job.cancel();
  }
  const { job, goOn } = await begin(then(pay, go));
  assert.equal(
    await goOn(
      then(
        (run) => step(run, "invoice"),
        go,
        (run) => step(run, "ship"),
      ),
    ),
    "",
  );
  assert.deepEqual([(await job.get()).state, [...new Set(effects)]], ["COMPLETE", ["invoice", "ship"]]);
});

test("the new path isn't added after an old worker has taken the old one", async () => {
  const { board, effects, deploy, step } = shop();
  const job = await deploy(then((run) => step(run, "card"), go)).post();
  await leftBy(job, [{ name: "$version:by invoice", value: true }]);
  await board.runUntilIdle();
  deploy(async (run) => step(run, (await run.version("by invoice")) ? "invoice" : "card"));
  await job.signal("go");
  await board.runUntilIdle();
  assert.match((await job.get()).held?.reason ?? "", /recorded the step "card" in code without the version/);
  assert.deepEqual(effects, ["card"]);
});

test("a deleted version doesn't miss the steps and versions inside other steps", async () => {
  const { begin, step } = shop();
  const outer: Code = (run) => run.step("outer", () => run.version("inner").then(() => step(run, "inner")));
  const { goOn } = await begin(then((run) => run.version("new"), outer, go));
  assert.equal(await goOn(then(outer, go, (run) => step(run, "ship"))), "");
});

test("a child is held for another task or value, and may gain an argument", async () => {
  const { app, begin } = shop();
  const forms = [
    (name: string, details: object) => (run: Run) => run.call("label", app.job(name, details)),
    (name: string, details: object) => (run: Run) => run.callAll("all", [app.job("dhl", { id: 1 }), app.job(name, details)]),
    (name: string, details: object) => (run: Run) => run.first("race", Wait.call(app.job(name, details)), Wait.sleep("1h")),
  ];
  for (const call of forms) {
    for (const other of [call("ups", { id: 7 }), call("dhl", { id: 8 }), undefined]) {
      const { job, goOn } = await begin(then(call("dhl", { id: 7 }), go));
      const reason = await goOn(then(other ?? call("dhl", { id: 7, express: false }), go));
      assert.match(reason, other ? /has called another task, or one with other arguments/ : /^$/);
      if (other) await job.cancel();
      else assert.match(JSON.stringify(await job.result()), /\["dhl",\{"id":7\}\]/);
    }
  }
});

test("10,000 shuffled children that have gained an argument are matched without comparing all pairs", () => {
  const ids = [...Array(10_000).keys()];
  const print = (details: object) => fingerprintOf({ name: "ship", details: JSON.stringify(details) });
  const mark = { name: "$retry#parts:#calls:0", value: Object.fromEntries(ids.map((id) => [`old${id}`, print({ id })])) };
  let reads = 0;
  const children = ids.map((id) => ({ digest: () => `new${id}`, fingerprint: () => ++reads && print({ id, express: true }) }));
  const recorded = ids.map((id) => ({ name: `all[${id}]`, digest: `old${id}` }));
  const matcher = new Matcher(new Marks([mark] as never, () => undefined));
  assert.deepEqual(matcher.positions(children.reverse() as never, recorded as never), ids.reverse());
  assert.ok(reads <= 2 * ids.length);
});

test("a list that was empty can't get a child after the job has gone on", async () => {
  const { app, begin } = shop();
  const { goOn } = await begin(then((run) => run.callAll("extras", []), go));
  assert.match(await goOn(then((run) => run.callAll("extras", [app.job("dhl")]), go)), /"extras" had no children/);
});

test("a job isn't complete without the signal that a removed wait has taken", async () => {
  const { effects, begin, step } = shop();
  const inserted = await begin(go);
  assert.equal(await inserted.goOn(then((run) => step(run, "audit"), go)), "");
  const { job, goOn } = await begin(go);
  assert.match(await goOn(async () => {}), /the wait "go" has taken a signal/);
  await job.cancel();
  assert.deepEqual(effects, ["audit"]);
});

test("a later step doesn't hide such a signal", async () => {
  const { board, deploy, begin, step } = shop();
  const { job } = await begin(go);
  deploy(
    then(
      (run) => step(run, "ship"),
      (run) => run.sleep("nap", 0),
    ),
  );
  await job.signal("go");
  await board.runUntilIdle({ idle: 100 });
  assert.match((await job.get()).held?.reason ?? "", /the wait "go" has taken a signal/);
});

test("branches that all ask for their waits leave no mark", async () => {
  const { board, begin, step } = shop();
  const { job } = await begin((run) => Promise.all([run.sleep("nap", 20).then(() => step(run, "a")), go(run)]));
  await board.runUntilIdle({ idle: 100 });
  assert.deepEqual(Object.keys(await stepsOf(job)), ["nap", "go", "a"]);
});

test("a restored job that has caught an error inside a step, before a version, takes the new path", async () => {
  const { board, effects, deploy, begin, step } = shop();
  const inner: Code = (run) => run.step("inner", () => Promise.reject(new Reject("no")));
  const outer: Code = (run) => run.step("outer", () => inner(run).catch(() => {}));
  const { job } = await begin(then(outer, () => Promise.reject(new Reject("later"))));
  deploy(then(outer, async (run) => step(run, (await run.version("tax")) ? "new" : "old")));
  await job.restore();
  await board.runUntilIdle();
  assert.deepEqual(effects, ["new"]);
});

test("a version has a duration", async () => {
  const { job } = await shop().begin(then((run) => run.version("tax"), go));
  assert.equal((await stepsOf(job))["$version:tax"]?.durationMs, 2);
});
