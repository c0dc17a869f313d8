import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import { test } from "node:test";
import { inspect } from "node:util";
import { runInNewContext } from "node:vm";
import { App, parseJson, stringifyJson, toMilliseconds } from "jobboard";
import { parseVerbatim } from "#internal/values/json.js";
import { describe, failureText } from "#internal/values/text.js";
import { Semaphore } from "#internal/values/waiting.js";
import type { AnyJson } from "./mock.js";
import { all, hasCode, latch } from "./support.js";

test("JSON that is only passed on keeps every digit", () => {
  const text = '{"a":[1.000000000000000001,-0,2.50,1e400,18446744073709551616],"b":"1.0 \\" 2.0","c":null}';
  assert.equal(stringifyJson(parseVerbatim(text)), text);
});

test("integers beyond 2^53 are read exactly, and only those", () => {
  assert.equal(parseJson("9007199254740993"), 9007199254740993n);
  assert.deepEqual(
    parseJson('[9007199254740991,\n-9007199254740992, 1e21, 12345678901234567.5, "\\" 9007199254740993", "\\\\"]'),
    [9007199254740991, -9007199254740992n, 1e21, 12345678901234568, '" 9007199254740993', "\\"],
  );
  assert.deepEqual(Object.entries(parseJson('{"__proto__":18446744073709551615}') as object), [["__proto__", 2n ** 64n - 1n]]);
  assert.throws(() => parseJson('[9007199254740993, "open'), SyntaxError);
});

test("large numbers keep their value and their type", () => {
  const value = { exact: [2n ** 64n + 1n], float: 2 ** 60, negative: -(2 ** 53), fraction: 0.1, text: "\n" };
  assert.deepEqual(parseJson(stringifyJson(value)), value);
});

test("what JSON would mangle is refused, with its place", () => {
  class Point {}
  const odd = [
    NaN,
    -Infinity,
    new Map(),
    new Set(),
    new Point(),
    new Date(NaN),
    Buffer.from("a"),
    new Error("x"),
    () => 1,
    Symbol(),
  ];
  for (const value of odd) assert.throws(() => stringifyJson({ list: [1, value] }), hasCode("invalid_argument", /list\.1 is /));
  const circle: unknown[] = [];
  circle.push(circle);
  assert.throws(() => stringifyJson(circle), hasCode("invalid_argument", /circular/));
});

test("half of a surrogate pair is refused before it spoils a shared request", () => {
  for (const half of ["😀".slice(0, 1), `\\${"😀".slice(1)}`]) {
    assert.throws(() => stringifyJson({ list: [1, half] }), hasCode("invalid_argument", /list\.1 is text with half/));
    assert.throws(() => stringifyJson({ [half]: 1 }), hasCode("invalid_argument", /half/));
  }
  assert.equal(parseJson(stringifyJson("😀 \\ud83d")), "😀 \\ud83d");
});

test("a misspelled option is refused, since the call might go to the wrong board", async () => {
  const [app, options] = [new App({ url: "not a URL" }), { bord: "other" } as object];
  const calls = [
    async () => app.handle("", options),
    () => app.getSchedule("a", options),
    () => app.deleteSchedule("a", options),
    () => all(app.schedules(options)),
  ];
  for (const call of calls) await assert.rejects(call, hasCode("invalid_argument", /unknown option "bord"/));
});

test("what a compiler would have caught is refused too", async () => {
  const app: AnyJson = new App({ url: "not a URL" });
  const mistakes: [() => unknown, RegExp][] = [
    [() => app.task("a", () => 1, { maxFailures: 1 }), /before its handler/],
    [() => app.task("a", { backoff: { type: "exponential" } }), /unknown option "type"/],
    [() => app.work({ signal: new AbortController() }), /must be an AbortSignal/],
    [() => new App({ logger: {} as AnyJson }).handle(""), /warn and error/],
  ];
  for (const [call, text] of mistakes) await assert.rejects(async () => call(), hasCode("invalid_argument", text));
});

test("onTrash is refused if its task belongs to another board", () => {
  const app = new App({ board: "own" });
  const onTrash = app.task("undo", { board: "other" });
  assert.throws(() => app.job("do", null, { onTrash }), hasCode("invalid_argument", /own, but undo is on other/));
  assert.equal(app.job("do", null, { onTrash, board: "other" }).name, "do");
});

test("undefined, dates and the objects of other realms are written as JSON has them", () => {
  const value = { gone: undefined, list: [undefined], at: new Date(0), other: runInNewContext("({ a: [1] })") };
  assert.equal(stringifyJson(value), JSON.stringify(value));
  assert.equal(stringifyJson(undefined), "null");
});

test("details and options are checked when the job is made", () => {
  const app = new App();
  assert.throws(() => app.job("a", { at: new Date() }), hasCode("invalid_argument", /schema/));
  assert.throws(() => app.job("a", "é".repeat(1 << 19)), hasCode("too_large"));
  for (const options of [{ retries: 1 }, { maxFailures: NaN }, { tags: "a" }, { delay: -1 }, { notBefore: new Date(NaN) }]) {
    assert.throws(() => app.job("a", null, options as object), hasCode("invalid_argument"));
  }
  assert.equal(toMilliseconds(1500), toMilliseconds("1.5"));
});

test("a token shows neither in an app nor in the errors about its place", async () => {
  const token = `jbt_${"s".repeat(32)}`;
  assert.doesNotMatch(inspect(new App({ token })), /jbt_s/);
  for (const options of [{ tokenFile: token }, { url: token }, { url: `me:${token}@node` }]) {
    await assert.rejects(
      new App(options).post("a"),
      (error) => hasCode("invalid_argument")(error) && !inspect(error).includes(token),
    );
  }
});

test("any thrown value becomes a failure that the cluster accepts", () => {
  const error = Object.assign(new Error("outer", { cause: new RangeError("inner") }), { password: "secret" });
  assert.match(describe(error), /^Error: outer\n.*Caused by: RangeError: inner/s);
  assert.doesNotMatch(describe(error), /secret/);
  assert.ok(describe(Object.defineProperty(new Error(), "message", { get: () => assert.fail() })));
  const text = failureText(`start\ud800${"€".repeat(20_000)}end`);
  assert.ok(Buffer.byteLength(text) <= 16 << 10);
  assert.match(text, /^start\ufffd.*end$/s);
});

test("a semaphore passes on the place of a caller that gave up, and leaves no listener", async () => {
  const [semaphore, first, controller] = [new Semaphore(1), latch(), new AbortController()];
  const holder = semaphore.pass(undefined, () => first);
  const leavers = Array.from({ length: 20 }, () => semaphore.pass(controller.signal, () => assert.fail()));
  const last = semaphore.pass(undefined, async () => "passed");
  assert.equal(getEventListeners(controller.signal, "abort").length, 1);
  controller.abort("why");
  await Promise.all(leavers.map((leaver) => assert.rejects(leaver, /why/)));
  first.open();
  assert.deepEqual(await Promise.all([holder, last]), [undefined, "passed"]);
  assert.equal(getEventListeners(controller.signal, "abort").length, 0);
});
