// What a worker with strict tasks sends, as a mock of a node sees it.

import assert from "node:assert/strict";
import { test } from "node:test";
import { type Answerer, type AnyJson, refused, withMock } from "./mock.js";

const job = { uuid: "00000000-0000-4000-8000-000000000001", board: "default", name: "five", fence: 1, claims: 1, failures: 0 };

/** Runs a task of five steps on a cluster that knows up to this version of steps. */
async function requestsOf(strict: boolean, version: number) {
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
  await withMock(answer, async (app) => {
    app.task("five", { strict }, async (_, run) => {
      for (const name of "abcde") await run.step(name, () => 1);
    });
    await app.work({ untilIdle: 0, concurrency: 1 });
  });
  return { operations, versions: [...versions] };
}

test("five strict steps take the same requests as others, and only a strict worker says that it is", async () => {
  for (const strict of [false, true]) {
    const { operations, versions } = await requestsOf(strict, 3);
    const sent = operations.map((each) => [each.action, each.strict === true, each.steps?.[0].duration_ms >= 1]);
    assert.deepEqual(sent, [...Array(5).fill(["record", strict, strict]), ["consume", false, false]]);
    assert.deepEqual(versions, [strict ? 3 : 2]);
  }
});

test("before format 6, a strict task's job goes back unstarted", async () => {
  const { operations } = await requestsOf(true, 2);
  const sent = operations.map(({ action, unstarted, delay_ms: delay }) => [action, unstarted, delay]);
  assert.deepEqual(sent, [["abandon", true, 10_000]]);
});
