// Posts with a signal, requests, and what a step's failed attempts leave behind.

import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { test } from "node:test";
import { App, type JobboardError, type JobHandle, Reject, type Run } from "jobboard";
import { StepRunner } from "#internal/workflow/step-runner.js";
import { refused, withMock } from "./mock.js";
import { forgetTasks, kindsOf, node, setUp, stepsOf } from "./on-node.js";
import { all, hasCode, latch } from "./support.js";

const failureOf = (call: Promise<unknown>) => call.then(assert.fail as () => never, (error) => error as JobboardError);
const successorOf = async (job: JobHandle) => {
  const output = job.follow();
  await all(output);
  return output.end?.successor;
};

test("a step's failed attempt is a failure with its stack, and middleware sees each attempt once", async () => {
  const { app, board } = setUp();
  const span = new AsyncLocalStorage<string>();
  const spans: unknown[][] = [];
  app.useForSteps(({ run, name, number }, next) =>
    span.run(`${name} ${number}`, next).then(
      () => spans.push([run.job.name, name, number]),
      (error) => spans.push([run.job.name, name, number, error]),
    ),
  );
  const errors = [new RangeError("down\n    at noon"), new Error("still down", { cause: new Error("refused") })];
  const task = app.task("order", { backoff: 0 }, async (_, run) => {
    const inSpan = await run.step("load", () => span.getStore());
    const charge = function callProvider() {
      throw errors[spans.length - 1];
    };
    await run.step("charge", charge, { attempts: 2 }).catch(() => {});
    return inSpan;
  });
  const job = await task.post();
  await board.runUntilIdle();
  const { result, failures, stepFailures, lastFailure } = await job.get();
  assert.deepEqual([result, failures, stepFailures], ["load 1", 0, 2]);
  assert.match(lastFailure ?? "", /^step 'charge': Error: still down\n {4}at .*\nCaused by: Error: refused/s);
  assert.deepEqual(spans, [["order", "load", 1], ...errors.map((error, index) => ["order", "charge", index + 1, error])]);
  assert.equal(spans[1]?.[3], errors[0]);
  assert.doesNotMatch((await stepsOf(job))["$attempt:charge:1"]?.value?.["stack" as never] ?? "noon", /noon/);
  assert.equal((await kindsOf(job)).filter((kind) => kind === "FAILED").length, 2);
});

test("a job whose steps take 1 MiB keeps no more stacks, and middleware can't skip a step or miss a stuck one", async (t) => {
  const { app, board } = setUp();
  const { overtime } = StepRunner;
  StepRunner.overtime = 5;
  t.after(() => Object.assign(StepRunner, { overtime }));
  const seen: unknown[] = [];
  app.useForSteps(({ name }, next) => name === "skipped" || next().catch((error) => seen.push(error.code)));
  const task = app.task("large", async (_, run) => {
    await run.step("load", () => "x".repeat((1 << 20) - 2));
    await run.step("skipped", () => seen.push("ran")).catch(() => {});
    await run.step("stuck", () => latch(), { timeout: 5, attempts: 1 });
  });
  const job = await task.post();
  await board.runUntilIdle();
  const message = 'a middleware has returned without calling next for the step "skipped"';
  assert.deepEqual([(await stepsOf(job)).skipped?.value, seen], [{ type: "JobboardError", message, details: {} }, ["timeout"]]);
});

test("a handler's post inherits its job's trace, unless it has its own or an idempotency key", async () => {
  const { app, board } = setUp();
  const traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
  const mail = app.task<void>("mail");
  const posts = () => [
    mail.post(),
    mail.postWithSignal("go", 1, undefined, { key: "mail" }),
    mail.post(undefined, { traceparent: null }),
    app.postAll([mail.job()], { idempotencyKey: "once" }).then(([handle]) => handle),
  ];
  const task = app.task("order", (_, run) => run.step("post", () => Promise.all(posts())));
  const job = await task.post(undefined, { traceparent });
  await board.runUntilIdle();
  const posted = await Promise.all((await job.result()).map(({ uuid }) => app.handle(uuid).get()));
  assert.deepEqual(
    posted.map((each) => each.traceparent),
    [traceparent, traceparent, undefined, undefined],
  );
});

test("a post with a signal reaches the key's holder once, and a successor gets what that has not read", async () => {
  const { app, board, warnings } = setUp();
  const chat = app.task("chat", { key: "chat" }, (_, run) => run.waitFor<string>("say"));
  const first = await chat.postWithSignal("say", "a", undefined, { idempotencyKey: "a" });
  const second = await chat.postWithSignal("say", "b", undefined);
  assert.deepEqual([first.duplicate, second.duplicate, second.uuid], [false, true, first.uuid]);
  await board.runUntilIdle();
  assert.equal((await chat.postWithSignal("say", "a", undefined, { idempotencyKey: "a" })).uuid, first.uuid);
  const successor = app.handle((await successorOf(first)) ?? assert.fail());
  assert.deepEqual([await first.result(), await successor.result(), await successorOf(successor)], ["a", "b", undefined]);
  assert.deepEqual([await app.count({ state: "UNCLAIMED" }), warnings], [0, []]);
});

test("a successor gets a signal that has settled a wait which lost a race of promises", async () => {
  const { app, board, warnings } = setUp();
  const chat = app.task("chat", { key: "chat" }, async (_, run) => {
    const greeting = await run.waitFor("say");
    return [greeting, await Promise.race([run.waitFor("say"), run.waitFor("close")])];
  });
  const job = await chat.postWithSignal("say", "a", undefined);
  await board.runUntilIdle();
  await job.signal("close", "closed");
  for (const text of ["b", "c"]) await chat.postWithSignal("say", text, undefined);
  assert.equal((await stepsOf(job))["say#2"]?.value, "b");
  await board.runUntilIdle();
  const successor = app.handle((await successorOf(job)) ?? assert.fail());
  assert.deepEqual(
    [await job.result(), await successor.result({ timeout: 0 })],
    [
      ["a", "closed"],
      ["b", "c"],
    ],
  );
  assert.doesNotMatch(warnings.join("\n"), /not received/);
});

test("a successor doesn't get a signal that only earlier code has waited for", async () => {
  const { app, board } = setUp();
  let isOldCode = true;
  const chat = app.task("chat", { key: "chat" }, async (_, run) => {
    if (isOldCode) await run.waitFor("say");
    await run.step("greet", () => 1);
    await run.waitFor("close");
  });
  const job = await chat.postWithSignal("say", "a", undefined);
  await board.runUntilIdle();
  isOldCode = false;
  await job.signal("close");
  await board.runUntilIdle();
  assert.deepEqual([(await job.get()).state, await successorOf(job)], ["COMPLETE", undefined]);
});

test("a constant key doesn't give a signal to a job with other details", async () => {
  const { app } = setUp();
  const chat = app.task<number>("chat", { key: "chat" });
  const job = await chat.postWithSignal("say", "a", 1);
  await assert.rejects(chat.postWithSignal("say", "b", 2), hasCode("duplicate", /other details/));
  await assert.rejects(chat.postWithSignal("say", "x".repeat(1 << 16), 1), hasCode("too_large"));
  assert.equal((await job.get()).signals?.length, 1);
});

/** Serves requests until one tells it to end. */
async function desk(round: number, run: Run<number>): Promise<unknown> {
  for (;;) {
    const request = await run.nextRequest<string>("say", { timeout: "1h" });
    if (!request) return "idle";
    if (request.value === "end") return "ended";
    if (request.value === "trash") throw new Reject("no");
    if (request.value === "large") await request.answer("x".repeat(1 << 16)).catch((error) => request.refuse(error.code));
    else void request.answer([round, request.number, Math.random()]);
    if (request.value === "twice") await assert.rejects(request.refuse("no"), hasCode("invalid_argument", /already answered/));
    if (request.value === "continue") await run.continueWith(round + 1);
  }
}

test("a request is answered or refused once, also across replays and a continue", async () => {
  const { app, board } = setUp();
  const task = app.task("desk", { key: () => "desk" }, desk);
  const served = async <T>(call: Promise<T>) => (await Promise.all([call, board.runUntilIdle()]))[0];
  const first = await served(task.postAndAsk<number[]>("say", "twice", 0, { idempotencyKey: "first" }));
  const job = app.handle((await all(app.jobs()))[0]?.uuid ?? "");
  await job.signal("say", "twice");
  const refusal = await served(failureOf(app.askByKey("desk", "say", "large")));
  assert.deepEqual([refusal.code, refusal.details.reason], ["request_refused", "too_large"]);
  assert.deepEqual(Object.keys(await stepsOf(job)), ["say", "$answer:say", "say#2", "say#3", "$answer:say#3", "say#4"]);
  const answers = [first];
  for (const value of ["continue", "hello"]) answers.push(await served(job.ask<number[]>("say", value)));
  assert.deepEqual(
    answers.map(([round, number]) => `${round}.${number}`),
    ["0.1", "0.4", "1.1"],
  );
  await job.signal("say", "hello");
  await board.runUntilIdle({ skipTimeouts: true });
  assert.equal(await job.result({ timeout: 0 }), "idle");
  assert.deepEqual(await task.postAndAsk("say", "twice", 0, { idempotencyKey: "first" }), first);
});

test("an asker can resume its wait, and learns that a job has ended without answering", async () => {
  const { app, board } = setUp();
  const task = app.task("desk", desk);
  const [job, trashed] = await app.postAll([task.job(0), task.job(0)]);
  const timeout = await failureOf(job.ask("say", "hello", { timeout: 0 }));
  const idempotencyKey = timeout.details.idempotency_key as string;
  assert.deepEqual([timeout.code, timeout.outcome, timeout.message.includes(idempotencyKey)], ["timeout", "applied", true]);
  const endings = [failureOf(job.ask("say", "end")), failureOf(trashed.ask("say", "trash"))];
  await board.runUntilIdle();
  assert.deepEqual(
    (await Promise.all(endings)).map(({ code, details }) => `${code} ${details.state}`),
    ["unanswered unanswered", "unanswered trashed"],
  );
  assert.deepEqual((await job.ask<number[]>("say", "hello", { idempotencyKey })).slice(0, 2), [0, 1]);
});

test("a request that has started a job is resumed from another trace, and follows its signal to a successor", async () => {
  let span = 0;
  const app = new App({ traceparent: () => `00-0af7651916cd43dd8448eb211c80319c-b7ad6b716920333${++span}-01` });
  const board = node.use(app);
  const task = app.task("clerk", { key: () => "clerk" }, async (_, run) => {
    const request = await run.nextRequest("say");
    await request?.answer([request.value, run.traceparent !== undefined]);
  });
  await task.postWithSignal("say", "a", undefined);
  const timeout = await failureOf(task.postAndAsk("say", "b", undefined, { timeout: 0 }));
  const answer = task.postAndAsk("say", "b", undefined, { idempotencyKey: timeout.details.idempotency_key as string });
  await board.runUntilIdle();
  assert.deepEqual([await answer, await app.count({ state: "COMPLETE" })], [["b", true], 2]);
});

test("the check of a deployment neither answers nor emits", async () => {
  const { app, board } = setUp();
  const job = await app.task("desk", desk).post(0);
  await Promise.all([job.ask("say", "hello"), board.runUntilIdle()]);
  await assert.rejects(job.ask("say", "hello", { timeout: 0 }), hasCode("timeout"));
  const seen: number[] = [];
  forgetTasks(app);
  app.task("desk", async (_, run) => {
    for (let request = await run.nextRequest("say"); request; request = await run.nextRequest("say")) {
      run.emit("status", "checked");
      run.log.info("checked");
      seen.push(request.number);
      await request.answer();
      seen.push(0);
    }
  });
  assert.deepEqual([await app.check(), seen], [[], [1, 0, 2]]);
  await job.cancel();
  assert.deepEqual([await all(job.follow()), "$answer:say#2" in (await stepsOf(job))], [[], false]);
});

test("an older cluster refuses the new calls as unsupported", async () => {
  const error = (status: number, code: string, message: string) => [status, { error: { code, message } }] as [number, object];
  const answer = (_: unknown, path: string) => {
    if (path.endsWith("/signal")) return error(400, "invalid_argument", 'unknown key "request"');
    return path.includes("topic=gone") ? refused(404, "not_found") : error(404, "not_found", `no such route: "${path}"`);
  };
  await withMock(answer, async (app) => {
    const job = app.handle("0af76519-16cd-43dd-8448-eb211c80319c");
    const calls = [() => job.ask("say"), () => all(job.follow()), () => app.task("chat").postWithSignal("say", 1, null)];
    for (const call of calls) await assert.rejects(call, hasCode("unsupported", /format 7/));
    await assert.rejects(all(job.follow("gone")), hasCode("not_found"));
  });
});
