// What the library sends, as a mock of a node sees it, and what it makes of an older node's answers.

import assert from "node:assert/strict";
import { test } from "node:test";
import { type Answer, type Answerer, type AnyJson, refused, withMock } from "./mock.js";
import { hasCode } from "./support.js";

const TOO_OLD = /^this cluster is older than format 6; upgrade its nodes to 0.6.0 and run 'jobboard upgrade finalize'$/;
const job = { uuid: "00000000-0000-4000-8000-000000000001", board: "default", name: "five", fence: 1, claims: 1, failures: 0 };

/** Runs a task of five steps on a cluster that knows up to this version of steps. */
async function requestsOf(version: number) {
  const operations: AnyJson[] = [];
  const versions = new Set<number>();
  const answer: Answerer = (body, path, request) => {
    const claim = () => {
      const isFirst = versions.size === 0;
      const asked = Number(request.headers["jobboard-steps-version"]);
      versions.add(asked);
      return { jobs: isFirst ? [{ ...job, steps_version: Math.min(asked, version) }] : [] };
    };
    if (path === "/v1/claim") return [200, claim()];
    if (path.startsWith("/v1/sessions")) return [200, { token: "token", fences: [1] }];
    if (!body.operations) return refused(404, "not_found");
    operations.push(...body.operations.filter(({ action }: AnyJson) => action !== "claim_next"));
    return [200, { outcomes: body.operations.map(({ action }: AnyJson) => (action === "claim_next" ? claim() : {})) }];
  };
  let failure: unknown;
  await withMock(answer, async (app) => {
    app.task("five", async (_, run) => {
      for (const name of "abcde") await run.step(name, () => 1);
    });
    failure = await app.work({ untilIdle: 0, concurrency: 1 }).catch((error) => error);
  });
  return { operations, versions: [...versions], failure };
}

test("each step takes one request, which says that errors are recorded", async () => {
  const { operations, versions, failure } = await requestsOf(3);
  const sent = operations.map((each) => [each.action, each.strict === true, each.steps?.[0].duration_ms >= 1]);
  assert.deepEqual(sent, [...Array(5).fill(["record", true, true]), ["consume", false, false]]);
  assert.deepEqual([versions, failure], [[3], undefined]);
});

test("an older cluster gets its job back unstarted, and the worker stops", async () => {
  const { operations, failure } = await requestsOf(2);
  const sent = operations.map(({ action, unstarted, delay_ms: delay }) => [action, unstarted, delay]);
  assert.deepEqual(sent, [["abandon", true, undefined]]);
  hasCode("unsupported", TOO_OLD)(failure);
});

const REFUSALS: [string, { code: "invalid_argument" | "unsupported"; key?: string }, boolean][] = [
  ["a key of the library's own", { code: "invalid_argument", key: "jobs[0].max_failures_is_default" }, true],
  ["a key of the caller's", { code: "invalid_argument", key: "jobs[0].max_failures" }, false],
  ["what it doesn't support", { code: "unsupported" }, false],
];
for (const [what, fields, isTooOld] of REFUSALS) {
  test(`a cluster that refuses ${what} is ${isTooOld ? "too old" : "quoted"}, and isn't asked again`, async () => {
    const error = { ...fields, message: "its own words", outcome: "not_applied" };
    const expected = isTooOld ? hasCode("unsupported", TOO_OLD) : hasCode(fields.code, /^its own words$/);
    const answers: Answer[] = [
      [400, { error }],
      [200, { outcomes: [{ error }] }],
      [400, { error }],
    ];
    await withMock(
      () => answers.shift() ?? refused(403, "forbidden"),
      async (app) => {
        for (const idempotencyKey of [undefined, undefined, "key"])
          await assert.rejects(app.postAll([app.task("mail").job(null)], { idempotencyKey }), expected);
      },
    );
  });
}
