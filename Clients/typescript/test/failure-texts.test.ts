// The first line of a failure has the error's type and message, whichever language has written it.

import assert from "node:assert/strict";
import { test } from "node:test";
import { jobFailed } from "#internal/values/error.js";
import { describe } from "#internal/values/text.js";
import { setUp } from "./on-node.js";

class CardDeclined extends Error {}

test("a failure begins with its type and message, and the stack follows", () => {
  const changed = new TypeError("old");
  assert.ok(changed.stack);
  changed.message = "new";
  const errors: [Error, string][] = [
    [new CardDeclined("no: funds\nat all"), "CardDeclined: no: funds\nat all\n    at "],
    [new RangeError(), "RangeError\n    at "],
    [changed, "TypeError: new\n"],
    [Object.assign(new SyntaxError("bad"), { stack: "file.js:1\n(\nSyntaxError: bad" }), "SyntaxError: bad\nfile.js:1"],
    [Object.assign(new Error("lost"), { stack: undefined }), "Error: lost"],
  ];
  for (const [error, start] of errors) assert.equal(describe(error).slice(0, start.length), start);
});

test("a reader takes the first line, or the error at the end of a traceback", () => {
  const traceback = 'Traceback (most recent call last):\n  File "a.py"\nKeyError: 7\n  in a note\n';
  for (const text of ["KeyError: 7\nTraceback (most recent call last):\n  File", traceback])
    assert.equal(jobFailed("it", text).message, "it is in the trash: KeyError: 7");
  assert.match(jobFailed("it", "TracebackError: 7\nmore").message, /TracebackError: 7$/);
});

test("the end of a long traceback is told from an excerpt that has its first line", () => {
  const stack = `${'  File "a.py", line 1, in print\n'.repeat(99)}KeyError: 7\n`;
  assert.equal(jobFailed("it", stack.slice(-1024)).message, "it is in the trash: KeyError: 7");
  const rests = { "Jam: in tray 2": stack, Error: "\n    at print (a.js:1)".repeat(99), "no paper": "\nno ink".repeat(999) };
  for (const [first, rest] of Object.entries(rests))
    assert.equal(jobFailed("it", `${first}\n${rest.slice(first.length - 1023)}`).message, `it is in the trash: ${first}`);
});

test("escapes in an error don't reach the log", async () => {
  const errors: string[] = [];
  const { app, board } = setUp(errors);
  await app.task("show", { maxFailures: 1 }, () => Promise.reject(new Error("\x1b[2J\r\u009b\u202e"))).post();
  await board.runUntilIdle();
  assert.match(errors.join(), /Error: \\u001b\[2J\\u000d\\u009b\\u202e\n/);
});
