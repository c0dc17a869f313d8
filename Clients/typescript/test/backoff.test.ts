// The delays after the failures of tasks and steps.

import assert from "node:assert/strict";
import { after, test } from "node:test";
import { App, type Run, type TaskConfig } from "jobboard";
import { TestNode } from "jobboard/testing";
import { delays } from "#internal/rules.js";
import { hasCode } from "./support.js";

const node = await TestNode.start({ testClock: true });
after(() => node.stop());

type Backoff = TaskConfig["backoff"];

const HOUR = 3_600_000;
const fail = () => Promise.reject(new Error("busy"));

/** The hours between the four attempts of a task, or of its step. */
async function gapsOf(own: Backoff, ofStep?: Backoff) {
  const [times, errors] = [[] as number[], [] as string[]];
  const app = new App({ logger: { warn() {}, error: (text) => errors.push(text) } });
  const board = node.use(app);
  const attempt = () =>
    board
      .now()
      .then((time) => times.push(time.getTime()))
      .then(fail);
  const handler = (_: unknown, run: Run) => (ofStep ? run.step("try", attempt, { backoff: ofStep }) : attempt());
  const job = await app.task("flaky", { backoff: own, maxFailures: 4 }, handler).post(null);
  await board.advance("1d");
  assert.equal((await job.get()).state, "TRASHED");
  return { gaps: times.slice(1).map((time, index) => Math.round((time - (times[index] as number)) / HOUR)), errors };
}

test("a list's last delay repeats, for a task and for a step", async () => {
  assert.deepEqual((await gapsOf(["1h", 5 * HOUR])).gaps, [1, 5, 5]);
  assert.deepEqual((await gapsOf("7h", ["2h", "1h"])).gaps, [2, 1, 1]);
});

test("a function gets the failure's number and its error", async () => {
  const backoff: Backoff = (failure, error) => ((error as Error).message === "busy" ? `${failure}h` : 0);
  assert.deepEqual((await gapsOf(backoff)).gaps, [1, 2, 3]);
  assert.deepEqual((await gapsOf(undefined, backoff)).gaps, [1, 2, 3]);
});

test("a function that fails is logged, and the default applies", async () => {
  for (const broken of [assert.fail, () => undefined, () => -1, () => "soon", fail] as unknown as Backoff[]) {
    const { gaps, errors } = await gapsOf(broken);
    assert.deepEqual(gaps, [0, 0, 0]);
    assert.match(errors.join(), /gets the default backoff, since its own has failed/);
  }
  assert.deepEqual((await gapsOf("2h", () => Number.NaN)).gaps, [2, 2, 2]);
});

test("the longest delay defaults to five minutes, or to the first", () => {
  for (const [first, longest] of [
    ["1s", 300_000],
    ["1h", HOUR],
  ] as const) {
    const delay = delays({ first })(20, undefined, undefined) as number;
    assert.ok(delay >= 0.75 * longest && delay <= longest, String(delay));
  }
});

test("an invalid backoff is refused at the definition", () => {
  for (const backoff of [[], ["1m", "soon"], [["1m"]], Array(2), { first: "1h", longest: "1m" }, { longest: "1m" }] as Backoff[])
    assert.throws(() => new App().task("flaky", { backoff }), hasCode("invalid_argument", /backoff/));
});
