// Tasks with atMostOnce. crashes.test.ts has those whose processes fail.

import assert from "node:assert/strict";
import { test } from "node:test";
import { App, Retry, type Run, Wait } from "jobboard";
import { Work } from "#internal/worker/core/actions.js";
import { type Answer, type Answerer, type AnyJson, refused, withMock } from "./mock.js";
import { forgetTasks, schemaOf, setUp } from "./on-node.js";
import { hasCode, latch } from "./support.js";
import { DONE, refusal, VirtualWorker } from "./virtual-worker.js";

const atMostOnce = true;
const thrower = (error: unknown) => () => Promise.reject(error);

test("options that contradict atMostOnce are refused at the definition", () => {
  const app: AnyJson = new App();
  const mistakes: [object, RegExp][] = [
    [{ backoff: 0 }, /atMostOnce .* a backoff/],
    [{ retryIf: () => true }, /atMostOnce .* retryIf/],
    [{ atMostOnce: 1 }, /true or false/],
  ];
  for (const [options, text] of mistakes)
    assert.throws(() => app.task("pay", { atMostOnce, ...options }, () => {}), hasCode("invalid_argument", text));
  assert.throws(() => app.task("pay", { atMostOnce }), hasCode("invalid_argument", /without the handler/));
});

test("whatever would start the handler again trashes the job with its reason, and a restore runs it", async () => {
  const cases: [(run: Run) => unknown, RegExp][] = [
    [thrower(new Error("declined")), /^Error: declined/],
    [thrower(new Retry(0)), /asked to run again, but it has atMostOnce/],
    [thrower(new Retry(0, { failure: true, cause: "busy" })), /^busy/],
    [(run) => run.step("card", thrower(new Error("declined"))), /declined/],
    [(run) => run.sleep("nap", 0), /atMostOnce can't .* call it as a child/],
    [(run) => run.waitFor("go"), /atMostOnce can't/],
    [(run) => run.call("child", new App().job("child")), /atMostOnce can't/],
    [(run) => run.first("race", Wait.sleep(0)), /atMostOnce can't/],
    [(run) => run.continueWith(null), /atMostOnce can't/],
    [(run) => run.step("card", () => 1, { attempts: 2 }), /one attempt/],
  ];
  const { app, board } = setUp();
  const starts = cases.map(() => 0);
  app.task("pay", { atMostOnce }, (index: number, run) => {
    assert.equal(run.job.failures + 1, run.job.maxFailures);
    starts[index] = (starts[index] as number) + 1;
    return starts[index] === 1 ? cases[index]?.[0](run) : "paid";
  });
  // The option holds for a post that doesn't know of it.
  const jobs = await app.postAll(cases.map((_, index) => app.job("pay", index)));
  await board.runUntilIdle({ concurrency: 4 });
  for (const [index, job] of jobs.entries()) {
    const { state, lastFailure = "" } = await job.get();
    assert.deepEqual([state, starts[index]], ["TRASHED", 1]);
    assert.match(lastFailure, cases[index]?.[1] as RegExp);
    await job.restore();
  }
  await board.runUntilIdle({ concurrency: 4 });
  for (const job of jobs) assert.equal(await job.result({ timeout: 0 }), "paid");
});

test("a timeout trashes the job, and its caller gets the failure", async () => {
  const { app, board } = setUp();
  const wait = (_: unknown, run: Run) => new Promise((resolve) => run.signal.addEventListener("abort", resolve));
  const pay = app.task("pay", { atMostOnce, timeout: 200 }, wait);
  const job = await app.task("order", (_, run) => run.call("pay", pay.job(null)).catch(String)).post();
  await board.runUntilIdle();
  assert.match(String(await job.result({ timeout: 0 })), /in the trash: the task exceeded its timeout/);
});

test("a job whose handler hasn't started may return to the board", async () => {
  const { app, board } = setUp();
  let [passes, starts] = [0, 0];
  app.use((run, next) => (run.job.name === "pay" && passes++ === 0 ? Promise.reject(new Retry(0)) : next()));
  const job = await app.task("pay", { atMostOnce }, () => ++starts).post();
  const schema = schemaOf(() => assert.fail("it is for newer code"));
  app.task("misfit", { atMostOnce, schema }, () => ++starts);
  const misfit = await app.post("misfit", 1, { maxFailures: 5 });
  await board.runUntilIdle();
  assert.deepEqual([await job.result({ timeout: 0 }), (await misfit.get()).state, starts], [1, "UNCLAIMED", 1]);
});

test("a middleware that retries neither starts the handler again nor hides its error", async () => {
  const { app, board } = setUp();
  let starts = 0;
  app.use((_, next) => next().catch(next));
  const job = await app.task("pay", { atMostOnce }, () => Promise.reject(new Error(`declined ${++starts}`))).post();
  await board.runUntilIdle();
  await assert.rejects(job.result({ timeout: 0 }), hasCode("job_failed", /next twice; the handler had failed: declined 1/));
  assert.equal(starts, 1);
});

test("a stopping worker lets a started handler go on to its next step, and starts no other", async () => {
  const { app } = setUp();
  const [stop, stopped, isHeld] = [new AbortController(), latch(), latch()];
  app.use(async (run, next) => {
    if (run.job.details === "late") {
      isHeld.open();
      await stopped;
    }
    await next();
  });
  const pay = app.task("pay", { atMostOnce }, async (_: string, run) => {
    await run.step("first", () => isHeld.then(() => stopped.open(stop.abort())));
    return await run.step("second", () => "paid");
  });
  const [early, late] = await app.postAll([pay.job("early"), pay.job("late")]);
  await app.work({ signal: stop.signal, grace: "2m" });
  const { state, failures, steps } = await late.get();
  assert.deepEqual([await early.result({ timeout: 0 }), state, failures, steps], ["paid", "UNCLAIMED", 0, undefined]);
});

const MAIL = { group: "mail", delay: "1h" };

async function fillQuota(app: App) {
  await app.setGroup("mail", { maxJobs: 1 });
  return await app.post("mail", null, MAIL);
}

test("a result whose follow-up is refused for now keeps its claim until it is accepted", async () => {
  const { app, said } = setUp();
  const stop = new AbortController();
  const pay = app.task("pay", { atMostOnce, maxFailures: 1 }, (_, run) => run.followUp(app.job("mail", null, MAIL)));
  const job = await pay.post();
  const blocker = await fillQuota(app);
  const working = app.work({ signal: stop.signal });
  await said(/refused the outcome/);
  await blocker.cancel();
  await job.result().finally(() => stop.abort());
  await working;
  assert.deepEqual([(await job.get()).claims, await app.count()], [1, 1]);
});

test("a refused result is trashed with its job when the worker stops, and a restore only delivers it", async () => {
  const { app, board } = setUp();
  let starts = 0;
  const pay = app.task("pay", { atMostOnce }, (_, run) => {
    run.followUp(app.job("mail", null, MAIL));
    return ++starts;
  });
  const job = await pay.post();
  const blocker = await fillQuota(app);
  await board.runUntilIdle();
  await assert.rejects(job.result({ timeout: 0 }), hasCode("job_failed", /the task has run, but the cluster refused/));
  await blocker.cancel();
  await job.restore();
  await board.runUntilIdle();
  assert.equal(await job.result({ timeout: 0 }), 1);
});

test("a last claim's result waits beyond the usual hour, also in a group, and until shortly before maxRun", () => {
  const worker = new VirtualWorker();
  const job = { uuid: "a", name: "task", board: "board", failures: 0, max_failures: 1, group: "g", max_run_ms: 7_200_000 };
  const work = new Work(job);
  worker.give(work);
  worker.tell((core) => core.markedLast(work));
  let actions = worker.tell((core, now) => core.finished(work, DONE, now));
  while (!actions.includes("keep a")) {
    assert.ok(actions.includes("consume a"), actions.join());
    actions = worker.tell((core, now) => core.reported(work, refusal("quota_exceeded"), now));
    if (!actions.includes("keep a")) actions = worker.pass(worker.core.nextTick - worker.now);
  }
  assert.ok(worker.now >= 7_185_000 && worker.now < 7_200_000, String(worker.now));
  assert.ok(worker.tell((core, now) => core.kept(work, undefined, now)).includes("trash a"));
});

test("check finds the waiting jobs of a task that has become atMostOnce, and marks none", async () => {
  const { app, board } = setUp();
  const handler = (_: unknown, run: Run) => run.waitFor("go");
  const job = await app.task("pay", handler).post(null);
  await board.runUntilIdle();
  forgetTasks(app);
  app.task("pay", { atMostOnce }, handler);
  assert.match((await app.check())[0]?.reason ?? "", /atMostOnce can't/);
  assert.equal((await job.get()).state, "UNCLAIMED");
});

/** What a worker sends and does with two jobs, if `mark` answers its marks. */
async function onMock(options: object, mark: () => Answer | { error: object } | "accept") {
  const events: string[] = [];
  const jobs = [1, 2].map((fence) => ({
    uuid: `${fence}`,
    board: "default",
    name: "pay",
    fence,
    claims: 1,
    failures: 0,
    steps_version: 3,
  }));
  const answer: Answerer = ({ operations }, path) => {
    if (path === "/v1/claim") return [200, { jobs: jobs.splice(0, 1) }];
    if (path.startsWith("/v1/sessions")) return [200, { token: "token", fences: [1, 2] }];
    if (!operations) return refused(404, "not_found");
    const marked = operations.some((each: AnyJson) => each.at_most_once) ? mark() : "accept";
    if (marked === undefined || Array.isArray(marked)) return marked;
    const outcomeOf = ({ action, unstarted, delay_ms: delay }: AnyJson) => {
      if (action === "claim_next") return { jobs: jobs.splice(0, 1) };
      if (action === "extend" && marked !== "accept") return marked;
      events.push([action, unstarted && "unstarted", delay].filter(Boolean).join(" "));
      return {};
    };
    return [200, { outcomes: operations.map(outcomeOf) }];
  };
  const errors: string[] = [];
  await withMock(answer, async (_, url) => {
    const app = new App({ url, timeout: "2m", tlsCa: "", tokenFile: "", logger: { warn() {}, error: (e) => errors.push(e) } });
    app.task("pay", options, () => events.push("start"));
    await app.work({ untilIdle: 0, concurrency: 1 });
  });
  return { events, errors };
}

test("the handler starts only after its mark is confirmed, and other tasks send none", async () => {
  let marks = 0;
  const { events } = await onMock({ atMostOnce }, () => (marks++ === 0 ? undefined : "accept"));
  assert.deepEqual(events, ["extend", "start", "consume", "extend", "start", "consume"]);
  assert.deepEqual((await onMock({}, assert.fail)).events, ["start", "consume", "start", "consume"]);
});

test("if the mark is refused, jobs go back unstarted with one error", async () => {
  const error = { code: "forbidden", message: "no role", outcome: "not_applied" };
  const { events, errors } = await onMock({ atMostOnce }, () => ({ error }));
  assert.deepEqual(events, ["abandon unstarted 10000", "abandon unstarted 10000"]);
  assert.deepEqual(errors, ["can't start pay: atMostOnce was refused: no role"]);
});
