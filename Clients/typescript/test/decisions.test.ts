import assert from "node:assert/strict";
import { test } from "node:test";
import { type ErrorCode, JobboardError } from "jobboard";
import { type History, Pin, parseHistory } from "#internal/net/history.js";
import { Nodes, parseUrls } from "#internal/net/nodes.js";
import { Numbering } from "#internal/net/numbering.js";
import { Actions, Work } from "#internal/worker/core/actions.js";
import { Reports } from "#internal/worker/core/reports.js";
import { consume, instead } from "#internal/worker/endings.js";
import { keptOutcome, withOutcome } from "#internal/worker/kept-outcomes.js";
import { Ledger } from "#internal/worker/ledger.js";
import { withValue } from "#internal/workflow/core/checkpoint.js";
import { Journal } from "#internal/workflow/core/journal.js";
import type { Suspend } from "#internal/workflow/core/steps.js";
import { batches, newStep } from "#internal/workflow/core/steps.js";
import { hasCode, quiet } from "./support.js";

const observation = (url: string, text: string) => ({ url, history: parseHistory(text) as History, hasLeader: false });
const child = (name: string, board = "own") => ({ ...newStep(name, "child"), board });
const refusal = (code: ErrorCode) => new JobboardError(code, "no");

test("addresses get the default port and the scheme that the credentials need", () => {
  assert.deepEqual(parseUrls(" a, b:80,[::1],http://c/base/,a", undefined), [
    "http://a:7301",
    "http://b",
    "http://[::1]:7301",
    "http://c/base",
  ]);
  assert.deepEqual(parseUrls(["a:1"], "a token"), ["https://a:1"]);
  for (const text of ["7301", "http://7301", "http//a:7301", "http:/a"]) {
    assert.throws(() => parseUrls(text, undefined), hasCode("invalid_argument", /not a node's URL/));
  }
  for (const url of ["", "ftp://a", "a b", "a?x", "a:port"])
    assert.throws(() => parseUrls(url, undefined), hasCode("invalid_argument"));
});

test("calls go to the leader, unless it owes an answer or has failed lately", () => {
  const nodes = new Nodes(["a", "b", "c"], new Pin(quiet));
  for (const url of nodes.urls) nodes.answered(url, url, "a");
  assert.equal(nodes.shortcut(0), "a");
  nodes.asked("a", 0);
  assert.deepEqual([nodes.shortcut(1000), nodes.usual(1000)], [undefined, "b"]);
  nodes.failed("a", 1000);
  nodes.answered("a", "a", "a");
  assert.deepEqual([nodes.shortcut(2000), nodes.shortcut(20_000)], [undefined, "a"]);
});

test("the next call avoids a node that has missed the survey, or that a caller gave up on", () => {
  const nodes = new Nodes(["a", "b", "c"], new Pin(quiet));
  nodes.failed("a", -Infinity);
  assert.equal(nodes.usual(0), "b");
  nodes.asked("b", 0);
  nodes.abandoned("b", 100);
  assert.equal(nodes.usual(100), "c");
});

test("a client follows a restore of its cluster only once the cluster itself is gone", () => {
  const [own, restored, foreign] = ["1.5.77.0.9.3", "1.5.77.4194304.1.3", "2.6.88.0.1.1"];
  const pin = new Pin(quiet);
  assert.equal(pin.decide([observation("x", foreign), observation("a", own), observation("b", own)], undefined), "a");
  assert.equal(pin.decide([observation("a", restored), observation("b", own), observation("c", own)], pin.history), "b");
  assert.equal(pin.decide([observation("x", foreign)], pin.history), undefined);
  assert.equal(pin.decide([observation("a", restored), observation("b", restored)], pin.history), "a");
  assert.equal(pin.history?.text, restored);
});

test("a node without a history is not reported as another cluster", () => {
  const warnings: string[] = [];
  const meet = (began: number, url: string) => {
    const pin = new Pin({ ...quiet, warn: (text: string) => warnings.push(text) });
    pin.meet("a", `1.${began}.77.0.9.3`);
    pin.meet(url, "1.0.0.0.0.3");
    return warnings.length;
  };
  assert.deepEqual([meet(Date.now() + 3_600_000, "b"), meet(5, "a"), meet(5, "b")], [0, 0, 1]);
});

test("only a busy client opens a session for exchanges, and rests after a refusal", () => {
  const numbering = new Numbering();
  numbering.hadEffect(undefined, 0);
  assert.equal(numbering.shouldOpen(0, false), false);
  for (let count = 1; count < 16; count++) numbering.hadEffect(undefined, count);
  assert.deepEqual([numbering.shouldOpen(20, false), numbering.shouldOpen(20, false)], [true, false]);
  numbering.notOpened(20, true);
  assert.deepEqual([numbering.shouldOpen(1000, true), numbering.shouldOpen(70_000, true)], [false, true]);
  numbering.release(numbering.opened("token", 600_000, 70_000));
  assert.equal(numbering.take(101_000), undefined);
});

test("a heartbeat shows the loss only of claims that are older than it and not being ended", () => {
  const ledger = new Ledger();
  const claims = [1, 2, 3, 4].map((fence) => ({ fence, isEnding: fence === 2, lose() {} }));
  for (const claim of claims) ledger.claims.set(claim.fence, claim);
  assert.deepEqual(ledger.takeLost(claims.slice(0, 3), [3]), [claims[0]]);
});

test("a claim that stays unknown is given back, and its late answer is ignored", () => {
  const ledger = new Ledger();
  const named = [5, 6].map((fence) => ({ board: "b", uuid: "u", fence }));
  ledger.remove(5, true);
  assert.deepEqual(ledger.takeStrays(named, 0, 100), []);
  assert.equal(ledger.admits(6), true);
  assert.deepEqual(
    ledger.takeStrays(named, 100, 100).map((stray) => stray.isUnstarted),
    [false, true],
  );
  assert.equal(ledger.admits(6), false);
});

test("a record has at most 1,000 steps, and children of only one board", () => {
  const many = Array.from({ length: 1001 }, (_, index) => child(`c${index}`));
  const sizes = batches([newStep("nap", "sleep"), child("far", "other"), ...many]).map((batch) => batch.length);
  assert.deepEqual(sizes, [1, 1000, 2]);
});

test("children beyond a quota are halved, and a single one is postponed without a failure", () => {
  const whole: Suspend = {
    action: "record",
    steps: ["a", "b", "c"].map((name) => child(name)),
    names: ["a", "b", "c"],
    needsAll: true,
  };
  const half = instead(whole, refusal("quota_exceeded")) as Suspend;
  assert.deepEqual([half.steps, half.names], [[child("a")], ["a"]]);
  assert.deepEqual(
    { ...instead(half, refusal("quota_exceeded")), delay_ms: 0 },
    { action: "abandon", delay_ms: 0, unstarted: true, failure: undefined },
  );
  assert.equal(instead(half, refusal("too_large"))?.action, "trash");
});

test("a checkpoint keeps the steps of older workers, and a value that looks like an envelope", () => {
  const job = { checkpoint: { $steps: { old: 1, real: 2 } }, steps: [{ name: "real", state: "done" }] };
  assert.deepEqual(JSON.parse(withValue(job, 7)), { $steps: { old: 1 }, $checkpoint: 7 });
  assert.equal(withValue({}, 7), "7");
  assert.deepEqual(JSON.parse(withValue({}, { $steps: {} })), { $steps: {}, $checkpoint: { $steps: {} } });
  const ending = consume("7", [{ key: "k" }], '[{"name":"next","key":"k"}]');
  assert.deepEqual(keptOutcome({ checkpoint: JSON.parse(withOutcome(ending)) }), ending);
});

test("a step is refused before its work if the job has no room for it", () => {
  const step = { kind: "value", state: "done", value: null, started_on: "", ended_on: "" } as const;
  const journal = new Journal({ steps: Array.from({ length: 9999 }, (_, index) => ({ ...step, name: `s${index}` })) });
  journal.reserve("last");
  assert.throws(() => journal.reserve("more"), hasCode("too_large"));
  journal.release("last");
  journal.reserve("more");
});

test("a large outcome in a group fails only when its step is old, however often the job has been claimed", () => {
  const after = (age: number | undefined) => {
    const job = { uuid: "a", board: "b", name: "crawl", group: "site", claims: 50, failures: 0, max_failures: 3 };
    const work = Object.assign(new Work(job), { isReplayed: age !== undefined, outcomeAge: age });
    const reports = new Reports(new Actions(0), { session: 0 });
    reports.send(work, consume(`"${"x".repeat(80_000)}"`, [{}], '[{"name":"page"}]'));
    reports.reported(work, refusal("quota_exceeded"), 0);
    if (age === undefined) reports.kept(work, undefined, 0);
    return work.ending?.action === "abandon" && (work.ending.delay_ms ?? "failure");
  };
  // In the worker, it would wait for 1 + 2 + 4 + 8 + 4 * 10 s.
  assert.deepEqual([undefined, 3000, 54_999, 55_000].map(after), [1000, 3000, 10_000, "failure"]);
});
