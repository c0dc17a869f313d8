// Calls to a mock of a node, whose answers the test chooses.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import type { App } from "jobboard";
import { after, now } from "#internal/values/time.js";
import { pause } from "#internal/values/waiting.js";
import type { AnyJson } from "./mock.js";
import { type Answer, posted, refused, withMock } from "./mock.js";
import { block, hasCode, latch } from "./support.js";

test("time in which the event loop is blocked doesn't count towards a deadline", () => {
  const cancel = after(60_000, assert.fail);
  const before = now();
  block(400);
  assert.ok(now() - before < 200);
  cancel();
});

test("concurrent posts share a request, and one that is aborted doesn't affect the others", async () => {
  const [arrived, released, controller] = [latch<AnyJson>(), latch(), new AbortController()];
  const answer = async (body: AnyJson) => {
    arrived.open(body);
    await released;
    return posted(body);
  };
  await withMock(answer, async (app) => {
    const early = assert.rejects(app.post("never", null, { signal: AbortSignal.abort("early") }), /early/);
    const [leaving, staying] = [app.post("a", null, { signal: controller.signal }), app.post("b")];
    const { operations } = await arrived;
    assert.deepEqual(
      operations.map(({ job }: AnyJson) => job.name),
      ["a", "b"],
    );
    controller.abort("late");
    await Promise.all([early, assert.rejects(leaving, /late/)]);
    released.open();
    assert.equal((await staying).uuid, operations[1].job.uuid);
  });
});

test("an operation that spoils a whole exchange fails alone", async () => {
  const answer = (body: AnyJson) => (JSON.stringify(body).includes("poison") ? refused(400, "invalid_argument") : posted(body));
  await withMock(answer, async (app) => {
    const outcomes = await Promise.allSettled([app.post("a"), app.post("poison"), app.post("b")]);
    assert.deepEqual(
      outcomes.map((outcome) => outcome.status),
      ["fulfilled", "rejected", "fulfilled"],
    );
  });
});

// The session has ended, or has had to drop the answer.
for (const [code, status] of Object.entries({ session_expired: 410, invalid_argument: 400 })) {
  test(`if the retry of a lost answer gets ${code}, a post is sent again but a signal is not`, async () => {
    const numbered: AnyJson[] = [];
    let script: Answer[] = [];
    const answer = (body: AnyJson, path: string): Answer => {
      if (path.endsWith("/sessions")) return [201, { session: "token", ttl_ms: 600_000 }];
      if (!body.sequence || script.length === 0) return posted(body);
      numbered.push(body.sequence);
      return script.shift();
    };
    await withMock(answer, async (app) => {
      let handle = await app.post("first");
      for (let count = 0; count < 16; count++) handle = await app.post("busy");
      script = [undefined, [status, { error: { code, outcome: "unknown" } }]];
      await Promise.all([app.post("safe"), assert.rejects(handle.signal("once"), { code: "unavailable", outcome: "unknown" })]);
      assert.deepEqual(
        numbered.map(({ number, retry }) => [number, retry]),
        [
          [2, false],
          [2, true],
        ],
      );
    });
  });
}

test("a post does without a key if the cluster has no room for one, but a signal doesn't", async () => {
  let signals = 0;
  const answer = (body: AnyJson) => {
    if (body.operations[0].action === "post") return body.key ? refused(429, "overloaded") : posted(body);
    return body.key && ++signals < 3
      ? refused(429, "overloaded")
      : refused(body.key ? 403 : 400, body.key ? "forbidden" : "too_large");
  };
  await withMock(answer, async (app) => {
    await assert.rejects((await app.post("a")).signal("s"), hasCode("forbidden"));
  });
});

test("in an outage, calls that wait for their turn don't each get a whole timeout", async () => {
  const use = async (app: App) => {
    const calls = Array.from({ length: 640 }, () => app.handle(randomUUID()).cancel());
    for (const outcome of await Promise.allSettled(calls)) hasCode("unavailable")((outcome as PromiseRejectedResult).reason);
    await assert.rejects(calls[639] as Promise<void>, { message: "no node answered in time", outcome: "not_applied" });
  };
  await withMock(() => refused(503, "unavailable"), use, "50ms");
});

test("a wait for a result whose time ran out before its turn doesn't wait again", async () => {
  const [crowded, released] = [latch(), latch()];
  const paths: string[] = [];
  const answer = async (_: AnyJson, path: string): Promise<Answer> => {
    if (paths.push(path) === 33) crowded.open();
    await released;
    return [200, { state: "COMPLETE" }];
  };
  await withMock(answer, async (app) => {
    const others = Array.from({ length: 32 }, () => app.handle(randomUUID()).result());
    const last = app.handle(randomUUID());
    const result = last.result({ timeout: 50 });
    await Promise.all([crowded, pause(51)]);
    released.open();
    await Promise.all([...others, result]);
    assert.doesNotMatch(paths.find((path) => path.includes(last.uuid)) as string, /wait_ms/);
  });
});

test("a proxy's 413 leaves the outcome of an earlier attempt unknown", async () => {
  for (const isLost of [false, true]) {
    let requests = 0;
    const answer = (): Answer | undefined => (requests++ === 0 && isLost ? undefined : [413, {}]);
    await withMock(answer, async (app) => {
      await assert.rejects(app.post("a"), { code: "too_large", outcome: isLost ? "unknown" : "not_applied" });
    });
  }
});

test("a shared request that a proxy refuses after a lost answer is split, but no signal is sent twice", async () => {
  const sent: string[] = [];
  const answer = ({ operations }: AnyJson): Answer | undefined =>
    sent.push(operations.map(({ action }: AnyJson) => action).join()) === 1 ? undefined : [413, {}];
  await withMock(answer, async (app) => {
    await Promise.all([
      assert.rejects(app.post("a"), { code: "too_large", outcome: "unknown" }),
      assert.rejects(app.handle(randomUUID()).signal("s"), { code: "unavailable", outcome: "unknown" }),
    ]);
  });
  assert.deepEqual([...new Set(sent)], ["post,signal", "post"]);
});
